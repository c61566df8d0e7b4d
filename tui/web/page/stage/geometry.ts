// Points and lines. The unit is a sixteenth of the page's font size.

export type Point = readonly [x: number, y: number];
export type Line = [Point, Point];
export interface Box {
  x: number;
  y: number;
  width: number;
  height: number;
}

/** The usual width of a letter. */
export const LETTER = 9;

export const clamp = (value: number, low = 0, high = 1): number => Math.max(low, Math.min(high, value));
export const distance = (from: Point, to: Point): number => Math.hypot(to[0] - from[0], to[1] - from[1]);
export const degrees = (from: Point, to: Point): number =>
  (Math.atan2(to[1] - from[1], to[0] - from[0]) * 180) / Math.PI;

export function boxOf(element: Element): Box {
  const unit = Number.parseFloat(getComputedStyle(document.documentElement).fontSize) / 16;
  const { width, height } = element.getBoundingClientRect();
  return { x: 0, y: 0, width: width / unit, height: height / unit };
}

/** The point that lies `way` from `from` towards `to`, and `aside` to the right. */
export function along(from: Point, to: Point, way: number, aside = 0): Point {
  const length = distance(from, to) || 1;
  const [dx, dy] = [(to[0] - from[0]) / length, (to[1] - from[1]) / length];
  return [from[0] + dx * way - dy * aside, from[1] + dy * way + dx * aside];
}

/** `turn` goes clockwise from the top, from 0 to 1. */
export function around([x, y]: Point, radius: number, turn: number): Point {
  return [x + radius * Math.sin(2 * Math.PI * turn), y - radius * Math.cos(2 * Math.PI * turn)];
}

/** The path of an arrow that bends towards `via`, and stays `gap` away from its ends. */
export function arrow(from: Point, to: Point, gap: number, via = along(from, to, distance(from, to) / 2)): string {
  const tip = along(to, via, gap);
  return `M${along(from, via, gap)}Q${via} ${tip}M${along(tip, via, 9, 4)}L${tip}L${along(tip, via, 9, -4)}`;
}

/** How far a point lies to the right of a line. */
export function rightOf([from, to]: Line, [x, y]: Point): number {
  return ((to[0] - from[0]) * (y - from[1]) - (to[1] - from[1]) * (x - from[0])) / distance(from, to);
}

/** The part of the way at which it first crosses one of the lines, or a half. */
export function crossing(from: Point, to: Point, lines: Line[]): number {
  const parts = lines.map((line) => rightOf(line, from) / (rightOf(line, from) - rightOf(line, to)));
  return parts.filter((part) => part > 0 && part < 1).sort((one, other) => one - other)[0] ?? 0.5;
}

/** The point towards which an arrow must bend, so that it passes no obstacle within `gap`. */
export function detour(from: Point, to: Point, obstacles: Point[], gap: number): Point | undefined {
  const mix = (one: Point, other: Point, part: number) => along(one, other, part * distance(one, other));
  const parts = Array.from({ length: 20 }, (_, step) => step / 20);
  const isClear = (at: Point) => obstacles.every((obstacle) => distance(at, obstacle) > gap);
  const vias = [0, 60, -60, 120, -120, 180, -180].map((aside) => along(from, to, distance(from, to) * 0.4, aside));
  return vias.find((via) => parts.every((part) => isClear(mix(mix(from, via, part), mix(via, to, part), part))));
}

/** The line across `box` that separates two groups best, if there is one. */
export function divider(ones: Point[], others: Point[], box: Box): Line | undefined {
  let best = { gap: 0, normal: [0, 0] as Point, offset: 0 };
  for (let step = 0; step < 120; step++) {
    const normal = around([0, 0], 1, step / 120);
    const project = ([x, y]: Point) => x * normal[0] + y * normal[1];
    const [low, high] = [Math.max(...ones.map(project)), Math.min(...others.map(project))];
    if (high - low > best.gap) best = { gap: high - low, normal, offset: (low + high) / 2 };
  }
  const reach = Math.ceil((box.width + box.height) / 4);
  const line = Array.from({ length: 2 * reach }, (_, step) =>
    along([0, 0], best.normal, best.offset, 4 * (step - reach)),
  );
  const inside = line.filter(
    ([x, y]) => x > box.x + 36 && x < box.x + box.width - 36 && y > box.y + 20 && y < box.y + box.height - 20,
  );
  const [first, last] = [inside[0], inside.at(-1)];
  return best.gap > 0 && first && last ? [first, last] : undefined;
}

/** Returns a function that says whether a centred text is clear of those that it has accepted before. */
export function spacer(): (at: Point, text: string) => boolean {
  const taken: [Point, number][] = [];
  return ([x, y], text) => {
    const half = (text.length * LETTER) / 2 + 2;
    const isFree = taken.every(([other, size]) => Math.abs(other[0] - x) > half + size || Math.abs(other[1] - y) > 17);
    if (isFree) taken.push([[x, y], half]);
    return isFree;
  };
}
