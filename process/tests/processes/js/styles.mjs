// A correct broadcast and generator of ids. Its argument selects how it waits and reads, or a mistake.
import assert from "node:assert";
import { randomBytes, randomInt, randomUUID } from "node:crypto";
import { readSync, writeSync } from "node:fs";
import { stdin } from "node:process";
import { createInterface } from "node:readline";
import { setTimeout as sleep, setInterval as ticks } from "node:timers/promises";

const style = process.argv[2];
const seen = new Set();
let me;
let peers = [];

const print = style === "blocking" ? (line) => writeSync(1, `${line}\n`) : console.log;
const send = (dest, body) => print(JSON.stringify({ src: me, dest, body }));
const noise = () => [Math.random(), new Date(), performance.now(), process.hrtime(), process.pid, randomBytes(4), randomInt(99)];

function gossip() {
  for (const peer of peers) send(peer, { type: "gossip", values: [...seen], noise: noise() });
}

function handle(line) {
  const { src, dest, body, ...rest } = JSON.parse(line);
  assert.deepEqual(Object.keys(rest), ["id"]);
  if (body.type === "init") [me, peers] = [dest, body.node_ids.filter((id) => id !== dest)];
  for (const value of body.values ?? ("message" in body ? [body.message] : [])) seen.add(value);
  const more = { read: { messages: [...seen] }, generate: { id: randomUUID() } }[body.type];
  if (body.msg_id && style !== "mute") send(src, { type: `${body.type}_ok`, in_reply_to: body.msg_id, ...more });
}

const styles = {
  interval: () => setInterval(gossip, 400),
  cleared: () => clearInterval(setInterval(gossip, 400)),
  async promises() {
    const [start, order] = [Date.now(), []];
    setTimeout(() => Promise.resolve().then(() => order.push("first")), 50);
    setTimeout(() => order.push("second"), 50);
    setImmediate(() => order.push("immediate"));
    await assert.rejects(sleep(1e6, null, { signal: AbortSignal.timeout(250) }), { name: "AbortError" });
    assert.deepEqual([Date.now() - start, ...order], [250, "immediate", "first", "second"]);
    for await (const _ of ticks(400)) gossip();
  },
  async busy() {
    for (;;) {
      for (const end = Date.now() + 400; Date.now() < end; ) await new Promise(setImmediate);
      gossip();
    }
  },
  blocking() {
    for (const buffer = Buffer.alloc(4096); ; ) handle(buffer.toString("utf8", 0, readSync(0, buffer)));
  },
  throws: () => setTimeout(() => seen.missing(), 500),
};
styles[style]?.();
for await (const line of createInterface({ input: stdin })) handle(line);
