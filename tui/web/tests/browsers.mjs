// Starts the installed browser that TESTED_BROWSER names, touches its screen, and reads its downloads.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { chromium, firefox } from "playwright-core";

export const isFirefox = process.env.TESTED_BROWSER === "firefox";

/** Neither browser may look for updates, send telemetry, or ask any other server in the background. */
const CHROMIUM_FLAGS = [
  "--disable-gpu",
  "--disable-quic",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
];
const FIREFOX_PREFERENCES = {
  "app.normandy.enabled": false,
  "app.update.disabledForTesting": true,
  "browser.region.network.url": "",
  "datareporting.healthreport.uploadEnabled": false,
  "datareporting.policy.dataSubmissionEnabled": false,
  "dom.push.connection.enabled": false,
  "extensions.systemAddon.update.enabled": false,
  "network.captive-portal-service.enabled": false,
  "network.connectivity-service.enabled": false,
  "network.dns.disabled": true,
  "network.trr.mode": 5,
  "services.settings.server": "data:,#remote-settings-dummy/v1",
  "toolkit.telemetry.enabled": false,
};

const browsers = new Map();

function installed(...names) {
  // Dash's `command -v` reads only one name.
  const search = names.map((name) => `command -v ${name}`).join(" || ");
  return execFileSync("sh", ["-c", search], { encoding: "utf8" }).trim();
}

/** A browser for pages with these options. Firefox takes some of them only when it starts. */
export function launched({ reducedMotion, colorScheme }) {
  const wishes = {
    "ui.prefersReducedMotion": Number(reducedMotion === "reduce"),
    "ui.systemUsesDarkTheme": Number(colorScheme === "dark"),
  };
  const key = isFirefox ? JSON.stringify(wishes) : "";
  if (!browsers.has(key)) browsers.set(key, isFirefox ? launchFirefox(wishes) : launchChromium());
  return browsers.get(key);
}

function launchChromium() {
  return chromium.launch({
    executablePath: installed("chromium", "chromium-browser", "google-chrome"),
    args: CHROMIUM_FLAGS,
  });
}

/**
 * With this channel, Playwright drives an ordinary Firefox through WebDriver BiDi.
 * Playwright 1.66 would need the command `emulation.setMediaFeaturesOverride`, which Firefox 153 lacks.
 */
function launchFirefox(wishes) {
  return firefox.launch({
    channel: "moz-firefox",
    executablePath: installed("firefox-esr", "firefox"),
    firefoxUserPrefs: { ...FIREFOX_PREFERENCES, ...wishes },
    // Without this variable, Firefox ignores the preference for its server of settings.
    env: { ...process.env, MOZ_REMOTE_SETTINGS_DEVTOOLS: "1" },
  });
}

export async function closeBrowsers() {
  for (const browser of browsers.values()) await (await browser).close();
}

/** Puts a finger on the first point, moves it along the others, and lifts it. */
export async function touch(page, ...points) {
  const [first, ...rest] = points.map(([x, y]) => ({ x: Math.round(x), y: Math.round(y) }));
  if (isFirefox) {
    // Playwright has no touch for this channel, so its own connection sends the command of WebDriver BiDi.
    const session = page._connection.toImpl(page).delegate._session;
    const move = (point) => ({ type: "pointerMove", ...point });
    const actions = [
      move(first),
      { type: "pointerDown", button: 0 },
      ...rest.map(move),
      { type: "pointerUp", button: 0 },
    ];
    const finger = { type: "pointer", id: "finger", parameters: { pointerType: "touch" }, actions };
    await session.send("input.performActions", { context: session.sessionId, actions: [finger] });
    return;
  }
  const session = await page.context().newCDPSession(page);
  await session.send("Input.dispatchTouchEvent", { type: "touchStart", touchPoints: [first] });
  for (const point of rest) await session.send("Input.dispatchTouchEvent", { type: "touchMove", touchPoints: [point] });
  await session.send("Input.dispatchTouchEvent", { type: "touchEnd", touchPoints: [] });
  await session.detach();
}

/** Clicks on an element that downloads a file, and returns the bytes of that file. */
export async function download(page, selector) {
  if (!isFirefox) {
    const [started] = await Promise.all([page.waitForEvent("download"), page.click(selector)]);
    return readFileSync(await started.path());
  }
  // In this channel, Playwright does not report a file that the page itself has made. So look into the browser's folder.
  const folder = page._connection.toImpl(page.context().browser()).options.downloadsPath;
  const earlier = readdirSync(folder);
  await page.click(selector);
  for (let seconds = 0; seconds < 60; seconds++) {
    await page.waitForTimeout(1000);
    // Firefox reserves the name with an empty file, and writes into a second file, which ends with `.part`.
    const name = readdirSync(folder).find((name) => !earlier.includes(name) && !name.endsWith(".part"));
    if (name && statSync(join(folder, name)).size > 0) return readFileSync(join(folder, name));
  }
  assert.fail(`${selector} downloads nothing`);
}
