// The space-time diagram of the last events: a lane for each node, with the order of events from left to right.

import { byId, clip, html, patch, svg } from "../dom";
import type { DiagramEvent, Send } from "../protocol";
import { along, arrow, boxOf, clamp, distance, LETTER, type Point, spacer } from "./geometry";
import { path, text } from "./shapes";

/** The room of the lanes' names, of an event, of a lane and of the legend. */
const [LEFT, STEP, LANE, LEGEND] = [56, 17, 26, 52];

/** All nodes if they fit, or else those of the latest events. */
function lanesOf(events: DiagramEvent[], nodes: number, most: number): number[] {
  if (nodes <= most) return Array.from({ length: nodes }, (_, place) => place + 1);
  const active = events.toReversed().flatMap(({ node, arrow }) => [node ?? [], arrow?.from ?? []].flat());
  return [...new Set(active)].slice(0, most).sort((one, other) => one - other);
}

export function showDiagram(all: DiagramEvent[], nodes: number, send: Send): void {
  const box = boxOf(byId("diagram"));
  const [width, height] = [box.width, Math.max(LANE, box.height - LEGEND)];
  const events = all.slice(-Math.floor((width - LEFT - 30) / STEP));
  const lanes = lanesOf(events, nodes, Math.floor(height / LANE) - 1);
  const x = (event: number) => LEFT + Math.max(0, event - (events[0]?.number ?? 0) + 1) * STEP;
  const y = (node: number) => 20 + ((lanes.indexOf(node) + 0.5) * (height - 20)) / lanes.length;
  const lost = (from: Point, to: Point, kind: string) => {
    const end = along(from, to, distance(from, to) * 0.7);
    return [path(`M${from}L${end}`, kind), path(`M${end}m-5 -5l10 10m0 -10l-10 10`, "edge bad")];
  };
  const lines = events.flatMap(({ number, node, arrow: sent, down, lost: receivers }) => {
    const drawn = down.filter((id) => lanes.includes(id)).map((id) => path(`M${x(number)} ${y(id)}h${STEP}`, "outage"));
    if (node === null || !lanes.includes(node)) return drawn;
    const here: Point = [x(number), y(node)];
    for (const id of receivers) if (lanes.includes(id)) drawn.push(...lost(here, [x(number + 2), y(id)], "edge faint"));
    if (!sent || !lanes.includes(sent.from)) return drawn;
    // A message that was sent before the first event enters on its way.
    const part = clamp((here[0] - LEFT) / STEP / (number - sent.sentAt));
    const from: Point = [x(sent.sentAt), here[1] + (y(sent.from) - here[1]) * part];
    const kind = `edge ${sent.tone}${sent.isResponse ? " back" : ""}`;
    return [...drawn, ...(sent.isLost ? lost(from, here, kind) : [path(arrow(from, here, 5), kind)])];
  });
  const isFree = spacer();
  const dots = events.toReversed().map(({ number, node, label, text: title, arrow: sent }) => {
    if (node === null ? !label : !lanes.includes(node) || sent?.isLost) return undefined;
    const words = clip(label?.[0] ?? "", 16);
    const at: Point = [Math.min(x(number), width - (words.length * LETTER) / 2), node === null ? 10 : y(node) - 18];
    const shape =
      node === null
        ? path(`M${x(number)} 22V${height}`, "edge back")
        : svg("circle", { cx: x(number), cy: y(node), r: label ? 7 : 4 });
    const dot = svg(
      "g",
      { class: `event ${label?.[1] ?? "faint"}` },
      svg("title", {}, title),
      shape,
      words && isFree(at, words) && text(at, words),
    );
    dot.onclick = () => send({ do: "go", to: String(number) });
    return dot;
  });
  const names = lanes.flatMap((id) => [
    text([24, y(id)], `n${id}`, "tier"),
    path(`M${LEFT} ${y(id)}H${width}`, "orbit"),
  ]);
  const kinds = new Map(events.flatMap(({ arrow: sent }) => (sent ? [[sent.kind, sent.tone] as const] : [])).sort());
  const label = `Space-time diagram up to ${events.at(-1)?.text ?? "the start"}`;
  patch(
    byId("diagram"),
    svg("svg", { viewBox: `0 0 ${width} ${height}`, role: "img", "aria-label": label }, ...names, ...lines, ...dots),
    html(
      "div",
      { class: "bar legend" },
      ...[...kinds].map(([kind, tone]) => html("span", {}, html("i", { class: `dot ${tone}` }), kind)),
    ),
  );
}
