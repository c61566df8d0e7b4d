// The current step of a lesson: its text, its question with the answers to click, or its task.

import { fragment } from "./address";
import { button, byId, type Child, duration, form, html, patch, prose } from "./dom";
import type { Frame, Lesson, Reply, Send } from "./protocol";
import { addToStudy, forgetStudy, loadStudy } from "./storage";

type Task = NonNullable<Lesson["task"]>;

/** With more nodes, only the picture offers them as answers. */
const NODES = 24;

const root = byId("lesson");
const paragraphs = (texts: string[], kind = "") =>
  texts.filter(Boolean).map((text) => html("p", { class: kind }, ...prose(text)));
let shown: Lesson | undefined;
/** The name of the open lesson, and what has last been stored about it. */
let name = "";
let stored: string | undefined;

// "Continue" turns into "Show me", so the second click of a double click would reveal the next answer. So would a held key.
root.addEventListener(
  "click",
  (event) => {
    if (event.detail < 2 || !(event.target instanceof Element) || !event.target.closest("button:not(#go-back)")) return;
    event.stopPropagation();
    event.preventDefault();
  },
  { capture: true },
);
root.addEventListener("keydown", (event) => {
  if (event.repeat && event.key === "Enter") event.preventDefault();
});

export function beginLesson(lesson: string): void {
  name = lesson;
  shown = undefined;
  stored = undefined;
}

/** Stores new answers, new hints and a solution. Opening a lesson stores nothing: its link may have a friend's solution. */
function remember({ progress, task }: Lesson, plan: string | null): void {
  const study = { ...progress, solution: task?.done ? plan : null };
  const text = JSON.stringify(study);
  if (stored !== undefined && stored !== text) addToStudy(name, study);
  stored = text;
}

export function showLesson(frame: Frame, send: Send): void {
  const { lesson, picture } = frame;
  root.hidden = !lesson;
  if (!lesson) return;
  remember(lesson, frame.plan);
  const isNew = JSON.stringify(shown) !== JSON.stringify(lesson);
  const isOtherStep = shown !== undefined && shown.step !== lesson.step;
  const isJudged = shown !== undefined && isNew && !!(lesson.task?.done ?? lesson.task?.notYet);
  shown = lesson;
  const { step, steps, question, task } = lesson;
  const hadFocus = root.contains(document.activeElement);
  const text = html(
    "div",
    { class: "scrolls", tabindex: 0, "data-key": step },
    task && html("h2", {}, "Now break it yourself"),
    ...paragraphs(lesson.text),
    ...(question ? asked(question, picture.nodes.length, send) : []),
    ...(task ? attempted(lesson, task, send) : []),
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
      startAgain(lesson),
      onward(lesson, send),
    ),
  );
  const news = [...root.querySelectorAll<HTMLElement>(".news")].at(-1);
  if (isNew) news?.parentElement?.scrollTo(0, news.offsetTop - 60);
  // On a phone, the lesson stands above the picture, and may have been scrolled away.
  if (isOtherStep) root.scrollIntoView({ block: "start" });
  else if (isJudged) news?.scrollIntoView({ block: "nearest" });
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

/** Only the first step offers it. A returning student arrives there. */
function startAgain({ step, progress }: Lesson): Child {
  if (step > 0 || (progress.replies.every((reply) => reply === null) && progress.hints === 0)) return undefined;
  const forget = () => {
    if (!confirm("Forget your answers to this lesson?")) return;
    forgetStudy(name);
    dispatchEvent(new HashChangeEvent("hashchange"));
  };
  return button("Start again", forget, { "data-key": "again" });
}

function onward({ step, question, task }: Lesson, send: Send): Element {
  const [plain, first] = [{ id: "go-on" }, { id: "go-on", class: "first" }];
  if (question && !question.result) return button("Show me", () => send({ do: "answer", reply: "shown" }), plain);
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
  const give = (reply: Reply) => send({ do: "answer", reply });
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

function attempted({ steps }: Lesson, task: Task, send: Send): Child[] {
  const { hints, notYet, done } = task;
  if (!done) {
    const { solution } = loadStudy(name);
    const href = fragment({ lesson: name, step: String(steps), plan: solution });
    return [
      ...paragraphs(["Go to the right moment, and click a node or a message."], "faint"),
      solution &&
        html("p", { class: "result good" }, "You have solved this. ", html("a", { href }, "Open your solution")),
      ...paragraphs([score(task)], "faint"),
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
    ...paragraphs([done.source, score(task)], "faint"),
  ];
}

function score({ score: [right, answered], unanswered }: Task): string {
  if (answered === 0) return "";
  const rest = unanswered === 1 ? " You left 1 question unanswered." : ` You left ${unanswered} questions unanswered.`;
  return `${right} of ${answered} answers were right.${unanswered > 0 ? rest : ""}`;
}
