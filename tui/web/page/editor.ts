// An assignment: its handout, the student's files, and the buttons that test and download them.

import { indentWithTab } from "@codemirror/commands";
import { python } from "@codemirror/lang-python";
import { defaultHighlightStyle, HighlightStyle, indentUnit, syntaxHighlighting } from "@codemirror/language";
import { EditorState, Prec } from "@codemirror/state";
import { keymap } from "@codemirror/view";
import { basicSetup, EditorView } from "codemirror";
import { marked } from "marked";
import { byId, download, html, notify, wordsOf, write } from "./dom";
import { NotLoaded, notifyFailure, request, stop } from "./engine";
import type { Player } from "./player";
import type { Assignment, Failure, Work } from "./protocol";
import { showResults } from "./results";
import { keyOf, load, save } from "./storage";

const view = new EditorView({ parent: byId("code") });
const file = byId<HTMLSelectElement>("file");
const [testButton, downloadButton] = [byId<HTMLButtonElement>("test"), byId<HTMLButtonElement>("hand-in")];
const [status, results] = [byId("status"), byId("results")];
/** The usual colours, with enough contrast on a light and on a dark page. */
const colours = HighlightStyle.define(
  defaultHighlightStyle.specs.map((spec) => ({
    ...spec,
    color: `color-mix(in srgb, ${spec.color ?? "currentColor"} var(--syntax), var(--ink))`,
  })),
);
let current: Work | undefined;
/** The state of each file that has been shown, with its undo history. */
const states = new Map<string, EditorState>();
/** The files of the last test that has ended, and the sentence with its points. */
let lastTest: { files: Work["files"]; points: string } | undefined;

export function openEditor(name: string, assignment: Assignment, player: Player): void {
  const work = load(name, assignment.files);
  current = work;
  states.clear();
  lastTest = undefined;
  // The handout is a part of the module, so no link can supply it.
  byId("handout").innerHTML = marked.parse(assignment.handout, { async: false });
  for (const block of byId("handout").querySelectorAll("pre")) block.tabIndex = 0;
  file.replaceChildren(
    ...Object.keys(work.files).map((path) => html("option", { value: path }, path)),
    ...Object.keys(assignment.library).map((path) => html("option", { value: path }, `${path} (read only)`)),
  );
  file.onchange = () => edit(work, assignment);
  testButton.onclick = () => test(work, assignment, player);
  downloadButton.onclick = () => handIn(work).catch((error) => notifyFailure(error, () => downloadButton.click()));
  byId("stop").onclick = () => stop();
  byId("reset").onclick = () => {
    const skeleton = assignment.files[file.value];
    if (skeleton === undefined || !confirm(`Replace ${file.value} with the skeleton?`)) return;
    view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert: skeleton } });
  };
  // Otherwise the next key here would overwrite what another tab has stored.
  window.onstorage = ({ key }) => {
    if (key !== keyOf(name)) return;
    Object.assign(work, load(name, assignment.files));
    edit(work, assignment);
    showPoints(work);
  };
  write(status, "");
  results.replaceChildren();
  byId("work").hidden = false;
  edit(work, assignment);
}

function edit(work: Work, assignment: Assignment): void {
  const path = file.value;
  const text = work.files[path] ?? assignment.library[path] ?? "";
  let state = states.get(path) ?? newState(work, path, text);
  // Another tab may have changed the file.
  if (state.doc.toString().toWellFormed() !== text) {
    state = state.update({ changes: { from: 0, to: state.doc.length, insert: text } }).state;
  }
  states.set(path, state);
  view.setState(state);
}

function newState(work: Work, path: string, text: string): EditorState {
  const runTests = () => {
    testButton.click();
    return true;
  };
  const extensions = [
    basicSetup,
    syntaxHighlighting(colours),
    path.endsWith(".py") ? python() : [],
    indentUnit.of("    "),
    Prec.high(keymap.of([{ key: "Mod-Enter", run: runTests }, indentWithTab])),
    EditorState.readOnly.of(!(path in work.files)),
    EditorView.contentAttributes.of({ "aria-label": path, tabindex: "0" }),
    EditorView.updateListener.of(({ docChanged, state }) => {
      states.set(path, state);
      if (!docChanged) return;
      work.files[path] = state.doc.toString().toWellFormed();
      save(work);
      showPoints(work);
    }),
  ];
  return EditorState.create({ doc: text, extensions });
}

/** The points hold only for the code that was tested. After an edit, only the failure stays, for the student to correct. */
function showPoints(work: Work): void {
  if (!lastTest) return;
  const { files, points } = lastTest;
  const isChanged = Object.entries(work.files).some(([path, text]) => files[path] !== text);
  write(status, isChanged ? "The code has changed since the last test." : points);
  results.classList.toggle("outdated", isChanged);
}

/** Runs a task that needs the worker for long. The user can stop it. */
async function whileBusy(work: Work, task: () => Promise<void>): Promise<void> {
  const setBusy = (isBusy: boolean) => {
    testButton.disabled = downloadButton.disabled = isBusy;
    byId("stop").hidden = !isBusy;
  };
  notify("");
  setBusy(true);
  try {
    await task();
  } catch (error) {
    if (work === current) write(status, wordsOf(error));
    if (work === current && error instanceof NotLoaded) notifyFailure(error, () => whileBusy(work, task));
  }
  setBusy(false);
}

function test(work: Work, assignment: Assignment, player: Player): Promise<void> {
  return whileBusy(work, async () => {
    // The debugger must show the code that failed, also after an edit.
    const tested = structuredClone(work);
    player.close();
    lastTest = undefined;
    results.replaceChildren();
    write(status, "Testing ...");
    const progress = (name: string) => write(status, name ? `Testing ${name} ...` : "Loading Python ...");
    const outcome = await request("test", tested, progress);
    if (work !== current) return;
    const advice = outcome.points === outcome.possible ? " Download your work to hand it in." : "";
    lastTest = { files: tested.files, points: `${outcome.points} of ${outcome.possible} points.${advice}` };
    showPoints(work);
    showResults(results, outcome, {
      debug: (failure) => whileBusy(work, () => debug(tested, failure, player)),
      hints: (name) => ({ all: assignment.hints[name] ?? [], used: work.hints[name] ?? 0 }),
      useHint(name) {
        work.hints[name] = (work.hints[name] ?? 0) + 1;
        save(work);
      },
    });
    status.scrollIntoView({ block: "nearest" });
  });
}

async function debug(work: Work, { saved, token }: Failure, player: Player): Promise<void> {
  player.close();
  await request("debug", { work, token: saved?.token ?? token ?? "", saved: saved && [saved.path, saved.text] });
  if (byId("work").hidden) return;
  const closed = () => {
    player.close();
    view.focus();
  };
  // The run has no place on the page until its first frame has been drawn.
  const drawn = Promise.withResolvers();
  player.open(drawn.resolve, false);
  void drawn.promise.then(() => byId("run").scrollIntoView({ block: "start" }));
  byId("leave").onclick = closed;
}

async function handIn(work: Work): Promise<void> {
  const bytes = Uint8Array.from(atob(await request("hand-in", work)), (letter) => letter.charCodeAt(0));
  download(`${work.assignment}.zip`, bytes);
}
