// What Node.js offers for threads, as programs with one thread use it: channels as queues, and `Atomics.wait` to sleep.
"use strict";

const { channel } = require("node:diagnostics_channel");
const { MessagePort } = require("node:worker_threads");
const { refuse, replace } = require("./orrery_calls.cjs");
const { clock, real, sleep } = require("./orrery_time.cjs");

/** So many messages at one time are a busy loop. */
const BUSY_MESSAGES = 250_000;
const workers = channel("worker_threads");
let hasWorker = false;

/** An open port would keep the event loop from running empty. So the loop runs only while a message may be on its way. */
function installPorts() {
  const poll = () => real.setImmediate(() => real.setImmediate(() => {}));
  let [time, messages] = [0, 0];
  replace(MessagePort.prototype, "ref", (ref) => void (hasWorker ? ref() : poll()));
  replace(MessagePort.prototype, "postMessage", (post, ...values) => {
    [time, messages] = [clock.monotonic, time === clock.monotonic ? messages + 1 : 1];
    if (messages > BUSY_MESSAGES) refuse("a busy loop of `postMessage`", "wait with `setTimeout` or `setImmediate`");
    poll();
    return post(...values);
  });
}

/** @param {(milliseconds: number) => void} block Stops the program while simulated time passes. */
function installThreads(block) {
  workers.subscribe(() => {
    hasWorker = true;
    console.error("orrery: `new Worker` runs outside of simulated time, and can hold up a turn");
  });
  installPorts();
  replace(Atomics, "wait", (wait, array, index, value, timeout) => {
    const result = wait(array, index, value, hasWorker ? timeout : 0);
    if (hasWorker || result !== "timed-out") return result;
    if (!(timeout < Infinity)) refuse("`Atomics.wait` without a timeout", "no other thread can end it");
    block(timeout);
    return result;
  });
  replace(Atomics, "waitAsync", (wait, array, index, value, timeout) => {
    if (hasWorker || !(timeout > 0 && timeout < 2 ** 31)) return wait(array, index, value, timeout);
    const result = Object(wait(array, index, value));
    return result.async ? { async: true, value: Promise.race([result.value, sleep(timeout, "timed-out")]) } : result;
  });
}

module.exports = { installThreads };

// Stack traces must not contain the temporary folder.
//# sourceURL=orrery:threads
