import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { root, tested, visit } from "./support.mjs";

/** A page with `ask`, which sends a request to a worker of its own. */
async function asking(t) {
  const page = await visit(t, "#assignment=echo");
  await page.evaluate(() => {
    const worker = new Worker("worker.js", { type: "module" });
    window.ask = (request) =>
      new Promise((resolve, reject) => {
        worker.onmessage = ({ data }) => (data.do === "reply" ? resolve(data.value) : reject(JSON.stringify(data)));
        worker.postMessage(request);
      });
    window.show = (...inputs) => ask({ do: "show", inputs, size: [120, 40] });
  });
  return page;
}

test("every scenario has its golden digest in the debugger", async (t) => {
  const page = await asking(t);
  const lines = readFileSync(join(root, "scenarios/golden-digests.txt"), "utf8").match(/^[^#\n].*$/gm);
  for (const line of lines) {
    const [, run, part, expected] = /^([^+ ]+)(?:\+(.+))? \d+ ([0-9a-f]{32} \d+ \w+) \w+$/.exec(line);
    const link = { do: "run", run, set: part ? [`compare=${part}`] : [], bug: [], at: "end" };
    const { outcome, last, isEndless } = await page.evaluate((request) => ask(request).then(() => show()), link);
    // Free play has no end here, and so no digest.
    assert.equal(isEndless, run.endsWith("/play"), line);
    if (!isEndless) assert.equal(`${outcome.digest} ${last} ${outcome.verdict}`, expected, line);
  }
  t.diagnostic(`${lines.length} digests`);
});

test("every lesson reaches its task, and every assignment opens", async (t) => {
  const page = await asking(t);
  const { topics, assignments } = await page.evaluate(() => ask({ do: "list" }));
  const lessons = topics.flatMap(({ entries }) => entries).filter(({ kind }) => kind === "lesson");
  for (const { kind, name } of [...lessons, ...assignments]) {
    const opened = await page.evaluate((request) => ask(request), { do: kind, name });
    if (kind === "assignment") {
      assert.ok(opened.handout && Object.keys(opened.files).length > 0, name);
      continue;
    }
    const enters = Array(120).fill({ do: "key", key: "Enter" });
    const { screen, lesson } = await page.evaluate((inputs) => show(...inputs), enters);
    assert.match(screen, /that was the last hint/, name);
    assert.ok(lesson.task.hints.length > 0, name);
  }
});

// A checker judges the first, a hunt searches the second, and the third is a checker itself.
for (const assignment of ["delivery", "register", "invariants"]) {
  test(`the reference of ${assignment} earns all points`, async (t) => {
    const page = await visit(t, `#assignment=${assignment}`);
    page.setDefaultTimeout(600_000);
    await tested(page, readFileSync(join(root, "course/assignments", assignment, "solutions/reference.py"), "utf8"));
    assert.match(await page.textContent("#status"), /^(\d+) of \1 points/);
  });
}
