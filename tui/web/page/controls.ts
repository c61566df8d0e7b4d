// What stands below the picture: the sentence, the time line, the standing and the commonest actions.

import { button, byId, html, patch, prose, set, write } from "./dom";
import type { Frame, Send } from "./protocol";

const HINT = "Click a node or a message. Drag a line to partition.";
/** The most requests that get a button. A node's card has all. */
const REQUESTS = 2;

export function showControls(frame: Frame, send: Send): void {
  const { narration, standing, cursor, last } = frame;
  const isViolated = standing.kind === "violated";
  // When free play has calmed down, it waits for the user.
  const told = frame.isEndless && narration?.isOld && !frame.canUndo ? undefined : narration?.text;
  const sentence = isViolated ? standing.title : (told ?? (frame.lesson ? "" : HINT));
  const tone = isViolated ? "bad" : narration?.isOld === false ? "" : "faint";
  patch(byId("story"), html("span", { class: `${tone} ${sentence.length > 150 ? "long" : ""}` }, ...prose(sentence)));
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

/** A button stays while it has no use, so that the others do not move. */
function showActions({ picture, requests, isEndless, canUndo, hasLeaders, lesson }: Frame, send: Send): void {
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
    canUndo && action("undo", "Undo", true, () => send({ do: "undo" })),
  );
}
