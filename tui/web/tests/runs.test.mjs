import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import {
  addressHas,
  assertAccessible,
  centres,
  click,
  count,
  digest,
  orrery,
  pressUntil,
  root,
  STILL,
  scratch,
  sent,
  settled,
  shows,
  site,
  terminalShows,
  visit,
} from "./support.mjs";

const LEADER = "#run=raft/leader-crash&at=400ms";

/** The visible words, the smallest font in pixels, and the number of elements that scroll. Runs in the page. */
function measure() {
  const shown = [...document.querySelectorAll("html, body *")].filter((one) => one.getBoundingClientRect().width > 0);
  const own = (one) => one.selectedOptions?.[0].text ?? [...one.childNodes].map(({ data }) => data).join(" ");
  const size = (one) => Number.parseFloat(getComputedStyle(one).fontSize) * (one.getScreenCTM?.().a ?? 1);
  const boxes = shown.filter((one) => one.matches("html") || getComputedStyle(one).overflow === "auto");
  return {
    words: shown.flatMap((one) => own(one).split(/\s+/)).filter((word) => /\p{L}/u.test(word)).length,
    font: Math.min(...shown.filter((one) => own(one).trim()).map((one) => Number(size(one).toFixed(1)))),
    scrolling: boxes.filter((one) => one.scrollHeight > one.clientHeight || one.scrollWidth > one.clientWidth).length,
  };
}

test("the first view is small, legible and accessible", async (t) => {
  const page = await visit(t, "", STILL);
  for (const moment of [".node", ".vote", ".leader", ".applied"]) {
    await pressUntil(page, "ArrowRight", moment);
    const { words, font, scrolling } = await page.evaluate(measure);
    t.diagnostic(`${words} words, ${font} px, ${scrolling} scrolling`);
    assert.ok(words < 80 && font >= 16 && scrolling === 0);
  }
  const bytes = [...sent.values()].reduce((sum, size) => sum + size(), 0);
  t.diagnostic(`${bytes} bytes after gzip`);
  if (process.env.ORRERY_SITE_UNOPTIMISED) t.diagnostic("skipped: the limit on the size, which .ci/release checks");
  else assert.ok(bytes <= 6_000_000);
  assert.ok(![...sent.keys()].some((path) => /pyodide|editor|terminal/.test(path)));
  await assertAccessible(page);
});

test("the colours follow the system's dark mode", async (t) => {
  const page = await visit(t, LEADER, { colorScheme: "dark" });
  assert.equal(await page.$eval("html", (root) => getComputedStyle(root).backgroundColor), "rgb(20, 23, 28)");
  await page.click(".leader");
  await settled(page);
  await assertAccessible(page);
});

test("a first visit plays Raft, and elects again after a crash", async (t) => {
  const page = await visit(t, "");
  await page.selectOption("#speed", "5");
  const name = await page.textContent(".leader .name");
  await page.click("#crash");
  await shows(page, ".down", name);
  await page.locator(".leader", { hasNotText: name }).waitFor();
});

test("a lecture needs only the keyboard", async (t) => {
  const page = await visit(t, "", STILL);
  const use = async (selector, key = "Enter") => {
    // Behind the last element, Firefox gives the focus to its own toolbar. So go back to an element that is above.
    const target = page.locator(selector).first();
    const isAbove = await target.evaluate((element) =>
      Boolean(document.activeElement.compareDocumentPosition(element) & Node.DOCUMENT_POSITION_PRECEDING),
    );
    await pressUntil(page, isAbove ? "Shift+Tab" : "Tab", `${selector}:focus`);
    await page.keyboard.press(key);
  };
  await pressUntil(page, "PageDown", ".leader");
  await use("#request");
  await pressUntil(page, "PageDown", '.client:has-text("→")');
  await use(".leader", "Space");
  await use('summary:text("Cut off together")');
  await use("[name=side]", "Space");
  await use('button:text("Partition")');
  await pressUntil(page, "PageDown", ".leader ~ .leader");
  assert.equal(await count(page, ".leader:focus"), 1);
  await use(".cut .pill");
  await pressUntil(page, "PageDown", "#picture:not(:has(.leader ~ .leader))");
  await pressUntil(page, "ArrowDown", ".message");
  await use(".message");
  await use('button:text("Drop")');
  await addressHas(page, "drop");
  for (let crashes = 0; crashes < 3; crashes++) {
    await pressUntil(page, "l", ".node:not(.down):focus");
    await page.keyboard.press("Enter");
    await use('#card button:text("Crash")');
  }
  await use("#verdict.stalled");
  await shows(page, "#card", /no progress.*majority/);
  await use("#present");
  await addressHas(page, "view=present");
});

