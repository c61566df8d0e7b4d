// Makes the documentation two books with search. The index of a book gives its chapters, and files that they link to come along.

import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, posix } from "node:path";
import { CRATES, PAGE_OF_SOURCE } from "./api.mjs";

/**
 * @typedef {{title: string, folder: string, index: string}} Book `folder` is in the site, and `index` in the repository.
 * @typedef {Map<string, string | Uint8Array>} Files
 * @typedef {{title: string, linkedFrom: string | undefined, files: Files}} Page `files` has its text and its pictures.
 */

/** @type {Book} */
const MANUAL = { title: "Manual", folder: "manual", index: "docs/README.md" };
/** @type {Book} */
const TEXTBOOK = { title: "Protocols", folder: "protocols", index: "docs/learn/protocols/README.md" };
const OF_TEXTBOOK = /^(docs\/learn\/(protocols\/|consistency|systems)|protocols\/)/;

/** Pages below `docs` that are gone, each with the page that has its content. Their addresses lead there. */
const REDIRECTS = {
  "learn/compare.md": "learn/experiments.md",
  "learn/figures.md": "learn/debugger.md",
  "learn/free-play.md": "learn/debugger.md",
  "learn/lessons.md": "learn/debugger.md",
  "learn/mit-kv-labs.md": "learn/mit-raft-lab.md",
  "learn/protocols/ping.md": "learn/protocols/engine.md",
  "learn/story-view.md": "learn/debugger.md",
  "learn/time-travel.md": "learn/debugger.md",
  "node-protocol.md": "reference/node-protocol.md",
  "reference/as-maelstrom.md": "reference/workloads.md",
  "reference/context.md": "test/testing.md",
  "reference/debugger.md": "learn/debugger.md",
  "reference/experiments.md": "learn/experiments.md",
  "reference/faults/clocks.md": "reference/faults.md",
  "reference/faults/connections.md": "reference/faults.md",
  "reference/faults/disks.md": "reference/faults.md",
  "reference/faults/links.md": "reference/faults.md",
  "reference/faults/nodes.md": "reference/faults.md",
  "reference/faults/partitions.md": "reference/faults.md",
  "reference/glossary.md": "learn/concepts.md",
  "reference/hunt-methods.md": "test/hunting.md",
  "reference/output.md": "learn/concepts.md",
  "reference/property-tests.md": "test/testing.md",
  "reference/recording-format.md": "reference/exports.md",
  "reference/recordings.md": "reference/exports.md",
  "reference/service-statistics.md": "learn/systems/services.md",
  "reference/stories.md": "test/counterexamples.md",
  "test/assertions.md": "test/agreement.md",
  "test/causes.md": "test/counterexamples.md",
  "test/command-line.md": "test/testing.md",
  "test/conformance.md": "test/agreement.md",
  "test/determinism.md": "test/ci.md",
  "test/node-libraries.md": "test/processes.md",
  "test/postgres.md": "test/linux.md",
  "test/shrinking.md": "test/counterexamples.md",
  "test/suspects.md": "test/hunting.md",
  "test/transactions.md": "test/checking.md",
  "test/turmoil.md": "test/tokio.md",
  "workloads.md": "reference/workloads.md",
};

/** For the command of each picture, the part of the lab's address after `#`. The tests of the documentation write this file. */
const PICTURE_LINKS = "tui/web/site/picture-links.json";
/** Code, which has no links, or else a link with its text, its path and its anchor. */
const LINK = /```[\s\S]*?```|`[^`\n]*`|\[((?:[^\]`]|`[^`]*`)*)\]\((?!\w+:)([^)#\s]+)(#[^)\s]*)?\)/g;
/** A picture that the program made: its command, and the image. */
const PICTURE = /^<!-- (orrery export .+) -->\n(!\[.*\))$/gm;
const SETTINGS = `
[build]
use-default-preprocessors = false
create-missing = false

