// The topics with their scenarios and lessons, the assignments, and the search.

import { fragment } from "./address";
import { byId, html } from "./dom";
import { notifyFailure, request } from "./engine";
import type { Entry, Requests, Topic } from "./protocol";

type Kind = "run" | "lesson" | "assignment";
type Lists = Requests["list"][1];

const dialog = byId<HTMLDialogElement>("chooser");
const search = byId<HTMLInputElement>("search");
const holder = byId("entries");
let lists: Lists | undefined;

export function choose(kind: Kind): void {
  const fail = (error: unknown) => {
    // The dialog would cover the message.
    dialog.close();
    notifyFailure(error, () => choose(kind));
  };
  search.value = "";
  holder.replaceChildren(html("p", {}, "Loading ..."));
  dialog.showModal();
  let shown = show(kind).catch(fail);
  search.oninput = () => {
    shown = show(kind).catch(fail);
  };
  search.onkeydown = (event) => {
    if (event.key !== "Enter") return;
    event.preventDefault();
    void shown.then(() => holder.querySelector("a")?.click());
  };
}

async function show(kind: Kind): Promise<void> {
  const query = search.value;
  lists ??= await request("list", {});
  const content =
    query.trim() || kind === "assignment" ? [list(await find(kind, query, lists))] : overview(kind, lists);
  if (query === search.value) holder.replaceChildren(...content);
}

async function find(kind: Kind, query: string, { assignments }: Lists): Promise<Entry[]> {
  const words = query.toLowerCase().split(/\s+/);
  if (kind === "assignment") {
    return assignments.filter(({ name, title }) =>
      words.every((word) => `${name} ${title}`.toLowerCase().includes(word)),
    );
  }
  return (await request("search", { query })).filter((entry) => kind === "run" || entry.kind === kind);
}

function overview(kind: Kind, { topics }: Lists): Element[] {
  if (kind === "run") return topics.map(topic);
  return topics.flatMap(({ title, entries }) => {
    const lessons = entries.filter((entry) => entry.kind === kind);
    return lessons.length > 0 ? [html("h2", {}, title), list(lessons)] : [];
  });
}

function topic({ title, summary, entries }: Topic): Element {
  const [first, more] = [entries.filter(({ kind }) => kind !== "more"), entries.filter(({ kind }) => kind === "more")];
  return html(
    "details",
    { class: "topic", name: "topic" },
    html("summary", {}, html("b", {}, title), html("span", { class: "faint" }, summary)),
    first.length > 0 && list(first),
    more.length > 0 && html("details", {}, html("summary", {}, `${more.length} more`), list(more)),
  );
}

function list(entries: Entry[]): Element {
  const items = entries.map(({ kind, name, title }) => {
    const href = fragment({ [kind === "lesson" || kind === "assignment" ? kind : "run"]: name });
    const tag = (kind === "lesson" || kind === "play") && html("span", { class: "tag" }, kind);
    return html("li", {}, html("a", { href }, html("span", {}, tag, title), html("code", { class: "faint" }, name)));
  });
  return items.length > 0 ? html("ul", {}, ...items) : html("p", {}, "Nothing has these words.");
}