test("clicks change the run, and the address repeats it", async (t) => {
  const page = await visit(t, LEADER);
  const unchanged = await digest(page);
  const [[x, top], [, middle], [, bottom]] = await centres(page);
  for (const y of [(top + middle) / 2, (middle + bottom) / 2]) {
    await page.mouse.move(x - 220, y);
    await page.mouse.down();
    await page.mouse.move(x + 220, y);
    await page.mouse.up();
    await settled(page);
  }
  assert.equal(await count(page, ".cut"), 2);
  await click(page, "Heal");
  assert.equal(await count(page, ".cut"), 1);
  await page.click('[data-node="2"]');
  await click(page, "Time out");
  await pressUntil(page, "j", ".message");
  await page.locator(".message").last().dispatchEvent("pointerdown", { button: 0 });
  await click(page, "Delay");
  await addressHas(page, "delay");
  const [changed, address] = [await digest(page), page.url()];
  assert.notEqual(changed, unchanged);
  const other = await visit(t, address);
  assert.equal(await digest(other), changed);
  const messages = (one) => one.$$eval(".message", (all) => all.map(({ classList }) => classList.value));
  assert.deepEqual(await messages(other), await messages(page));
  await click(other, "Undo");
  await page.goBack();
  await page.locator(`#verdict[data-digest="${await digest(other)}"]`).waitFor();

  writeFileSync(join(scratch, "clicks.toml"), new URLSearchParams(new URL(address).hash.slice(1)).get("plan"));
  const link = orrery("link", "raft/leader-crash", "--plan", "clicks.toml", "--site", site);
  assert.equal(await digest(await visit(t, link)), changed);
  const report = orrery("run", "raft/leader-crash", "--plan", "clicks.toml", "--json");
  assert.equal(JSON.parse(report).digest, changed);
});

test("each kind of system has its layout", async (t) => {
  const page = await visit(t, "#run=peers/chord&at=131");
  const places = await centres(page);
  const ids = await page.$$eval("#side tbody td:first-of-type", (all) => all.map((cell) => Number(cell.textContent)));
  const ring = await page.locator(".orbit").boundingBox();
  const angle = ([x, y]) => Math.atan2(y - ring.y - ring.height / 2, x - ring.x - ring.width / 2);
  const order = [...ids.keys()]
    .sort((one, other) => angle(places[one]) - angle(places[other]))
    .map((node) => ids[node]);
  assert.equal(order.filter((id, place) => id < order.at(place - 1)).length, 1, "the ids wrap around once");

  await page.goto(`${site}#run=learning/all-reduce&at=end`);
  await page.locator("#picture.circle").waitFor();
  assert.equal(await count(page, ".link"), await count(page, ".node"));
  await page.goto(`${site}#run=gossip/simple&set=nodes=64&at=250`);
  await page.locator("#picture.grid .node.warning").first().waitFor();
  await shows(page, ".counts", /infective.*susceptible/);
  await page.goto(`${site}#run=service/edge&at=300`);
  await page.locator("#picture.tiers").waitFor();
  assert.deepEqual(await page.locator(".tier").allTextContents(), ["users", "site", "cloud"]);
});

test("the pictures show their mechanisms", async (t) => {
  const page = await visit(t, "#run=raft/play&at=500ms");
  await click(page, "write x=1");
  await pressUntil(page, "ArrowRight", '.applied .detail:text("x=1")');
  assert.equal(await page.textContent(".leader .badge"), "1");
  await page.goto(`${site}#run=paxos/play&at=3`);
  await shows(page, "#actions", /propose red.*propose blue/);
  await page.goto(`${site}#run=peers/chord&at=71`);
  await shows(page, "#picture text", "222?");
  assert.equal(await page.textContent('[data-node="2"] .badge'), "246");
  await page.goto(`${site}#run=peers/swarm&at=500`);
  await shows(page, "#side .legend", "⊣ choked");
  assert.ok((await count(page, ".link-state.bad")) > 0);
  await page.goto(`${site}#run=store/hospital&at=388`);
  await page.locator("#picture.tiers").waitFor();
  assert.deepEqual(await page.locator(".tier").allTextContents(), ["eu", "us"]);
  assert.ok((await count(page, '.message[opacity="0.12"]')) > 16, "heartbeats fade");
});

test("a setting shows its effect", async (t) => {
  const page = await visit(t, "#run=store/last-write&at=0");
  await page.selectOption('#settings select:has(option:text-is("off"))', "off");
  await addressHas(page, "last_write_wins=false");
  await shows(page, "#numbers", /on → now.*Safe → /);
});

test("a card sends requests, and explains one that the protocol refuses", async (t) => {
  const page = await visit(t, "#run=raft/play&at=500ms");
  await page.click(".node:not(.leader)");
  await click(page, "remove");
  await pressUntil(page, "ArrowRight", 'th:text("voters")');
  await page.click(".leader");
  await page.click("text=Another request");
  await page.fill("[name=operation]", '{"fly": 1}');
  await click(page, "Send");
  await shows(page, "#notice", "fly");
});

