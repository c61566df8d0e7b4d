// The settings of a run, beside the numbers that they change.

import { type Fields, fragment, modes, read } from "./address";
import { byId, html, notify, patch } from "./dom";
import { request } from "./engine";
import type { Link, Outcome, Setting, Settings } from "./protocol";

/** Opens the run with other fields. `was` names what they replace. If the fields are wrong, it is rejected, and the run stays. */
export type Change = (fields: Fields, was?: string) => Promise<void>;

/** The run before the last change, and the address that the change led to. */
let before: { address: string; was: string; outcome: Outcome | null; focus: string | undefined } | undefined;

export function withOverrides(set: string[], added: string[]): string[] {
  const key = (text: string) => text.split("=")[0];
  return [...set.filter((text) => !added.map(key).includes(key(text))), ...added];
}

export function changer({ name, seed, set, bugs }: Settings, { scenario }: Link): Change {
  if (before?.address !== location.hash) before = undefined;
  return async (fields, was = "before") => {
    const focus = document.activeElement?.id;
    const hash = fragment({ run: name, seed, set, bug: bugs, scenario, ...modes(), ...fields });
    const address = read(hash);
    if (address && "link" in address) await request("check", address.link);
    const outcome = await request("measure", {}).catch(() => undefined);
    // The user has opened something else meanwhile.
    if (outcome === undefined && byId("run").hidden) return;
    location.hash = hash;
    before = { address: location.hash, was, outcome: outcome ?? null, focus };
  };
}

function menu(
  id: string,
  label: string,
  texts: string[],
  current: number,
  chosen: (place: number) => Promise<void>,
): Element {
  const select = html("select", { id }, ...texts.map((text) => html("option", {}, text)));
  select.selectedIndex = current;
  select.onchange = () =>
    chosen(select.selectedIndex).catch((error) => {
      select.selectedIndex = current;
      notify(error);
    });
  return html("label", {}, label, select);
}

/** The parts of a comparison as a setting, unless the scenario has named that itself. */
function comparison({ parts, set, named }: Settings): Setting[] {
  if (parts.length === 0 || named.some(({ key }) => key === "compare")) return [];
  const choices = parts.map((label) => ({ label, overrides: withOverrides(set, [`compare=${label}`]) }));
  const current = Math.max(
    0,
    parts.findIndex((part) => set.includes(`compare=${part}`)),
  );
  return [{ key: "compare", label: "variant", choices, current }];
}

export function showSettings(settings: Settings, change: Change): void {
  const menus = [...settings.named, ...comparison(settings)].map(({ key, label, choices, current }, number) => {
    // Another part may be another protocol, with other bugs.
    const bug = key === "compare" ? [] : settings.bugs;
    const texts = choices.map((choice) => choice.label);
    return menu(`setting-${number}`, label, texts, current, (place) =>
      change({ set: choices[place]?.overrides, bug }, `${label} ${texts[current]}`),
    );
  });
  const planted = settings.bugs.join(",");
  const bugs = new Map([
    ["", "none"],
    [planted, planted || "none"],
  ]);
  for (const [id, summary] of settings.offeredBugs) bugs.set(id, `${id}: ${summary}`);
  const ids = [...bugs.keys()];
  const plant = (place: number) => change({ bug: ids[place]?.split(",").filter(Boolean) });
  if (bugs.size > 1) menus.push(menu("bug", "bug", [...bugs.values()], ids.indexOf(planted), plant));
  byId("settings").replaceChildren(...menus);
}

/** Shows the numbers of the whole run, and those before the last change. */
export function showNumbers(outcome: Outcome | null): void {
  if (before?.focus) {
    document.getElementById(before.focus)?.focus();
    before.focus = undefined;
  }
  const old = before?.outcome;
  const pair = (label: string, now: string, was: string | undefined) =>
    html("span", {}, label && `${label}: `, was !== undefined && `${was} → `, html("b", {}, now));
  const numbers =
    outcome?.numbers.map(({ label, text }) => pair(label, text, old?.numbers.find((it) => it.label === label)?.text)) ??
    [];
  if (outcome && old && (numbers.length === 0 || old.standing.kind !== outcome.standing.kind)) {
    numbers.push(pair("", outcome.standing.title, old.standing.title));
  }
  patch(
    byId("numbers"),
    numbers.length > 0 && html("span", {}, old ? `Whole run, ${before?.was} → now:` : "Whole run:"),
    ...numbers,
  );
}
