// Limits the memory of the commands that parse large input.

import { setFlagsFromString } from "node:v8";
import { exceedsLimit } from "@odradek/operations/input_limits";

const LARGE_BYTES = 1024 * 1024;
let totalBytes = 0;

/** On a large machine, V8 lets its heap grow to four times the live data between collections. */
export function noteInput(bytes: number): void {
  const wasSmall = totalBytes < LARGE_BYTES;
  totalBytes += bytes;
  if (!wasSmall || totalBytes < LARGE_BYTES) return;
  setFlagsFromString("--heap-growing-percent=25");
  // The young generation would otherwise grow to over 100 MB.
  setFlagsFromString("--semi-space-growth-factor=1");
}

/** Whether JSON exceeds a limit of `max` values. Parsed, two characters can take 100 bytes. */
export function hasMoreValues(json: string, max: number): boolean {
  return exceedsLimit(json.length, max) && countValues(json) > max;
}

/** An upper limit: an empty array or object counts twice. */
export function countValues(json: string): number {
  let [values, isInString] = [0, false];
  for (let i = 0; i < json.length; i++) {
    const character = json[i];
    if (character === "\\") i++;
    else if (character === '"') isInString = !isInString;
    else if (!isInString && (character === "," || character === "[" || character === "{")) values++;
  }
  return values;
}
