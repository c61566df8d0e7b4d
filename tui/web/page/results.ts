// The results of a test: the first failure with its story and hints, and a line for each requirement.

import { button, html } from "./dom";
import type { Failure, Requirement, Results } from "./protocol";

export interface Actions {
  debug(failure: Failure): void;
  hints(requirement: string): { all: [level: string, text: string][]; used: number };
  useHint(requirement: string): void;
}

export function showResults(holder: HTMLElement, { requirements }: Results, actions: Actions): void {
  const failures = requirements.flatMap((one) =>
    one.outcome.failure ? explain(one, one.outcome.failure, actions) : [],
  );
  holder.replaceChildren(...failures, html("table", {}, ...requirements.map(row)));
}

function row({ outcome: { verdict, name, title, points, possible }, tried }: Requirement): Element {
  const cells = [name, `${points}/${possible}`, tried === "" ? title : `${title}: ${tried}`];
  return html("tr", {}, html("td", { class: verdict }, verdict), ...cells.map((text) => html("td", {}, text)));
}

function explain({ outcome, isSlip, hintOfRule, printed }: Requirement, failure: Failure, actions: Actions): Element {
  const details = [...failure.facts, "", ...failure.story].join("\n").replace(/^\n+|\n+$/g, "");
  const buttons = html("p", { class: "bar" });
  const whole = html("div", { class: "failure" }, html("h2", {}, `${outcome.name}: ${outcome.title}`));
  whole.append(html("p", { class: "fail" }, failure.sentence), buttons);
  if (details) whole.append(html("pre", { tabindex: 0 }, details));
  if (printed.length > 0)
    whole.append(html("p", {}, "Printed in this run:"), html("pre", { tabindex: 0 }, printed.join("\n")));
  if (outcome.next) whole.append(html("p", {}, outcome.next));
  if (failure.saved || failure.token) buttons.append(button("Show the run", () => actions.debug(failure)));
  // The hints are about other mistakes than a crash or a common mistake.
  if (isSlip) return whole;
  if (hintOfRule) {
    buttons.after(html("p", {}, hintOfRule));
    return whole;
  }
  const list = html("ol", {});
  const more = button("", () => {
    actions.useHint(outcome.name);
    showHints();
  });
  const showHints = () => {
    const { all, used } = actions.hints(outcome.name);
    list.replaceChildren(
      ...all.slice(0, used).map(([level, text]) => html("li", {}, html("b", {}, level), ` ${text}`)),
    );
    more.textContent = `Hint ${used + 1} of ${all.length} (your hand-in records it)`;
    more.hidden = used >= all.length;
  };
  showHints();
  buttons.append(more);
  buttons.after(list);
  return whole;
}
