// The simulated time of a picture that plays. Latencies differ by many powers of ten, so the pace follows the run.

import type { Message } from "./protocol";

/** The real milliseconds that a usual message travels, and that the longest silence lasts. */
const FLIGHT = 500;
const SILENCE = 1200;

export class Clock {
  /** Nanoseconds of the run. */
  time = 0;
  /** The usual latency. */
  private latency: number | undefined;

  /** Advances by `millis` of real time. `silence` is the time from the last event to the next. */
  advance(millis: number, messages: Message[], silence: number): void {
    const flights = messages.flatMap(({ sent, arrives }) => (arrives === null ? [] : arrives - sent));
    const median = flights.sort((one, other) => one - other)[flights.length >> 1];
    if (median) this.latency = 0.95 * (this.latency ?? median) + 0.05 * median;
    const pace = Math.max((this.latency ?? 1) / FLIGHT, silence / (median ? SILENCE : SILENCE / 2));
    this.time += pace * millis;
  }
}
