// A mistake or a failed download costs nothing.

import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { test } from "node:test";
import {
  addressHas,
  click,
  count,
  digest,
  echo,
  enter,
  failing,
  folder,
  pressUntil,
  STILL,
  settled,
  shows,
  terminalShows,
  tested,
  visit,
} from "./support.mjs";

const LEADER = "#run=raft/leader-crash&at=400ms";

test("a mistyped setting gets its error in the form, and the run stays", async (t) => {
  const page = await visit(t, LEADER);
  await click(page, "Crash the leader");
  await addressHas(page, "crash =");
  const before = await digest(page);
  await click(page, "About");
  for (const [name, text, words] of [
    ["set", "link.los=10%", "loss"],
    ["set", "link.loss", "="],
    ["set", "nodes=0", "nodes"],
    ["seed", "99999999999999999999999", "is not a seed"],
  ]) {
    await page.fill("[name=set]", "");
    await page.fill(`[name=${name}]`, text);
    await click(page, "Run");
    await shows(page, "dialog[open] #mistake", words);
    assert.equal(await page.inputValue(`[name=${name}]`), text);
    assert.equal(await digest(page), before);
  }
  await page.fill("[name=seed]", "1");
  await page.fill("[name=set]", "link.loss=10%");
  await page.click('#options button:text("Run")');
  await page.waitForFunction(() => location.hash.includes("link.loss") && !document.querySelector("dialog[open]"));
});

test("a failed download of the simulator or of a script says so, and can be repeated", async (t) => {
  t.after(() => failing.clear());
  const editor = readdirSync(folder).find((name) => name.startsWith("editor-"));
  for (const [path, how, address, words, result] of [
    ["lab.wasm.gz", "refused", "", "The simulator", ".node"],
    ["lab.wasm.gz", "cut", "", "The simulator", ".node"],
    ["worker.js", "refused", "", "The simulator", ".node"],
    [editor, "refused", "#assignment=echo", "The editor", ".cm-content"],
  ]) {
    failing.set(path, how);
    const page = await visit(t, address, STILL);
    await shows(page, "#notice", `${words} could not be downloaded`);
    failing.clear();
    await page.click("text=Try again");
    await page.locator(result).first().waitFor();
  }
});

test("a failed download of Python says so, and can be repeated", async (t) => {
  t.after(() => failing.clear());
  const page = await visit(t, "#assignment=echo");
  await enter(page, echo("self.id"));
  let button = "#test";
  for (const [name, how] of [
    ["pyodide.mjs", "refused"],
    ["pyodide.asm.mjs", "refused"],
    ["pyodide.asm.wasm", "cut"],
    ["python_stdlib.zip", "refused"],
    ["pyodide-lock.json", "refused"],
  ]) {
    failing.set(`pyodide/${name}`, how);
    await page.click(button);
    await page.locator("#notice", { hasText: "Python could not be downloaded" }).waitFor();
    failing.clear();
    button = "text=Try again";
  }
  await page.click(button);
  await shows(page, "#status", "20 of 100 points");
});

test("a node that is isolated twice needs one heal", async (t) => {
  const page = await visit(t, LEADER);
  const isolate = async (...buttons) => {
    await page.click('[data-node="2"]');
    for (const name of buttons) await click(page, name);
  };
  await isolate("Isolate");
  await isolate("Isolate");
  await shows(page, "#notice", "cut already");
  await isolate("More faults", "cut n2 off from all others");
  await shows(page, "#notice", "cut already");
  await click(page, "Heal");
  assert.equal(await count(page, ".cut"), 0);
});

test("the focus stays in the picture after an action by keyboard", async (t) => {
  const page = await visit(t, LEADER);
  const use = async (selector) => {
    await page.locator(selector).first().focus();
    await page.keyboard.press("Enter");
    await settled(page);
    assert.equal(await count(page, "#stage:focus-within"), 1, selector);
  };
  for (const selector of [".leader", '#card button:text("Isolate")', ".cut .pill", "#undo", "#undo"])
    await use(selector);
  await pressUntil(page, "ArrowDown", ".message");
  for (const selector of [".message", '#card button:text("Drop")']) await use(selector);
  assert.equal(await count(page, "#picture:focus-within"), 1);
});

/** Each button below the picture changes what can be seen. */
async function assertButtonsAct(page) {
  await click(page, "Debugger");
  await terminalShows(page, "event");
  await page.click("#verdict");
  await page.locator("#card").waitFor();
  await click(page, "Messages");
  await page.locator("#diagram svg").waitFor();
  const cursor = await page.inputValue("#scrubber");
  await click(page, "Back");
  assert.notEqual(await page.inputValue("#scrubber"), cursor);
  // A prompt of the debugger does not take the choice from the page's list.
  await page.focus(".xterm-helper-textarea");
  await page.keyboard.press("/");
  await page.click('[data-node="1"]');
  await click(page, "More faults");
  await click(page, "the clock of n1 ...");
  await click(page, "it stops");
  await shows(page, "#story", "The clock of n1 stops");
}

test("no button is dead while the debugger is open", async (t) => {
  await assertButtonsAct(await visit(t, LEADER));
  const page = await visit(t, "#assignment=echo");
  await tested(page, echo("self.id"));
  await page.click("text=Show the run");
  await assertButtonsAct(page);
});
