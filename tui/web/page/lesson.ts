// The current step of a lesson: its text, its question with the answers to click, or its task.

import { button, byId, type Child, duration, form, html, patch, prose } from "./dom";
import type { Answer, Frame, Lesson, Send } from "./protocol";

/** With more nodes, only the picture offers them as answers. */
const NODES = 24;

const root = byId("lesson");
const paragraphs = (texts: string[], kind = "") =>
  texts.filter(Boolean).map((text) => html("p", { class: kind }, ...prose(text)));
let shown = "";

export function showLesson(frame: Frame, send: Send): void {
  const { lesson, picture } = frame;
  root.hidden = !lesson;
  if (!lesson) return;
  const isNew = shown !== JSON.stringify(lesson);
  shown = JSON.stringify(lesson);
  const { step, steps, question, task } = lesson;
  const hadFocus = root.contains(document.activeElement);
  const text = html(
    "div",
    { class: "scrolls", tabindex: 0, "data-key": step },
    task && html("h2", {}, "Now break it yourself"),
    ...paragraphs(lesson.text),
    ...(question ? asked(question, picture.nodes.length, send) : []),
    ...(task ? attempted(task, send) : []),
    pane(frame),
  );
  patch(
    root,
    html("label", {}, `${step + 1} of ${steps}`, html("progress", { value: step + 1, max: steps })),
    html("div", { id: "step", "aria-live": "polite" }, text),
    html(
      "div",
      { class: "bar" },
      button("Previous", () => step > 0 && send({ do: "step", to: step - 1 }), {
        id: "go-back",
        "aria-disabled": String(step === 0),
      }),
      onward(lesson, send),
    ),
  );
  const news = [...root.querySelectorAll<HTMLElement>(".news")].at(-1);
  if (isNew) news?.parentElement?.scrollTo(0, news.offsetTop - 60);
  if (hadFocus && !root.contains(document.activeElement)) byId("go-on").focus();
}

/** The pane of the debugger that the step speaks of, unless the picture shows the same. */
function pane({ lesson, picture, time, history }: Frame): Child {
  const list = (title: string, lines: string[]) =>
    html(
      "p",
      { class: "faint", "aria-live": "off" },
      html("b", {}, title),
      ...lines.map((line) => html("div", {}, line)),
    );
  if (lesson?.pane !== "pending") return lesson?.pane === "history" && list("History", history);
  return list("Pending", [
    ...picture.nodes.flatMap(({ id, timers }) =>
      timers.map(([kind, due]) => `n${id}: ${kind} in ${duration(due - time)}`),
    ),
    ...picture.messages.map(({ from, to, payload }) => `n${from} → n${to}: ${payload}`),
  ]);
}

function onward({ step, question, task }: Lesson, send: Send): Element {
  const [plain, first] = [{ id: "go-on" }, { id: "go-on", class: "first" }];
  if (question && !question.result) return button("Show me", () => send({ do: "answer", given: null }), plain);
  if (!task) return button("Continue", () => send({ do: "step", to: step + 1 }), first);
  if (task.hasHint && !task.done) return button("Hint", () => send({ do: "hint" }), plain);
  return button("More lessons", () => byId("choose-lesson").click(), task.done ? first : plain);
}

function asked({ kind, ask, choices, result }: NonNullable<Lesson["question"]>, nodes: number, send: Send): Child[] {
  const question = paragraphs(ask, "question");
  if (result) {
    const { isRight, given, answer, why, source } = result;
    const right = given === answer ? "Right:" : "Near enough:";
    const verdict = isRight ? right : given === null ? "The answer:" : `Not “${given}”. The answer:`;
    const tone = isRight ? "good" : given === null ? "plain" : "bad";
    const explained = html(
      "div",
      { class: "news" },
      ...paragraphs(answer === null ? [] : [`${verdict} ${answer}`], `result ${tone}`),
      ...paragraphs(why),
    );
    return [...question, explained, ...paragraphs([source], "faint")];
  }
  const give = (given: Answer) => send({ do: "answer", given });
  const field = html("input", {
    type: "number",
    name: "number",
    min: 0,
    max: 1e15,
    required: "",
    "aria-label": "your answer",
  });
  const ids = Array.from({ length: nodes }, (_, place) => place + 1);
  return [
    ...question,
    kind === "choice" &&
      html(
        "div",
        { class: "list" },
        ...choices.map((text, choice) => button(text.replaceAll("`", ""), () => give({ choice }))),
      ),
    kind === "node" &&
      html(
        "div",
        { class: "bar" },
        ...(nodes > NODES ? ["Click the node."] : ids.map((node) => button(`n${node}`, () => give({ node })))),
      ),
    kind === "number" && form("Answer", (data) => give({ number: Number(data.get("number")) }), field),
  ];
}

function attempted({ score: [right, all], hints, notYet, done }: NonNullable<Lesson["task"]>, send: Send): Child[] {
  if (!done) {
    return [
      ...paragraphs(["Go to the right moment, and click a node or a message."], "faint"),
      ...paragraphs(hints, "news result plain"),
      ...paragraphs(notYet ? [`Not yet: ${notYet}.`] : [], "news result warning"),
    ];
  }
  return [
    html(
      "p",
      { class: "news result good" },
      "Done. ",
      button("Show the moment", () => send({ do: "go", to: String(done.event ?? "end") })),
    ),
    ...paragraphs(done.why),
    ...paragraphs([done.source, all > 0 ? `${right} of ${all} answers were right.` : ""], "faint"),
  ];
}
