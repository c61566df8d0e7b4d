// Runs the processes of the module in Pyodide.

import type * as Pyodide from "pyodide";
import { watchingDownloads } from "./fetching";
import processes from "./processes.py";
import type { PythonCall } from "./protocol";

export type Python = (call: PythonCall) => unknown;

/** The most bytes of standard error that one exchange keeps, and of standard output that it may write. */
const LOG = 8 << 10;
const OUTPUT = 64 << 20;
const SIGINT = 2;

export async function loadPython(): Promise<Python> {
  const folder = new URL("pyodide/", location.href).href;
  const { loadPyodide }: typeof Pyodide = await import(`${folder}pyodide.mjs`);
  const pyodide = await watchingDownloads(() => loadPyodide({ indexURL: folder, env: { PYTHONHASHSEED: "0" } }));
  let [output, log, deadline] = ["", "", Number.POSITIVE_INFINITY];
  let isInterrupted = false;
  const collecting = (add: (text: string) => void) => {
    const decoder = new TextDecoder();
    return {
      write(bytes: Uint8Array): number {
        add(decoder.decode(bytes, { stream: true }));
        return bytes.length;
      },
    };
  };
  pyodide.setStdout(
    collecting((text) => {
      if (output.length < OUTPUT) output += text;
    }),
  );
  pyodide.setStderr(
    collecting((text) => {
      log = (log + text).slice(-LOG);
    }),
  );
  // Python polls this for a signal. Shared memory would need headers that a plain file server does not send.
  const signal = Object.defineProperty({}, 0, {
    get() {
      if (performance.now() < deadline) return 0;
      // The interrupted program needs time to unwind.
      deadline = performance.now() + 1000;
      isInterrupted = true;
      return SIGINT;
    },
    set() {},
  });
  pyodide.setInterruptBuffer(signal as Int32Array);
  const globals = pyodide.toPy({ __name__: "processes" });
  pyodide.runPython(processes, { globals, filename: "<processes>" });
  const [write, start, exchange, end] = ["write", "start", "exchange", "end"].map((name) => globals.get(name));

  return (call) => {
    switch (call.do) {
      case "write":
        return write("/work", JSON.stringify(call.files));
      case "start":
        write("/files", JSON.stringify(call.modules));
        return start(JSON.stringify(call.arguments));
      case "end":
        return end(call.process);
      case "exchange": {
        [output, log, deadline] = ["", "", performance.now() + call.millis];
        isInterrupted = false;
        let exit: number | undefined;
        try {
          exit = exchange(call.process, call.lines);
        } catch (error) {
          // The signal may come just after the program has finished.
          if (!String(error).includes("KeyboardInterrupt")) throw error;
        }
        deadline = Number.POSITIVE_INFINITY;
        // A handler can catch the interruption and answer after all. That answer is too late.
        return [isInterrupted ? "" : output, log, exit ?? null];
      }
    }
  };
}
