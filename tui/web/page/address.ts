// The part of the address after `#`. It names a run with its cursor, a lesson or an assignment.

import type { LessonLink, Link } from "./protocol";

export type Address = { link: Link } | { lesson: LessonLink } | { assignment: string };
export type Fields = Record<string, string | string[] | boolean | null | undefined>;

/** A token has plus signs, which a form's encoding would read as blanks. */
const parameters = (hash = location.hash) => new URLSearchParams(hash.slice(1).replaceAll("+", "%2B"));

/** The fields that stay when a setting changes. */
export function modes(): { view: string | null; predict: boolean } {
  return { view: parameters().get("view"), predict: parameters().has("predict") };
}

/** Returns nothing if the address names nothing. */
export function read(hash = location.hash): Address | undefined {
  const fields = parameters(hash);
  const one = (name: string) => fields.get(name) ?? undefined;
  const [run, lesson, assignment] = [one("run"), one("lesson"), one("assignment")];
  if (assignment) return { assignment };
  if (lesson) {
    const whole = (name: string) => (/^\d{1,9}$/.test(one(name) ?? "") ? Number(one(name)) : undefined);
    return { lesson: { name: lesson, step: (whole("step") || 1) - 1, plan: one("plan"), at: whole("at") } };
  }
  if (!run) return undefined;
  const [set, bug] = [fields.getAll("set"), fields.getAll("bug")];
  return { link: { run, scenario: one("scenario"), plan: one("plan"), seed: one("seed"), at: one("at"), set, bug } };
}

export function fragment(fields: Fields): string {
  const encoded = (text: string) => encodeURIComponent(text).replace(/%(2F|40|2B|3D|3A)/g, decodeURIComponent);
  const pairs = Object.entries(fields).flatMap(([name, values]) =>
    values === true ? name : [values || []].flat().map((value) => `${name}=${encoded(value)}`),
  );
  return `#${pairs.join("&")}`;
}

/**
 * The address that does what a command does, if there is one.
 * `orrery run raft/figure-8 --bug R1` becomes `#run=raft/figure-8&bug=R1`. A sweep has no address.
 */
export function addressOf(command: string): string | undefined {
  const lesson = /^orrery\s+lesson\s+([\w-]+\/[\w-]+)$/.exec(command)?.[1];
  if (lesson) return fragment({ lesson });
  const [, run, options] =
    /^orrery\s+(?:run|tui)\s+(\w[\w/-]*)((?:\s+--(?:set|bug|seed)\s+[^\s'"]+)*)$/.exec(command) ?? [];
  if (options === undefined) return undefined;
  const values = (option: string) => valuesOf(option, options);
  return fragment({ run, seed: values("--seed"), set: values("--set"), bug: values("--bug") });
}

/** The values that an option has in a command. */
export function valuesOf(option: string, command: string): string[] {
  return [...command.matchAll(new RegExp(`${option}\\s+(\\S+)`, "g"))].map(([, value]) => value ?? "");
}
