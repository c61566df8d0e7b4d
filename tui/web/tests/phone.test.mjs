// The lab on a phone, upright and on its side, with touch events.

import assert from "node:assert/strict";
import { test } from "node:test";
import { isFirefox, touch } from "./browsers.mjs";
import { centres, count, echo, settled, shows, tested, visit } from "./support.mjs";

const LEADER = "#run=raft/leader-crash&at=400ms";

async function centreOf(page, selector) {
  const target = page.locator(selector).first();
  await target.scrollIntoViewIfNeeded();
  const { x, y, width, height } = await target.boundingBox();
  return [x + width / 2, y + height / 2];
}

async function tap(page, selector) {
  await touch(page, await centreOf(page, selector));
}

/** A swipe upwards by 100 pixels. */
function swipe(page, [x, y]) {
  return touch(page, ...Array.from({ length: 11 }, (_, step) => [x, y - 10 * step]));
}

/** The elements that no scrolling brings wholly into view, or that something covers there. Runs in the page. */
function unreachable(selector) {
  const isReachable = (one) => {
    one.scrollIntoView({ block: "center", inline: "center" });
    const { left, right, top, bottom } = one.getBoundingClientRect();
    const isInside = left > -1 && top > -1 && right < innerWidth + 1 && bottom < innerHeight + 1;
    const above = document.elementFromPoint((left + right) / 2, (top + bottom) / 2);
    return isInside && (one.closest("svg") ?? one).contains(above);
  };
  const shown = [...document.querySelectorAll(selector)].filter((one) => one.checkVisibility());
  return shown.filter((one) => !isReachable(one)).map((one) => one.outerHTML.slice(0, 80));
}

/** The boxes that scroll, but have no shadow at their edges. Runs in the page. */
function unmarked() {
  const scrolls = (one) =>
    getComputedStyle(one).overflow === "auto" &&
    (one.scrollHeight > one.clientHeight + 1 || one.scrollWidth > one.clientWidth + 1);
  const boxes = [...document.querySelectorAll("body *")].filter(scrolls);
  return boxes.filter((one) => !getComputedStyle(one).backgroundAttachment.includes("local")).map(({ id }) => id);
}

for (const [width, height] of [
  [390, 720],
  [740, 340],
]) {
  const phone = { viewport: { width, height }, hasTouch: true, isMobile: !isFirefox };
  const size = `${width} by ${height}`;

  test(`at ${size}, a swipe over the picture scrolls, and changes nothing`, async (t) => {
    const page = await visit(t, LEADER, phone);
    await page.locator(".message, .node").first().waitFor();
    const [[x], , [, y]] = await centres(page);
    await swipe(page, [x, y]);
    // The touch events of Firefox's driver reach the page, but they scroll nothing.
    if (!isFirefox) await page.waitForFunction(() => scrollY > 0);
    assert.equal(await page.$eval("#picture", (picture) => getComputedStyle(picture).touchAction), "manipulation");
    await settled(page);
    assert.equal(await count(page, ".cut, #undo, #card:not([hidden]), #notice:not([hidden])"), 0);
  });

  test(`at ${size}, taps crash a node, partition and drop a message`, async (t) => {
    const page = await visit(t, "#run=raft/figure-8&at=20", phone);
    await settled(page);
    await tap(page, ".message circle");
    await tap(page, '#card button:text("Drop")');
    await shows(page, "#story", "The network loses a message");
    await tap(page, '[data-node="2"] .body');
    await tap(page, 'summary:text("Cut off together")');
    await tap(page, '[name=side][value="3"]');
    await tap(page, '#card button:text("Partition")');
    await shows(page, "#story", /partition|cut/i);
    await tap(page, '[data-node="4"] .body');
    await tap(page, '#card button:text("Crash")');
    await page.locator('.down[data-node="4"]').waitFor();
  });

  for (const address of [
    LEADER,
    "#run=raft&set=nodes=9&at=2s",
    "#run=store/hospital&at=388",
    "#lesson=raft/figure-8&step=4",
  ]) {
    test(`at ${size}, all of ${address.replace(/\W+/g, " ").trim()} can be reached`, async (t) => {
      const page = await visit(t, address, phone);
      await page.locator(".node").first().waitFor();
      await settled(page);
      const parts = ".node .body, #side :is(th[scope], .slot), #story, button, select, input, nav a";
      assert.deepEqual(await page.evaluate(unreachable, parts), []);
      await tap(page, "#verdict");
      await page.locator("#card").waitFor();
      assert.deepEqual(await page.evaluate(unreachable, parts), []);
      assert.deepEqual(await page.evaluate(unmarked), []);
      const excess = await page.evaluate(
        () => document.documentElement.scrollWidth - document.documentElement.clientWidth,
      );
      assert.equal(excess, 0);
    });
  }

  test(`at ${size}, "Show the run" brings the run into view`, async (t) => {
    const page = await visit(t, "#assignment=echo", phone);
    await tested(page, echo("self.id"));
    await tap(page, 'button:text("Show the run")');
    await shows(page, "#verdict", "Violated");
    const { y, height: tall } = await page.locator("#picture").boundingBox();
    assert.ok(y >= 0 && y + tall <= height, `the picture is at ${y}`);
  });
}
