// The part of the address after `#`. It names a run with its cursor, a lesson or an assignment.

import type { Link } from "./protocol";

export type Address = { link: Link } | { lesson: string; step: number } | { assignment: string };
export type Fields = Record<string, string | string[] | boolean | null | undefined>;

/** A token has plus signs, which a form's encoding would read as blanks. */
const parameters = () => new URLSearchParams(location.hash.slice(1).replaceAll("+", "%2B"));

/** The fields that stay when a setting changes. */
export function modes(): { view: string | null; predict: boolean } {
  return { view: parameters().get("view"), predict: parameters().has("predict") };
}

/** Returns nothing if the address names nothing. */
export function read(): Address | undefined {
  const fields = parameters();
  const one = (name: string) => fields.get(name) ?? undefined;
  const [run, lesson, assignment] = [one("run"), one("lesson"), one("assignment")];
  if (assignment) return { assignment };
  if (lesson) return { lesson, step: /^[1-9]\d{0,3}$/.test(one("step") ?? "") ? Number(one("step")) - 1 : 0 };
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
