// What stands beside the picture: the nodes' states and logs, the counts of a crowd, and a curve.

import { byId, type Child, clip, html, patch, svg } from "../dom";
import type { Chart, Frame, SimNode, Table, TableRow, World } from "../protocol";
import { boxOf, clamp, LETTER } from "./geometry";

/** The numbers of the boxes that a strip shows, and their width. */
interface Span {
  name: string;
  numbers: number[];
  width: number;
}

/** The most letters of the detail in a box. */
const DETAIL = 10;
/** The fewest boxes that a long log with details shows beside the columns. */
const LOG = 6;
/** The most boxes of such a log. Sketches give details only for the end of a log. */
const DETAILED = 16;
/** The most nodes that an entry of the counts names. */
const NAMED = 3;
/** A row of signs, such as `##.?`, which must line up with the rows of other nodes. */
const SIGNS = /^[#.?>x]{3}/;

const side = byId("side");

export function showSide({ picture, table, chart, lesson }: Frame): void {
  const isCrowd = picture.layout === "grid" || picture.nodes.length > table.rows.length;
  const hasTable = !isCrowd || !chart;
  const rows = table.rows.filter(({ columns, strips }) => hasTable && columns.length + strips.length > 0);
  const [names, box] = [[...new Set(rows.flatMap(({ strips }) => strips.map(({ name }) => name)))], boxOf(side)];
  const hasCounts =
    isCrowd ||
    (picture.layout !== "tiers" &&
      picture.nodes.some(
        ({ role, state }) => role !== state || (role !== picture.nodes[0]?.role && picture.nodes.length > 8),
      ));
  const hasChart = isCrowd || picture.layout === "tiers" || (hasCounts && !table.beliefs);
  const content = [
    hasCounts && counts(picture),
    hasTable && table.beliefs && matrix(table, lesson?.points ?? []),
    ...(rows.length > 0 ? tables({ ...table, rows }, names, box.width - 8, lesson?.points ?? []) : []),
    names.length > 0 && legend(table),
    picture.linkStates.length > 0 && linkLegend(picture),
    chart && hasChart && rows.length <= 8 && curve(chart),
  ];
  const lines = content.flatMap((part) => (part ? [...part.querySelectorAll("tr")] : [])).length;
  const kind = lines * 46 + (chart && hasChart ? 200 : 50) > box.height ? "scrolls dense" : "scrolls";
  patch(
    side,
    content.some(Boolean) &&
      html("section", { class: kind, tabindex: 0, "aria-label": "State of the nodes" }, ...content),
  );
}

function counts({ nodes }: World): Element {
  const named = nodes.filter(({ state }) => state);
  const groups = [...Map.groupBy(named, ({ role, state, tone }) => (state === role ? state : `${state} ${tone}`))];
  groups.sort(([one], [other]) => one.localeCompare(other));
  // Two sites "with 5 values" have different colours if their values differ. Each such entry then names its nodes.
  const words = (all: SimNode[]) => {
    const state = all[0]?.state;
    if (named.filter((node) => node.state === state).length === all.length) return state;
    const names = all.slice(0, NAMED).map(({ id }) => `n${id}`);
    return `${state} (${names.join(", ")}${all.length > NAMED ? ", …" : ""})`;
  };
  const entry = ([, all]: (typeof groups)[number]) =>
    html("span", {}, html("i", { class: `dot ${all[0]?.tone}` }), html("b", {}, `${all.length} `), words(all));
  return html("div", { class: "bar counts" }, ...groups.map(entry));
}

/** One table, or one for each strip and one for the columns if they do not fit side by side. */
function tables(table: Table, names: string[], width: number, points: string[]): Element[] {
  const headings = new Map<string, number>();
  for (const [heading, [text]] of table.rows.flatMap(({ columns }) => columns)) {
    if (text) headings.set(heading, Math.max(headings.get(heading) ?? heading.length, text.length));
  }
  const left = [...headings.values()].reduce((room, letters) => room - letters * LETTER - 14, width - 44);
  const spans = (room: number) => names.map((name) => span(table, name, room));
  // Boxes with details are wide, and a log must still show its last entries and the next one.
  const detailed = Math.max(0, ...table.rows.map(({ details }) => Object.keys(details).length));
  const needed = detailed > 0 ? Math.min(detailed + 1, LOG) * (spans(width)[0]?.width ?? 0) : 0;
  if (left >= Math.max(180 * names.length, needed) || names.length === 0)
    return [grid(table, [...headings.keys()], spans(left / names.length), points)];
  const strips = spans(width - 56).map((one) => grid(table, [], [one], points));
  return headings.size > 0 ? [...strips, grid(table, [...headings.keys()], [], points)] : strips;
}

/** What each node believes about each other. */
function matrix(table: Table, points: string[]): Element {
  const rows = table.rows.filter(({ beliefs }) => beliefs.length > 0).map((row) => ({ ...row, columns: row.beliefs }));
  const about = [...new Set(rows.flatMap(({ beliefs }) => beliefs.map(([node]) => node)))];
  const whole = grid({ ...table, rows }, about.sort(new Intl.Collator("en", { numeric: true }).compare), [], points);
  whole.prepend(html("caption", { class: points.includes(table.beliefs ?? "") ? "pointed" : "faint" }, table.beliefs));
  return whole;
}

/** The last boxes that fit. */
function span({ rows, pointers }: Table, name: string, room: number): Span {
  const strips = rows.flatMap((row) => row.strips.filter((strip) => strip.name === name));
  const first = Math.min(...strips.map((strip) => strip.first));
  const slots = strips.flatMap((strip) => strip.slots).filter((slot) => slot !== null);
  const size = Math.max(...strips.map((strip) => strip.first + strip.slots.length)) - first;
  // A log, whose entries are a series, keeps its room while it grows. Other strips shrink their boxes to fit.
  const isLog = size === 0 || slots.some(([, tone]) => /^s\d/.test(tone));
  const details = rows.flatMap((row) => (row.strips[0]?.name === name ? Object.values(row.details) : []));
  const texts = [...slots.map(([text]) => text), ...details.map((text) => clip(text, DETAIL))];
  const least = Math.max(1, ...texts.map((text) => text.length)) * 10 + 10;
  const width = Math.max(least, isLog ? 36 : Math.min(38, room / size));
  const longest = details.length > 0 ? DETAILED : 64;
  const length = clamp(Math.floor(room / width + 0.01), 1, isLog ? longest : size);
  const used = Math.max(...strips.map((strip) => strip.first + strip.slots.findLastIndex(Boolean) + 1));
  const end = used + (pointers.length > 0 ? 1 : 0);
  return { name, width, numbers: Array.from({ length }, (_, place) => Math.max(first, end - length) + place) };
}

function grid(table: Table, headings: string[], spans: Span[], points: string[]): Element {
  const marked = (id: number, name: string) =>
    [`n${id}`, name, `n${id} ${name}`].some((part) => points.includes(part)) ? "pointed" : "";
  const scale = ({ name, numbers, width }: Span) => {
    const every = Math.ceil((String(numbers.at(-1)).length * 10 + 6) / width);
    return html(
      "th",
      {},
      name,
      boxes(
        width,
        numbers.map((number) => html("span", {}, number % every === 0 && String(number))),
      ),
    );
  };
  const line = (row: TableRow) => {
    const cells = headings.map((heading) => {
      const [text, tone] = row.columns.find(([name]) => name === heading)?.[1] ?? ["", ""];
      return html("td", { class: `${tone} ${marked(row.id, heading)} ${SIGNS.test(text) ? "signs" : ""}` }, text);
    });
    const strips = spans.map((one) => html("td", { class: marked(row.id, one.name) }, strip(row, one, table)));
    return html(
      "tr",
      { class: row.isDown ? "gone" : "" },
      html("th", { scope: "row" }, `n${row.id}`),
      ...cells,
      ...strips,
    );
  };
  const head = html(
    "tr",
    {},
    html("td", {}),
    ...headings.map((heading) => html("th", {}, heading)),
    ...spans.map(scale),
  );
  return html("table", {}, html("thead", {}, head), html("tbody", {}, ...table.rows.map(line)));
}

function boxes(width: number, children: Child[]): Element {
  return html("div", { class: "boxes", style: `--box:${width / 16}rem` }, ...children);
}

const pointerNames = ({ pointers }: Table) => [...new Set(pointers.map(([name]) => name))];

function strip({ id, strips, details }: TableRow, { name, numbers, width }: Span, table: Table): Child {
  const own = strips.find((one) => one.name === name);
  if (!own) return undefined;
  const pointers = own === strips[0] ? table.pointers.filter(([, node]) => node === id) : [];
  const box = (number: number) => {
    const [text, tone, stage] = own.slots[number - own.first] ?? ["", "", number < own.first ? "compacted" : "empty"];
    const signs = pointers
      .filter(([, , at]) => at === number)
      .map(([title]) => html("i", { title, class: `pointer p${pointerNames(table).indexOf(title)}` }));
    const detail = own === strips[0] ? details[number] : undefined;
    return html(
      "span",
      { class: `slot ${tone} ${stage}` },
      text,
      detail && html("span", { class: "detail" }, clip(detail, DETAIL)),
      ...signs,
    );
  };
  return boxes(width, numbers.map(box));
}

function legend(table: Table): Element {
  return html(
    "div",
    { class: "bar legend" },
    ...table.legend.map(([stage, words]) => html("span", {}, html("i", { class: `slot faint ${stage}` }), words)),
    ...pointerNames(table).map((name, place) => html("span", {}, html("i", { class: `pointer p${place}` }), name)),
    table.boxLegend && html("span", {}, table.boxLegend),
  );
}

function linkLegend({ linkStates }: World): Element {
  const states = [...new Map(linkStates.map(([, , state]) => state))].sort();
  const entries = states.map(([words, tone]) =>
    html("span", { class: tone }, `${tone === "bad" ? "⊣" : "→"} ${words}`),
  );
  return html("div", { class: "bar legend" }, ...entries);
}

function curve({ title, heights, end }: Chart): Element {
  const line = heights.map((height, place) => `V${100 - height}H${place + 1}`).join("");
  const area = svg(
    "svg",
    { viewBox: "0 -2 100 102", preserveAspectRatio: "none", "aria-hidden": "true" },
    svg("path", { d: `M0 100${line}V100` }),
  );
  return html("figure", {}, html("figcaption", {}, title), area, html("div", { class: "faint" }, end));
}
