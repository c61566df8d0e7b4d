// An open run on the page: the terminal, the picture, and the controls that they share.

import { Clock } from "./clock";
import { byId, html, notify, write } from "./dom";
import { request, Stopped } from "./engine";
import { Picture } from "./picture";
import type { Frame, Input } from "./protocol";
import { Screen } from "./terminal";

/** The milliseconds between two ticks of the debugger. */
const TICK = 33;

export interface Listener {
  /** The run or its cursor may have changed. */
  moved(frame: Frame): void;
  /** The user has quit the debugger. */
  closed(): void;
}

export class Player {
  private readonly screen = new Screen(byId("terminal"), (...inputs) => this.takeOver(inputs));
  private readonly operation = byId<HTMLInputElement>("operation");
  private readonly scrubber = byId<HTMLInputElement>("scrubber");
  private readonly picture = new Picture(
    (input) => this.send(input),
    (node) => this.send({ do: "ask", node, operation: this.operation.value }),
  );
  private clock = new Clock();
  private listener: Listener | undefined;
  private frame: Frame | undefined;
  private inputs: Input[] = [];
  private isStale = false;
  private isWaiting = false;
  private isPlaying = false;
  private lastTick = 0;
  private lastPaint = 0;

  constructor() {
    const go = (to: number) => this.takeOver([{ do: "go", to: String(to) }]);
    byId("play").onclick = () => this.play(!this.isPlaying);
    byId("rewind").onclick = () => go(0);
    byId("back").onclick = () => go(Math.max(0, (this.frame?.cursor ?? 0) - 1));
    byId("forward").onclick = () => this.takeOver([{ do: "play", nanos: 0 }]);
    byId("undo").onclick = () => this.send({ do: "undo" });
    this.scrubber.oninput = () => go(this.scrubber.valueAsNumber);
    for (const key of byId("keys").querySelectorAll("button")) {
      key.onclick = () => this.takeOver([{ do: "key", key: key.textContent ?? "" }]);
    }
    // After a click, keys belong to the debugger again. `detail` is 0 if a key has pressed the button.
    byId("stage").onclick = ({ target, detail }) => {
      if (detail > 0 && target instanceof Element && !target.closest("label, select")) this.screen.focus();
    };
    const animate = (now: number) => {
      this.animate(now);
      requestAnimationFrame(animate);
    };
    requestAnimationFrame(animate);
  }

  /** Shows what the worker has just opened. */
  open(listener: Listener, isPlaying: boolean): void {
    [this.listener, this.frame, this.inputs, this.clock] = [listener, undefined, [], new Clock()];
    this.operation.value = "";
    this.picture.reset();
    byId("run").hidden = false;
    this.play(isPlaying);
    this.screen.focus();
    this.send();
  }

  close(): void {
    this.listener = undefined;
    byId("run").hidden = true;
  }

  private play(isOn: boolean): void {
    const { frame } = this;
    if (isOn && frame?.outcome && frame.next === null) this.send({ do: "go", to: "start" });
    this.isStale ||= isOn !== this.isPlaying;
    this.isPlaying = isOn;
    write(byId("play"), isOn ? "Pause" : "Play");
  }

  /** Input that moves the cursor ends playing. */
  private takeOver(inputs: Input[]): void {
    const isPause = this.isPlaying && inputs.some((input) => input.do === "key" && input.key === "Space");
    if (inputs.length > 0) this.play(false);
    this.send(...(isPause ? [] : inputs));
  }

  private send(...inputs: Input[]): void {
    if (inputs.some((input) => input.do !== "tick" && input.do !== "play")) notify("");
    // Of the places that a drag passes, only the last matters.
    if (inputs[0]?.do === "go" && this.inputs.at(-1)?.do === "go") this.inputs.pop();
    this.inputs.push(...inputs);
    this.isStale = true;
    void this.exchange();
  }

