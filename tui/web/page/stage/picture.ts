// The picture of the nodes: it moves messages and timers, and turns a dragged line into a partition.

import type { Select, Selection } from "../card";
import { byId, patch, set, svg } from "../dom";
import type { Frame, Message, Send, World } from "../protocol";
import {
  along,
  boxOf,
  clamp,
  crossing,
  degrees,
  distance,
  LETTER,
  type Line,
  type Point,
  rightOf,
  spacer,
} from "./geometry";
import { arrange, type Layout } from "./layout";
import { client, control, cut, ground, NAMED, node, path, text } from "./shapes";

/** The room of a client. */
const CLIENT = { width: 128, height: 84 };
/** Tab visits this many nodes and messages. With more messages, none has a label. */
const FEW = 16;
/** A shorter drag is a click. */
const DRAG = 40;

/** A heartbeat that carries a counter repeats no earlier one, and is still routine. */
const mayFade = ({ isRoutine, label }: Message) => isRoutine || label === "Heartbeat";

export class Picture {
  private readonly root = byId<SVGSVGElement>("picture");
  private readonly layers = { ground: svg("g", {}), cuts: svg("g", {}), nodes: svg("g", {}), messages: svg("g", {}) };
  private readonly stroke = path("", "stroke bad");
  /** The longest wait that each kind of timer has had. A full arc stands for it. */
  private readonly longest = new Map<string, number>();
  private shown: { world: World; layout: Layout; closed: Set<string>; lines: Line[] } | undefined;

  constructor(
    private readonly send: Send,
    private readonly select: Select,
  ) {
    this.root.append(...Object.values(this.layers), this.stroke);
    // The message under the pointer when it was pressed. That message has moved on when the pointer is released.
    let address: string | null | undefined;
    this.root.onpointerdown = (event) => {
      if (event.button !== 0 || !(event.target instanceof Element)) return;
      address = event.target.closest(".message")?.getAttribute("data-key");
      // A finger may be beginning to scroll, so only its tap counts. It makes partitions in the card of a node.
      if (event.pointerType === "touch") return;
      if (address) select({ kind: "message", address });
      else this.drag(event);
    };
    this.root.onclick = ({ target, detail }) => {
      // `detail` is 0 if a key has pressed a shape.
      if (address && detail > 0) select({ kind: "message", address });
      else if (target === this.root) select(null);
    };
  }

  /** Forgets the last run. */
  reset(): void {
    this.longest.clear();
  }

  show({ picture: world, time, lesson }: Frame, selection: Selection | null): void {
    const box = boxOf(byId("drawing"));
    set(this.root, { viewBox: `0 0 ${box.width} ${box.height}`, class: world.layout });
    const isWide = box.width > box.height * 1.15;
    const clients = world.clients.slice(0, Math.floor(isWide ? box.height / CLIENT.height : box.width / CLIENT.width));
    const [x, y] = clients.length === 0 ? [0, 0] : isWide ? [CLIENT.width, 0] : [0, CLIENT.height];
    const caption = world.omitted > 0 ? `${world.omitted} more nodes are not drawn` : world.caption;
    const layout = arrange(world, {
      x,
      y,
      width: box.width - x,
      height: box.height - y - (caption || world.layout === "ring" ? 22 : 0),
    });
    const seat = (index: number): Point => {
      const offset = index - (clients.length - 1) / 2;
      return isWide
        ? [x / 2, box.height / 2 + offset * Math.min(110, box.height / clients.length) - 20]
        : [box.width / 2 + offset * CLIENT.width, 20];
    };
    const cuts = world.cuts.map((one) => cut(one, world, layout, this.send));
    this.shown = {
      world,
      layout,
      lines: cuts.flatMap(({ line }) => line),
      closed: new Set(world.cuts.flatMap(({ pairs }) => pairs.map(String))),
    };
    for (const [kind, due] of world.nodes.flatMap(({ timers }) => timers)) {
      this.longest.set(kind, Math.max(this.longest.get(kind) ?? 1, due - time));
    }
    patch(
      this.layers.ground,
      ...ground(world, layout, this.select),
      ...clients.map((one, index) => client(one, seat(index), layout, this.select)),
      caption && text([layout.centre[0], box.height - 12], caption),
    );
    patch(this.layers.cuts, ...cuts.map(({ shape }) => shape));
    const nodes = world.nodes.map((one) => {
      const { id } = one;
      const isMarked = (selection?.kind === "node" && selection.id === id) || !!lesson?.points.includes(`n${id}`);
      return control(node(one, layout.place(id), isMarked), () => this.select({ kind: "node", id }), id <= FEW);
    });
    patch(this.layers.nodes, ...nodes);
    const chosen = selection?.kind === "message" && selection.address;
    patch(
      this.layers.messages,
      ...world.messages.map((one, index) => this.message(one, layout, one.address === chosen, index)),
    );
  }

