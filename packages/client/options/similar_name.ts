// Finds the option that a misspelled name probably means.

import { editDistance } from "@odradek/base/texts/edit_distance";

/** Longer names are not compared, because the cost is quadratic. */
const LENGTH_MAX = 64;

/** The name in lower case without separators: `linger.ms` and `lingerMs` give the same result. */
export function normalized(name: string): string {
  return name.toLowerCase().replace(/[._-]/g, "");
}

/** The closest candidate; undefined if none is close. A missing unit `Ms` is not an edit. */
export function similarName(name: string, candidates: readonly string[]): string | undefined {
  if (name.length > LENGTH_MAX) return undefined;
  const given = normalized(name);
  const editsMax = given.length < 8 ? 1 : 2;
  const close = candidates
    .map((candidate) => {
      const known = normalized(candidate);
      return { candidate, edits: known === `${given}ms` ? 0 : editDistance(given, known) };
    })
    .filter(({ edits }) => edits <= editsMax);
  return close.sort((a, b) => a.edits - b.edits)[0]?.candidate;
}
