// The clocks and timers of a Node.js program, in simulated time.
"use strict";

const { AsyncResource } = require("node:async_hooks");
const timers = require("node:timers");
const promises = require("node:timers/promises");
const { promisify } = require("node:util");
const { replace } = require("./orrery_calls.cjs");

const MILLISECOND = 1e6;
/** The wall clock shows 2024-01-01 00:00 UTC when `now` is 0. */
const EPOCH = 1_704_067_200_000;
/** A program that reads the clock this often at once may wait for it. Further readings take about their real time. */
const MANY_READINGS = 100_000;
const READING = 100;
/** After this many readings it does wait, and they take longer. */
const BUSY_READINGS = 3_000_000;
const BUSY_READING = 5_000;
/** A program that sets this many immediates at once has a busy loop. */
const BUSY_IMMEDIATES = 250_000;
/** In such a program, a chain of this many immediates pauses for this many milliseconds. */
const BUSY_CHAIN = 100;
const BUSY_PAUSE = 10;

const real = { ...timers };

/** All times are nanoseconds. */
const clock = {
  /** The clock of the node, which can jump back. */
  node: 0,
  monotonic: 0,
  /** How far the program's wall clock is ahead of the node's. */
  lead: 0,
  readings: 0,

  /** @param {number} now */
  follow(now) {
    this.monotonic += Math.max(0, now - this.node);
    this.node = now;
    this.readings = 0;
  },

  /** Reaches a monotonic time, even if the node's clock stands still. @param {number} time */
  reach(time) {
    this.lead += Math.max(0, time - this.monotonic);
    this.monotonic = Math.max(this.monotonic, time);
  },

  /** Returns the monotonic time. Programs make identifiers from it, so readings differ. @returns {number} */
  read() {
    if (++this.readings > MANY_READINGS) {
      this.reach(this.monotonic + (this.readings > BUSY_READINGS ? BUSY_READING : READING));
    }
    lastReading = Math.max(this.monotonic, lastReading + 1);
    return lastReading;
  },
};
let lastReading = 0;

/** @typedef {(...values: unknown[]) => void} Callback */
/** @typedef {{ signal?: AbortSignal }} Options */

/** The timers that are set, by their number. @type {Map<number, Timeout>} */
const pending = new Map();
let timersMade = 0;

/** @typedef {{ timer: Timeout, deadline: number, order: number }} Setting */
/** A binary heap of the settings of timers. An outdated one stays until it is the first. @type {Setting[]} */
const heap = [];
let settingsMade = 0;

/** @param {Setting} [one] @param {Setting} [other] @returns {boolean} */
function isEarlier(one, other) {
  return !!one && !!other && (one.deadline - other.deadline || one.order - other.order) < 0;
}

/** Swaps an entry with its parent if it is earlier. @param {number} place @returns {boolean} */
function raise(place) {
  const [child, parent] = [heap[place], heap[(place - 1) >> 1]];
  if (!child || !parent || !isEarlier(child, parent)) return false;
  heap[place] = parent;
  heap[(place - 1) >> 1] = child;
  return true;
}

/** @param {Setting} setting */
function insert(setting) {
  for (let place = heap.push(setting) - 1; raise(place); ) place = (place - 1) >> 1;
}

function removeFirst() {
  heap.copyWithin(0, -1).pop();
  for (let place = 1; ; place = 2 * place + 1) {
    if (isEarlier(heap[place + 1], heap[place])) place++;
    if (!raise(place)) return;
  }
}

class Timeout {
  /** @param {Callback} callback @param {unknown} delay @param {unknown[]} values @param {boolean} repeats */
  constructor(callback, delay, values, repeats) {
    if (typeof callback !== "function") throw new TypeError("The callback of a timer must be a function");
    const milliseconds = Math.trunc(Number(delay));
    this.number = ++timersMade;
    this.name = /^(?:bound )?(\w+)$/.exec(callback.name)?.[1] ?? (repeats ? "interval" : "timeout");
    const resource = new AsyncResource("Timeout");
    this.call = () => resource.runInAsyncScope(callback, this, ...values);
    this.delay = (milliseconds >= 1 && milliseconds < 2 ** 31 ? milliseconds : 1) * MILLISECOND;
    this.repeats = repeats;
    this.deadline = 0;
    this.order = 0;
    this.isClosed = false;
    this.isReferenced = true;
    this.refresh();
  }

  fire() {
    pending.delete(this.number);
    if (this.repeats) this.refresh();
    this.call();
  }

  /** @returns {this} */
  refresh() {
    if (this.isClosed) return this;
    this.deadline = clock.monotonic + this.delay;
    this.order = ++settingsMade;
    pending.set(this.number, this);
    insert({ timer: this, deadline: this.deadline, order: this.order });
    return this;
  }

  /** @returns {this} */
  close() {
    this.isClosed = true;
    pending.delete(this.number);
    return this;
  }

  [Symbol.dispose]() {
    this.close();
  }

  /** @returns {this} */
  ref() {
    return Object.assign(this, { isReferenced: true });
  }

  /** @returns {this} */
  unref() {
    return Object.assign(this, { isReferenced: false });
  }

  /** @returns {boolean} */
  hasRef() {
    return this.isReferenced;
  }

  /** @returns {number} */
  [Symbol.toPrimitive]() {
    return this.number;
  }
}

/** @returns {Timeout | undefined} */
function nextTimer() {
  for (; heap[0]; removeFirst()) {
    const { timer, order } = heap[0];
    if (timer.order === order && pending.has(timer.number)) return timer;
  }
  return undefined;
}

/** @param {unknown} timer */
function clear(timer) {
  (timer instanceof Timeout ? timer : pending.get(Number(timer)))?.close();
}

