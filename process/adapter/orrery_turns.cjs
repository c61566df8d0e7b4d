// Speaks the protocol of turns for a Node.js program that knows only Maelstrom's. See docs/reference/node-protocol.md.
//
// Node.js loads this file before the program. The program's timers and streams are not those of the event loop, so the
// loop runs empty whenever the program waits. That ends a turn.
"use strict";

const { readSync, writeSync } = require("node:fs");
const { syncBuiltinESMExports } = require("node:module");
const { isMainThread } = require("node:worker_threads");
const { installRandom } = require("./orrery_random.cjs");
const { deliver, installStreams } = require("./orrery_streams.cjs");
const { installThreads } = require("./orrery_threads.cjs");
const { MILLISECOND, clock, installClocks, installTimers, nextTimer, real, schedule } = require("./orrery_time.cjs");

/** These programs start the node as another process. */
const LAUNCHERS = /(^|[\\/])((npm|npx|pnpm|yarn|tsx)(-cli)?|tsx[\\/]dist[\\/]cli)(\.[cm]?js)?$/;
/** The real milliseconds after which a turn says what it waits for. */
const STALL = 3000;
/** The calls that open what keeps the event loop running. @type {Record<string, string>} */
const OPENERS = {
  FSEventWrap: "fs.watch",
  MessagePort: "new Worker",
  ProcessWrap: "child_process.spawn",
  StatWatcher: "fs.watchFile",
  TCPServerWrap: "server.listen",
  TCPSocketWrap: "net.connect",
  UDPWrap: "dgram.createSocket",
};

const { wait } = Atomics;

/** @typedef {{ src: string, dest: string, now: number, draw: number, id: number, body: Record<string, unknown> }} Input */

/** Repeats a read or a write until its pipe is ready. A launcher may have made the pipe non-blocking.
 * @param {() => number} transfer @returns {number} */
function blocking(transfer) {
  for (;;) {
    try {
      return transfer();
    } catch (error) {
      if (/** @type {NodeJS.ErrnoException} */ (error).code !== "EAGAIN") throw error;
      wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 0.1);
    }
  }
}

/** @param {number} file @param {Buffer} bytes */
function write(file, bytes) {
  for (let done = 0; done < bytes.length; ) done += blocking(() => writeSync(file, bytes, done));
}

/** The lines from Orrery. @returns {Generator<string, never>} */
function* inputLines() {
  const chunk = Buffer.alloc(1 << 16);
  for (let unread = Buffer.alloc(0); ; ) {
    for (let end = unread.indexOf("\n"); end >= 0; end = unread.indexOf("\n")) {
      yield unread.toString("utf8", 0, end);
      unread = unread.subarray(end + 1);
    }
    const length = blocking(() => readSync(0, chunk));
    if (length === 0) process.exit(0);
    unread = Buffer.concat([unread, chunk.subarray(0, length)]);
  }
}

/** Orrery reports a line that is no message. @param {Buffer} line @returns {Partial<Input>} */
function parse(line) {
  try {
    return JSON.parse(line.toString()) ?? {};
  } catch {
    return {};
  }
}

/** Stands between Orrery and the program. */
class Turns {
  lines = inputLines();
  /** @type {Input} */
  init = JSON.parse(this.lines.next().value);
  /** What ends the first turn. Orrery checks it, as it does in real time. @type {Input["body"]} */
  initReply = { type: "init_ok", in_reply_to: this.init.body.msg_id };
  isFirstTurn = true;
  /** The lines that wait for the program's `init_ok`; null after it. @type {string[] | null} */
  held = [];
  /** The lines that the program gets when it waits. @type {string[]} */
  due = [];
  partialLine = Buffer.alloc(0);
  /** Further answers to `init` from the first turn. Orrery would take one for the end of that turn, so it gets them in the next. */
  furtherAnswers = "";
  /** The timer that Orrery has. @type {{ name: string, deadline: number } | undefined} */
  timer;

  constructor() {
    const { src, dest, id, now, body } = this.init;
    const { type, msg_id, node_id, node_ids } = body;
    clock.follow(now);
    this.due.push(JSON.stringify({ src, dest, id, body: { type, msg_id, node_id, node_ids } }));
  }

