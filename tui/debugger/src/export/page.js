"use strict";
const run = JSON.parse(document.getElementById("run").textContent);
const scrubber = document.getElementById("scrubber");
const svg = document.querySelector("#diagram svg");
const cursor = document.createElementNS("http://www.w3.org/2000/svg", "line");
cursor.id = "cursor";
svg?.appendChild(cursor);
const left = 70, step = Number(svg?.dataset.step);
const diagram = document.getElementById("diagram");
// A change makes a node's text, cut at commas, from that of an earlier change (changes.rs): new pieces, and some of the earlier ones.
const earlier = change => change % 64 ? change - 1 : change - 64;
const nodeAt = (changes, moment) => {
  const steps = [];
  for (let at = changes.findLastIndex(([since]) => since <= moment); 0 <= at; at = earlier(at)) steps.push(changes[at][1]);
  const apply = (pieces, step) => [].concat(...step.map(part => typeof part === "string" ? part.split(",") : pieces.slice(...part)));
  return JSON.parse(steps.reduceRight(apply, [""]).join(",") || "null");
};
const make = (tag, text, name) => {
  const element = document.createElement(tag);
  element.textContent = text ?? "";
  if (name) element.className = name;
  return element;
};
const list = (title, lines) => {
  if (!lines || lines.length === 0) return [];
  const items = make("ul");
  for (const line of lines) items.append(make("li", line));
  return [make("b", title), items];
};
// Each film is one picture of the figure. A moment lists the elements that appear or disappear (film.rs).
const films = run.films.map(film => {
  const picture = document.createElementNS("http://www.w3.org/2000/svg", "svg");
  picture.setAttribute("viewBox", `0 0 ${film.width} ${film.height}`);
  picture.style.flex = Math.min(film.width, 900);
  document.getElementById("figure").append(picture);
  const shown = new Set();
  let last = -1;
  return at => {
    for (const toggled of film.toggled.slice(Math.min(last, at) + 1, Math.max(last, at) + 1))
      for (const number of toggled) if (!shown.delete(number)) shown.add(number);
    last = at;
    picture.innerHTML = [...shown].map(number => film.elements[number]).join("");
  };
});
const isTold = event => Boolean(event?.narration?.length || event?.note || event?.violation);
function showCaption(at) {
  const event = run.events[at - 1];
  const told = run.events.slice(0, at).findLast(earlier => earlier.narration?.length);
  const caption = document.getElementById("caption");
  caption.replaceChildren(make("code", event?.line));
  if (event?.violation) caption.append(make("p", event.violation, "broken"));
  if (event?.note) caption.append(make("p", event.note, "note"));
  if (told) caption.append(make("p", told.narration.join("; "), told === event ? "told" : "earlier"));
}
function showCursor(at) {
  const x = left + at * step;
  for (const [name, value] of [["x1", x], ["x2", x], ["y1", 30], ["y2", svg.viewBox.baseVal.height - 30]])
    cursor.setAttribute(name, value);
  const seen = x - diagram.scrollLeft;
  if (seen < 60 || diagram.clientWidth - 60 < seen) diagram.scrollLeft = x - diagram.clientWidth / 2;
}
function show(at) {
  const event = run.events[at - 1];
  for (const film of films) film(at);
  showCaption(at);
  if (svg) showCursor(at);
  document.getElementById("where").textContent = event ? `event ${event.event}, ${event.text}` : "before the first event";
  const about = document.getElementById("event");
  about.replaceChildren();
  if (event) {
    about.append(make("h2", `${event.node ?? ""} ${event.title}`.trim()));
    if (event.payload) about.append(make("code", event.payload));
    if (event.fate && event.fate !== "handled") about.append(make("p", `It did not get through: ${event.fate}.`));
    about.append(...list("It did", event.effects), ...list("It reported", event.notes));
  }
  const nodes = document.getElementById("nodes");
  nodes.replaceChildren();
  for (const [name, changes] of Object.entries(run.nodes)) {
    const node = nodeAt(changes, at);
    if (!node) continue; // It joins later.
    const box = make("div", "", "node");
    if (event && event.node === name) box.classList.add("now");
    if (node.being === "down") box.classList.add("off");
    box.append(make("h3", `${name} ${node.being}${node.epoch ? ", " + node.epoch : ""}`), make("code", node.state));
    box.append(...list("Timers", node.timers), ...list(node.older ? `Journal, after ${node.older} older` : "Journal", node.journal), ...list("Not yet durable", node.unsynced));
    nodes.append(box);
  }
}
const go = at => {
  const bounded = Math.min(run.events.length, Math.max(0, at));
  scrubber.value = bounded;
  show(bounded);
};
scrubber.addEventListener("input", () => show(Number(scrubber.value)));
document.getElementById("back").addEventListener("click", () => go(Number(scrubber.value) - 1));
document.getElementById("on").addEventListener("click", () => go(Number(scrubber.value) + 1));
svg?.addEventListener("click", click => {
  const place = new DOMPoint(click.clientX, click.clientY).matrixTransform(svg.getScreenCTM().inverse());
  go(Math.round((place.x - left) / step));
});
const here = () => Number(scrubber.value);
let timer = null;
function play(isOn) {
  clearTimeout(timer);
  // There is time to read a narration.
  const wait = timer && isTold(run.events[here() - 1]) ? 3000 : Math.min(400, 40000 / run.events.length);
  timer = isOn ? setTimeout(() => { go(here() + 1); play(here() < run.events.length); }, wait) : null;
  document.getElementById("play").textContent = isOn ? "Pause" : "Play";
}
function playOrPause() {
  if (!timer && here() === run.events.length) go(0);
  play(!timer);
}
document.getElementById("play").addEventListener("click", playOrPause);
const nextTold = () => run.events.findIndex((event, place) => here() <= place && isTold(event)) + 1 || Infinity;
const previousTold = () => run.events.findLastIndex((event, place) => place + 1 < here() && isTold(event)) + 1;
const targets = {
  ArrowLeft: () => here() - 1, ArrowRight: () => here() + 1, Home: () => 0, End: () => Infinity,
  ArrowUp: previousTold, PageUp: previousTold, ArrowDown: nextTold, PageDown: nextTold,
};
document.addEventListener("keydown", key => {
  if (key.altKey || key.ctrlKey || key.metaKey || !(key.key === " " || key.key in targets)) return;
  key.preventDefault();
  if (key.key === " ") return playOrPause();
  play(false);
  go(targets[key.key]());
});
// The story starts when the nodes have started. `page.html#17` opens at event 17, and `#violation` at the violation.
const asked = location.hash.slice(1);
const isAsked = event => asked === "violation" ? event.violation : asked && Number(asked) <= event.event;
go(run.events.findIndex(isAsked) + 1 || run.events.findIndex(event => event.title !== "start"));
