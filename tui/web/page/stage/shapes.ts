// The parts of the picture that stand still between two events.

import type { Select } from "../card";
import { type Child, clip, set, svg } from "../dom";
import type { Cell, Client, Cut, Send, SimNode, World } from "../protocol";
import { along, around, arrow, detour, distance, divider, LETTER, type Line, type Point, spacer } from "./geometry";
import type { Layout, Place } from "./layout";

/** More links or edges than this would hide the nodes. */
const LINES = 80;
/** The smallest radius of a node that has a name and a timer. */
export const NAMED = 13;

export const text = ([x, y]: Point, words: string, kind = ""): Element => svg("text", { x, y, class: kind }, words);
export const path = (d: string, kind: string): SVGElement => svg("path", { d, class: kind });

/** Makes a shape a button. */
export function control(shape: SVGElement, action: () => void, isInOrder = true): SVGElement {
  shape.onclick = action;
  return set(shape, { role: "button", tabindex: isInOrder ? 0 : -1 });
}

export function node(shown: SimNode, { at, radius, side, outwards }: Place, isMarked: boolean): SVGElement {
  const { id, tone, role, state, isDown, isPaused, votes, queue, badge } = shown;
  const kind = ["node", tone, isDown && "down", isPaused && "paused", isMarked && "marked", radius < NAMED && "small"];
  const [won, sought] = votes && votes[1] <= 9 && radius >= NAMED ? votes : [0, 0];
  const pip = (_: unknown, place: number) => {
    const pitch = (1.6 * radius) / Math.max(5, sought);
    const [cx, cy] = [(place - (sought - 1) / 2) * pitch, radius * 0.36];
    return svg("circle", { class: place < won ? "vote won" : "vote", r: pitch * 0.38, cx, cy });
  };
  const bars = Array.from({ length: Math.min(queue, 6) }, (_, place) => `M${-radius - 12 - 6 * place} -10v20`);
  return svg(
    "g",
    { class: kind.filter(Boolean).join(" "), transform: `translate(${at})`, "data-node": id, "data-key": id },
    svg("title", {}, [`n${id}`, role, state !== role && state, badge?.join(" ")].filter(Boolean).join(" ")),
    svg("circle", { class: "body", r: radius }),
    radius >= NAMED && svg("circle", { class: "timer", r: radius + 5, pathLength: 1, transform: "rotate(-90)" }),
    radius >= NAMED &&
      text(
        [0, sought > 0 ? -radius / 4 : 0],
        radius < 19 ? `${id} ` : `n${id} `,
        radius > 25 && id < 100 ? "name large" : "name",
      ),
    side !== 0 && text([0, side * (radius + 21)], clip(role, 18), "role"),
    badge && radius >= NAMED && badgeAt(String(badge[1]), radius, outwards),
    ...Array.from({ length: sought }, pip),
    radius > 24 && queue > 0 && path(bars.join(""), "queue warning"),
    radius > 24 && queue > 6 && text([-radius - 28, -22], String(queue), "warning"),
  );
}

/** A node's number, such as its term. It sits on the node's shoulder, or outside of a ring. */
function badgeAt(value: string, radius: number, outwards: Point | undefined): Element {
  const half = (value.length * LETTER) / 2;
  if (outwards) return text([outwards[0] * (radius + 11 + half), outwards[1] * (radius + 18)], value, "badge");
  return svg(
    "g",
    { class: "badge", transform: `translate(${radius * 0.8 + half} ${-radius * 0.65})` },
    svg("rect", { x: -half - 7, y: -12, width: 2 * half + 14, height: 24, rx: 12 }),
    text([0, 0], value),
  );
}

/** An open link is an arrow. A blocked one is a short line that ends at a bar. */
function linkState(from: Place, to: Place, [words, tone]: Cell): Element {
  const end = (aside: number) => along(from.at, to.at, from.radius + 34, aside);
  const middle = along(from.at, to.at, distance(from.at, to.at) / 2, 14);
  const line =
    tone === "bad" ? `M${from.at}L${end(0)}M${end(-5)}L${end(5)}` : arrow(from.at, to.at, to.radius + 7, middle);
  return svg("g", { class: `link-state ${tone}` }, svg("title", {}, words), path(line, "edge"));
}

