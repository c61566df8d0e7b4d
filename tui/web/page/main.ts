// Opens what the address names, and keeps the address current.

import "@xterm/xterm/css/xterm.css";
import "./style/base.css";
import "./style/run.css";
import "./style/figures.css";
import "./style/phone.css";
import "./style/work.css";
import { type Address, type Fields, fragment, modes, read } from "./address";
import { choose } from "./chooser";
import { byId, html, notify, write } from "./dom";
import { isBusy, NotLoaded, notifyFailure, request, Stopped, script, stop } from "./engine";
import { showHeading } from "./heading";
import { listenToKeys } from "./keys";
import { beginLesson } from "./lesson";
import { Player } from "./player";
import type { Link } from "./protocol";
import { showNumbers } from "./settings";
import { loadStudy } from "./storage";

const FIRST: Link = { run: "raft/play", set: [], bug: [] };
/** The milliseconds between two changes of the address. Browsers limit their rate. */
const PAUSE = 400;
/** The milliseconds that the work for the last address may delay the next. */
const PATIENCE = 1000;

const player = new Player();
/** Counts the addresses that were opened. Work for an earlier one must not show. */
let visit = 0;
let latest: Fields | undefined;
let mode = modes();
/** The address of what is open. Another one in the location bar waits for its `hashchange`, and must stay. */
let opened = location.hash;

function updateAddress(how: "replaceState" | "pushState" = "replaceState"): void {
  const address = latest && fragment({ ...latest, ...mode });
  if (!address || address === opened || opened !== location.hash) return;
  history[how](null, "", address);
  opened = location.hash;
}

/** An intervention and a step of a lesson get an entry in the browser's history. */
function moved(fields: Fields): void {
  const isNew = latest && (latest.plan !== fields.plan || latest.step !== fields.step);
  if (isNew) updateAddress();
  latest = fields;
  if (isNew) updateAddress("pushState");
}

function showMode(): void {
  byId("present").ariaPressed = String(document.documentElement.classList.toggle("present", mode.view === "present"));
}

async function open(address: Address, isCurrent: () => boolean): Promise<void> {
  if ("assignment" in address) {
    const name = address.assignment;
    const [{ openEditor }, assignment] = await Promise.all([
      script("The editor", import("./editor")),
      request("assignment", { name }),
    ]);
    if (!isCurrent()) return;
    showHeading({ title: assignment.title, about: "" });
    return openEditor(name, assignment, player);
  }
  if ("lesson" in address) {
    const { name } = address.lesson;
    const about = await request("lesson", { ...address.lesson, progress: loadStudy(name) });
    if (!isCurrent()) return;
    showHeading(about);
    beginLesson(name);
    player.open(({ lesson, cursor, plan }) => {
      moved({ lesson: name, step: String((lesson?.step ?? 0) + 1), at: String(cursor), plan });
    }, false);
  } else {
    const { link } = address;
    let about = await request("run", { ...link, predict: mode.predict });
    if (!isCurrent()) return;
    showHeading(about, link);
    const isStill = link.at !== undefined || mode.predict || matchMedia("(prefers-reduced-motion: reduce)").matches;
    player.open(({ cursor, plan, outcome, about: changed }) => {
      if (changed) showHeading(changed, link);
      about = changed ?? about;
      moved({ run: about.settings?.token, at: String(cursor), plan, scenario: link.scenario });
      showNumbers(outcome);
    }, !isStill);
  }
  byId("tools").hidden = false;
}

/** Gives the worker a moment to finish, and stops it otherwise. */
async function freeWorker(): Promise<void> {
  const end = performance.now() + PATIENCE;
  while (isBusy() && performance.now() < end) await new Promise((wake) => setTimeout(wake, 20));
  if (isBusy()) stop();
}

/** A link to the bare scenario or lesson, if the address asks for more. */
function anyway(address: Address): Element | false {
  if ("assignment" in address) return false;
  if ("lesson" in address) {
    const { name, step, plan } = address.lesson;
    const href = fragment({ lesson: name, step: String(step + 1) });
    return !!plan && html("a", { href }, "Open anyway, without the link's faults");
  }
  const { run, scenario } = address.link;
  const href = fragment({ run: run.split("@")[0], scenario });
  return href !== location.hash && !scenario && html("a", { href }, "Open anyway, with the scenario's own settings");
}

async function follow(): Promise<void> {
  const [number, address] = [++visit, read() ?? { link: FIRST }];
  [latest, opened, mode] = [undefined, location.hash, modes()];
  showMode();
  player.close();
  for (const dialog of document.querySelectorAll("dialog")) dialog.close();
  for (const id of ["work", "tools"]) byId(id).hidden = true;
  write(byId("title"), "Loading ...");
  document.title = "Orrery";
  notify("");
  try {
    await freeWorker();
    if (number === visit) await open(address, () => number === visit);
  } catch (error) {
    if (number !== visit || error instanceof Stopped) return;
    write(byId("title"), "This does not open");
    if (error instanceof NotLoaded) notifyFailure(error, follow);
    else notify(error, anyway(address));
  }
}

for (const kind of ["run", "lesson", "assignment"] as const) {
  byId(`choose-${kind}`).onclick = () => choose(kind);
}
for (const dialog of document.querySelectorAll("dialog")) {
  dialog.onclick = ({ target }) => {
    if (target === dialog || (target instanceof Element && target.closest("a"))) dialog.close();
  };
}
byId("explain").onclick = () => byId<HTMLDialogElement>("more").showModal();
byId("present").onclick = () => {
  mode.view = mode.view === "present" ? null : "present";
  showMode();
  updateAddress();
};
byId("copy").onclick = async () => {
  updateAddress();
  try {
    await navigator.clipboard.writeText(location.href);
    notify("The link is copied. It opens this moment.");
  } catch {
    notify("Copy the address of this page. It opens this moment.");
  }
};
listenToKeys(player);
addEventListener("hashchange", follow);
setInterval(() => updateAddress(), PAUSE);
void follow();
