// Where the nodes stand: on a circle, on a ring by their ids, in tiers or in a grid.
//
// The page lays the sketches out itself, because its shapes move and take clicks. Their forms choose the layout.

import type { SimNode, World } from "../protocol";
import { around, type Box, clamp, type Point } from "./geometry";

export interface Place {
  at: Point;
  radius: number;
  /** Whether the role stands above the node (-1), below it (1), or has no room (0). */
  side: number;
  /** On a ring, the direction away from its centre. */
  outwards?: Point;
}

export interface Layout {
  box: Box;
  centre: Point;
  places: Map<number, Place>;
  place(id: number): Place;
  headings: [Point, string][];
  ring?: { radius: number; turn(position: number): number };
}

const LARGEST = 32;

export function arrange({ layout, nodes }: World, box: Box): Layout {
  const centre: Point = [box.x + box.width / 2, box.y + box.height / 2];
  const places = new Map<number, Place>();
  // A message to a service goes to the centre.
  const whole: Layout = {
    box,
    centre,
    headings: [],
    places,
    place: (id) => places.get(id) ?? { at: centre, radius: 0, side: 0 },
  };
  if (layout === "grid") grid(nodes, box, places);
  else if (layout === "tiers") whole.headings = tiers(nodes, box, places);
  else if (layout === "ring") whole.ring = ring(nodes, whole);
  else circle(nodes, whole);
  return whole;
}

function circle(nodes: SimNode[], { box, centre, places }: Layout): void {
  const count = nodes.length;
  const half = Math.min(box.width, box.height) / 2;
  const radius = clamp(Math.min(half / 6, (half * 2) / count), 6, LARGEST);
  const hasRoles = count <= 8;
  const margin = radius + (hasRoles ? 34 : 10);
  // Two nodes stand side by side. An odd number has no node at the bottom, and so has room to grow.
  const depth = count % 2 && count > 1 ? Math.cos(Math.PI / count) : 1;
  const widest = box.width / 2 - Math.max(radius + 10, hasRoles ? 48 : 0);
  const tall = count === 1 ? 0 : Math.min(widest * 1.1, (box.height - 2 * margin) / (1 + depth));
  const wide = Math.min(widest, tall * 1.25);
  for (const [index, { id }] of nodes.entries()) {
    const [x, y] = around([0, 0], 1, index / count - (count === 2 ? 0.25 : 0));
    const at: Point = [centre[0] + x * wide, centre[1] + (y + (1 - depth) / 2) * tall];
    places.set(id, { at, radius, side: hasRoles ? (y < -0.1 ? -1 : 1) : 0 });
  }
}

/** Close ids are moved apart until their nodes fit. Keys move with them, so all keep their order. */
function ring(nodes: SimNode[], { box, centre, places }: Layout): NonNullable<Layout["ring"]> {
  const placed = nodes
    .flatMap(({ id, position }) => (position === null ? [] : { id, position }))
    .sort((one, other) => one.position - other.position);
  const [count, half] = [placed.length, Math.min(box.width, box.height) / 2];
  const radius = clamp((half * 2) / count, 2, count > 8 ? 20 : 27);
  const hasBadges = nodes.some(({ badge }) => badge);
  const hasRoles = count <= 8 && !hasBadges && nodes.some(({ role }) => role);
  const size = Math.max(1, half - radius - (hasRoles || hasBadges ? 32 : 10));
  const evenness = clamp((count * (2 * radius + 8)) / (2 * Math.PI * size));
  const first = placed[0]?.position ?? 0;
  const blend = (position: number, rank: number) =>
    (1 - evenness) * position + evenness * (first + rank / (count || 1));
  for (const [rank, { id, position }] of placed.entries()) {
    const at = around(centre, size, blend(position, rank));
    const outwards = around([0, 0], 1, blend(position, rank));
    places.set(id, { at, radius, outwards, side: hasRoles ? (at[1] < centre[1] ? -1 : 1) : 0 });
  }
  const inside = { x: centre[0] - size / 2, y: centre[1] - size / 2, width: size, height: size };
  grid(
    nodes.filter(({ position }) => position === null),
    inside,
    places,
    radius,
  );
  const turn = (given: number) => {
    const position = given < first ? given + 1 : given;
    const rank = placed.findLastIndex((node) => node.position <= position);
    const [low, high] = [placed[rank]?.position ?? 0, placed[rank + 1]?.position ?? first + 1];
    return blend(position, rank + (position - low) / (high - low));
  };
  return { radius: size, turn };
}

function tiers(nodes: SimNode[], box: Box, places: Map<number, Place>): [Point, string][] {
  const groups = [...Map.groupBy(nodes, ({ tier }) => tier?.[0] ?? -1)]
    .sort(([one], [other]) => one - other)
    .map(([, group]) => group);
  const isColumn = (group: SimNode[]) => group.length * 38 < box.height - 40;
  const weight = (group: SimNode[]) => (isColumn(group) ? 1 : clamp(Math.sqrt(group.length) / 3, 1.5, 4));
  const unit = box.width / groups.reduce((sum, group) => sum + weight(group), 0);
  let { x } = box;
  return groups.map((group) => {
    const width = unit * weight(group);
    grid(group, { x, y: box.y + 40, width, height: box.height - 44 }, places, 26, isColumn(group) ? 1 : undefined);
    x += width;
    return [[x - width / 2, box.y + 20], group[0]?.tier?.[1] ?? ""];
  });
}

function grid(nodes: SimNode[], box: Box, places: Map<number, Place>, largest = 26, across?: number): void {
  const count = nodes.length;
  const square = Number.isInteger(Math.sqrt(count)) && box.width < 2 * box.height ? Math.sqrt(count) : undefined;
  const columns =
    across ?? square ?? clamp(Math.round(Math.sqrt((count * box.width) / Math.max(1, box.height))), 1, count);
  const rows = Math.ceil(count / columns);
  const pitch = clamp(Math.min(box.width / columns, box.height / rows), 1, 120);
  for (const [index, { id }] of nodes.entries()) {
    const x = box.x + box.width / 2 + ((index % columns) - (columns - 1) / 2) * pitch;
    const y = box.y + box.height / 2 + (Math.floor(index / columns) - (rows - 1) / 2) * pitch;
    places.set(id, { at: [x, y], radius: Math.min(largest, pitch * 0.38), side: 0 });
  }
}
