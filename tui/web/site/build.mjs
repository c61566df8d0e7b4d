// Writes the site. Takes the folder to write, and the path of the module.

import { copyFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { gzipSync } from "node:zlib";
import { build } from "esbuild";
import { writeManual } from "./manual.mjs";

const PYODIDE = ["pyodide.mjs", "pyodide.asm.mjs", "pyodide.asm.wasm", "pyodide-lock.json", "python_stdlib.zip"];

const [out = "", module = ""] = process.argv.slice(2).map((path) => resolve(path));
process.chdir(join(import.meta.dirname, ".."));

mkdirSync(join(out, "pyodide"), { recursive: true });
const { metafile } = await build({
  entryPoints: ["page/main.ts", "page/worker.ts"],
  absWorkingDir: process.cwd(),
  outdir: out,
  bundle: true,
  splitting: true,
  minify: true,
  format: "esm",
  target: "es2022",
  loader: { ".py": "text" },
  metafile: true,
});
copyFileSync("page/index.html", join(out, "index.html"));
writeFileSync(join(out, "lab.wasm.gz"), gzipSync(readFileSync(module), { level: 9 }));
for (const name of PYODIDE) copyFileSync(join("node_modules/pyodide", name), join(out, "pyodide", name));

const bundled = Object.keys(metafile.inputs).flatMap((path) => /^node_modules\/(@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? []);
writeFileSync(join(out, "licences.txt"), [...new Set([...bundled, "node_modules/pyodide"])].map(licence).join("\n\n"));
writeManual(resolve("../.."), join(out, "manual"));

/** @param {string} folder of a package */
function licence(folder) {
  const { name, version, license } = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
  const texts = readdirSync(folder).filter((file) => /^licen[cs]e/i.test(file));
  return [`== ${name} ${version}: ${license}`, ...texts.map((file) => readFileSync(join(folder, file), "utf8"))].join(
    "\n",
  );
}
