// The two books of the site.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { orrery, root, STILL, shows, site, visit } from "./support.mjs";

test("the manual has a search", async (t) => {
  const page = await visit(t, "");
  await page.click("text=Manual");
  await page.click("#mdbook-search-toggle");
  await page.locator("#mdbook-searchbar").pressSequentially("linearizable");
  await page.locator("#mdbook-searchresults a").first().click();
  await shows(page, "main", /linearizab/i);
});

test("a diagram of the manual opens its run", async (t) => {
  const page = await visit(t, "protocols/docs/learn/protocols/raft.html");
  const picture = page.locator('img[src$="raft-figure-8.svg"]');
  await picture.evaluate((image) => image.decode());
  await picture.click();
  const { hash } = new URL(orrery("link", "raft/figure-8", "--bug", "R1"));
  await page.waitForURL((address) => address.hash === hash);
});

function digestOfProgram(token) {
  try {
    return JSON.parse(orrery("run", token, "--json")).digest;
  } catch (failure) {
    // The run of a planted bug exits with 1, and still prints its result.
    return JSON.parse(failure.stdout).digest;
  }
}

test("the link of each picture opens the run that the program makes", async (t) => {
  const links = JSON.parse(readFileSync(join(root, "tui/web/site/picture-links.json"), "utf8"));
  const page = await visit(t, "", STILL);
  for (const fragment of Object.values(links)) {
    const token = decodeURIComponent(fragment.split("&")[0].slice("run=".length));
    const expected = digestOfProgram(token);
    await page.goto(`${site}#${fragment}`);
    await page.locator(`#verdict[data-digest="${expected}"]`).waitFor();
  }
});

test("no two entries of a sidebar have the same name, and each page links to the lab", async (t) => {
  for (const address of ["manual/docs/test/hunting.html", "protocols/docs/learn/protocols/raft.html"]) {
    const page = await visit(t, address, STILL);
    await page.locator(".chapter a").first().waitFor({ state: "attached" });
    const names = await page.locator('.chapter a:not([href^="#"])').allTextContents();
    assert.ok(names.length > 20);
    assert.deepEqual(names, [...new Set(names)]);
    await page.getByRole("link", { name: "Web app", exact: true }).click();
    await page.locator(".node").first().waitFor();
  }
});

test("the address of a page that has moved leads to its content", async (t) => {
  const page = await visit(t, "manual/docs/test/suspects.html");
  await page.waitForURL(`${site}manual/docs/test/hunting.html`);
  await page.goto(`${site}manual/docs/learn/protocols/raft.html#elections`);
  await page.waitForURL(`${site}protocols/docs/learn/protocols/raft.html#elections`);
  await shows(page, "main h1", "Raft");
});