[output.html]
playground.runnable = false
print.enable = false
no-section-label = true
`;

/** @type {(page: string) => Book} */
const bookOf = (page) => (OF_TEXTBOOK.test(page) ? TEXTBOOK : MANUAL);

/**
 * The path of a page in its book. Servers hide a folder whose name begins with a dot, so `.ci` becomes `ci`.
 * @type {(page: string) => string}
 */
const published = (page) => page.replace(/(^|\/)\.ci\//, "$1ci/");

/**
 * The path of a page in the site.
 * @type {(page: string) => string}
 */
const addressOf = (page) => `${bookOf(page).folder}/${published(page).replace(/\.md$/, ".html")}`;

/**
 * The way from a page up to the folder of the site.
 * @type {(page: string) => string}
 */
const siteFrom = (page) => "../".repeat(page.split("/").length);

/**
 * @param {string} root of the repository
 * @param {string} site
 */
export function writeBooks(root, site) {
  const pages = readPages(root);
  for (const book of [MANUAL, TEXTBOOK]) {
    const own = [...pages].filter(([path]) => bookOf(path) === book);
    const scratch = mkdtempSync(join(tmpdir(), "orrery-book-"));
    for (const [path, content] of own.flatMap(([, { files }]) => [...files]))
      write(join(scratch, "src", path), content);
    write(join(scratch, "src/SUMMARY.md"), summary(root, book, pages));
    write(join(scratch, "theme/header.hbs"), header());
    write(join(scratch, "book.toml"), `[book]\ntitle = "Orrery: ${book.title}"\n${SETTINGS}`);
    execFileSync("mdbook", ["build", scratch, "--dest-dir", join(site, book.folder)], { stdio: "inherit" });
    rmSync(scratch, { recursive: true });
  }
  writeRedirects(site, pages);
}

/**
 * @param {string} path
 * @param {string | Uint8Array} content
 */
function write(path, content) {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content);
}

/**
 * All pages to which the links of the README and of the manual's index lead.
 * @param {string} root
 */
function readPages(root) {
  /** @type {Record<string, string | undefined>} */
  const fragments = JSON.parse(readFileSync(join(root, PICTURE_LINKS), "utf8"));
  /** @type {Map<string, Page>} */
  const pages = new Map();
  /** @type {(path: string, linkedFrom?: string) => void} */
  const add = (path, linkedFrom) => {
    const title = /^# (.+)/m.exec(readFileSync(join(root, path), "utf8"))?.[1] ?? "Details";
    if (!pages.has(path)) pages.set(path, { title, linkedFrom, files: new Map() });
  };
  add("README.md");
  add(MANUAL.index);
  // The map grows while it is read.
  for (const [page, { files }] of pages) {
    const text = readFileSync(join(root, page), "utf8").replace(LINK, (whole, label, path, anchor = "") => {
      if (!path) return whole;
      const target = posix.join(posix.dirname(page), path);
      if (!existsSync(join(root, target))) throw new Error(`${page} links to ${target}, which does not exist`);
      if (PAGE_OF_SOURCE.has(target)) return `[${label}](${siteFrom(page)}api/${PAGE_OF_SOURCE.get(target)})`;
      if (statSync(join(root, target)).isDirectory()) return `${label} (\`${target}\` in the sources)`;
      if (target.endsWith(".md")) {
        add(target, page);
        return `[${label}](${siteFrom(page)}${addressOf(target)}${anchor})`;
      }
      if (/\.(svg|png)$/.test(target)) {
        files.set(target, readFileSync(join(root, target)));
        return whole;
      }
      // With this ending, every server shows the file.
      files.set(`${target}.txt`, readFileSync(join(root, target), "utf8"));
      return `[${label}](${path}.txt${anchor})`;
    });
    files.set(published(page), withLinkedPictures(text, page, fragments));
  }
  return pages;
}

/**
 * @param {string} text
 * @param {string} page
 * @param {Record<string, string | undefined>} fragments
 */
