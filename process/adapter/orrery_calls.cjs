// Replaces or refuses functions of Node.js.
"use strict";

/** Replaces a method, and keeps its properties. The replacement gets the original before the arguments.
 * @param {object} owner @param {string} name
 * @param {(original: (...values: unknown[]) => unknown, ...values: never[]) => unknown} replacement */
function replace(owner, name, replacement) {
  /** @type {ProxyHandler<() => unknown>} */
  const handler = {
    apply: (original, self, values) => Reflect.apply(replacement, self, [original.bind(self), ...values]),
  };
  Reflect.set(owner, name, new Proxy(Reflect.get(owner, name), handler));
}

/** Ends the program, which could catch an exception. @param {string} call @param {string} advice @returns {never} */
function refuse(call, advice) {
  console.error(`orrery: ${call} cannot be simulated: ${advice}`);
  process.exit(1);
}

module.exports = { refuse, replace };

// Stack traces must not contain the temporary folder.
//# sourceURL=orrery:calls
