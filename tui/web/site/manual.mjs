// Makes the manual a book with search. `docs/README.md` gives its chapters, and files that they link to come along.

import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, posix } from "node:path";
import { CRATES, PAGE_OF_SOURCE } from "./api.mjs";

const CONTENTS = "docs/README.md";
/** For the command of each picture, the part of the lab's address after `#`. A test in `tui/tests/docs.rs` writes this file. */
const PICTURE_LINKS = "tui/web/site/picture-links.json";
/** Code, which has no links, or else a link with its text, its path and its anchor. */
const LINK = /```[\s\S]*?```|`[^`\n]*`|\[((?:[^\]`]|`[^`]*`)*)\]\((?!\w+:)([^)#\s]+)(#[^)\s]*)?\)/g;
/** A picture that the program made: its command, and the image. */
const PICTURE = /^<!-- (orrery export .+) -->\n(!\[.*\))$/gm;
const SETTINGS = `
[book]
title = "Orrery"

[build]
use-default-preprocessors = false
create-missing = false

[output.html]
playground.runnable = false
print.enable = false
no-section-label = true
`;

/**
 * @param {string} root of the repository
 * @param {string} out
 */
export function writeManual(root, out) {
  const book = mkdtempSync(join(tmpdir(), "orrery-manual-"));
  /** @type {(path: string, text: string | Uint8Array) => void} */
  const write = (path, text) => {
    mkdirSync(dirname(join(book, "src", path)), { recursive: true });
    writeFileSync(join(book, "src", path), text);
  };
  /** @type {Record<string, string | undefined>} */
  const fragments = JSON.parse(readFileSync(join(root, PICTURE_LINKS), "utf8"));
  const pages = new Set(["README.md", CONTENTS]);
  // The set grows while it is read.
  for (const page of pages) {
    const site = "../".repeat(page.split("/").length);
    const text = readFileSync(join(root, page), "utf8").replace(LINK, (whole, label, path, anchor = "") => {
      if (!path) return whole;
      const target = posix.join(posix.dirname(page), path);
      if (!existsSync(join(root, target))) throw new Error(`${page} links to ${target}, which does not exist`);
      if (PAGE_OF_SOURCE.has(target)) return `[${label}](${site}api/${PAGE_OF_SOURCE.get(target)})`;
      if (statSync(join(root, target)).isDirectory()) return `${label} (\`${target}\` in the sources)`;
      if (target.endsWith(".md")) {
        pages.add(target);
        return `[${label}](${published(path)}${anchor})`;
      }
      if (/\.(svg|png)$/.test(target)) {
        write(target, readFileSync(join(root, target)));
        return whole;
      }
      // With this ending, every server shows the file.
      write(`${target}.txt`, readFileSync(join(root, target), "utf8"));
      return `[${label}](${path}.txt${anchor})`;
    });
    const lab = `${site}index.html`;
    const linked = text.replace(PICTURE, (_, command, image) => {
      const fragment = fragments[command];
      if (!fragment) throw new Error(`${PICTURE_LINKS} is stale: UPDATE_DOCS=1 cargo thorough --test tui docs::`);
      const address = `<${lab}#${fragment}>`;
      return `[${image}](${address})\\\n[Open this run in the lab](${address})`;
    });
    const crates = [...CRATES].map(([name, path]) => `[\`${name}\`](${site}api/${path})`);
    const links = `[Open the lab](${lab}), or the API documentation of ${crates.join(" and ")}.`;
    const isFrontPage = ["README.md", CONTENTS].includes(page);
    write(published(page), isFrontPage ? linked.replace("\n\n", `\n\n${links}\n\n`) : linked);
  }
  write("SUMMARY.md", summary(root, pages));
  writeFileSync(join(book, "book.toml"), SETTINGS);
  execFileSync("mdbook", ["build", book, "--dest-dir", out], { stdio: "inherit" });
  rmSync(book, { recursive: true });
}

/**
 * The path of a page in the book. Servers hide a folder whose name begins with a dot, so `.ci` becomes `ci`.
 * @param {string} path
 */
function published(path) {
  return path.replace(/(^|\/)\.ci\//, "$1ci/");
}

/**
 * @param {string} root
 * @param {Set<string>} pages
 */
function summary(root, pages) {
  const unlisted = new Set(pages);
  /** @type {(page: string) => string} */
  const title = (page) => /^# (.+)/m.exec(readFileSync(join(root, page), "utf8"))?.[1] ?? page;
  /** @type {(page: string) => string[]} */
  const entry = (page) => (unlisted.delete(page) ? [`- [${title(page)}](${published(page)})`] : []);
  const lines = [...entry("README.md"), ...entry(CONTENTS)];
  for (const line of readFileSync(join(root, CONTENTS), "utf8").split("\n")) {
    if (line.startsWith("##")) lines.push("", line.replace(/^#+/, "#"), "");
    if (!/^(\||\d\.)/.test(line)) continue;
    for (const [, , path] of line.matchAll(LINK)) lines.push(...(path ? entry(posix.join("docs", path)) : []));
  }
  return ["# Summary", "", ...lines, "", "# More", "", ...[...unlisted].flatMap(entry)].join("\n");
}
