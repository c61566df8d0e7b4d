// A correct echo. Its arguments select how it reads, how it writes, and what it does before it answers `init`.
"use strict";

const assert = require("node:assert/strict");
const { once } = require("node:events");
const fs = require("node:fs");
const { Socket } = require("node:net");
const { createInterface } = require("node:readline");
const { promisify } = require("node:util");

const [reader, writer, task] = process.argv.slice(2);
const cell = new Int32Array(new SharedArrayBuffer(4));

/** @type {Record<string, () => NodeJS.ReadableStream>} */
const readers = {
  stdin: () => process.stdin.ref(),
  stream: () => fs.createReadStream("/dev/stdin", "utf8"),
  socket: () => new Socket({ fd: 0 }),
  read: () => require("node:stream").Readable.from(chunks()),
};

/** @returns {AsyncGenerator<Buffer>} */
async function* chunks() {
  for (;;) {
    const { bytesRead, buffer } = await promisify(fs.read)(0, { buffer: Buffer.alloc(32), offset: 2 });
    yield buffer.subarray(2, 2 + bytesRead);
  }
}

/** @type {Record<string, (line: string) => unknown>} */
const writers = {
  stdout: (line) => process.stdout._handle.setBlocking(true) || process.stdout.write(line),
  file: (line) => fs.writeFileSync(1, line),
  write: (line) => fs.write(1, Buffer.from(`x${line}x`), 1, line.length, assert.ifError),
  vector: (line) => fs.writevSync(fs.openSync("/dev/stdout", "w"), [...line].map((it) => Buffer.from(it))),
  stream: (line) => fs.createWriteStream("", { fd: 1, autoClose: false }).end(line),
  promise: (line) => fs.promises.appendFile("/dev/stdout", line),
};

/** @type {Record<string, () => unknown>} */
const tasks = {
  async timers() {
    setTimeout(assert.fail, 1)[Symbol.dispose]();
    const fired = [];
    const all = Array.from({ length: 30_000 }, (_, number) => [1 + ((number * 7) % 20), number]);
    for (const timer of all) setTimeout(() => fired.push(timer), timer[0]);
    await promisify(setTimeout)(20);
    assert.equal(String(fired), String(all.sort((one, other) => one[0] - other[0])));
  },
  async immediates() {
    const start = Date.now();
    await new Promise((resolve) => setImmediate(resolve).unref());
    for (let round = 0; round < 60_000; round++) await new Promise(setImmediate);
    assert.equal(Date.now(), start);
  },
  readings() {
    const start = Date.now();
    for (let round = 0; round < 150_000; round++) assert(Date.now() < start + 10);
    while (Date.now() < start + 500);
  },
  async waits() {
    performance.mark("start");
    assert.deepEqual([Atomics.wait(cell, 0, 1, 99), Atomics.wait(cell, 0, 0, 200)], ["not-equal", "timed-out"]);
    assert.equal(await Atomics.waitAsync(cell, 0, 0, 100).value, "timed-out");
    assert.equal(performance.measure("wait", "start").duration.toFixed(3), "300.000");
  },
  async channels() {
    const start = Date.now();
    const { port1, port2 } = new MessageChannel();
    port2.onmessage = ({ data }) => port2.postMessage(data + 1);
    port1.postMessage(1);
    assert.deepEqual(await once(port1, "message"), [2]);
    const [sender, receiver] = [new BroadcastChannel("all"), new BroadcastChannel("all")];
    sender.postMessage(3);
    assert.deepEqual([(await once(receiver, "message"))[0].data, Date.now()], [3, start]);
  },
  // Only the simulated clock is so early.
  throws: () => assert(!(new Date().getFullYear() < 2025), "the clock is wrong"),
  forever: () => Atomics.wait(cell, 0, 0),
  handle: () => fs.promises.open("/dev/stdin"),
};

createInterface({ input: readers[reader]() }).on("line", async (line) => {
  const { src, dest, body } = JSON.parse(line);
  if (body.type === "init") await tasks[task]?.();
  const reply = { type: `${body.type}_ok`, in_reply_to: body.msg_id, echo: body.echo };
  writers[writer](`${JSON.stringify({ src: dest, dest: src, body: reply })}\n`);
});
