// The placeholders in the arguments of long runs. The scheduled workflow loads this without any
// dependency.

import { randomInt } from "node:crypto";

export function newSeed(): number {
  return randomInt(1, 1e9);
}

/** Returns the arguments of scripts/run.ts. */
export function argumentsOf(line: string, seed: number, dir: string): string[] {
  const words = line.trim().split(" ");
  return words.map((word) => word.replace("{seed}", `${seed}`).replace("{dir}", () => dir));
}
