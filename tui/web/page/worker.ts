// Runs the module off the page's thread, so that no run can freeze the page.

import { fetchWhole } from "./fetching";
import type { PythonCall, Report, Requests } from "./protocol";
import { loadPython, type Python } from "./python";

type Request = { do: keyof Requests };
type Call = { do: "request" } | Report | PythonCall;

let request: Request | undefined;
let python: Python | undefined;
let hasPanicked = false;

function answer(call: Call): unknown {
  switch (call.do) {
    case "request":
      return request;
    case "write":
    case "start":
    case "end":
      return python?.(call);
    case "exchange": {
      // Some code cannot be interrupted from within the worker. The page then ends the worker.
      answer({ do: "handling", millis: call.millis });
      const result = python?.(call);
      answer({ do: "returned" });
      return result;
    }
    default:
      hasPanicked ||= call.do === "panic";
      return postMessage(call);
  }
}

/** The module is stored compressed, because a plain file server compresses nothing. */
async function download(): Promise<ArrayBuffer> {
  const bytes = await (await fetchWhole("lab.wasm.gz")).arrayBuffer();
  // Some servers let the browser unpack it.
  if (new Uint8Array(bytes)[0] !== 0x1f) return bytes;
  return new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip"))).arrayBuffer();
}

async function start(): Promise<() => void> {
  const [encoder, decoder] = [new TextEncoder(), new TextDecoder()];
  let answered = new Uint8Array();
  // An address above 2 GiB arrives as a negative number.
  const bytes = (at: number, length: number) => new Uint8Array(exported.memory.buffer, at >>> 0, length);
  const page = {
    millis: () => performance.now(),
    call(at: number, length: number): number {
      answered = encoder.encode(JSON.stringify(answer(JSON.parse(decoder.decode(bytes(at, length)))) ?? null));
      return answered.length;
    },
    take: (at: number) => bytes(at, answered.length).set(answered),
  };
  const { instance } = await WebAssembly.instantiate(await download(), { page });
  const exported = instance.exports as { memory: WebAssembly.Memory; serve: () => void };
  return exported.serve;
}

/** Returns nothing if the part has not loaded. The page then ends this worker. */
function loaded<Part>(what: string, loading: Promise<Part>): Promise<Part | undefined> {
  return loading.catch((error) => {
    console.error(error);
    answer({ do: "not-loaded", what });
    return undefined;
  });
}

const started = loaded("The simulator", start());
let queue = Promise.resolve();

async function serve(next: Request): Promise<void> {
  try {
    const run = await started;
    if (!run) return;
    if (!python && (next.do === "test" || next.do === "debug")) {
      answer({ do: "progress", text: "" });
      python = await loaded("Python", loadPython());
      if (!python) return;
    }
    request = next;
    run();
  } catch (error) {
    if (!hasPanicked) answer({ do: "panic", text: String(error) });
  }
}

addEventListener("message", ({ data }: MessageEvent<Request>) => {
  queue = queue.then(() => serve(data));
});