/** What lies behind the nodes: links, the ring with its keys, the protocol's edges, and the hops of a lookup. */
export function ground(world: World, { place, ring, centre, headings }: Layout, select: Select): Child[] {
  const isFree = spacer();
  const label = (at: Point, words: string, kind: string) => isFree(at, words) && text(at, words, kind);
  const closed = new Set(world.cuts.flatMap(({ pairs }) => pairs.map(String)));
  const hasLinks =
    world.links.length <= Math.min(LINES, 3 * world.nodes.length) &&
    (world.layout === "tiers" || (world.layout === "circle" && world.edges.length + world.linkStates.length === 0));
  const links = (hasLinks ? world.links : []).map(([one, other]) => {
    const line = `M${place(one).at}L${place(other).at}`;
    const isCut = closed.has(`${one},${other}`) || closed.has(`${other},${one}`);
    const link = svg("g", { class: isCut ? "link closed" : "link" }, path(line, "reach"), path(line, "line"));
    link.onclick = isCut ? null : () => select({ kind: "link", one, other });
    return link;
  });
  const keys = world.marks.flatMap(([position, [words, tone]], index) => {
    const at = (depth: number) => around(centre, (ring?.radius ?? 0) - depth, ring?.turn(position) ?? 0);
    return [
      path(`M${at(0)}L${at(30)}`, `key ${tone}`),
      // The first mark is the key that a look-up seeks.
      (index === 0 || world.marks.length <= 40) && label(at(46), clip(words, 6), tone),
    ];
  });
  const arrows = [...world.hops, ...(world.edges.length <= LINES ? world.edges : [])].map(
    ([from, to, [words, tone]], index, all) => {
      const [start, end] = [place(from).at, place(to).at];
      const middle = along(start, end, distance(start, end) / 2, ring ? 0 : 14);
      const via = ring ? along(middle, centre, distance(middle, centre) * 0.6) : middle;
      const isFirst = all.findIndex(([, , [other]]) => other === words) === index;
      const name = isFirst && label(along(middle, via, distance(middle, via) / 2), words, "");
      return svg("g", { class: tone }, path(arrow(start, end, place(to).radius + 7, via), "edge"), name);
    },
  );
  return [
    ring && svg("circle", { class: "orbit", cx: centre[0], cy: centre[1], r: ring.radius }),
    ...links,
    ...world.linkStates.map(([from, to, state]) => linkState(place(from), place(to), state)),
    ...keys,
    ...arrows,
    ...headings.map(([[x, y], name]) => label([x, y], name, "tier") || text([x, y + 20], name, "tier")),
  ];
}

/** A partition is a line, or a fence around each node of its smaller side. Any other cut marks its links. */
export function cut(
  { id, pairs }: Cut,
  { nodes }: World,
  { place, box }: Layout,
  send: Send,
): { shape: Element; line: Line[] } {
  const [first = 0, second = 0] = pairs[0] ?? [];
  const far = new Set(pairs.flatMap(([from, to]) => (from === first ? to : [])));
  const sides = [true, false].map((isFar) =>
    nodes.filter(({ id }) => far.has(id) === isFar).map(({ id }) => place(id)),
  );
  const [few = [], many = []] = sides.sort((one, other) => one.length - other.length);
  const isPartition =
    pairs.length === 2 * few.length * many.length && pairs.every(([from, to]) => far.has(from) !== far.has(to));
  const line =
    isPartition &&
    divider(
      few.map(({ at }) => at),
      many.map(({ at }) => at),
      box,
    );
  const [start, end] = [place(first).at, place(second).at];
  const closed = new Set(pairs.map(String));
  const fences = () =>
    few.map(({ at: [x, y], radius }) => `M${x} ${y - radius * 1.3}a${radius * 1.3} ${radius * 1.3} 0 1 1 -0.1 0`);
  const links = () =>
    pairs.slice(0, LINES).map(([from, to]) => {
      const [one, other, gap] = [place(from).at, place(to).at, place(to).radius + 6];
      if (!closed.has(`${to},${from}`)) return arrow(one, other, gap);
      return from < to ? `M${along(one, other, gap)}L${along(other, one, gap)}` : "";
    });
  const d = line ? `M${line[0]}L${line[1]}` : (isPartition ? fences() : links()).join("");
  const [x, y] = line ? line[0] : along(start, end, distance(start, end) / 2);
  // The button stays within the picture.
  const at: Point = [Math.min(x, box.x + box.width - 52), y];
  const heal = () => send({ do: "heal", cut: id });
  const reach = path(d, "reach");
  reach.onclick = heal;
  const name = control(pill(at, id === null ? "Heal all" : "Heal"), heal);
  const shape = svg("g", { class: "cut bad", "data-key": String(id) }, path(d, "stroke"), reach, name);
  return { shape, line: line ? [line] : [] };
}

function pill(at: Point, words: string): SVGElement {
  const width = words.length * LETTER + 24;
  const shape = svg("rect", { x: -width / 2, y: -16, width, height: 32, rx: 9 });
  return svg("g", { class: "pill", transform: `translate(${at})` }, shape, text([0, 0], words));
}

export function client(
  { name, request, response, node }: Client,
  at: Point,
  { place, places }: Layout,
  select: Select,
): Element {
  const target = node !== null && place(node);
  const others = [...places.values()].filter((other) => other !== target).map((other) => other.at);
  return svg(
    "g",
    { class: "client", "data-key": name },
    target &&
      path(arrow(at, target.at, target.radius + 8, detour(at, target.at, others, target.radius + 12)), "edge request"),
    control(pill(at, name), () => select({ kind: "client" })),
    request && text([at[0], at[1] + 30], clip(request, 14), response === null ? "" : "faint"),
    response && text([at[0], at[1] + 50], clip(`→ ${response}`, 14)),
  );
}
