import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { download } from "./browsers.mjs";
import { assertAccessible, echo, enter, orrery, STILL, scratch, shows, site, tested, visit } from "./support.mjs";

test("a student fails, debugs, earns the points of echo, and hands in", async (t) => {
  const page = await visit(t, "#assignment=echo");
  await page.click("#test");
  await shows(page, "#status", "0 of 100 points");
  await tested(page, echo("self.id", 'print("asked for", request.type)'));
  await shows(page, "#status", "20 of 100 points");
  await page.click("text=Hint 1 of 4");
  await shows(page, ".failure li", "symptom");
  await shows(page, ".failure pre", /n\d: asked for generate/);
  await assertAccessible(page);
  await page.click("text=Show the run");
  await shows(page, "#verdict", "Violated");
  assert.deepEqual([await page.isVisible("#handout"), await page.isVisible("#code")], [false, true]);
  await tested(page, echo("str(uuid4())"));
  await shows(page, "#status", "100 of 100 points");

  await page.reload();
  await shows(page, ".cm-content", "str(uuid4())");
  const handIn = await download(page, "#hand-in");
  orrery("course", "new", ".", "echo");
  mkdirSync(join(scratch, "submissions/echo"), { recursive: true });
  writeFileSync(join(scratch, "submissions/echo/student.zip"), handIn);
  const marks = JSON.parse(orrery("grade", "submissions", "--json", "--allow-unisolated"));
  assert.equal(marks.students[0].total, 100);
  assert.match(handIn.toString("latin1"), /\[hints\]\nunique = 1/);
});

test("mistakes in Python are shown at their line", async (t) => {
  const page = await visit(t, "#assignment=echo");
  await tested(page, echo("1", "1 / 0"));
  await shows(page, ".failure", /ZeroDivisionError.*node.py:6/s);
  await tested(page, "def unfinished(");
  await shows(page, ".failure", "SyntaxError");
});

test("a handler that loops fails, and one that resists can be stopped", async (t) => {
  const page = await visit(t, "#assignment=echo");
  await tested(page, echo("1", "while True: pass"));
  await shows(page, ".failure", /still in a handler.*node.py:6/s);
  await enter(page, echo("1", "sum(__import__('itertools').repeat(0))"));
  await page.click("#test");
  await shows(page, "#status", "Testing echo");
  await page.click("#stop");
  await shows(page, "#status", "Stopped");
  await tested(page, echo("self.id"));
  await shows(page, "#status", "20 of 100 points");
});

test("points go when the code changes, and come back with that code", async (t) => {
  const page = await visit(t, "#assignment=echo");
  await tested(page, echo("self.id"));
  await shows(page, "#status", "20 of 100 points");
  await enter(page, "broken(");
  await shows(page, "#status", "The code has changed");
  assert.doesNotMatch(await page.innerText("#desk"), /of 100|20\/20/);
  await enter(page, echo("self.id"));
  await shows(page, "#status", "20 of 100 points");
  // An edit during a test makes its result old at once.
  await page.click("#test");
  await enter(page, "broken(");
  await shows(page, "#status", "The code has changed");
});

test("a handler that sleeps, or that catches its interruption, ends with a message", async (t) => {
  const page = await visit(t, "#assignment=echo");
  const catching = "try: __import__('time').sleep(100)\n        except: pass";
  await tested(page, echo("1", "__import__('time').sleep(100)"));
  await shows(page, ".failure", /still in a handler.*node.py:6/s);
  await tested(page, echo("1", catching));
  await shows(page, ".failure", "still in a handler");
  for (const endless of [
    "while True:\n            try:\n                while True: pass\n            except BaseException: pass",
    "sum(__import__('itertools').repeat(0))",
  ]) {
    await enter(page, echo("1", endless));
    await page.click("#test");
    await shows(page, "#status", "could not be interrupted");
  }
  await tested(page, echo("self.id", "__import__('time').sleep(0.0001)"));
  await shows(page, "#status", "20 of 100 points");
});

test("each file keeps its undo history", async (t) => {
  const page = await visit(t, "#assignment=echo");
  await page.click(".cm-content");
  await page.keyboard.press("ControlOrMeta+a");
  await page.keyboard.press("Backspace");
  await page.selectOption("#file", "orrery.py");
  await page.locator('.cm-content[aria-label="orrery.py"]').waitFor();
  await page.selectOption("#file", "node.py");
  await page.click(".cm-content");
  await page.keyboard.press("ControlOrMeta+z");
  await shows(page, ".cm-content", "from orrery import");
});

test("work that an earlier release has stored opens", async (t) => {
  const page = await visit(t, "", STILL);
  const stored = '{"assignment":"echo","files":{"node.py":"# of last term"},"hints":{"unique":1}}';
  await page.evaluate((text) => localStorage.setItem("orrery/work/1/echo", text), stored);
  await page.goto(`${site}#assignment=echo`);
  await shows(page, ".cm-content", "# of last term");
});
