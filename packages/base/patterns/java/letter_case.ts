// Case-insensitive matching. JavaScript's flag `i` cannot be used: it always follows Unicode,
// whereas Java's covers only ASCII unless `u` is set too. So the other cases are spelled out.

import { characterSource } from "../characters.ts";
import type { Scanner } from "./scanner.ts";

type Flags = Pick<Scanner, "has" | "isSyntaxCheck">;

/** A character with the results of Java's `toUpperCase`, and of `toLowerCase` on that. */
type Cased = readonly [code: number, upper: number, folded: number];

const SHARP_S = 0xdf;
/** No character after the Adlam block has a case. */
const CASED_MAX = 0x1e95f;

const ASCII = casedUpTo(0x7f);
let unicode: readonly Cased[] | undefined;

/** The members of a character class for one character. */
export function characterMembers(code: number, flags: Flags): string {
  const cased = casedFor(flags);
  const folded = cased.find(([one]) => one === code)?.[2];
  if (folded === undefined || code === SHARP_S) return source(code);
  return cased.flatMap(([one, , other]) => (other === folded ? source(one) : [])).join("");
}

/** The members of a character class for a range. */
export function rangeMembers(first: number, last: number, flags: Flags): string {
  const isInside = (code: number): boolean => code >= first && code <= last;
  const others = casedFor(flags).filter((codes) => !isInside(codes[0]) && codes.some(isInside));
  return `${source(first)}-${source(last)}${others.map(([code]) => source(code)).join("")}`;
}

function casedFor(flags: Flags): readonly Cased[] {
  if (!flags.has("i") || flags.isSyntaxCheck) return [];
  if (!flags.has("u")) return ASCII;
  unicode ??= casedUpTo(CASED_MAX);
  return unicode;
}

function casedUpTo(last: number): Cased[] {
  const cased: Cased[] = [];
  for (let code = 0; code <= last; code++) {
    const character = String.fromCodePoint(code);
    if (!/\p{Changes_When_Casemapped}/u.test(character)) continue;
    const upper = simpleUpper(character);
    // Only İ has a longer lower case, whose first character is its simple mapping.
    cased.push([code, upper.codePointAt(0) ?? code, upper.toLowerCase().codePointAt(0) ?? code]);
  }
  return cased;
}

/** Java maps one character to one, whereas JavaScript turns ß into SS. */
function simpleUpper(character: string): string {
  const upper = character.toUpperCase();
  if ([...upper].length === 1) return upper;
  // Greek letters with an iota subscript map to their title case.
  const [base = "", ...marks] = character.normalize("NFD");
  const title = [base.toUpperCase(), ...marks].join("").normalize("NFC");
  return title.length === 1 && title.toLowerCase() === character ? title : character;
}

function source(code: number): string {
  return characterSource(String.fromCodePoint(code));
}
