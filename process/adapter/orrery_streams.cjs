// The standard streams of a Node.js program, by whichever call it reaches them.
"use strict";

const fs = require("node:fs");
const net = require("node:net");
const { Readable, Writable } = require("node:stream");
const { refuse, replace } = require("./orrery_calls.cjs");
const { real } = require("./orrery_time.cjs");

/** @typedef {(fd: number, bytes: Buffer) => void} Output */
/** @typedef {(fd: number, ...values: never[]) => unknown} Call */
/** @typedef {NodeJS.ArrayBufferView} View */
/** @typedef {number | null | { offset?: number, length?: number }} Place */
/** @typedef {BufferEncoding | { encoding?: BufferEncoding, fd?: number } | null} Options */

const NAMES = ["stdin", "stdout", "stderr"];
/** The descriptors of the standard streams, by descriptor and by path. @type {Map<unknown, number>} */
const STANDARD = new Map();
for (const [fd, name] of NAMES.entries()) {
  for (const key of [fd, `/dev/${name}`, `/dev/fd/${fd}`, `/proc/self/fd/${fd}`]) STANDARD.set(key, fd);
}

/** Adds what the stream of a pipe has. @template {object} T @param {T} stream @param {number} fd @returns {T} */
function asPipe(stream, fd) {
  return Object.assign(stream, { fd, ref: () => stream, unref: () => stream, _handle: { fd, setBlocking: () => 0 } });
}

const stdin = asPipe(new Readable({ read() {} }), 0);
/** The asynchronous reads that wait for input. @type {(() => void)[]} */
const reads = [];

function finishReads() {
  while (stdin.readableLength && reads.length) reads.shift()?.();
}

/** Gives the program a line. @param {string} line */
function deliver(line) {
  stdin.push(`${line}\n`);
  finishReads();
}

/** The bytes that a read or a write selects. @param {View} view @param {Place} [place] @param {number} [size] */
function part(view, place, size) {
  const { offset, length } = place && typeof place === "object" ? place : { offset: place, length: size };
  const all = Buffer.from(view.buffer, view.byteOffset, view.byteLength);
  return all.subarray(offset ?? 0).subarray(0, length ?? undefined);
}

/** @param {Options} [options] @returns {BufferEncoding | undefined} */
function encodingOf(options) {
  return typeof options === "string" ? options : options?.encoding;
}

/** Replaces a function for these streams. @param {object} owner @param {string} name @param {number[]} fds
 * @param {Call} call */
function redirect(owner, name, fds, call) {
  replace(owner, name, (original, /** @type {unknown} */ file, ...values) => {
    const fd = STANDARD.get(file) ?? -1;
    return fds.includes(fd) ? call(fd, ...values) : original(file, ...values);
  });
}

/** Replaces a function of `fs` and its synchronous form. @param {string} name @param {number[]} fds @param {Call} call */
function redirectBoth(name, fds, call) {
  redirect(fs, `${name}Sync`, fds, call);
  redirect(fs, name, fds, (fd, ...values) => {
    const callback = values.pop() ?? (() => {});
    real.setImmediate(Reflect.apply, callback, null, [null, call(fd, ...values), values[0]]);
  });
}

/** @param {Output} output */
function installWrites(output) {
  /** @type {(fd: number, data: string | View, place?: Place, last?: number | BufferEncoding) => number} */
  const write = (fd, data, place, last) => {
    const [encoding, size] = typeof last === "string" ? [last] : [undefined, last];
    const bytes = typeof data === "string" ? Buffer.from(data, encoding) : part(data, place, size);
    output(fd, bytes);
    return bytes.length;
  };
  /** @type {(fd: number, data: string | View, options?: Options) => void} */
  const writeFile = (fd, data, options) => void write(fd, data, null, encodingOf(options));
  /** @type {(fd: number, data: string | View | AsyncIterable<string | View>, options?: Options) => Promise<void>} */
  const writeChunks = async (fd, data, options) => {
    if (typeof data === "string" || ArrayBuffer.isView(data)) return writeFile(fd, data, options);
    for await (const chunk of data) writeFile(fd, chunk, options);
  };
  redirectBoth("write", [1, 2], write);
  redirectBoth("writev", [1, 2], (fd, /** @type {View[]} */ views) => views.reduce((n, it) => n + write(fd, it), 0));
  for (const name of ["writeFile", "appendFile"]) {
    redirectBoth(name, [1, 2], writeFile);
    redirect(fs.promises, name, [1, 2], writeChunks);
  }
}

/** @param {() => void} awaitInput */
function installReads(awaitInput) {
  /** @type {(views: View[]) => number} */
  const fill = (views) => {
    if (!stdin.readableLength) awaitInput();
    let length = 0;
    for (const view of views)
      length += stdin.read(Math.min(view.byteLength, stdin.readableLength))?.copy(part(view)) ?? 0;
    return length;
  };
  /** @type {(views: View[], target: unknown, callback: unknown) => void} */
  const fillLater = (views, target, callback) => {
    if (typeof callback !== "function") throw new TypeError("The callback of a read must be a function");
    reads.push(() => real.setImmediate(callback.bind(null, null, fill(views), target)));
    finishReads();
  };
  redirect(fs, "readSync", [0], (_, view, place, size) => fill([part(view, place, size)]));
  redirect(fs, "readvSync", [0], (_, views) => fill(views));
  redirect(fs, "readv", [0], (_, views, ...rest) => fillLater(views, views, rest.pop()));
  redirect(fs, "read", [0], (_, /** @type {unknown[]} */ ...values) => {
    const callback = values.pop();
    if (!ArrayBuffer.isView(values[0])) values.unshift(Object(values[0]).buffer ?? Buffer.alloc(1 << 14));
    fillLater([Reflect.apply(part, null, values)], values[0], callback);
  });
  const readFile = () => refuse("`readFile` of standard input", "the input never ends, so read it line by line");
  redirectBoth("readFile", [0], readFile);
  redirect(fs.promises, "readFile", [0], readFile);
}

/** @param {Output} output @param {() => void} awaitInput Blocks until a line is delivered. */
function installStreams(output, awaitInput) {
  const writables = [1, 2].map((fd) => {
    const stream = new Writable({
      write(bytes, _encoding, done) {
        output(fd, bytes);
        done();
      },
    });
    return asPipe(stream, fd);
  });
  const streams = [stdin, ...writables];
  for (const [fd, name] of NAMES.entries()) Object.defineProperty(process, name, { value: streams[fd] });
  installWrites(output);
  installReads(awaitInput);
  redirectBoth("open", [0, 1, 2], (fd) => fd);
  redirectBoth("close", [0, 1, 2], () => {});
  redirect(fs.promises, "open", [0, 1], (fd) =>
    refuse(`\`fs.promises.open\` of ${NAMES[fd]}`, `use \`process.${NAMES[fd]}\``),
  );
  net.Socket = new Proxy(net.Socket, {
    construct: (target, values, subclass) => streams[values[0]?.fd] ?? Reflect.construct(target, values, subclass),
  });
}

module.exports = { deliver, installStreams };

// Stack traces must not contain the temporary folder.
//# sourceURL=orrery:streams
