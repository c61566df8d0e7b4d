// The title of what is open, and the settings of a run.

import { fragment } from "./address";
import { byId, html, notify, write } from "./dom";
import type { About, Link, Settings } from "./protocol";

const PART = "compare=";
const seed = byId<HTMLInputElement>("seed");
const [bug, part] = [byId<HTMLSelectElement>("bug"), byId<HTMLSelectElement>("part")];

/** The settings can be changed if the run has a `link`. */
export function showHeading({ title, about, notice, settings }: About, link?: Link): void {
  document.title = `${title} - Orrery`;
  write(byId("title"), title);
  write(byId("about"), about);
  byId("more").hidden = about === "";
  notify(notice ?? "");
  byId("settings").hidden = !link;
  if (link && settings) showSettings(settings, link);
}

function showSettings(settings: Settings, link: Link): void {
  const option = (value: string, text: string) => html("option", { value }, text);
  const bugs = settings.offeredBugs.map(([id, summary]) => option(id, `${id}: ${summary}`));
  const planted = settings.bugs.join(",");
  if (planted && !bugs.some(({ value }) => value === planted)) bugs.unshift(option(planted, planted));
  seed.value = settings.seed;
  bug.replaceChildren(option("", "none"), ...bugs);
  bug.value = planted;
  part.replaceChildren(...settings.parts.map((name) => option(name, name)));
  part.value = settings.set.findLast((text) => text.startsWith(PART))?.slice(PART.length) ?? settings.parts[0] ?? "";
  byId("part-label").hidden = settings.parts.length === 0;
  const form = byId("settings");
  form.onsubmit = (event) => event.preventDefault();
  form.onchange = ({ target }) => {
    const set = settings.set.filter((text) => !text.startsWith(PART));
    if (part.value) set.push(PART + part.value);
    // Another part may be another protocol, with other bugs.
    const bugs = bug.value && target !== part ? bug.value.split(",") : [];
    location.hash = fragment({ run: settings.name, seed: seed.value.trim(), set, bug: bugs, scenario: link.scenario });
  };
}
