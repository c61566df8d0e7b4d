// Draws nodes on a circle, with their timers, their links and the messages between them.

import { byId, html, set, svg } from "./dom";
import type { Input, Message, SimNode, World } from "./protocol";

/** The radius of the circle, in a picture that reaches from -200 to 200. */
const CIRCLE = 130;
/** With more nodes, only links that are cut are drawn, and nodes have no captions. */
const FEW = 12;
const COLOURS = ["#0072b2", "#a86400", "#007a5a", "#a8487e", "#5b4bb7", "#c2410c", "#4b5563", "#6b7a00"];

type Point = readonly [x: number, y: number];

export class Picture {
  private readonly root = byId<SVGSVGElement>("picture");
  private readonly layers = { links: svg("g", {}), nodes: svg("g", {}), messages: svg("g", {}) };
  /** What moves with the time. */
  private movers: ((time: number) => void)[] = [];
  /** What each layer was drawn from. A layer that has not changed keeps its focus and its tooltip. */
  private readonly drawn = new Map<Element, string>();
  private readonly rings = new Map<number, SVGCircleElement>();
  /** The longest wait that each kind of timer has had. A full ring stands for it. */
  private readonly longest = new Map<string, number>();
  private readonly colours = new Map<string, string>();
  private count = 1;

  constructor(
    private readonly send: (input: Input) => void,
    private readonly ask: (node: number) => void,
  ) {
    this.root.append(...Object.values(this.layers));
  }

  /** Forgets the last run. */
  reset(): void {
    for (const map of [this.longest, this.colours, this.drawn]) map.clear();
  }

  show(world: World, time: number): void {
    this.count = world.nodes.length;
    this.movers = world.nodes.map((node) => this.timer(node, time));
    const canAsk = world.operations !== null;
    const states = world.nodes.map((node) => ({ ...node, timers: [] }));
    this.redraw(this.layers.links, [this.count, world.cuts], () => this.links(world));
    this.redraw(this.layers.nodes, [states, canAsk], () => states.map((node) => this.node(node, canAsk)));
    this.layers.messages.replaceChildren(...world.messages.map((message) => this.message(message)));
    this.redraw(byId("legend"), this.colours.size, () => [...this.colours].slice(0, 16).map(legendEntry));
  }

  /** Moves messages and timers to a time between two events. */
  move(time: number): void {
    for (const mover of this.movers) mover(time);
  }

  private redraw(layer: Element, source: unknown, draw: () => Element[]): void {
    const text = JSON.stringify(source);
    if (this.drawn.get(layer) !== text) layer.replaceChildren(...draw());
    this.drawn.set(layer, text);
  }

  private get radius(): number {
    return Math.min(29, (CIRCLE * 2.3) / this.count);
  }

  private place(id: number, distance = this.count === 1 ? 0 : CIRCLE, turn = 0): Point {
    // Two nodes stand side by side.
    const angle = (2 * Math.PI * (id - 1)) / this.count - (this.count === 2 ? Math.PI : Math.PI / 2) + turn;
    return [distance * Math.cos(angle), distance * Math.sin(angle)];
  }

  private links({ nodes, cuts }: World): Element[] {
    const closed = new Set(cuts.map(String));
    return nodes.flatMap(({ id: one }) =>
      nodes.slice(one).flatMap(({ id: other }) => {
        const isCut = closed.has(`${one},${other}`) || closed.has(`${other},${one}`);
        if (!isCut && this.count > FEW) return [];
        const [[x1, y1], [x2, y2]] = [this.place(one), this.place(other)];
        const lines = ["reach", "line"].map((name) => svg("line", { class: name, x1, y1, x2, y2 }));
        const label = isCut ? `n${one} and n${other} are cut apart: heal all cuts` : `cut n${one} from n${other}`;
        const input: Input = isCut ? { do: "heal" } : { do: "cut", one, other };
        return control(svg("g", { class: isCut ? "link cut" : "link" }, ...lines), label, () => this.send(input));
      }),
    );
  }

