// Opens what the address names.

import "./style.css";
import { type Address, fragment, read } from "./address";
import { choose, loadEntries } from "./chooser";
import { byId, notify, write } from "./dom";
import { isBusy, request, Stopped, stop } from "./engine";
import { showHeading } from "./heading";
import { Player } from "./player";
import type { Link } from "./protocol";

/** A first visit shows Raft with a leader, ready to be crashed. */
const FIRST: Link = { run: "raft/leader-crash", at: "400ms", set: [], bug: [] };
/** The milliseconds between two changes of the address. Browsers limit their rate. */
const PAUSE = 400;
/** The milliseconds that the work for the last address may delay the next. */
const PATIENCE = 1000;

const player = new Player();
/** Counts the addresses that were opened. Work for an earlier one must not show. */
let visit = 0;
let latest: string | undefined;
/** The address of what is open. Another one in the location bar waits for its `hashchange`, and must stay. */
let opened = location.hash;

function updateAddress(): void {
  if (latest && latest !== opened && opened === location.hash) {
    history.replaceState(null, "", latest);
    opened = location.hash;
  }
  latest = undefined;
}

async function open(address: Address, isCurrent: () => boolean): Promise<void> {
  if ("assignment" in address) {
    const name = address.assignment;
    const [{ openEditor }, assignment] = await Promise.all([import("./editor"), request("assignment", { name })]);
    if (!isCurrent()) return;
    showHeading({ title: assignment.title, about: "" });
    openEditor(name, assignment, player);
  } else if ("lesson" in address) {
    const about = await request("lesson", { name: address.lesson });
    if (!isCurrent()) return;
    showHeading(about);
    player.open({ moved() {}, closed: () => choose("lesson").catch(notify) }, false);
  } else {
    const { link } = address;
    const about = await request("run", link);
    if (!isCurrent()) return;
    showHeading(about, link);
    const isWanted = link === FIRST || link.at === undefined;
    player.open(
      {
        moved({ cursor, plan }) {
          latest = fragment({ run: about.settings?.token, at: String(cursor), plan, scenario: link.scenario });
        },
        closed: () => choose("run").catch(notify),
      },
      isWanted && !matchMedia("(prefers-reduced-motion: reduce)").matches,
    );
  }
}

/** Gives the worker a moment to finish, and stops it otherwise. */
async function freeWorker(): Promise<void> {
  const end = performance.now() + PATIENCE;
  while (isBusy() && performance.now() < end) await new Promise((wake) => setTimeout(wake, 20));
  if (isBusy()) stop();
}

async function follow(): Promise<void> {
  const [number, address] = [++visit, read() ?? { link: FIRST }];
  latest = undefined;
  opened = location.hash;
  player.close();
  byId("run").classList.toggle("lesson", "lesson" in address);
  for (const id of ["work", "settings", "more"]) byId(id).hidden = true;
  write(byId("title"), "Loading ...");
  try {
    await loadEntries();
    await freeWorker();
    if (number === visit) await open(address, () => number === visit);
  } catch (error) {
    if (number !== visit || error instanceof Stopped) return;
    write(byId("title"), "This does not open");
    notify(error);
  }
}

for (const kind of ["run", "lesson", "assignment"] as const) {
  byId(`choose-${kind}`).onclick = () => choose(kind).catch(notify);
}
byId("copy").onclick = async () => {
  updateAddress();
  try {
    await navigator.clipboard.writeText(location.href);
    notify("The link is copied. It opens this run at this event.");
  } catch {
    notify("Copy the address of this page. It opens this run at this event.");
  }
};
addEventListener("hashchange", follow);
setInterval(updateAddress, PAUSE);
void follow();
