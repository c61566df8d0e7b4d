// Sends requests to the worker, and replaces a worker that has failed or must be stopped.

import { button, download, notify } from "./dom";
import type { Report, Requests } from "./protocol";

/** The rejection of the requests that were open when the user stopped the worker. */
export class Stopped extends Error {}

/** A part of the lab has not arrived. */
export class NotLoaded extends Error {
  /** @param needsReload A page remembers that one of its scripts has failed, and does not fetch that script again. */
  constructor(
    what: string,
    readonly needsReload = false,
  ) {
    super(`${what} could not be downloaded. Check your connection.`);
  }
}

/** Shows an error. After a failed download, it offers to do the same `again`. */
export function notifyFailure(error: unknown, again: () => void): void {
  const retry = () => {
    notify("");
    if (error instanceof NotLoaded && error.needsReload) location.reload();
    else again();
  };
  notify(error, error instanceof NotLoaded && button("Try again", retry, { class: "first" }));
}

/** Waits for a script that the page loads on demand. */
export function script<Module>(what: string, loading: Promise<Module>): Promise<Module> {
  return loading.catch(() => Promise.reject(new NotLoaded(what, true)));
}

/** The seconds that an interrupted handler gets to end. */
const GRACE = 5;
const STUCK =
  "Your code did not return, and could not be interrupted. Look for an endless loop that catches all exceptions, " +
  "or for a call that waits. No message or timer arrives until a handler returns.";

interface Open {
  resolve: (value: never) => void;
  reject: (error: Error) => void;
  progress: ((text: string) => void) | undefined;
}

let worker: Worker | undefined;
/** The worker answers in this order. */
const open: Open[] = [];

/** The seconds that the running handler has left. Unlike a deadline, they do not pass while the computer sleeps. */
let secondsLeft = Number.POSITIVE_INFINITY;

setInterval(() => {
  secondsLeft -= 1;
  if (secondsLeft < 0) stop(new Error(STUCK));
}, 1000);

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
  secondsLeft = Number.POSITIVE_INFINITY;
  for (const { reject } of open.splice(0)) reject(reason);
}

function start(): Worker {
  const started = new Worker("worker.js", { type: "module" });
  started.onmessage = ({ data }: MessageEvent<Report>) => started === worker && receive(data);
  started.onerror = () => started === worker && stop(new NotLoaded("The simulator"));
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
    case "not-loaded":
      stop(new NotLoaded(report.what));
      break;
    case "handling":
      secondsLeft = report.millis / 1000 + GRACE;
      break;
    case "returned":
      secondsLeft = Number.POSITIVE_INFINITY;
      break;
    case "progress":
      open[0]?.progress?.(report.text);
      break;
    case "download":
      download(report.name, report.text);
  }
}