function withLinkedPictures(text, page, fragments) {
  return text.replace(PICTURE, (_, command, image) => {
    const fragment = fragments[command];
    if (!fragment) throw new Error(`${PICTURE_LINKS} is stale: UPDATE_DOCS=1 cargo thorough --test tui docs::`);
    const address = `<${siteFrom(page)}index.html#${fragment}>`;
    return `[${image}](${address})\\\n[Open this moment in the web app](${address})`;
  });
}

/** The row of links at the top of every page, as a template of mdBook. */
function header() {
  const links = [
    ["Web app", "index.html"],
    ...[MANUAL, TEXTBOOK].map(({ title, index }) => [title, addressOf(index)]),
    ...[...CRATES].map(([name, path]) => [`API of ${name}`, `api/${path}`]),
  ];
  const anchors = links.map(
    ([text, path]) => `<a style="color:var(--links)" href="{{ path_to_root }}../${path}">${text}</a>`,
  );
  // mdBook pulls the page up by the height of its menu, for an area that follows this row and waits for the mouse.
  // So the row moves down by that height, into the area, and lies above it.
  const place = "position:relative;z-index:102;top:var(--menu-bar-height)";
  const layout = "display:flex;flex-wrap:wrap;gap:0 1.5em;padding:0.6em 0;font-size:1.6rem";
  return `<nav aria-label="Site" style="${place};${layout}">${anchors.join("")}</nav>`;
}

/**
 * The sidebar: the pages that the index lists, under its headings. The other pages of the book follow.
 * @param {string} root
 * @param {Book} book
 * @param {Map<string, Page>} pages
 */
function summary(root, book, pages) {
  const unlisted = new Set([...pages.keys()].filter((page) => bookOf(page) === book));
  /** @type {(page: string) => string[]} */
  const entry = (page) => {
    const { title = page, linkedFrom = "" } = pages.get(page) ?? {};
    // A page beside a protocol's code does not name it. "Rules and their tests" becomes "Raft: Rules and their tests".
    const owner = page.startsWith("protocols/") ? pages.get(linkedFrom)?.title.split(":")[0] : undefined;
    return unlisted.delete(page) ? [`- [${owner ? `${owner}: ` : ""}${title}](${published(page)})`] : [];
  };
  const lines = [...entry("README.md"), ...entry(book.index)];
  const index = readFileSync(join(root, book.index), "utf8");
  for (const line of index.split("\n")) {
    if (line.startsWith("##")) lines.push("", line.replace(/^#+/, "#"), "");
    if (!/^(\||\d\.)/.test(line)) continue;
    for (const [, , path] of line.matchAll(LINK)) {
      if (path) lines.push(...entry(posix.join(posix.dirname(book.index), path)));
    }
  }
  return ["# Summary", "", ...lines, "", "# More", "", ...[...unlisted].flatMap(entry)].join("\n");
}

/**
 * Links from elsewhere name the pages of both books in the manual's folder, and also pages that are gone.
 * @param {string} site
 * @param {Map<string, Page>} pages
 */
function writeRedirects(site, pages) {
  const gone = Object.entries(REDIRECTS);
  const ofTextbook = [...pages.keys()].filter((page) => bookOf(page) === TEXTBOOK);
  const moves = [...gone.map((pair) => pair.map((page) => `docs/${page}`)), ...ofTextbook.map((page) => [page, page])];
  for (const [old = "", page = ""] of moves) {
    if (!pages.has(page)) throw new Error(`${old} leads to ${page}, which is no page of the site`);
    const address = siteFrom(old) + addressOf(page);
    const script = `<script>location.replace("${address}" + location.hash)</script>`;
    const html = `<!doctype html><title>Moved</title>${script}<a href="${address}">This page has moved.</a>`;
    write(join(site, MANUAL.folder, old.replace(/\.md$/, ".html")), html);
  }
}
