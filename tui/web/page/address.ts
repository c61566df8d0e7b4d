// The part of the address after `#`. It names a run with its cursor, a lesson or an assignment.

import type { Link } from "./protocol";

export type Address = { link: Link } | { lesson: string } | { assignment: string };
type Fields = Record<string, string | string[] | null | undefined>;

/** Returns nothing if the address names nothing. */
export function read(): Address | undefined {
  // A token has plus signs, which a form's encoding would read as blanks.
  const fields = new URLSearchParams(location.hash.slice(1).replaceAll("+", "%2B"));
  const one = (name: string) => fields.get(name) ?? undefined;
  const [run, lesson, assignment] = [one("run"), one("lesson"), one("assignment")];
  if (assignment) return { assignment };
  if (lesson) return { lesson };
  if (!run) return undefined;
  const [set, bug] = [fields.getAll("set"), fields.getAll("bug")];
  return { link: { run, scenario: one("scenario"), plan: one("plan"), seed: one("seed"), at: one("at"), set, bug } };
}

export function fragment(fields: Fields): string {
  const encoded = (text: string) => encodeURIComponent(text).replace(/%(2F|40|2B|3D|3A)/g, decodeURIComponent);
  const pairs = Object.entries(fields).flatMap(([name, values]) =>
    [values ?? []].flat().map((value) => `${name}=${encoded(value)}`),
  );
  return `#${pairs.join("&")}`;
}
