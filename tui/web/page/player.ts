// An open run on the page: it sends the user's input to the module, and hands each frame to the parts that show it.

import { Card, type Selection } from "./card";
import { Clock } from "./clock";
import { showControls } from "./controls";
import { byId, duration, notify, write } from "./dom";
import { notifyFailure, request, Stopped, script } from "./engine";
import { showLesson } from "./lesson";
import type { Frame, Input } from "./protocol";
import { showDiagram } from "./stage/diagram";
import { Picture } from "./stage/picture";
import { showSide } from "./stage/table";
import type { Screen } from "./terminal";

/** The milliseconds between two ticks of the debugger, and those for which playing rests at a new sentence. */
const TICK = 33;
const READING = 1100;

/** Is called when the run or its cursor may have changed. */
type Listener = (frame: Frame) => void;

export class Player {
  private readonly picture = new Picture(
    (input) => this.send(input),
    (selection) => this.select(selection),
  );
  private readonly card = new Card(
    (input) => this.send(input),
    (selection) => this.select(selection),
  );
  private screen: Screen | undefined;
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
    const scrubber = byId<HTMLInputElement>("scrubber");
    scrubber.oninput = () => this.takeOver({ do: "go", to: scrubber.value });
    byId("play").onclick = () => {
      if (this.frame?.isDebuggerPlaying) this.send({ do: "halt" });
      else this.play(!this.isPlaying);
    };
    byId("back").onclick = () => this.takeOver({ do: "landmark", forward: false });
    byId("next").onclick = () => this.takeOver({ do: "landmark", forward: true });
    byId("verdict").onclick = () => this.select({ kind: "standing" });
    byId("show-diagram").onclick = () => {
      if (this.toggle("diagram")) byId("diagram").scrollIntoView({ block: "nearest" });
    };
    byId("show-debugger").onclick = () =>
      this.toggleDebugger().catch((error) => notifyFailure(error, () => location.reload()));
    new ResizeObserver(() => this.send()).observe(byId("drawing"));
    const animate = (now: number) => {
      this.animate(now);
      requestAnimationFrame(animate);
    };
    requestAnimationFrame(animate);
  }

  /** Shows what the worker has just opened. */
  open(listener: Listener, isPlaying: boolean): void {
    [this.listener, this.frame, this.inputs, this.clock] = [listener, undefined, [], new Clock()];
    this.picture.reset();
    this.card.select(null);
    this.play(isPlaying);
    this.send();
  }

  close(): void {
    this.listener = undefined;
    byId("run").hidden = true;
  }

  /** Opens a card, or closes it. If a lesson asks for a node, a node is the answer. */
  select(selection: Selection | null): void {
    const question = this.frame?.lesson?.question;
    if (selection?.kind === "node" && question?.kind === "node" && !question.result) {
      this.takeOver({ do: "answer", reply: { node: selection.id } });
      return;
    }
    if (selection?.kind === "message" || selection?.kind === "menu") this.play(false);
    if (this.card.selection?.kind === "menu") this.send({ do: "choose", entry: null });
    this.card.select(selection);
    this.send(...(selection?.kind === "menu" ? [{ do: "menu", node: selection.id } as const] : []));
  }

  openMenu(node: number | null): void {
    this.select({ kind: "menu", id: node ?? this.card.node });
  }

  /** Input that moves the cursor ends playing. */
  takeOver(...inputs: Input[]): void {
    const isPause = this.isPlaying && inputs.some((input) => input.do === "key" && input.key === "Space");
    if (inputs.length > 0) this.play(false);
    this.send(...(isPause ? [] : inputs));
  }

  /** Returns whether the drawer is open now. */
  private toggle(drawer: "diagram" | "debugger"): boolean {
    const isOpen = !byId(drawer).toggleAttribute("hidden");
    byId(`show-${drawer}`).ariaPressed = String(isOpen);
    this.send();
    return isOpen;
  }

  private async toggleDebugger(): Promise<void> {
    const { Screen } = await script("The debugger", import("./terminal"));
    if (!this.toggle("debugger")) {
      this.send({ do: "halt" });
      return byId("show-debugger").focus();
    }
    this.screen ??= new Screen(byId("terminal"), (...inputs) => this.takeOver(...inputs));
    this.screen.focus();
    byId("debugger").scrollIntoView({ block: "nearest" });
  }

  private play(isOn: boolean): void {
    if (isOn && this.frame?.isAtEnd && !this.frame.isEndless) this.send({ do: "go", to: "start" });
    this.isStale ||= isOn !== this.isPlaying;
    [this.isPlaying, this.clock.rest] = [isOn, 0];
    this.showPlaying();
  }

  /** The debugger can play the run too. */
  private showPlaying(): void {
    write(byId("play"), this.isPlaying || this.frame?.isDebuggerPlaying ? "Pause" : "Play");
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
    const { listener, isPlaying } = this;
    if (this.isWaiting || !this.isStale || !listener) return;
    const inputs = this.inputs.splice(0);
    [this.isWaiting, this.isStale] = [true, false];
    const size = byId("debugger").hidden ? null : (this.screen?.size ?? null);
    byId("run").toggleAttribute("data-waiting", true);
    try {
      const frame = await request("show", {
        inputs,
        size,
        isPlaying,
        node: this.card.node,
        hasDiagram: !byId("diagram").hidden,
      });
      if (listener === this.listener) this.show(frame, inputs, listener);
    } catch (error) {
      if (listener === this.listener) this.close();
      if (!(error instanceof Stopped)) notify(error);
    }
    this.isWaiting = byId("run").toggleAttribute("data-waiting", false);
    void this.exchange();
  }

  private animate(now: number): void {
    const millis = Math.min(100, now - this.lastPaint);
    const { frame, clock } = this;
    if (!frame || !this.listener || this.isWaiting) return;
    this.lastPaint = now;
    const due: Input[] = [];
    if (frame.needsTicks && now - this.lastTick >= TICK) {
      this.lastTick = now;
      due.push({ do: "tick" });
    }
    if (this.isPlaying && frame.next !== null) {
      clock.advance(millis * Number(byId<HTMLSelectElement>("speed").value), frame);
      if (clock.time >= frame.next && clock.rest <= 0)
        due.push({ do: "play", nanos: Math.ceil(Math.min(clock.time, 2 ** 63)) });
      else this.showTime();
    } else if (this.isPlaying && frame.isAtEnd && !frame.isEndless) this.play(false);
    if (due.length > 0 || this.isStale) this.send(...due);
  }

  private showTime(): void {
    this.picture.move(this.clock.time);
    write(byId("where"), duration(this.clock.time));
  }

  private setClock(frame: Frame, inputs: Input[]): void {
    if (frame.cursor === this.frame?.cursor && frame.plan === this.frame.plan) return;
    const isTold = frame.narration?.event === frame.cursor;
    const hasPlayed = this.isPlaying && inputs.at(-1)?.do === "play" && !frame.hasStopped && !isTold;
    this.clock.time = hasPlayed ? Math.max(frame.time, Math.min(this.clock.time, frame.next ?? 0)) : frame.time;
    // The same sentence about another node needs no time to read.
    const [now, before] = [frame, this.frame].map((one) =>
      one?.narration?.lines.at(-1)?.[1].replace(/^Each of .*?(and n\d+|nodes)|n?\d+/g, ""),
    );
    if (isTold && now !== before) this.clock.rest = READING;
  }

  private show(frame: Frame, inputs: Input[], listener: Listener): void {
    const focused = byId("stage").querySelector<HTMLElement | SVGElement>(":focus");
    this.setClock(frame, inputs);
    this.frame = frame;
    if (frame.hasStopped) this.play(false);
    this.showPlaying();
    // The figures come last, because they fill the room that is left.
    byId("run").hidden = false;
    listener(frame);
    showLesson(frame, (input) => this.takeOver(input));
    showControls(frame, (input) => this.send(input));
    byId("scene").className = frame.picture.layout;
    // A frame that was asked for before the last input does not have the card's content yet.
    if (!this.isStale) this.card.show(frame);
    if (frame.diagram) showDiagram(frame.diagram, frame.picture.nodes.length, (input) => this.takeOver(input));
    else showSide(frame);
    this.picture.show(frame, this.card.selection);
    this.showTime();
    // An action can remove its own button, as "Heal" does. The next Tab would then begin at the top of the page.
    if (focused && document.activeElement === document.body) {
      (focused.isConnected ? focused : byId("picture")).focus({ preventScroll: true });
    }
    if (frame.screen) this.screen?.show(frame.screen, frame.hasMouse);
    if (frame.problem) notify(frame.problem);
    if (frame.copied) navigator.clipboard?.writeText(frame.copied).catch(() => notify(frame.copied));
    if (frame.isClosed && frame.screen) byId("show-debugger").click();
  }
}
