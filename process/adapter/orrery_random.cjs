// The random numbers of a Node.js program, from a seed.
"use strict";

const crypto = require("node:crypto");

/** Lets a function take a callback as its last argument. @param {Function} draw @returns {Function} */
function withCallback(draw) {
  return (/** @type {unknown[]} */ ...values) => {
    const callback = values.at(-1);
    if (typeof callback !== "function") return draw(...values);
    setImmediate(callback.bind(null, null, draw(...values.slice(0, -1))));
    return undefined;
  };
}

/** @param {string} seed */
function installRandom(seed) {
  const key = crypto.createHash("sha256").update(seed).digest();
  const stream = crypto.createCipheriv("aes-256-ctr", key, Buffer.alloc(16));
  /** @type {(size: number) => Buffer} */
  const bytes = (size) => stream.update(Buffer.alloc(size));
  /** @type {() => number} */
  const fraction = () => Number(bytes(8).readBigUInt64LE() >> 11n) / 2 ** 53;
  /** @type {(low: number, high?: number) => number} */
  const integer = (low, high) => (high === undefined ? integer(0, low) : low + Math.floor(fraction() * (high - low)));
  /** @type {(target: ArrayBuffer | NodeJS.ArrayBufferView, offset?: number, size?: number) => unknown} */
  const fill = (target, offset = 0, size = Infinity) => {
    const view = ArrayBuffer.isView(target) ? target : new Uint8Array(target);
    const unit = "BYTES_PER_ELEMENT" in view ? view.BYTES_PER_ELEMENT : 1;
    const all = new Uint8Array(view.buffer, view.byteOffset, view.byteLength);
    const part = all.subarray(offset * unit, (offset + size) * unit);
    part.set(bytes(part.length));
    return target;
  };
  /** Version 4 of RFC 9562. @type {() => string} */
  const randomUUID = () =>
    bytes(15)
      .toString("hex")
      .replace(/(.{8})(.{4})(.{3})(.{3})/, `$1-$2-4$3-${"89ab"[integer(4)]}$4-`);

  Math.random = fraction;
  Object.assign(crypto, {
    randomBytes: withCallback(bytes),
    randomFill: withCallback(fill),
    randomFillSync: fill,
    randomInt: withCallback(integer),
    randomUUID,
  });
  Object.assign(crypto.webcrypto, { getRandomValues: fill, randomUUID });
  // No real process has such a high number.
  const [realPid, pid, kill] = [process.pid, integer(2 ** 23, 2 ** 24), process.kill];
  Object.defineProperty(process, "pid", { value: pid });
  process.kill = (target, signal) => kill(target === pid ? realPid : target, signal);
}

module.exports = { installRandom };

// Stack traces must not contain the temporary folder.
//# sourceURL=orrery:random
