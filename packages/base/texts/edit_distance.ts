// Measures how similar two names are, to suggest the correction of a misspelling.

/** The number of insertions, deletions, replacements and swaps of adjacent characters. */
export function editDistance(a: string, b: string): number {
  const width = b.length + 1;
  const table = new Uint32Array((a.length + 1) * width);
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
