// Keeps a student's work in the browser.

import { notify } from "./dom";
import type { Work } from "./protocol";

/** Several sites may share an origin, and the student's work is the same on each. */
export const keyOf = (assignment: string): string => `orrery/work/1/${assignment}`;

/** Returns the stored work, with the skeleton for each file that it lacks. */
export function load(assignment: string, skeleton: Record<string, string>): Work {
  let stored: Partial<Work> | null = null;
  try {
    stored = JSON.parse(localStorage.getItem(keyOf(assignment)) ?? "null");
  } catch {
    notify("This browser gives no access to stored work. Download your work before you leave.");
  }
  return { assignment, files: { ...skeleton, ...stored?.files }, hints: { ...stored?.hints } };
}

export function save(work: Work): void {
  try {
    localStorage.setItem(keyOf(work.assignment), JSON.stringify(work));
  } catch {
    notify("This browser does not store your work. Download it before you leave.");
  }
}
