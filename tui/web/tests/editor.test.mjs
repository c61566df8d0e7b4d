import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { assertAccessible, enter, orrery, scratch, shows, tested, visit } from "./support.mjs";

const node = (id, first = "pass") => `from uuid import uuid4
from orrery import Node, run

class Mine(Node):
    def on_request(self, request):
        ${first}
        if request.type == "echo":
            self.reply(request, {"type": "echo_ok", "echo": request["echo"]})
        else:
            self.reply(request, {"type": "generate_ok", "id": ${id}})

run(Mine)
`;

test("a student fails, debugs, earns the points of echo, and hands in", async (t) => {
  const page = await visit(t, "#assignment=echo");
  await page.click("#test");
  await shows(page, "#status", "0 of 100 points");
  await tested(page, node("self.id", 'print("asked for", request.type)'));
  await shows(page, "#status", "20 of 100 points");
  await page.click("text=Hint 1 of 4");
  await shows(page, ".failure li", "symptom");
  await shows(page, ".failure pre", /n\d: asked for generate/);
  await assertAccessible(page);
  await page.click("text=Show the run");
  await shows(page, "#verdict", "Violated");
  assert.deepEqual([await page.isVisible("#handout"), await page.isVisible("#code")], [false, true]);
  await tested(page, node("str(uuid4())"));
  await shows(page, "#status", "100 of 100 points");

  await page.reload();
  await shows(page, ".cm-content", "str(uuid4())");
  const [download] = await Promise.all([page.waitForEvent("download"), page.click("#hand-in")]);
  orrery("course", "new", ".", "echo");
  await download.saveAs(join(scratch, "submissions/echo/student.zip"));
  const marks = JSON.parse(orrery("grade", "submissions", "--json", "--allow-unisolated"));
  assert.equal(marks.students[0].total, 100);
  assert.match(readFileSync(await download.path(), "latin1"), /\[hints\]\nunique = 1/);
});

test("mistakes in Python are shown at their line", async (t) => {
  const page = await visit(t, "#assignment=echo");
  await tested(page, node("1", "1 / 0"));
  await shows(page, ".failure", /ZeroDivisionError.*node.py:6/s);
  await tested(page, "def unfinished(");
  await shows(page, ".failure", "SyntaxError");
});

test("a handler that loops fails, and one that resists can be stopped", async (t) => {
  const page = await visit(t, "#assignment=echo");
  await tested(page, node("1", "while True: pass"));
  await shows(page, ".failure", /still in a handler.*node.py:6/s);
  await enter(page, node("1", "sum(__import__('itertools').repeat(0))"));
  await page.click("#test");
  await shows(page, "#status", "Testing echo");
  await page.click("#stop");
  await shows(page, "#status", "Stopped");
  await tested(page, node("self.id"));
  await shows(page, "#status", "20 of 100 points");
});
