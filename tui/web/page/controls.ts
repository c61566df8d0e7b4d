// What stands below the picture: the sentence, the time line, the standing and the commonest actions.

import { button, byId, type Child, html, patch, prose, set, write } from "./dom";
import type { Frame, Narration, Send } from "./protocol";

const HINT = matchMedia("(pointer: coarse)").matches
  ? "Tap a node or a message to change the run."
  : "Click a node or a message. Drag a line to partition.";
const JUMP = "“Next” skips the routine work that follows.";
/** A sentence with more letters gets a smaller font. */
const LONG = 150;
/** The most requests that get a button. A node's card has all. */
const REQUESTS = 2;

export function showControls(frame: Frame, send: Send): void {
  const { standing, cursor, last } = frame;
  const isViolated = standing.kind === "violated";
  patch(byId("story"), story(frame));
  write(
    set(byId("verdict"), {
      class: standing.kind === "open" ? "faint" : standing.kind,
      "data-digest": frame.outcome?.digest ?? "",
    }),
    isViolated ? "Violated: why?" : standing.title + (["stalled", "missed"].includes(standing.kind) ? ": why?" : ""),
  );
  Object.assign(byId("scrubber"), { max: last, value: cursor });
  const percent = (events: number) => `${((100 * events) / Math.max(last, 1)).toFixed(1)}%`;
  patch(
    byId("tracks"),
    ...frame.timeline.map((bars) =>
      html(
        "div",
        {},
        ...bars.map(({ from, until, tone, title }) =>
          html("i", { class: tone, title, style: `left:${percent(from)};width:${percent(until - from)}` }),
        ),
      ),
    ),
  );
  showActions(frame, send);
}

function story({ narration, standing, isEndless, canUndo, lesson }: Frame): Child {
  if (standing.kind === "violated") return html("span", { class: "bad" }, ...prose(standing.title));
  // When free play has calmed down, it waits for the user.
  const isCalm = isEndless && narration?.isOld && !canUndo;
  if (narration && !isCalm) return told(narration);
  return !lesson && html("span", { class: "faint" }, HINT);
}

/** Each sentence has its time, because the picture moves on while the sentence stays. */
function told({ lines, isOld, announcesJump }: Narration): Element {
  const sentences = lines.flatMap(([when, text], place) => [
    html("span", { class: "faint" }, `${isOld && place === 0 ? "Earlier, " : ""}${when}: `),
    ...prose(/[.?!]$/.test(text) ? `${text} ` : `${text}. `),
  ]);
  const whole = html("span", {}, ...sentences, announcesJump && html("span", { class: "faint" }, JUMP));
  whole.classList.toggle("faint", isOld);
  whole.classList.toggle("long", whole.textContent.length > LONG);
  return whole;
}

/** A button stays while it has no use, so that the others do not move. */
function showActions(frame: Frame, send: Send): void {
  const { picture, requests, isEndless, canUndo, hasLeaders, lesson, isAtEnd, canRunOn } = frame;
  const action = (id: string, text: string, isOn: boolean, act: () => void) =>
    button(text, () => isOn && act(), { id, "data-key": id, "aria-disabled": String(!isOn) });
  const { leader } = picture;
  const offers = isEndless ? (requests ?? []).slice(0, REQUESTS) : [];
  patch(
    byId("actions"),
    ...offers.map(([label, operation], place) =>
      action(place === 0 ? "request" : `request-${place}`, label, true, () =>
        send({ do: "ask", node: leader, operation }),
      ),
    ),
    hasLeaders &&
      !lesson &&
      action("crash", "Crash the leader", leader !== null, () => send({ do: "crash", node: leader ?? 0 })),
    isAtEnd && canRunOn && action("run-on", "Run on", true, () => send({ do: "run-on" })),
    canUndo && action("undo", "Undo", true, () => send({ do: "undo" })),
  );
}
