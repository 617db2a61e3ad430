// Finds arguments that are not UTF-8. Node replaces their invalid bytes with U+FFFD before any code
// runs, so only the kernel's copy shows whether the caller passed that character.

import { isUtf8 } from "node:buffer";
import { readFileSync } from "./fs.mjs";

const REPLACEMENT = "\uFFFD";

/**
 * Throws for an argument that Node has altered. The error omits the value, which may be a password.
 * Without /proc, nothing is checked.
 * @param {readonly string[]} args
 */
export function checkArguments(args) {
  if (!args.some((arg) => arg.includes(REPLACEMENT))) return;
  const altered = originalArguments()
    .filter((bytes) => !isUtf8(bytes))
    .map(String);
  const index = args.findIndex((arg) => altered.includes(arg));
  if (index < 0) return;
  const [flag] =
    /^--[\w.-]+(?==)/.exec(args[index] ?? "") ?? /^--[\w.-]+$/.exec(args[index - 1] ?? "") ?? [];
  const name = flag === undefined ? `Argument ${index + 1}` : `The argument of ${flag}`;
  const remedy = "convert it, for example with iconv; produce keeps any bytes on standard input";
  throw new Error(`${name} is not valid UTF-8: ${remedy}`);
}

function originalArguments() {
  try {
    const line = readFileSync("/proc/self/cmdline", "latin1");
    return line.split("\0").map((arg) => Buffer.from(arg, "latin1"));
  } catch (error) {
    if (/** @type {NodeJS.ErrnoException} */ (error).code === undefined) throw error;
    return [];
  }
}
