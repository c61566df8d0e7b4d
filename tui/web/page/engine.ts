// Sends requests to the worker, and replaces a worker that has failed or must be stopped.

import { download } from "./dom";
import type { Report, Requests } from "./protocol";

/** The rejection of the requests that were open when the user stopped the worker. */
export class Stopped extends Error {}

interface Open {
  resolve: (value: never) => void;
  reject: (error: Error) => void;
  progress: ((text: string) => void) | undefined;
}

let worker: Worker | undefined;
/** The worker answers in this order. */
const open: Open[] = [];

export function request<Name extends keyof Requests>(
  name: Name,
  fields: Requests[Name][0],
  progress?: (text: string) => void,
): Promise<Requests[Name][1]> {
  worker ??= start();
  worker.postMessage({ ...fields, do: name });
  return new Promise((resolve, reject) => open.push({ resolve, reject, progress }));
}

export function isBusy(): boolean {
  return open.length > 0;
}

/** Ends the worker with all that is open in it. The next request starts another. */
export function stop(reason: Error = new Stopped("Stopped.")): void {
  worker?.terminate();
  worker = undefined;
  for (const { reject } of open.splice(0)) reject(reason);
}

function start(): Worker {
  const started = new Worker("worker.js", { type: "module" });
  started.onmessage = ({ data }: MessageEvent<Report>) => started === worker && receive(data);
  started.onerror = () => stop(new Error("worker.js did not load. Reload the page."));
  return started;
}

function receive(report: Report): void {
  switch (report.do) {
    case "reply":
      open.shift()?.resolve(report.value as never);
      break;
    case "refuse":
      open.shift()?.reject(new Error(report.problem));
      break;
    case "panic":
      stop(new Error(`The simulator stopped: ${report.text}\nThe installed program can say more about this run.`));
      break;
    case "progress":
      open[0]?.progress?.(report.text);
      break;
    case "download":
      download(report.name, report.text);
  }
}
