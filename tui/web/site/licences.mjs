// Collects the licences of the code that the site contains.

import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { dirname, join } from "node:path";

/** @typedef {{name: string, version: string, license: string, manifest_path: string}} Package */

/** @param {string[]} bundled the files that the page's scripts are made of */
export function licences(bundled) {
  /** @type {Map<string, string[]>} */
  const users = new Map();
  for (const { name, version, license, manifest_path } of [...crates(), ...packages(bundled)]) {
    const folder = dirname(manifest_path);
    const files = readdirSync(folder).filter((file) => /^(licen[cs]e|copyright|notice)/i.test(file));
    const paths = files.map((file) => join(folder, file)).filter((path) => statSync(path).isFile());
    const texts = paths.length > 0 ? paths.map((path) => readFileSync(path, "utf8")) : [license];
    for (const text of texts) users.set(text, [...(users.get(text) ?? []), `${name} ${version}`]);
  }
  return [...users].map(([text, names]) => `==== ${names.join(", ")}\n\n${text}\n`).join("\n");
}

/** @returns {Package[]} */
function crates() {
  /** @type {(words: string) => string} */
  const cargo = (words) => execFileSync("cargo", words.split(" "), { encoding: "utf8", maxBuffer: 1 << 26 });
  const target = "wasm32-unknown-unknown";
  const used = `\n${cargo(`tree --package orrery-web --target ${target} --edges normal,no-proc-macro --prefix none`)}`;
  /** @type {Package[]} */
  const all = JSON.parse(cargo(`metadata --format-version 1 --filter-platform ${target}`)).packages;
  return all.filter(({ name, version }) => used.includes(`\n${name} v${version}`));
}

/**
 * @param {string[]} bundled
 * @returns {Package[]}
 */
function packages(bundled) {
  const folders = bundled.flatMap((path) => /^node_modules\/(@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? []);
  return [...new Set([...folders, "node_modules/pyodide"])].map((folder) => {
    const manifest_path = join(folder, "package.json");
    return { ...JSON.parse(readFileSync(manifest_path, "utf8")), manifest_path };
  });
}