  private message(
    { address, from, to, label, payload, tone, isResponse }: Message,
    { place }: Layout,
    isMarked: boolean,
    index: number,
  ): Element {
    const size = clamp(place(to).radius / 26, 0.5, 1);
    const dart = set(path("M11 0L2 8H-9V-8H2Z", "dart"), {
      transform: `rotate(${degrees(place(from).at, place(to).at)}) scale(${size})`,
    });
    const kind = `message ${tone}${isResponse ? " response" : ""}${isMarked ? " marked" : ""}`;
    const title = svg("title", {}, `${payload || label}, from n${from} to n${to}`);
    const shape = svg(
      "g",
      { class: kind, "data-key": address },
      title,
      svg("circle", { r: 16 * size }),
      dart,
      text([0, -20], label),
    );
    return control(shape, () => this.select({ kind: "message", address }), index < FEW);
  }

  /** Moves messages and timers to a time between two events. */
  move(time: number): void {
    if (!this.shown) return;
    const { world, layout, closed, lines } = this.shown;
    const [isFree, named] = [spacer(), new Set<string>()];
    for (const [index, { id, timers }] of world.nodes.entries()) {
      if (layout.place(id).radius < NAMED) continue;
      const [kind, due] = timers[0] ?? ["", 0];
      const left = clamp((due - time) / (this.longest.get(kind) ?? 1));
      this.layers.nodes.children[index]?.querySelector(".timer")?.setAttribute("stroke-dasharray", `${left} 1`);
      isFree(layout.place(id).at, `n${id}`);
    }
    // Among many messages, the routine ones fade.
    const isBusy = world.messages.length > FEW;
    const hasLabels = world.messages.filter((message) => !mayFade(message)).length <= FEW;
    // The message that arrives last keeps the label of its kind.
    for (const [index, message] of [...world.messages.entries()].reverse()) {
      const { from, to, sent, arrives, label } = message;
      const [start, end] = [layout.place(from), layout.place(to === from ? 0 : to)];
      const length = distance(start.at, end.at);
      const [lead, tail] = [Math.min(start.radius + 20, length / 3), Math.min(end.radius + 18, length / 3)];
      const part = arrives === null ? 0.5 : clamp((time - sent) / Math.max(1, arrives - sent));
      const wall = closed.has(`${from},${to}`) ? crossing(start.at, end.at, lines) * length - 14 : length;
      const way = Math.min(wall, lead + part * (length - lead - tail));
      const isBlocked = way === wall;
      // Each direction keeps to its right.
      const [x, y] = along(start.at, end.at, way, 7);
      const [shape, half] = [this.layers.messages.children[index], (label.length * LETTER) / 2];
      if (!shape?.lastElementChild) continue;
      // The label stays clear of both nodes.
      const [across, down] = along([0, 0], [Math.abs(end.at[0] - start.at[0]), Math.abs(end.at[1] - start.at[1])], 1);
      const margin = Math.min(length / 2, lead + half * across + (half > 20 ? 30 : 0));
      const near = along(start.at, end.at, clamp(way, margin, length - margin), 20 + half * down + 9 * across);
      const at: Point = [clamp(near[0], half, layout.box.x + layout.box.width - half), near[1]];
      const isFaded = isBusy && mayFade(message);
      const hasLabel = hasLabels && !isFaded && !isBlocked && !named.has(label) && isFree(at, label);
      if (hasLabel && label.length > 4) named.add(label);
      set(shape, { transform: `translate(${x} ${y})`, opacity: isFaded ? 0.12 : isBlocked ? 0.35 : 1 });
      set(shape.lastElementChild, { x: at[0] - x, y: at[1] - y, display: hasLabel ? "inline" : "none" });
    }
  }

  private drag(first: PointerEvent): void {
    const pointOf = ({ clientX, clientY }: PointerEvent): Point => {
      const { x, y } = new DOMPoint(clientX, clientY).matrixTransform(this.root.getScreenCTM()?.inverse());
      return [x, y];
    };
    const [start, listening] = [pointOf(first), new AbortController()];
    const follow = (event: PointerEvent) => {
      const end = pointOf(event);
      const [isLine, isOver] = [distance(start, end) > DRAG, event.type !== "pointermove"];
      set(this.stroke, { d: isLine && !isOver ? `M${start}L${end}` : "" });
      if (isOver) listening.abort();
      if (event.type !== "pointerup" || !isLine || !this.shown) return;
      const { world, layout } = this.shown;
      const side = world.nodes.map(({ id }) => id).filter((id) => rightOf([start, end], layout.place(id).at) > 0);
      this.send({ do: "partition", side });
    };
    for (const type of ["pointermove", "pointerup", "pointercancel"] as const)
      addEventListener(type, follow, { signal: listening.signal });
  }
}
