// Adds the API documentation that `packaging/site` has written, without the source code.

import { cpSync, existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, relative, sep } from "node:path";

export const CRATES = new Map([
  ["orrery", "orrery/index.html"],
  ["orrery-tokio", "orrery_tokio/index.html"],
]);
/** The pages that the manual links to in place of these source files. */
export const PAGE_OF_SOURCE = new Map([
  ["check/src/model/mod.rs", "orrery/prelude/model/trait.Model.html"],
  ["sim/src/monitors/monitor.rs", "orrery/sim/trait.Monitor.html"],
  ["sim/src/nodes/figure.rs", "orrery/sim/figure/index.html"],
  ["sim/src/nodes/foreign.rs", "orrery/sim/foreign/index.html"],
  ["sim/src/nodes/node.rs", "orrery/node/trait.Node.html"],
  ["tui/src/lib.rs", "orrery/index.html"],
]);
const LEFT_OUT = ["src", "src-files.js", ".lock"];
/** What dependencies implement for every type. It would be most of each page. */
const BLANKETS = /<h2 id="blanket-implementations".*(?=<\/section><\/div><\/main>)/s;
const BLANKETS_IN_SIDEBAR = /<h3><a href="#blanket-implementations">.*?<\/ul>/s;
const CONTENT = /<section id="main-content"[^>]*>/;
/** A link within the documentation, with its path and its text. */
const LINK = /<a [^>]*?href="(?!https?:)([^"#?]+)[^>]*>(.*?)<\/a>/gs;

/**
 * @param {string} rustdoc its output
 * @param {string} out
 */
export function writeApi(rustdoc, out) {
  cpSync(rustdoc, out, { recursive: true, filter: (path) => !LEFT_OUT.includes(relative(rustdoc, path)) });
  for (const page of [...CRATES.values(), ...PAGE_OF_SOURCE.values()]) {
    if (!existsSync(join(out, page))) throw new Error(`the API documentation lacks ${page}`);
  }
  writeFileSync(join(out, "index.html"), '<!doctype html><meta http-equiv="refresh" content="0; orrery/index.html">');
  for (const name of readdirSync(out, { recursive: true, encoding: "utf8" })) {
    if (!name.endsWith(".html")) continue;
    const page = join(out, name);
    const html = readFileSync(page, "utf8").replace(BLANKETS, "").replace(BLANKETS_IN_SIDEBAR, "");
    const site = "../".repeat(name.split(sep).length);
    const links = `<p><a href="${site}index.html">Web app</a> · <a href="${site}manual/index.html">Manual</a></p>`;
    writeFileSync(page, withoutDeadLinks(html, dirname(page)).replace(CONTENT, `$&${links}`));
  }
}

/**
 * Comments also link to internals, which have no page.
 * @param {string} html
 * @param {string} folder of the page
 */
function withoutDeadLinks(html, folder) {
  const linked = html.replace(LINK, (whole, path, text) => {
    if (existsSync(join(folder, path))) return whole;
    return text === "Source" ? "" : text;
  });
  // Rustdoc leaves the brackets of a short link without a target.
  return linked.replace(/\[(<code>[^<]*<\/code>)\]/g, "$1");
}
