// The simulated time of a picture that plays. Latencies differ by many powers of ten, so the pace follows the run.

import type { Frame } from "./protocol";

/** The real milliseconds that a usual message travels, and that the longest silence lasts. */
const FLIGHT = 600;
const SILENCE = 1600;

export class Clock {
  /** Nanoseconds of the run. */
  time = 0;
  /** The real milliseconds for which the time stands still, so that a sentence can be read. */
  rest = 0;
  /** The usual latency. */
  private latency: number | undefined;
  private silence = { end: 0, length: 0 };

  /** Advances by `millis` of real time. */
  advance(millis: number, { picture, time, next, wake }: Frame): void {
    this.rest -= millis;
    if (this.rest > 0 || next === null) return;
    const flights = picture.messages.flatMap(({ sent, arrives }) => (arrives === null ? [] : arrives - sent));
    const median = flights.sort((one, other) => one - other)[flights.length >> 1];
    if (median) this.latency = 0.95 * (this.latency ?? median) + 0.05 * median;
    const [usual, end] = [(this.latency ?? 1) / FLIGHT, wake ?? next];
    if (end !== this.silence.end) this.silence = { end, length: end - time };
    // A silence is shortened, however many invisible events it has.
    const { length } = this.silence;
    const lasts = median ? SILENCE : Math.min(SILENCE, 250 * Math.log2(2 + length / (this.latency ?? 1)));
    this.time = Math.max(this.time + usual * millis, Math.min(end, this.time + (length / lasts) * millis));
  }
}
