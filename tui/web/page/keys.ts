// The keys that work on the whole page. The letters are those of the debugger.

import { byId } from "./dom";
import type { Player } from "./player";

function focusedNode(): number | null {
  return Number(document.activeElement?.getAttribute("data-node")) || null;
}

function focusNode(step: number): void {
  const nodes = [...document.querySelectorAll<SVGElement>(".node")];
  nodes.at(((focusedNode() ?? (step > 0 ? 0 : 1)) - 1 + step) % nodes.length)?.focus();
}

/** The buttons of a lesson stay in the document after that lesson is closed. */
function ofLesson(id: string): HTMLElement | null {
  return byId("lesson").hidden ? null : document.getElementById(id);
}

export function listenToKeys(player: Player): void {
  const keys: [names: string[], action: () => void][] = [
    [[" "], () => byId("play").click()],
    [["ArrowRight", "]"], () => byId("next").click()],
    [["ArrowLeft", "["], () => byId("back").click()],
    [["PageDown"], () => (ofLesson("go-on") ?? byId("next")).click()],
    [["PageUp"], () => (ofLesson("go-back") ?? byId("back")).click()],
    [["ArrowDown", "j"], () => player.takeOver({ do: "event", forward: true })],
    [["ArrowUp", "k"], () => player.takeOver({ do: "event", forward: false })],
    [["Home"], () => player.takeOver({ do: "go", to: "start" })],
    [["End", "G"], () => player.takeOver({ do: "go", to: "end" })],
    [["h"], () => focusNode(-1)],
    [["l"], () => focusNode(1)],
    [["i"], () => player.openMenu(focusedNode())],
    [["u"], () => player.takeOver({ do: "undo" })],
    [["?"], () => byId("explain").click()],
    [["Enter"], () => (ofLesson("go-on") ?? byId("next")).click()],
    [["+"], () => document.getElementById("run-on")?.click()],
  ];
  addEventListener("keydown", (event) => {
    const { key, target, ctrlKey, altKey, metaKey } = event;
    if (!(target instanceof Element) || byId("run").hidden || ctrlKey || altKey || metaKey) return;
    const isIn = (selector: string) => target.closest(selector) !== null;
    if (isIn("dialog, #debugger, #work")) return;
    if (key === "Escape") return player.select(null);
    if (isIn("input:not(#scrubber)") || (isIn("select") && !key.startsWith("Page"))) return;
    if (isIn(".scrolls, #card") && key.startsWith("Arrow")) return;
    const presses = key === " " || key === "Enter";
    if (presses && isIn("button, a, summary")) return;
    const press = () => target.dispatchEvent(new MouseEvent("click", { bubbles: true }));
    const action = presses && isIn("[role=button]") ? press : keys.find(([names]) => names.includes(key))?.[1];
    if (!action) return;
    event.preventDefault();
    // A held key must not run through the answers of a lesson.
    if (event.repeat && ofLesson("go-on") && (key === "Enter" || key === "PageDown")) return;
    action();
  });
  // After a click, Space must pause, and not press that button again. `detail` is 0 if a key has pressed it.
  addEventListener("click", ({ detail }) => {
    const focused = document.activeElement;
    if (detail > 0 && focused?.matches(":is(#stage, header) :is(button, [role=button])")) {
      byId("picture").focus({ preventScroll: true });
    }
  });
}
