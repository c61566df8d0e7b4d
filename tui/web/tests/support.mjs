// Serves the site in ORRERY_SITE_FOLDER, and opens it in a browser. ORRERY is the program.
// TESTED_BROWSER is `chromium` or `firefox`.

import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { extname, join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { after, before } from "node:test";
import { gzipSync } from "node:zlib";
import axe from "axe-core";
import { closeBrowsers, launched } from "./browsers.mjs";

export const root = join(import.meta.dirname, "../../..");
export const scratch = mkdtempSync(join(tmpdir(), "orrery-site-"));
export const folder = resolve(process.env.ORRERY_SITE_FOLDER ?? join(root, "dist/site"));
const program = resolve(process.env.ORRERY ?? join(root, "target/debug/orrery"));
const TYPES = {
  ".html": "text/html",
  ".css": "text/css",
  ".js": "text/javascript",
  ".mjs": "text/javascript",
  ".svg": "image/svg+xml",
  ".wasm": "application/wasm",
};
/** The site is not at the root of its server, and the server sends no special headers. */
const BASE = "/course/lab/";

/** The paths that the server has sent, each with its size after gzip. */
export const sent = new Map();
/** The paths whose download fails, each with how: `refused` or `cut`. */
export const failing = new Map();
const UNAVAILABLE = 503;
export let site;

/** The first page then waits for input. */
export const STILL = { reducedMotion: "reduce" };

const server = createServer((request, response) => {
  const path = new URL(request.url, site).pathname.slice(BASE.length) || "index.html";
  try {
    const bytes = readFileSync(join(folder, path));
    // A refusal has the type too. Otherwise Firefox would report the type of a worker as an error of the page.
    response.setHeader("content-type", TYPES[extname(path)] ?? "application/octet-stream");
    if (failing.get(path) === "refused") return response.writeHead(UNAVAILABLE).end();
    if (failing.get(path) === "cut") {
      return response
        .writeHead(200, { "content-length": bytes.length })
        .write(bytes.subarray(0, 99), () => response.destroy());
    }
    sent.set(path, () => gzipSync(bytes).length);
    response.end(bytes);
  } catch {
    response.writeHead(404).end();
  }
});

before(async () => {
  await new Promise((listening) => server.listen(0, "127.0.0.1", listening));
  site = `http://127.0.0.1:${server.address().port}${BASE}`;
});

after(async () => {
  await closeBrowsers();
  server.close();
  rmSync(scratch, { recursive: true });
});

/**
 * Runs `orrery web` for one test, and returns the address that it prints.
 * @param {import("node:test").TestContext} test
 * @param {string[]} words
 */
export async function served(test, ...words) {
  const env = { ...process.env, ORRERY_SITE_FOLDER: folder };
  const child = spawn(program, ["web", "--port", "0", ...words], { env, stdio: ["ignore", "pipe", "inherit"] });
  test.after(() => child.kill());
  for await (const line of createInterface(child.stdout)) return line;
  assert.fail("`orrery web` prints no address");
}

/** Opens an address for one test. The test fails if the page throws, or asks any other server. */
export async function visit(test, address, options = {}) {
  const browser = await launched(options);
  const context = await browser.newContext({ viewport: { width: 1280, height: 720 }, ...options });
  const [page, problems] = [await context.newPage(), []];
  page.setDefaultTimeout(120_000);
  page.on("pageerror", (error) => problems.push(error.message));
  page.on("response", (response) => {
    if (response.status() >= 400 && response.status() !== UNAVAILABLE)
      problems.push(`${response.status()} ${response.url()}`);
  });
  const { origin } = new URL(address, site);
  const home = site.startsWith(`${origin}/`) ? site : `${origin}/`;
  await context.route(
    (url) => url.protocol.startsWith("http") && !url.href.startsWith(home),
    (route) => problems.push(route.request().url()) && route.abort(),
  );
  test.after(async () => {
    if (process.env.SCREENSHOTS) await page.screenshot({ path: join(process.env.SCREENSHOTS, `${test.name}.png`) });
    await context.close();
    assert.deepEqual(problems, []);
  });
  await page.goto(new URL(address, site).href);
  return page;
}

export function count(page, selector) {
  return page.locator(selector).count();
}

/** Waits until an element has this text or pattern. */
export function shows(page, selector, hasText) {
  return page.locator(selector, { hasText }).first().waitFor();
}

export function terminalShows(page, text) {
  return shows(page, ".xterm-rows > div", text);
}

export function orrery(...words) {
  return execFileSync(program, words, { cwd: scratch, encoding: "utf8", stdio: "pipe" }).trim();
}

/** The digest of the open run, when it has been made to its end. */
export async function digest(page) {
  return await page.getAttribute('#verdict[data-digest]:not([data-digest=""])', "data-digest");
}

/** Waits until a paused run shows the effect of all input. */
export function settled(page) {
  return page.locator("#run:not([data-waiting])").waitFor();
}

export async function click(page, name) {
  await page.getByRole("button", { name, exact: true }).first().click();
  await settled(page);
}

/** Presses a key until an element is there. The number of presses does not depend on the machine. */
export async function pressUntil(page, key, selector) {
  for (let presses = 0; presses < 200; presses++) {
    await settled(page);
    if ((await page.locator(selector).count()) > 0) return;
    await page.keyboard.press(key);
  }
  assert.fail(`${key} does not lead to ${selector}`);
}

/** Waits until the address has these words. */
export function addressHas(page, words) {
  return page.waitForFunction((text) => decodeURIComponent(location.hash).includes(text), words);
}

/** The centres of the nodes, `n1` first. */
export async function centres(page) {
  await settled(page);
  return page.$$eval(".node .body", (all) =>
    all.map((body) => body.getBoundingClientRect()).map(({ x, y, width }) => [x + width / 2, y + width / 2]),
  );
}

export async function assertAccessible(page) {
  await page.evaluate(axe.source);
  const rules = { "label-content-name-mismatch": { enabled: true } };
  const { violations } = await page.evaluate((rules) => window.axe.run({ rules, resultTypes: ["violations"] }), rules);
  const serious = violations.filter(({ impact }) => impact === "serious" || impact === "critical");
  assert.deepEqual(
    serious.flatMap(({ id, nodes }) => nodes.map(({ html }) => `${id}: ${html}`)),
    [],
  );
}

/** Replaces the text in the editor. */
export async function enter(page, code) {
  await page.click(".cm-content");
  await page.keyboard.press("ControlOrMeta+a");
  // Firefox would leave an empty line if the new text replaced a selection.
  await page.keyboard.press("Backspace");
  await page.keyboard.insertText(code);
}

/** A solution of the assignment `echo`, whose ids are `id`, and whose handler begins with `first`. */
export const echo = (id, first = "pass") => `from uuid import uuid4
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

export async function tested(page, code) {
  await enter(page, code);
  await page.click("#test");
  await shows(page, "#status", "points");
}
