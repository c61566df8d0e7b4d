// Helpers for the document. Text always becomes a text node, never markup.

import { addressOf } from "./address";

export type Child = Node | string | false | null | undefined;
type Attributes = Record<string, string | number>;

export function byId<Kind extends Element = HTMLElement>(id: string): Kind {
  const found = document.querySelector<Kind>(`#${id}`);
  if (!found) throw new Error(`the page has no element #${id}`);
  return found;
}

export function set<Kind extends Element>(element: Kind, attributes: Attributes): Kind {
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, String(value));
  return element;
}

export function html<Tag extends keyof HTMLElementTagNameMap>(tag: Tag, attributes: Attributes, ...children: Child[]) {
  const element = set(document.createElement(tag), attributes);
  element.append(...present(children));
  return element;
}

export function svg<Tag extends keyof SVGElementTagNameMap>(tag: Tag, attributes: Attributes, ...children: Child[]) {
  const element = set(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes);
  element.append(...present(children));
  return element;
}

export function button(text: string, action: () => void, attributes: Attributes = {}): HTMLButtonElement {
  const element = html("button", { type: "button", ...attributes }, text);
  element.onclick = action;
  return element;
}

/** A form with one button. */
export function form(text: string, action: (data: FormData) => void, ...fields: Child[]): HTMLFormElement {
  const element = html("form", { class: "bar" }, ...fields, html("button", {}, text));
  element.onsubmit = (event) => {
    event.preventDefault();
    action(new FormData(event.currentTarget as HTMLFormElement));
  };
  return element;
}

/** Sets a text only if it differs, so that a selection and a screen reader are not disturbed. */
export function write(element: Element, text: string): void {
  if (element.textContent !== text) element.textContent = text;
}

export function download(name: string, content: BlobPart): void {
  const href = URL.createObjectURL(new Blob([content], { type: "application/octet-stream" }));
  html("a", { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}

export function wordsOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** Shows a message over the page's content. An empty one hides it. */
export function notify(message: unknown, ...offers: Child[]): void {
  const text = wordsOf(message);
  patch(
    byId("notice"),
    html("pre", {}, text),
    ...offers,
    button("Close", () => notify("")),
  );
  byId("notice").hidden = text === "";
}

/** A piece of code. It is a link if it is a command that the lab can run. */
export function code(text: string): Element {
  const href = addressOf(text);
  return href ? html("a", { href }, html("code", {}, text)) : html("code", {}, text);
}

/** A text with code between backquotes. */
export function prose(text: string, ofCode = code): Child[] {
  return text.split("`").map((piece, place) => (place % 2 ? ofCode(piece) : piece));
}

export function clip(text: string, most: number): string {
  return text.length > most ? `${text.slice(0, most - 1)}…` : text;
}

/** A time of the run, or a duration. */
export function duration(nanos: number): string {
  return nanos < 1e9 ? `${Number((nanos / 1e6).toPrecision(3))} ms` : `${(nanos / 1e9).toFixed(2)} s`;
}

function present(children: Child[]): (Node | string)[] {
  return children.filter((child): child is Node | string => !!child);
}

/**
 * Gives `parent` these children, and reuses those that it has with the same tag and `data-key`. So the focus, typed text
 * and a pressed button survive each frame.
 */
export function patch(parent: Element, ...children: Child[]): void {
  const keyOf = (node: Node) => node.nodeName + (node instanceof Element ? node.getAttribute("data-key") : "");
  const old = Map.groupBy([...parent.childNodes].reverse(), keyOf);
  const nodes = present(children).map((child) => {
    const fresh = typeof child === "string" ? new Text(child) : child;
    const kept = old.get(keyOf(fresh))?.pop();
    if (kept instanceof Element) update(kept as HTMLElement, fresh as HTMLElement);
    else if (kept && kept.nodeValue !== fresh.nodeValue) kept.nodeValue = fresh.nodeValue;
    return kept ?? fresh;
  });
  for (const unused of [...old.values()].flat()) unused.remove();
  let next = parent.firstChild;
  for (const node of nodes) {
    if (node === next) next = next.nextSibling;
    else parent.insertBefore(node, next);
  }
}

function update(kept: HTMLElement, fresh: HTMLElement): void {
  // The user opens and closes details.
  for (const name of kept.getAttributeNames())
    if (name !== "open" && !fresh.hasAttribute(name)) kept.removeAttribute(name);
  for (const { name, value } of fresh.attributes) if (kept.getAttribute(name) !== value) kept.setAttribute(name, value);
  [kept.onclick, kept.onsubmit] = [fresh.onclick, fresh.onsubmit];
  patch(kept, ...fresh.childNodes);
}