  /** Passes on the lines that the program writes, except for its answer to `init`. @param {Buffer} bytes */
  onOutput(bytes) {
    let rest = Buffer.concat([this.partialLine, bytes]);
    for (let end = rest.indexOf("\n"); end >= 0; end = rest.indexOf("\n")) {
      const line = rest.subarray(0, end + 1);
      rest = rest.subarray(end + 1);
      const { dest, body } = this.held || this.isFirstTurn ? parse(line) : {};
      const isAnswer = body && (body.type === "init_ok" || dest === this.init.src);
      if (isAnswer && this.held) {
        this.initReply = { type: body.type, in_reply_to: body.in_reply_to };
        this.due.push(...this.held);
        this.held = null;
      } else if (isAnswer) {
        this.furtherAnswers += line.toString();
      } else {
        write(1, line);
      }
    }
    this.partialLine = rest;
  }

  /** Takes turns until the program has something to do, and returns that task.
   * @param {boolean} hasTimers Whether timers can fire. They cannot during a synchronous read.
   * @returns {() => void} */
  nextTask(hasTimers) {
    for (;;) {
      const timer = hasTimers ? nextTimer() : undefined;
      if (timer && timer.deadline <= clock.monotonic) return () => timer.fire();
      const line = this.due.shift();
      if (line) return () => deliver(line);
      this.endTurn(timer && { name: timer.name, deadline: timer.deadline });
      this.receive(this.lines.next().value);
    }
  }

  /** @param {Turns["timer"]} timer */
  endTurn(timer) {
    let text = "";
    /** @type {(dest: string, body: object) => void} */
    const send = (dest, body) => {
      text += `${JSON.stringify({ src: this.init.dest, dest, body })}\n`;
    };
    const isRenamed = this.timer?.name !== timer?.name;
    if (this.timer && isRenamed) send("orrery", { type: "cancel_timer", name: this.timer.name });
    if (timer && (isRenamed || timer.deadline !== this.timer?.deadline)) {
      send("orrery", { type: "set_timer", name: timer.name, after: timer.deadline - clock.monotonic });
    }
    const starting = this.held !== null;
    if (this.isFirstTurn) {
      send(this.init.src, { ...this.initReply, turns: 1, features: ["batch"], starting });
    } else {
      text += this.furtherAnswers;
      this.furtherAnswers = "";
      send("orrery", { type: "turn_ok", starting });
    }
    this.timer = timer;
    this.isFirstTurn = false;
    write(1, Buffer.from(text));
  }

  /** @param {string} line */
  receive(line) {
    /** @type {Input} */
    const { src, now, body } = JSON.parse(line);
    clock.follow(now);
    if (src !== "orrery") {
      // The body stays text, because JavaScript would round its large numbers.
      const queue = this.held && src.startsWith("c") ? this.held : this.due;
      queue.push(line.replace(/"now":-?\d+,"draw":\d+,/, ""));
    } else if (body.type === "timer" && this.timer && this.timer.name === body.name) {
      clock.reach(this.timer.deadline);
      this.timer = undefined;
    }
  }

  /** Takes turns without running the program. Its input and its timers wait. @param {number} milliseconds */
  block(milliseconds) {
    const deadline = clock.monotonic + Math.ceil(milliseconds * MILLISECOND);
    while (clock.monotonic < deadline) {
      this.endTurn({ name: "wait", deadline });
      this.receive(this.lines.next().value);
    }
  }
}

/** @param {Turns} turns */
function installLoop(turns) {
  const stall = real.setTimeout(() => {
    // A slow machine can delay a task or a read of a file, but these end by themselves.
    const open = process.getActiveResourcesInfo().filter((kind) => !/Immediate|Req/.test(kind));
    const call = open.map((kind) => OPENERS[kind]).find(Boolean) ?? open[0];
    if (call) console.error(`orrery: \`${call}\` cannot be simulated: no turn ends while it is open`);
  }, STALL);
  stall.unref();
  // The program must not see `beforeExit`, which it would take for its end.
  process.emit = new Proxy(process.emit, {
    apply(emit, self, values) {
      if (values[0] !== "beforeExit") return Reflect.apply(emit, self, values);
      schedule(turns.nextTask(true));
      stall.refresh();
      return true;
    },
  });
}

if (isMainThread && !LAUNCHERS.test(process.argv[1] ?? "")) {
  // A program that the node starts is not a node.
  delete process.env.NODE_OPTIONS;
  const turns = new Turns();
  installRandom(`${turns.init.draw} ${turns.init.dest}`);
  installClocks();
  installTimers();
  installStreams(
    (fd, bytes) => (fd === 1 ? turns.onOutput(bytes) : write(fd, bytes)),
    () => turns.nextTask(false)(),
  );
  installThreads((milliseconds) => turns.block(milliseconds));
  installLoop(turns);
  syncBuiltinESMExports();
}

// Stack traces must not contain the temporary folder.
//# sourceURL=orrery:turns