test("the drawers share the picture's cursor", async (t) => {
  const page = await visit(t, "#run=raft/figure-8&at=20");
  await click(page, "Messages");
  await shows(page, "#diagram .legend", "RequestVote");
  await click(page, "Debugger");
  await terminalShows(page, "raft/figure-8");
  await page.keyboard.type("jjk");
  await addressHas(page, "at=21");
  await page.keyboard.press("Shift+Tab");
  await page.keyboard.press("ArrowUp");
  await terminalShows(page, "event 20/");
  const box = await page.locator(".xterm-rows > div", { hasText: "800ms" }).last().boundingBox();
  await page.mouse.click(box.x + box.width * 0.8, box.y + box.height / 2);
  await page.waitForURL(/at=\d{3}/);
  await page.keyboard.press("q");
  await page.locator("#debugger").waitFor({ state: "hidden" });
  await page.click("#choose-run");
  await shows(page, ".topic", "Raft");
  await page.fill("#search", "2pc");
  await page.keyboard.press("Enter");
  await addressHas(page, "commit/");
});

test("the link of a failure opens at the violation, also an old one", async (t) => {
  const page = await visit(t, orrery("link", "raft/figure-8", "--bug", "R1", "--site", site));
  await shows(page, "#story", "Violated: Leader Completeness");
  await page.selectOption("#bug", "none");
  await shows(page, "#numbers", "→ Safe");
  for (const [digits, words] of [
    ["a54ee2e6", "older than Orrery 0.2.0"],
    ["00000000", "This link was made"],
  ]) {
    await page.goto(`${site}#run=raft/figure-8@8+bug=R1~${digits}&at=99999`);
    await shows(page, "#notice", words);
    await shows(page, "#story", "Violated: Leader Completeness");
  }
  await page.goto(`${site}#run=raft/figure-8&bug=R1&predict`);
  await shows(page, "#verdict", "No violation");
  assert.equal(await page.getAttribute("#scrubber", "max"), await page.inputValue("#scrubber"));
  await pressUntil(page, "PageDown", "#verdict.violated");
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
    ["run=raft/figure-8&at=99999", "there is no event 99999"],
    ["run=mine&scenario=format = 1%0Atitle = ", "mine:2:"],
    ["assignment=eco", "echo"],
    [`run=mine&scenario=${encodeURIComponent(program)}`, "a link runs no code"],
    ["run=raft/figure-8&seed=x", "is not a seed"],
  ]) {
    await page.goto(`${site}#${fragment}`);
    await shows(page, "#notice", words);
  }
  await page.click("text=Open anyway");
  await addressHas(page, "raft/figure-8@");
  assert.throws(() => orrery("link", "raft/figure-8", "--site", "lab.example"), /begin it with https/);
});

test("an old link repeats its run after the scenario's defaults have changed", async (t) => {
  const page = await visit(t, "#run=peers/swarm@5~83d9d2e6&at=1");
  assert.equal(await digest(page), "95910fb37b52e5f15d8322333b9f211c");
});

test("an experiment has the headlines and the timeline of its report", async (t) => {
  const page = await visit(t, "#run=raft&set=faults.partition%3Dleader%402s..5s&at=2s", STILL);
  await shows(page, "#story", "2.00s: A partition cuts off n5 (the leader).");
  assert.equal(await count(page, '#tracks i[title="n5 is cut off"]'), 1);
  assert.equal(await count(page, '#tracks i[title="n1, term 2"]'), 1);
  await page.click("#next");
  await shows(page, "#story", "was lost in the partition");
});

test("Next takes the steps of the debugger's Enter", async (t) => {
  for (const run of ["raft", "raft/figure-8", "paxos/first-decree"]) {
    const page = await visit(t, `#run=${run}`, STILL);
    for (let presses = 1; presses <= 4; presses++) {
      await click(page, "Next");
      const screen = orrery("export", "screen", run, "--to", "start", "--keys", "<Enter>".repeat(presses));
      assert.equal(await page.inputValue("#scrubber"), /event (\d+)\//.exec(screen)[1], `${run}, press ${presses}`);
      assert.doesNotMatch(await page.textContent("#story"), /Enter/);
    }
  }
});

test("a run goes on after a late change, and beyond its end", async (t) => {
  const page = await visit(t, "#run=raft/election&at=end");
  const end = Number(await page.inputValue("#scrubber"));
  await click(page, "Crash the leader");
  await pressUntil(page, "ArrowRight", ".leader");
  await page.keyboard.press("End");
  await click(page, "Run on");
  await addressHas(page, "runs_until");
  assert.ok(Number(await page.inputValue("#scrubber")) > end);
  assert.equal(await digest(await visit(t, page.url())), await digest(page));
});
