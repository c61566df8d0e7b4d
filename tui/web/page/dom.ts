// Helpers for the document. Text always becomes a text node, never markup.

type Child = Node | string;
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
  element.append(...children);
  return element;
}

export function svg<Tag extends keyof SVGElementTagNameMap>(tag: Tag, attributes: Attributes, ...children: Child[]) {
  const element = set(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes);
  element.append(...children);
  return element;
}

export function button(text: string, action: () => void): HTMLButtonElement {
  const element = html("button", { type: "button" }, text);
  element.onclick = action;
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

/** Shows a message above the page's content. An empty one hides it. */
export function notify(message: unknown): void {
  const text = message instanceof Error ? message.message : String(message);
  write(byId("notice"), text);
  byId("notice").hidden = text === "";
}