  private node({ id, isUp, isPaused, leads, role, epoch }: SimNode, canAsk: boolean): Element {
    const [[x, y], r] = [this.place(id), this.radius];
    const state = isUp ? (isPaused ? "paused" : role) : "down";
    const ring = svg("circle", { class: "timer", r: r + 3, pathLength: 1, transform: "rotate(-90)" });
    this.rings.set(id, ring);
    const kind = `node ${isUp ? "up" : "down"}${leads ? " leader" : ""}${isPaused ? " paused" : ""}`;
    const body = svg("g", { class: kind, transform: `translate(${x} ${y})` }, svg("circle", { r }), ring);
    const label = `${isUp ? "crash" : "restart"} n${id}${state && ` (${state})`}`;
    const whole = svg(
      "g",
      {},
      control(body, label, () => this.send({ do: isUp ? "crash" : "restart", node: id })),
    );
    if (this.count > FEW) {
      body.append(svg("text", { "font-size": r, y: r / 3 }, String(id)));
      return whole;
    }
    const name = svg("text", { class: "name", y: state ? -4 : 5 }, `n${id}`);
    body.append(name, svg("text", { class: "role", y: 8 }, state.slice(0, 11)));
    if (isUp && epoch !== "0") body.append(svg("text", { class: "role", y: 19 }, epoch.slice(0, 8)));
    if (canAsk && isUp) {
      const [askX, askY] = this.place(id, (this.count === 1 ? 0 : CIRCLE) + r + 23);
      const shapes = [svg("circle", { r: 15 }), svg("text", { y: 4 }, "ask")];
      const asker = svg("g", { class: "ask", transform: `translate(${askX} ${askY})` }, ...shapes);
      whole.append(control(asker, `let a client ask n${id}`, () => this.ask(id)));
    }
    return whole;
  }

  /** The ring of a node shows the timer that fires next. */
  private timer({ id, timers }: SimNode, now: number): (time: number) => void {
    const kindOf = (name: string) => name.replace(/\W.*/s, "");
    for (const [name, due] of timers) {
      this.longest.set(kindOf(name), Math.max(this.longest.get(kindOf(name)) ?? 1, due - now));
    }
    const [name, due] = timers.toSorted((one, other) => one[1] - other[1])[0] ?? ["", 0];
    const whole = this.longest.get(kindOf(name)) ?? 1;
    return (time) => this.rings.get(id)?.setAttribute("stroke-dasharray", `${clamp((due - time) / whole)} 1`);
  }

  private message({ address, from, to, kind, payload, sent, arrives }: Message): Element {
    const colour = this.colours.get(kind) ?? COLOURS[this.colours.size % COLOURS.length] ?? "";
    this.colours.set(kind, colour);
    const dot = svg("circle", { class: "dot", r: Math.min(7, this.radius / 2), fill: colour });
    const element = svg("g", { class: "message" }, svg("circle", { class: "reach", r: 15 }), dot);
    // A message to the node itself, or to a service, goes to the centre.
    const [x1, y1] = from <= this.count ? this.place(from) : [0, 0];
    const [x2, y2] = to <= this.count && to !== from ? this.place(to) : [0, 0];
    const length = Math.hypot(x2 - x1, y2 - y1) || 1;
    const [dx, dy, gap] = [(x2 - x1) / length, (y2 - y1) / length, Math.min(this.radius + 12, length / 3)];
    this.movers.push((time) => {
      const part = arrives === null ? 0.5 : clamp((time - sent) / Math.max(1, arrives - sent));
      const way = gap + part * (length - 2 * gap);
      // Each direction keeps to its right.
      set(element, { transform: `translate(${x1 + dx * way - dy * 4} ${y1 + dy * way + dx * 4})` });
    });
    return control(element, `drop ${address}: ${payload || kind}`, () => this.send({ do: "drop", message: address }));
  }
}

function clamp(part: number): number {
  return Math.max(0, Math.min(1, part));
}

function legendEntry([kind, colour]: [string, string]): Element {
  const dot = svg("svg", { viewBox: "-1 -1 2 2" }, svg("circle", { r: 1, fill: colour }));
  return html("li", {}, dot, kind);
}

/** Makes a shape a button. A message acts when it is pressed, because it has moved on when it is released. */
function control(shape: SVGGElement, label: string, action: () => void): Element {
  shape.append(svg("title", {}, label));
  if (shape.classList.contains("message")) shape.onpointerdown = ({ button }) => button === 0 && action();
  else shape.onclick = action;
  shape.onkeydown = ({ key }) => key === "Enter" && action();
  return set(shape, { role: "button", tabindex: 0, "aria-label": label });
}
