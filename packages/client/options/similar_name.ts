// Finds the option that a misspelled name probably means.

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

/** The number of insertions, deletions, replacements and swaps of adjacent characters. */
function editDistance(a: string, b: string): number {
  const width = b.length + 1;
  const table = new Uint16Array((a.length + 1) * width);
  const at = (i: number, j: number): number => table[i * width + j] as number;
  const cell = (i: number, j: number): number => {
    if (i === 0 || j === 0) return i + j;
    const replaced = at(i - 1, j - 1) + (a[i - 1] === b[j - 1] ? 0 : 1);
    const least = Math.min(at(i - 1, j) + 1, at(i, j - 1) + 1, replaced);
    const isSwap = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1];
    return isSwap ? Math.min(least, at(i - 2, j - 2) + 1) : least;
  };
  for (let i = 0; i <= a.length; i++) {
    for (let j = 0; j <= b.length; j++) table[i * width + j] = cell(i, j);
  }
  return at(a.length, b.length);
}