/** How many immediates have led to the running code, each set by the one before. */
let chain = 0;
/** How many immediates in long chains the current task has led to. */
let immediates = 0;
let hasBusyLoop = false;

/** @param {Callback} callback @param {unknown[]} values @returns {NodeJS.Immediate | Timeout} */
function immediate(callback, ...values) {
  const length = chain + 1;
  if (length > BUSY_CHAIN && !hasBusyLoop && ++immediates > BUSY_IMMEDIATES) {
    hasBusyLoop = true;
    console.error(
      `orrery: a busy loop of \`setImmediate\` pauses for ${BUSY_PAUSE} ms after every ${BUSY_CHAIN} rounds`,
    );
  }
  if (length > BUSY_CHAIN && hasBusyLoop) return new Timeout(callback, BUSY_PAUSE, values, false);
  const task = real.setImmediate(() => {
    chain = length;
    clock.readings = 0;
    callback.apply(task, values);
  });
  task.unref = unrefImmediate;
  return task;
}

/** The event loop must not run empty before the immediate. @this {NodeJS.Immediate} @returns {NodeJS.Immediate} */
function unrefImmediate() {
  return real.setImmediate(() => {}).unref.call(this);
}

/** Runs code of the program as a new task of the event loop. @param {() => void} task */
function schedule(task) {
  chain = immediates = 0;
  real.setImmediate(task);
}

/** @param {unknown} delay @param {unknown} [value] @param {Options} [options] @returns {Promise<unknown>} */
function sleep(delay, value, { signal } = {}) {
  return new Promise((resolve, reject) => {
    const wake = () => {
      signal?.removeEventListener("abort", abort);
      resolve(value);
    };
    const timer = new Timeout(wake, delay, [], false);
    const abort = () => {
      timer.close();
      const error = new Error("The operation was aborted", { cause: signal?.reason });
      reject(Object.assign(error, { name: "AbortError", code: "ABORT_ERR" }));
    };
    if (signal?.aborted) abort();
    signal?.addEventListener("abort", abort);
  });
}

/** @param {number} delay @param {unknown} [value] @param {Options} [options] @returns {AsyncGenerator<unknown>} */
async function* ticks(delay = 1, value, options) {
  for (let due = clock.monotonic + delay * MILLISECOND; ; due += delay * MILLISECOND) {
    yield await sleep(Math.ceil((due - clock.monotonic) / MILLISECOND), value, options);
  }
}

function installTimers() {
  /** @type {(repeats: boolean) => (callback: Callback, delay: unknown, ...values: unknown[]) => Timeout} */
  const setter =
    (repeats) =>
    (callback, delay, ...values) =>
      new Timeout(callback, delay, values, repeats);
  /** @type {(value?: unknown) => Promise<unknown>} */
  const soon = (value) => new Promise((resolve) => immediate(resolve, value));
  const functions = {
    setTimeout: Object.assign(setter(false), { [promisify.custom]: sleep }),
    setInterval: setter(true),
    setImmediate: Object.assign(immediate, { [promisify.custom]: soon }),
    clearTimeout: clear,
    clearInterval: clear,
    /** @param {NodeJS.Immediate | Timeout} task */
    clearImmediate: (task) => (task instanceof Timeout ? clear(task) : real.clearImmediate(task)),
  };
  Object.assign(globalThis, functions);
  Object.assign(timers, functions);
  Object.assign(promises, { setTimeout: sleep, setInterval: ticks, setImmediate: soon });
  /** @type {(delay: number, options?: Options) => Promise<unknown>} */
  const wait = (delay, options) => sleep(delay, undefined, options);
  Object.assign(promises.scheduler, { wait, yield: soon });
  AbortSignal.timeout = (delay) => {
    const controller = new AbortController();
    setTimeout(() => controller.abort(new DOMException("The operation timed out", "TimeoutError")), delay);
    return controller.signal;
  };
}

function installClocks() {
  const RealDate = Date;
  RealDate.now = () => {
    clock.read();
    return EPOCH + Math.floor((clock.node + clock.lead) / MILLISECOND);
  };
  globalThis.Date = RealDate.prototype.constructor = new Proxy(RealDate, {
    apply: () => new Date().toString(),
    construct: (target, values, subclass) => Reflect.construct(target, values.length ? values : [Date.now()], subclass),
  });
  performance.now = () => clock.read() / MILLISECOND;
  replace(performance, "mark", (mark, name, /** @type {PerformanceMarkOptions=} */ options) =>
    mark(name, { ...options, startTime: options?.startTime ?? performance.now() }),
  );
  replace(performance, "measure", (measure, name, /** @type {string | PerformanceMeasureOptions=} */ start, end) => {
    const options = typeof start === "string" ? { start } : start;
    const hasEnd = (end ?? options?.end ?? options?.duration) !== undefined;
    return hasEnd ? measure(name, start, end) : measure(name, { ...options, end: performance.now() });
  });
  Object.defineProperty(performance, "timeOrigin", { value: EPOCH + (clock.node - clock.monotonic) / MILLISECOND });
  /** @type {(since?: [number, number]) => [number, number]} */
  const hrtime = ([seconds, nanoseconds] = [0, 0]) => {
    const time = clock.read() - seconds * 1e9 - nanoseconds;
    return [Math.floor(time / 1e9), time % 1e9];
  };
  process.hrtime = Object.assign(hrtime, { bigint: () => BigInt(clock.read()) });
  process.uptime = () => clock.read() / 1e9;
}

module.exports = { MILLISECOND, clock, installClocks, installTimers, nextTimer, real, schedule, sleep };

// Stack traces must not contain the temporary folder.
//# sourceURL=orrery:time
