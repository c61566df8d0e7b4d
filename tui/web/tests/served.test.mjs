// The lab as `orrery web` serves it.

import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { isFirefox } from "./browsers.mjs";
import { pressUntil, root, served, shows, visit } from "./support.mjs";

test("orrery web plays Raft", async (t) => {
  const page = await visit(t, await served(t, "raft"), { reducedMotion: "reduce" });
  await pressUntil(page, "PageDown", ".leader");
  await page.click("#request");
  await pressUntil(page, "PageDown", '.client:has-text("→")');
  const name = await page.textContent(".leader .name");
  await page.click("#crash");
  await shows(page, ".down", name);
  await pressUntil(page, "PageDown", ".leader");
  assert.notEqual(await page.textContent(".leader .name"), name);
  await page.click("#request");
  await pressUntil(page, "PageDown", '.client:has-text("x=2")');
  await page.keyboard.press("PageDown");
  await pressUntil(page, "ArrowDown", ".message");
  if (process.env.UPDATE_DOCS && !isFirefox) await page.screenshot({ path: join(root, "docs/learn/browser.png") });
});

test("orrery web opens a run at its violation, and has the manual", async (t) => {
  const address = await served(t, "raft/figure-8", "--bug", "R1");
  const page = await visit(t, address);
  await shows(page, "#verdict", "Violated");
  await page.goto(new URL("manual/", address).href);
  await shows(page, "main h1", "Orrery");
});

test("the manual leads to the API documentation, whose search finds a method with its example", async (t) => {
  const address = await served(t, "raft");
  const page = await visit(t, new URL("manual/", address).href);
  await page.click('.chapter a[href$="docs/README.html"]');
  await page.click('main a[href$="api/orrery/index.html"]');
  await shows(page, "main h1", "Crate orrery");
  await page.goto(new URL("api/orrery/index.html?search=after_heal", address).href);
  await page.click('.search-results a[href$="#method.after_heal"]');
  await shows(page, "main", "a read completes");
});
