// The card of what the user has selected: its state, and what can be done to it.

import { button, byId, type Child, duration, form, html, patch, prose } from "./dom";
import type { Frame, Input, Offer, Send, SimNode } from "./protocol";

export type Selection =
  | { kind: "node"; id: number }
  | { kind: "menu"; id: number | null }
  | { kind: "message"; address: string }
  | { kind: "link"; one: number; other: number }
  | { kind: "client" | "standing" };
export type Select = (selection: Selection | null) => void;
type Content = [title: string, ...Child[]] | undefined;

/** With more nodes, the list of all faults chooses the sides of a partition. */
const SIDES = 32;

const bar = (...children: Child[]) => html("div", { class: "bar" }, ...children);
const folded = (title: string, ...children: Child[]) =>
  html("details", { "data-key": title }, html("summary", {}, title), ...children);
const facts = (pairs: string[][]) =>
  html("dl", {}, ...pairs.flatMap(([name, value]) => [html("dt", {}, name), html("dd", {}, value)]));

export class Card {
  selection: Selection | null = null;
  private readonly root = byId("card");
  /** What had the focus before the card. */
  private opener: Element | null = null;

  constructor(
    private readonly send: Send,
    private readonly open: Select,
  ) {}

  get node(): number | null {
    return this.selection?.kind === "node" ? this.selection.id : null;
  }

  select(selection: Selection | null): void {
    if (!this.root.contains(document.activeElement)) this.opener = document.activeElement;
    else (this.opener?.isConnected ? (this.opener as HTMLElement) : byId("picture")).focus({ preventScroll: true });
    this.selection = selection;
    this.root.hidden = true;
    this.root.replaceChildren();
  }

  show(frame: Frame): void {
    if (!this.selection) return;
    const [title, ...content] = this.content(this.selection, frame) ?? [];
    if (title === undefined) {
      this.select(null);
      return;
    }
    const isNew = this.root.hidden;
    const needsFocus = isNew || this.root.contains(document.activeElement);
    patch(
      this.root,
      bar(
        html("h2", {}, title),
        button("Close", () => this.open(null), { class: "quiet" }),
      ),
      ...content,
    );
    this.root.hidden = false;
    if (isNew) this.root.scrollIntoView({ block: "nearest" });
    if (needsFocus && !this.root.contains(document.activeElement)) this.root.focus({ preventScroll: true });
  }

  private content(selection: Selection, frame: Frame): Content {
    switch (selection.kind) {
      case "node":
        return this.ofNode(frame.picture.nodes[selection.id - 1], frame);
      case "message":
        return this.ofMessage(selection.address, frame);
      case "link": {
        const { one, other } = selection;
        return [`n${one} – n${other}`, bar(this.action("Cut this link", { do: "cut", one, other }))];
      }
      case "client":
        return [
          "Clients",
          ...this.requests(null, frame.requests ?? []),
          ...frame.history.map((line) => html("div", {}, line)),
        ];
      case "standing":
        return [frame.standing.title, ...frame.standing.why.map((line) => html("p", {}, ...prose(line)))];
      case "menu": {
        const entries = frame.menu?.entries.map(([entry, text]) =>
          button(text, () => this.send({ do: "choose", entry })),
        );
        return frame.menu
          ? [frame.menu.title, html("div", { class: "list", "data-key": frame.menu.title }, ...(entries ?? []))]
          : undefined;
      }
    }
  }

  private act(input: Input): void {
    this.select(null);
    this.send(input);
  }

  private action(text: string, input: Input): Element {
    return button(text, () => this.act(input), { "data-key": text });
  }

  private ofNode(shown: SimNode | undefined, { card, picture, requests, time }: Frame): Content {
    if (!shown || !card) return undefined;
    const { id: node, isDown, isPaused, role, timers } = shown;
    const timer = timers[0]?.[0];
    const others = picture.nodes.filter(({ id }) => id !== node);
    const partition = () =>
      form(
        "Partition",
        (data) => this.act({ do: "partition", side: [node, ...data.getAll("side").map(Number)] }),
        ...others.map(({ id }) =>
          html("label", {}, html("input", { type: "checkbox", name: "side", value: id }), `n${id}`),
        ),
      );
    return [
      `n${node} ${role}`,
      bar(
        isDown ? this.action("Restart", { do: "restart", node }) : this.action("Crash", { do: "crash", node }),
        timer && this.action("Time out", { do: "fire", node, timer }),
        others.length > 0 && this.action("Isolate", { do: "isolate", node }),
        !isDown &&
          (isPaused ? this.action("Resume", { do: "resume", node }) : this.action("Pause", { do: "pause", node })),
        ...card.requests.map(([label, operation]) =>
          this.action(label, { do: "ask", node: picture.leader, operation }),
        ),
        button("More faults", () => this.open({ kind: "menu", id: node })),
      ),
      ...(requests && !isDown ? this.requests(node, requests) : []),
      others.length > 2 && others.length < SIDES && folded("Cut off together with", partition()),
      facts([
        ...card.row.columns.filter(([, [text]]) => text).map(([heading, [text]]) => [heading, text]),
        ...timers.map(([kind, due]) => [`${kind} timer`, `in ${duration(due - time)}`]),
      ]),
      card.state.length > 0 && folded("Whole state", facts(card.state)),
    ];
  }

  private requests(node: number | null, offers: Offer[]): Child[] {
    const field = html("input", { name: "operation", value: offers[0]?.[1] ?? "", "aria-label": "request as JSON" });
    return [
      bar(...offers.map(([label, operation]) => this.action(label, { do: "ask", node, operation }))),
      folded(
        "Another request",
        form("Send", (data) => this.send({ do: "ask", node, operation: String(data.get("operation")) }), field),
      ),
    ];
  }

  private ofMessage(message: string, { picture, time }: Frame): Content {
    const found = picture.messages.find(({ address }) => address === message);
    if (!found) return undefined;
    const { from, to, payload, arrives } = found;
    return [
      `n${from} → n${to}`,
      html("p", {}, payload),
      html("p", { class: "faint" }, arrives === null ? "It is held." : `It is due in ${duration(arrives - time)}.`),
      bar(
        this.action("Drop", { do: "drop", message }),
        arrives !== null && this.action("Delay", { do: "delay", message }),
        this.action("Duplicate", { do: "duplicate", message }),
        this.action("Deliver", { do: "deliver", message }),
      ),
    ];
  }
}
