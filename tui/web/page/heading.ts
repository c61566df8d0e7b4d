// The title of what is open, and the dialog with its description and its rarer options.

import { modes, valuesOf } from "./address";
import { button, byId, code, form, html, notify, prose, wordsOf, write } from "./dom";
import type { About, Link, Settings } from "./protocol";
import { type Change, changer, showSettings, withOverrides } from "./settings";

/** The settings can be changed if the run has a `link`. */
export function showHeading({ title, about, notice, settings }: About, link?: Link): void {
  document.title = `${title} - Orrery`;
  for (const id of ["title", "whole-title"]) write(byId(id), title);
  notify(notice ?? "");
  const change = link && settings && changer(settings, link);
  // An option of the command line becomes a button.
  const option = (text: string) => {
    if (!change || !/^(--(set|bug)\s+[^\s'"]+\s*)+$/.test(text)) return code(text);
    const set = valuesOf("--set", text);
    const bug = valuesOf("--bug", text);
    const apply = () =>
      change({ set: withOverrides(settings.set, set), bug: bug.length > 0 ? bug : settings.bugs }).catch(showMistake);
    return button([...set, ...bug.map((id) => `bug ${id}`)].join(", "), apply, { class: "tag" });
  };
  byId("about").replaceChildren(...about.split("\n\n").map((text) => html("p", {}, ...prose(text, option))));
  for (const id of ["options", "mistake", "settings", "numbers"]) byId(id).replaceChildren();
  if (!change) return;
  byId("options").append(options(settings, change));
  showSettings(settings, change);
}

/** The dialog stays open, with the text that the user has typed. */
function showMistake(error: unknown): void {
  write(byId("mistake"), wordsOf(error));
  byId("mistake").scrollIntoView({ block: "nearest" });
}

function options(settings: Settings, change: Change): Element {
  const apply = (data: FormData) => {
    const set = String(data.get("set"))
      .split("\n")
      .map((line) => line.trim())
      .filter(Boolean);
    change({ seed: String(data.get("seed")).trim(), set, predict: data.has("predict") }).catch(showMistake);
  };
  const predict = html("input", { type: "checkbox", name: "predict" });
  predict.checked = modes().predict;
  const set = html(
    "textarea",
    { name: "set", rows: settings.set.length + 1, placeholder: "link.loss=10%" },
    settings.set.join("\n"),
  );
  return form(
    "Run",
    apply,
    html(
      "label",
      {},
      "seed",
      html("input", { name: "seed", value: settings.seed, size: 6, pattern: "\\d+", title: "a whole number" }),
    ),
    html("label", {}, "settings", set),
    html("label", {}, predict, "hide the future"),
  );
}
