// The page says only what is true, and says it in sentences.

import assert from "node:assert/strict";
import { test } from "node:test";
import { click, count, pressUntil, settled, shows, site, terminalShows, visit } from "./support.mjs";

test("the button says Pause while the debugger plays, and closing the debugger stops the run", async (t) => {
  const page = await visit(t, "#run=raft/leader-crash&at=20");
  for (const [button, isOpen] of [
    ["Pause", true],
    ["Debugger", false],
  ]) {
    if (isOpen) await click(page, "Debugger");
    await terminalShows(page, "raft/leader-crash");
    await page.focus(".xterm-helper-textarea");
    await page.keyboard.press("Space");
    await shows(page, "#play", "Pause");
    await click(page, button);
    await shows(page, "#play", "Play");
    const cursor = await page.inputValue("#scrubber");
    // The debugger would play several events in these frames.
    await page.evaluate(async () => {
      for (let frames = 0; frames < 60; frames++) await new Promise(requestAnimationFrame);
    });
    assert.equal(await page.inputValue("#scrubber"), cursor);
  }
});

test("an old sentence has its time", async (t) => {
  const page = await visit(t, "#run=ledger/forks&at=605");
  await shows(page, "#story", /^Earlier, [\d.]+s: n\d finds block 17/);
});

test("an entry of Raft has the same label at each server", async (t) => {
  for (const run of ["raft&set=faults.partition=leader@500ms&at=1s", "raft/log-repair&at=10", "raft/play&at=500ms"]) {
    const page = await visit(t, `#run=${run}`);
    await page.locator(".slot").first().waitFor();
    const boxes = await page.$$eval("#side tbody .slot:not(.empty, .compacted)", (all) =>
      all.map((box) => [`${[...box.parentNode.children].indexOf(box)} ${box.firstChild.data}`, box.textContent]),
    );
    const labels = new Map(boxes);
    assert.ok(boxes.some(([, text]) => text.includes("no-op")) || run.includes("partition"), run);
    assert.deepEqual(
      boxes.filter(([entry, text]) => labels.get(entry) !== text),
      [],
      run,
    );
  }
});

test("no two colours of a legend have the same words", async (t) => {
  const page = await visit(t, "#run=gossip/database&at=126&predict");
  await shows(page, ".counts", "with a death certificate (n");
  const words = await page.$$eval(".counts > span", (all) => all.map((entry) => entry.lastChild.data));
  assert.equal(words.length, 4);
  assert.deepEqual(words, [...new Set(words)]);
});

test("changes and violations are told in sentences", async (t) => {
  const page = await visit(t, "#run=raft/play&at=10");
  for (const [verb, sentence] of [
    ["Drop", /a message from n\d to n\d/i],
    ["Delay", /A message from n\d to n\d is delayed by 100ms/],
    ["Duplicate", /A message from n\d to n\d is duplicated/],
    ["Deliver", /n\d/],
  ]) {
    await pressUntil(page, "ArrowDown", ".message");
    await page.locator(".message").last().dispatchEvent("pointerdown", { button: 0 });
    await click(page, verb);
    await shows(page, "#story", sentence);
    assert.doesNotMatch(await page.textContent("#story"), /[>#]/);
  }
  await pressUntil(page, "ArrowDown", ".message");
  await page.keyboard.press("i");
  await page.click("text=a message ...");
  await shows(page, "#card button", /^from n\d to n\d/);
  await page.goto(`${site}#run=raft/figure-8&bug=R1&at=violation`);
  await page.click("#verdict.violated");
  await shows(page, "#card", "0.45s: n1 committed entry 2 of term 2 as leader of term 4");
  assert.doesNotMatch(await page.textContent("#card"), /#\d|\b[it]\d/);
});

test("a card leaves the logs that it explains in view", async (t) => {
  const page = await visit(t, "#run=raft/figure-8&bug=R1&at=violation");
  await page.click("#verdict.violated");
  await page.locator("#card").waitFor();
  await settled(page);
  const covered = await page.$$eval(
    "#side tbody .slot, .node .body",
    (all) =>
      all.filter((one) => {
        const { x, y, width, height } = one.getBoundingClientRect();
        return !(one.closest("svg") ?? one).contains(document.elementFromPoint(x + width / 2, y + height / 2));
      }).length,
  );
  assert.ok((await count(page, "#side tbody .slot")) > 5);
  assert.equal(covered, 0);
});
