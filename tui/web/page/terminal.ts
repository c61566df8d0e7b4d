// Shows the debugger's screen, and turns what the terminal reports into input.

import { FitAddon } from "@xterm/addon-fit";
import { Terminal } from "@xterm/xterm";
import type { Input } from "./protocol";

const ESC = "\x1b";
const [PASTE_START, PASTE_END] = [`${ESC}[200~`, `${ESC}[201~`];
const MOST_PASTED = 1000;
const KEYS = new Map([
  [`${ESC}[A`, "Up"],
  [`${ESC}[B`, "Down"],
  [`${ESC}[C`, "Right"],
  [`${ESC}[D`, "Left"],
  [`${ESC}[5~`, "PgUp"],
  [`${ESC}[6~`, "PgDn"],
  [`${ESC}[H`, "Home"],
  [`${ESC}[F`, "End"],
  [ESC, "Esc"],
  ["\t", "Tab"],
  ["\r", "Enter"],
  ["\x7f", "Backspace"],
  [" ", "Space"],
]);

function inputsOf(data: string): Input[] {
  if (data.startsWith(PASTE_START)) {
    const letters = [...data.slice(PASTE_START.length, -PASTE_END.length)];
    return [{ do: "paste", text: letters.slice(0, MOST_PASTED).join("") }];
  }
  if (data.startsWith(ESC) && !KEYS.has(data)) {
    const [button, x, y] = /^\[<(\d+);(\d+);(\d+)M$/.exec(data.slice(1))?.slice(1).map(Number) ?? [];
    return button === undefined || !x || !y ? [] : [{ do: "mouse", button, x: x - 1, y: y - 1 }];
  }
  // The keyboard of a phone can send a whole word.
  return (KEYS.has(data) ? [data] : [...data]).map((letter) => {
    const plain = letter < " " ? `Ctrl-${String.fromCharCode(letter.charCodeAt(0) + 96)}` : letter;
    return { do: "key", key: KEYS.get(letter) ?? plain };
  });
}

export class Screen {
  private readonly terminal = new Terminal({
    fontFamily: 'ui-monospace, Menlo, "Cascadia Mono", Consolas, "DejaVu Sans Mono", monospace',
    scrollback: 0,
    minimumContrastRatio: 4.5,
    theme: { background: "#14171c" },
  });
  private readonly fit = new FitAddon();
  private shown = "";
  private hasMouse = false;

  /** `send` is called without input when the size has changed. */
  constructor(element: HTMLElement, send: (...inputs: Input[]) => void) {
    this.terminal.loadAddon(this.fit);
    this.terminal.open(element);
    // No cursor, no wrapping, marked pastes, and mouse reports as numbers.
    this.terminal.write(`${ESC}[?25l${ESC}[?7l${ESC}[?2004h${ESC}[?1006h`);
    this.terminal.onData((data) => send(...inputsOf(data)));
    // Shift-Tab leaves the terminal, and the browser keeps its keys for reloading and for the address.
    this.terminal.attachCustomKeyEventHandler(
      ({ key, shiftKey, ctrlKey }) => !(key === "Tab" && shiftKey) && key !== "F5" && !(ctrlKey && "rlv".includes(key)),
    );
    new ResizeObserver(() => {
      if (element.clientWidth === 0) return;
      this.terminal.options.fontSize = element.clientWidth < 700 ? 11 : 13;
      this.fit.fit();
      this.shown = "";
      send();
    }).observe(element);
  }

  get size(): [number, number] {
    return [this.terminal.cols, this.terminal.rows];
  }

  show(screen: string, hasMouse: boolean): void {
    if (hasMouse !== this.hasMouse) this.terminal.write(`${ESC}[?1002${hasMouse ? "h" : "l"}`);
    if (screen !== this.shown) this.terminal.write(screen);
    [this.shown, this.hasMouse] = [screen, hasMouse];
  }

  focus(): void {
    // On a phone, the focus would open the keyboard.
    if (matchMedia("(pointer: fine)").matches) this.terminal.textarea?.focus({ preventScroll: true });
  }
}
