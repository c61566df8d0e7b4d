// Writes the site. Takes the folder to write, the path of the module, and rustdoc's output.

import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { gzipSync } from "node:zlib";
import { gzipAsync } from "@gfx/zopfli";
import { build } from "esbuild";
import { writeApi } from "./api.mjs";
import { licences } from "./licences.mjs";
import { writeBooks } from "./manual.mjs";

const PYODIDE = ["pyodide.mjs", "pyodide.asm.mjs", "pyodide.asm.wasm", "pyodide-lock.json", "python_stdlib.zip"];

const [out = "", module = "", rustdoc = ""] = process.argv.slice(2).map((path) => resolve(path));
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
const wasm = readFileSync(module);
// Zopfli writes ordinary gzip. It takes minutes, and saves each visitor a twentieth of the download.
const packed = process.env.ORRERY_SITE_UNOPTIMISED ? gzipSync(wasm) : await gzipAsync(wasm, { numiterations: 1 });
writeFileSync(join(out, "lab.wasm.gz"), packed);
for (const name of PYODIDE) copyFileSync(join("node_modules/pyodide", name), join(out, "pyodide", name));

writeFileSync(join(out, "licences.txt"), licences(Object.keys(metafile.inputs)));
writeApi(rustdoc, join(out, "api"));
writeBooks(resolve("../.."), out);