  /** One request is open at a time. Input waits for the next. */
  private async exchange(): Promise<void> {
    const { listener } = this;
    if (this.isWaiting || !this.isStale || !listener) return;
    const inputs = this.inputs.splice(0);
    [this.isWaiting, this.isStale] = [true, false];
    try {
      const frame = await request("show", { inputs, size: this.screen.size, isPlaying: this.isPlaying });
      if (listener === this.listener) this.show(frame, inputs, listener);
    } catch (error) {
      if (listener === this.listener) this.close();
      if (!(error instanceof Stopped)) notify(error);
    }
    this.isWaiting = false;
    void this.exchange();
  }

  private animate(now: number): void {
    const millis = Math.min(100, now - this.lastPaint);
    this.lastPaint = now;
    const { frame, clock } = this;
    if (!frame || !this.listener || this.isWaiting) return;
    const due: Input[] = [];
    if (frame.needsTicks && now - this.lastTick >= TICK) {
      this.lastTick = now;
      due.push({ do: "tick" });
    }
    if (this.isPlaying && frame.next !== null) {
      const speed = Number(byId<HTMLSelectElement>("speed").value);
      clock.advance(millis * speed, frame.picture?.messages ?? [], frame.next - frame.time);
      if (clock.time >= frame.next) due.push({ do: "play", nanos: Math.ceil(Math.min(clock.time, 2 ** 63)) });
      else this.showTime();
    } else if (this.isPlaying && !frame.needsTicks) this.play(false);
    if (due.length > 0 || this.isStale) this.send(...due);
  }

  private showTime(): void {
    this.picture.move(this.clock.time);
    const seconds = (this.clock.time / 1e9).toFixed(4);
    write(byId("where"), `event ${this.frame?.cursor} of ${this.frame?.last}, ${seconds} s`);
  }

  private show(frame: Frame, inputs: Input[], listener: Listener): void {
    const { picture: world } = frame;
    const hasMoved = frame.cursor !== this.frame?.cursor || frame.plan !== this.frame.plan;
    const hasPlayed = this.isPlaying && inputs.some((input) => input.do === "play") && !frame.hasStopped;
    if (hasMoved) this.clock.time = hasPlayed ? Math.max(frame.time, this.clock.time) : frame.time;
    this.frame = frame;
    if (frame.hasStopped) this.play(false);
    this.screen.show(frame.screen, frame.hasMouse);
    byId("drawing").hidden = !world;
    byId("crowd").hidden = !!world;
    if (world) this.picture.show(world, frame.time);
    this.showTime();
    this.showOperations(world?.operations ?? null);
    showFigures(frame.figures);
    write(byId("story"), frame.violation ? `Broken: ${frame.violation}` : (frame.narration ?? ""));
    byId("story").className = frame.violation ? "fail" : "";
    write(byId("verdict"), frame.outcome ? `The run ends: ${frame.outcome.verdict}` : "");
    Object.assign(byId("verdict"), { className: frame.outcome?.verdict, title: `digest ${frame.outcome?.digest}` });
    Object.assign(this.scrubber, { max: frame.last, value: frame.cursor });
    byId<HTMLButtonElement>("undo").disabled = !frame.canUndo;
    if (frame.problem) notify(frame.problem);
    if (frame.copied) navigator.clipboard?.writeText(frame.copied).catch(() => notify(frame.copied));
    listener.moved(frame);
    if (frame.isClosed) listener.closed();
  }

  private showOperations(operations: string[] | null): void {
    const offers = byId("operations");
    byId("request").hidden = !operations;
    if (!operations?.[0] || this.operation.value !== "" || document.activeElement === this.operation) return;
    this.operation.value = operations[0];
    offers.replaceChildren(...operations.map((value) => html("option", { value })));
  }
}

/** A figure has text from the scenario. As an image, it can run nothing. */
function showFigures(figures: string[]): void {
  const holder = byId("figures");
  while (holder.children.length > figures.length) holder.lastChild?.remove();
  for (const [place, figure] of figures.entries()) {
    const image = holder.children[place] ?? holder.appendChild(html("img", { alt: "The state of each node" }));
    const source = `data:image/svg+xml,${encodeURIComponent(figure)}`;
    if (image.getAttribute("src") !== source) image.setAttribute("src", source);
  }
}
