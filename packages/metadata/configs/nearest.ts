// Finds the name that was probably meant by a misspelt one.

import { editDistance } from "@odradek/base/texts/edit_distance";

/** The closest of `names`; undefined if none is similar. */
export function nearest(name: string, names: Iterable<string>): string | undefined {
  let best: string | undefined;
  let least = Math.max(2, Math.floor(name.length / 3)) + 1;
  for (const candidate of names) {
    if (Math.abs(candidate.length - name.length) >= least) continue;
    const far = editDistance(name, candidate);
    if (far < least) [best, least] = [candidate, far];
  }
  return best;
}
