// Keeps a student's work in the browser: the files of assignments, and the answers to lessons.

import { notify } from "./dom";
import type { Progress, Work } from "./protocol";

/** A student's progress in a lesson, with the plan file that has solved its task. */
export interface Study extends Progress {
  solution: string | null;
}

/** Several sites may share an origin, and the student's work is the same on each. */
export const keyOf = (assignment: string): string => `orrery/work/1/${assignment}`;
const keyOfLesson = (lesson: string): string => `orrery/lesson/1/${lesson}`;

/** What the browser has refused to store. It lasts until the page is closed. */
const unstored = new Map<string, string>();

function read<Value>(key: string): Partial<Value> | null {
  try {
    return JSON.parse(unstored.get(key) ?? localStorage.getItem(key) ?? "null");
  } catch {
    return null;
  }
}

/** Returns whether the browser has stored the value. */
function store(key: string, value: unknown): boolean {
  try {
    localStorage.setItem(key, JSON.stringify(value));
    unstored.delete(key);
    return true;
  } catch {
    unstored.set(key, JSON.stringify(value));
    return false;
  }
}

/** Returns the stored work, with the skeleton for each file that it lacks. */
export function load(assignment: string, skeleton: Record<string, string>): Work {
  const stored = read<Work>(keyOf(assignment));
  return { assignment, files: { ...skeleton, ...stored?.files }, hints: { ...stored?.hints } };
}

export function save(work: Work): void {
  if (store(keyOf(work.assignment), work)) return;
  notify("This browser does not store your work. Download it before you leave.");
}

export function loadStudy(lesson: string): Study {
  const { replies, hints, solution } = read<Study>(keyOfLesson(lesson)) ?? {};
  return {
    replies: Array.isArray(replies) ? replies : [],
    hints: typeof hints === "number" ? hints : 0,
    solution: typeof solution === "string" ? solution : null,
  };
}

/** Adds to what is stored, because another tab may have answered other questions. */
export function addToStudy(lesson: string, { replies, hints, solution }: Study): void {
  const stored = loadStudy(lesson);
  const earlier = stored.replies.length === replies.length ? stored.replies : [];
  const study: Study = {
    replies: replies.map((reply, step) => reply ?? earlier[step] ?? null),
    hints: Math.max(hints, stored.hints),
    solution: solution ?? stored.solution,
  };
  if (store(keyOfLesson(lesson), study)) return;
  notify("This browser does not store your answers. They last until you reload the page.");
}

export function forgetStudy(lesson: string): void {
  store(keyOfLesson(lesson), null);
}
