// The list of scenarios, lessons and assignments.

import { fragment } from "./address";
import { byId, html } from "./dom";
import { request } from "./engine";
import type { Entry } from "./protocol";

const dialog = byId<HTMLDialogElement>("chooser");
const search = byId<HTMLInputElement>("search");
// The list comes before any run, so that it opens while the worker is busy.
let entries: Promise<Entry[]> | undefined;

export function loadEntries(): Promise<Entry[]> {
  entries ??= request("list", {}).catch((error) => {
    entries = undefined;
    throw error;
  });
  return entries;
}

export async function choose(kind: Entry["kind"]): Promise<void> {
  const all = (await loadEntries()).filter((entry) => entry.kind === kind);
  search.value = "";
  search.oninput = () => list(all);
  search.onkeydown = (event) => {
    if (event.key !== "Enter") return;
    event.preventDefault();
    dialog.querySelector("a")?.click();
  };
  list(all);
  dialog.showModal();
}

function list(all: Entry[]): void {
  const words = search.value.toLowerCase().split(/\s+/);
  const fitting = all.filter(({ name, title }) =>
    words.every((word) => `${name} ${title}`.toLowerCase().includes(word)),
  );
  const items = fitting.map(({ kind, name, title }) => {
    const link = html("a", { href: fragment({ [kind]: name }) }, html("code", {}, name), html("span", {}, title));
    return html("li", {}, link);
  });
  byId("entries").replaceChildren(...(items.length > 0 ? items : [html("li", {}, "Nothing has these words.")]));
}

dialog.onclick = ({ target }) => {
  if (target === dialog || (target instanceof Element && target.closest("a"))) dialog.close();
};
