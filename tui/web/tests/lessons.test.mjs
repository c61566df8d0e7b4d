// A lesson keeps its answers, its moment and its solution.

import assert from "node:assert/strict";
import { test } from "node:test";
import { addressHas, assertAccessible, click, count, pressUntil, settled, shows, site, visit } from "./support.mjs";

const LESSON = "#lesson=raft/first-election";

async function solve(page) {
  await pressUntil(page, "ArrowRight", ".leader");
  await page.click(".leader");
  await click(page, "Isolate");
  await shows(page, ".result", "Done");
}

test("a lesson is answered by clicks, and a reload keeps its step", async (t) => {
  const page = await visit(t, "#lesson=raft/first-election");
  await click(page, "Continue");
  const arcs = await page.$$eval(".timer", (all) =>
    all.map((arc) => Number.parseFloat(arc.getAttribute("stroke-dasharray"))),
  );
  assert.equal(new Set(arcs).size, 5);
  await page.click(`[data-node="${arcs.indexOf(Math.min(...arcs)) + 1}"]`);
  await shows(page, ".result", "Right");
  await click(page, "Continue");
  await page.reload();
  await click(page, "the votes of all five");
  await shows(page, "#lesson", /3 of 6.*The answer: three votes.*one crashed server/);
  await assertAccessible(page);
  await pressUntil(page, "PageDown", "#lesson h2");
  await pressUntil(page, "ArrowRight", ".leader");
  await page.click(".leader");
  await click(page, "Isolate");
  await shows(page, ".result", "Done");
});

test("the score counts the answers before a reload, and before Back and Forward", async (t) => {
  const page = await visit(t, LESSON);
  await click(page, "Continue");
  await page.click('#lesson button:text-is("n1")');
  await shows(page, ".result", "Not “n1”");
  await page.reload();
  await shows(page, ".result", "Not “n1”");
  await click(page, "Continue");
  await click(page, "three votes, its own among them");
  await page.goBack();
  await shows(page, ".result", "Not “n1”");
  await page.goForward();
  await shows(page, ".result", "Right: three votes");
  await click(page, "Continue");
  await click(page, "nobody else");
  await click(page, "Continue");
  await page.fill("[name=number]", "20");
  await click(page, "Answer");
  await click(page, "Continue");
  await click(page, "Hint");
  await page.reload();
  await shows(page, ".result", "The others elect a new leader");
  await solve(page);
  await shows(page, "#lesson", "3 of 4 answers were right.");
  await page.reload();
  await shows(page, "#lesson", /Done.*3 of 4 answers were right/);

  await page.goto(`${site}${LESSON}&step=6`);
  await page.click("text=Open your solution");
  await shows(page, ".result", "Done");
  await page.goto(site + LESSON);
  page.on("dialog", (dialog) => dialog.accept());
  await page.click("#lesson >> text=Start again");
  await page.locator("#lesson >> text=Start again").waitFor({ state: "detached" });
  await click(page, "Continue");
  assert.equal(await count(page, "#lesson .result"), 0);
});

test("a double click or a held key reveals no answer", async (t) => {
  const page = await visit(t, LESSON);
  await page.hover("#go-on");
  await page.mouse.down();
  await page.mouse.up();
  await shows(page, "#go-on", "Show me");
  // Firefox's driver counts clicks by their time, which depends on the machine.
  await page.dispatchEvent("#go-on", "click", { detail: 2 });
  await settled(page);
  assert.equal(await count(page, "#lesson .result"), 0);
  await click(page, "Previous");
  await page.keyboard.down("PageDown");
  await shows(page, "#go-on", "Show me");
  await page.keyboard.down("PageDown");
  await page.keyboard.up("PageDown");
  await settled(page);
  assert.equal(await count(page, "#lesson .result"), 0);
});

test("a shared lesson opens the same moment with its faults, and takes no question from its reader", async (t) => {
  const page = await visit(t, `${LESSON}&step=6`);
  await solve(page);
  await pressUntil(page, "ArrowRight", ".leader ~ .leader");
  await click(page, "Share");
  const friend = await visit(t, page.url());
  await shows(friend, ".result", "Done");
  assert.equal(await friend.inputValue("#scrubber"), await page.inputValue("#scrubber"));
  assert.deepEqual([await count(friend, ".leader"), await count(friend, ".cut")], [2, 1]);
  await click(friend, "Undo");
  assert.equal(await count(friend, ".cut"), 0);
  assert.doesNotMatch(await friend.textContent("#lesson"), /solved/);

  await page.goto(`${site}${LESSON}&step=2`);
  await shows(page, "#lesson", "2 of 6");
  await click(page, "Show me");
  await page.keyboard.press("ArrowRight");
  await settled(page);
  await click(page, "Share");
  await friend.goto(page.url());
  await shows(friend, "#lesson", /2 of 6.*Show me/);
  assert.equal(await friend.inputValue("#scrubber"), await page.inputValue("#scrubber"));
});

test("the answers that release 0.2.0 has stored are found", async (t) => {
  const page = await visit(t, LESSON);
  const stored = '{"replies":[null,{"node":1},{"choice":1},null,null],"hints":0,"solution":null}';
  await page.evaluate((text) => localStorage.setItem("orrery/lesson/1/raft/first-election", text), stored);
  await page.reload();
  await click(page, "Continue");
  await shows(page, ".result", "Not “n1”");
  await click(page, "Continue");
  await shows(page, ".result", "Right: three votes");
});

test("a lesson opens with damaged storage, and offers a way out of a damaged link", async (t) => {
  const page = await visit(t, LESSON);
  for (const text of [
    "{",
    '{"replies":[1,2,3,4,5],"hints":-1}',
    '{"replies":[{"choice":99}]}',
    '{"replies":[null,{"choice":99},null,null,null]}',
  ]) {
    await page.evaluate((text) => localStorage.setItem("orrery/lesson/1/raft/first-election", text), text);
    await page.reload();
    await shows(page, "#lesson", "Five servers");
  }
  await page.goto(`${site}${LESSON}&step=6&plan=format`);
  await page.click("text=Open anyway");
  await shows(page, "#lesson", "6 of 6");
});

test("a lesson speaks in sentences, and its commands are links", async (t) => {
  const page = await visit(t, `${LESSON}&step=6`);
  await pressUntil(page, "ArrowRight", ".leader");
  await page.click(".leader");
  await click(page, "Crash");
  await shows(page, ".result", "Not yet: what the task asks for does not happen in this run.");
  await page.goto(`${site}#lesson=raft/figure-8&step=6`);
  await shows(page, "#lesson", "What becomes of");
  await click(page, "Show me");
  await page.click('#lesson a:has-text("orrery run raft/figure-8 --bug R1")');
  await addressHas(page, "raft/figure-8@8+bug=R1");
});
