import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { digest, orrery, root, scratch, sent, shows, site, terminalShows, visit } from "./support.mjs";

const LEADER = "#run=raft/leader-crash&at=400ms";
const PHONE = { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true };

/** Waits until the address has these words, which are part of a plan file. */
const planned = (page, words) =>
  page.waitForFunction((text) => decodeURIComponent(location.hash).includes(text), words);

test("a first visit plays Raft, and a click crashes its leader", async (t) => {
  const page = await visit(t, "");
  await terminalShows(page, "raft/leader-crash");
  const bytes = [...sent.values()].reduce((sum, size) => sum + size(), 0);
  t.diagnostic(`${bytes} bytes after gzip`);
  if (process.env.ORRERY_SITE_UNOPTIMISED) t.diagnostic("skipped: the limit on the size, which .ci/release checks");
  else assert.ok(bytes <= 6_000_000);
  assert.ok(![...sent.keys()].some((path) => /pyodide|editor/.test(path)));
  const name = await page.textContent(".leader .name");
  await page.click(".leader");
  await shows(page, ".down", name);
  await page.selectOption("#speed", "5");
  await page.locator(".leader", { hasNotText: name }).waitFor();
});

test("clicks cut, heal, drop and ask, and the address repeats the run", async (t) => {
  const page = await visit(t, LEADER);
  const unchanged = await digest(page);
  await page.click('[aria-label="cut n1 from n2"]');
  await page.click(".link.cut");
  await planned(page, "heal");
  await page.click('[aria-label="let a client ask n2"]');
  await planned(page, "request");
  while ((await page.locator(".message").count()) === 0) await page.click("#forward");
  await page.locator(".message").last().dispatchEvent("pointerdown", { button: 0 });
  await planned(page, "drop");
  const changed = await digest(page);
  assert.notEqual(changed, unchanged);
  const other = await visit(t, page.url());
  assert.equal(await digest(other), changed);
  assert.equal(await other.inputValue("#scrubber"), await page.inputValue("#scrubber"));

  const fields = new URLSearchParams(new URL(page.url()).hash.slice(1));
  writeFileSync(join(scratch, "clicks.toml"), fields.get("plan"));
  assert.equal(
    await digest(await visit(t, orrery("link", "raft/leader-crash", "--plan", "clicks.toml", "--site", site))),
    changed,
  );
  const report = orrery("run", "raft/leader-crash", "--plan", "clicks.toml", "--json");
  assert.equal(JSON.parse(report).digest, changed);
});

test("a run with too many nodes for the picture plays too", async (t) => {
  const page = await visit(t, "#run=service/balance&at=300");
  await page.locator("#crowd").waitFor();
  await page.selectOption("#speed", "40");
  await page.click("#play");
  await shows(page, "#where", /event (3[2-9]\d|[4-9]\d\d) of/);
});

test("a request that the protocol refuses is explained", async (t) => {
  const page = await visit(t, LEADER);
  await page.fill("#operation", '{"fly": 1}');
  await page.click('[aria-label="let a client ask n2"]');
  await shows(page, "#notice", "fly");
});

test("the debugger obeys keys and the mouse, and the picture follows", async (t) => {
  const page = await visit(t, "#run=raft/figure-8&at=20");
  await shows(page, "#where", "event 20 of");
  await page.keyboard.type("jjk");
  await shows(page, "#where", "event 21 of");
  await page.click("#back");
  await terminalShows(page, "event 20/");
  const box = await page.locator(".xterm-rows > div", { hasText: "0s" }).last().boundingBox();
  await page.mouse.click(box.x + box.width * 0.8, box.y + box.height / 2);
  await shows(page, "#where", /event \d{3} of/);
  await page.keyboard.press("q");
  await page.fill("#search", "ping hello");
  await page.keyboard.press("Enter");
  await terminalShows(page, "ping/hello");
});

test("the link of a failure opens at the violation", async (t) => {
  const page = await visit(t, orrery("link", "raft/figure-8", "--bug", "R1", "--site", site));
  await shows(page, "#story", "Broken: Leader Completeness");
  await page.selectOption("#bug", "");
  await shows(page, "#verdict", "pass");
});

test("a lesson goes on with Enter", async (t) => {
  const page = await visit(t, "");
  await page.click("#choose-lesson");
  await page.locator("#entries a").first().click();
  await terminalShows(page, /[┌┏]1 of \d/);
  for (let press = 0; press < 4; press++) await page.keyboard.press("Enter");
  await terminalShows(page, /[┌┏][2-5] of \d/);
});

test("a scenario from a link stays text", async (t) => {
  const markup = "<img src=x onerror=alert(1)></text><script>alert(1)</script>";
  const hello = readFileSync(join(root, "scenarios/catalogue/ping/hello.toml"), "utf8");
  const title = `title = "${markup} \\u001b]0;named\\u0007 100% & more+"`;
  const note = `\n[[notes]]\nwhen = "start"\nsay = "${markup}"\n`;
  writeFileSync(join(scratch, "my own.toml"), hello.replace(/^title = .*/m, title).split("[[notes]]")[0] + note);
  const page = await visit(t, orrery("link", "my own.toml", "--at", "end", "--site", site));
  await shows(page, "#story", markup);
  assert.match(await page.textContent("#title"), /^<img src=x.*100% & more\+$/);
  assert.equal(await page.locator("img[onerror], body script").count(), 0);
});

test("a link that is wrong or names a program says so", async (t) => {
  const page = await visit(t, "");
  const program = 'format = 1\ntitle = "t"\nprotocol = "process"\nnodes = 1\nstop_at = "1s"\ncommand = "python3 -c 1"';
  for (const [fragment, words] of [
    ["run=raft/figure8", "did you mean `raft/figure-8`"],
    ["run=raft/figure-8@1~00000000", "the token was made"],
    ["run=raft/figure-8&at=99999", "there is no event 99999"],
    ["run=raft/figure-8&seed=x", "is not a seed"],
    ["run=mine&scenario=format = 1%0Atitle = ", "mine:2:"],
    ["assignment=eco", "echo"],
    [`run=mine&scenario=${encodeURIComponent(program)}`, "a link runs no code"],
  ]) {
    await page.goto(`${site}#${fragment}`);
    await shows(page, "#notice", words);
  }
  assert.throws(() => orrery("link", "raft/figure-8", "--site", "lab.example"), /begin it with https/);
});

test("a phone shows the picture at its width, and a tap crashes", async (t) => {
  const page = await visit(t, LEADER, PHONE);
  await page.tap(".leader");
  await page.locator(".down").waitFor();
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), PHONE.viewport.width);
});

test("the manual has a search", async (t) => {
  const page = await visit(t, "");
  await page.click("text=Manual");
  await page.click("#mdbook-search-toggle");
  await page.locator("#mdbook-searchbar").pressSequentially("linearizable");
  await page.locator("#mdbook-searchresults a").first().click();
  await shows(page, "main", /linearizab/i);
});

test("a diagram of the manual opens its run", async (t) => {
  const page = await visit(t, "manual/docs/learn/protocols/raft.html");
  const picture = page.locator('img[src$="raft-figure-8.svg"]');
  await picture.evaluate((image) => image.decode());
  await picture.click();
  const { hash } = new URL(orrery("link", "raft/figure-8", "--bug", "R1"));
  await page.waitForURL((address) => address.hash === hash);
});
