// Java's character classes in brackets, with ranges, nested classes and `&&` intersections.

import { PatternError } from "../pattern_error.ts";
import { characterMembers, rangeMembers } from "./letter_case.ts";
import { readEscapedClass } from "./properties.ts";
import type { Scanner } from "./scanner.ts";
import { UnsupportedPattern } from "./syntax.ts";

/** For groups and for classes. It keeps the recursion far from the stack limit. */
export const DEPTH_MAX = 100;
const VERTICAL_TAB = 0x0b;

/** Reads a class after its `[`, and returns it as JavaScript. */
export function readClass(scanner: Scanner, depth = 0): string {
  if (depth > DEPTH_MAX) throw new UnsupportedPattern(`nesting deeper than ${DEPTH_MAX}`);
  const negation = scanner.takes("^") ? "^" : "";
  const operands = [readOperand(scanner, depth, true)];
  while (scanner.takes("&&")) operands.push(readOperand(scanner, depth, false));
  scanner.takes("]");
  if (operands.length === 1) return `[${negation}${operands.join("")}]`;
  return `[${negation}${operands.map((members) => `[${members}]`).join("&&")}]`;
}

/** Reads the members up to `&&` or `]`. */
function readOperand(scanner: Scanner, depth: number, isFirst: boolean): string {
  const members: string[] = [];
  const startsNested = scanner.sees("[");
  let hasPlain = false;
  // A ] at the very start is a literal.
  while (!scanner.sees("&&") && !(scanner.sees("]") && (members.length > 0 || !isFirst))) {
    rejectComments(scanner);
    if (scanner.isAtEnd) throw new PatternError("a [ has no closing ]");
    if (!isFirst && !hasPlain && scanner.sees("&")) throw ambiguousIntersection();
    const isNested = scanner.takes("[");
    members.push(isNested ? readClass(scanner, depth + 1) : readRange(scanner));
    hasPlain ||= !isNested;
  }
  // In [a&&[b]c&&d], Java intersects only c with d.
  const isMixed = !isFirst && startsNested && hasPlain && scanner.sees("&&");
  if (members.length === 0 || isMixed) throw ambiguousIntersection();
  return members.join("");
}

function ambiguousIntersection(): PatternError {
  return new UnsupportedPattern("this use of &&", "put each operand in brackets: [[a-z]&&[^x]]");
}

function readRange(scanner: Scanner): string {
  // Next to a hyphen, \v is the vertical tab instead of a class.
  const isClass = scanner.peek(/\\(?!v-)[dhsvwpDHSVWP]/y) !== undefined;
  if (isClass && scanner.takes("\\")) return readEscapedClass(scanner) ?? "";
  const first = readCharacter(scanner);
  if (scanner.match(/-(?![[\]])/y) === undefined) return characterMembers(first, scanner);
  rejectComments(scanner);
  const last = readCharacter(scanner);
  if (last < first) throw new PatternError("a range in [] ends before it starts");
  return rangeMembers(first, last, scanner);
}

function readCharacter(scanner: Scanner): number {
  if (scanner.takes("\\v")) return VERTICAL_TAB;
  const code = scanner.takes("\\") ? scanner.escapedCharacter() : scanner.next();
  rejectComments(scanner);
  return code;
}

function rejectComments(scanner: Scanner): void {
  if (scanner.skipComments()) {
    throw new UnsupportedPattern("with (?x), white space or # in []", "escape or remove it");
  }
}
