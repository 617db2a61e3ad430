// Compares the validity and the matches of generated patterns with RE2/J, which Kafka uses for
// subscriptions and ListTransactions.

import { type Random, seededRandom } from "@odradek/base";
import { LinearPattern } from "@odradek/base/patterns/linear_pattern";
import { PatternError } from "@odradek/base/patterns/pattern_error";
import { pick } from "../fuzz/target.ts";
import { javaVerdicts } from "./java.ts";
import type { LibraryPeer } from "./run_peers.ts";

const VERSION = "1.8";
const LIBRARY = `com.google.re2j:re2j:${VERSION}`;
const words = (list: string): string[] => list.trim().split(/\s+/);

/** All are in Unicode 6.0, from which RE2/J has its tables. */
const LITERALS = [..."aaabbABksKS019_--.. \néÉαſ𝒜"];
const ESCAPES = words(String.raw`
  \d \D \w \W \s \S \. \- \_ \\ \] \[ \^ \n \t \v \a \e \f \é \0 \1 \8 \55 \141 \1411 \x61 \X61
  \x6 \x{61} \x{00000061} \x{} \x{110000} \x{d800} \x{212a} \pL \PL \pN \pC \pl \p \p^ \p{Lu} \P{Lu}
  \p{Ll} \p{Lt} \p{^Ll} \P{^L} \p{Pd} \p{Any} \P{Any} \p{Latin} \p{Greek} \p{Common} \p{Latn} \p{LC}
  \p{Cn} \p{Letter} \p{Alpha} \p{Adlam} \p{Unknown} \p{} \b \B \A \z \Z \C \G \h
  \Q \E \Q\E \Qa.\E`);
const CLASS_MEMBERS = words(`
  a-z A-Z 0-9 b-a --a A-b - - ^ [ ] && : [: :] [:alpha:] [:^alpha:] [:upper:] [:^lower:] [:word:]
  [:^word:] [:punct:] [:space:] [:ascii:] [:xdigit:] [:graph:] [:vowel:] [.a.]`);
const QUANTIFIERS = words(`
  * * * + + ? ? *? +? ?? *+ {0} {1} {2} {0,} {1,} {1,2} {0,2}? {2,1} {,2} {01} {1001} {1`);
const GROUPS = words(`
  ( ( ( ( (?: (?: (?i: (?-i: (?s: (?m: (?U: (?i-s: (?P<a> (?<a> (?<1> (?<> (?= (?<! (?> (?# (?x:`);
const OPERATORS = words("| | | . . .* ^ $ (?i) (?i) (?-i) (?s) (?m) (?) (?-) (?i-) { }");
/**
 * Bugs of RE2/J under `(?i)`: it never finishes a range that contains U+1C80, and `\p{Ll}` does not
 * match upper case.
 */
const RE2J_BUGS = /i.*(-𝒜|-\\x\{[12d]|Ll\})/su;

export const re2j: LibraryPeer = {
  name: "re2j",
  async check({ count, seed }) {
    const random = seededRandom(seed);
    const cases = Array.from({ length: count }, () => generateCase(random));
    const lines = cases.map((one) => one.map((text) => Buffer.from(text).toBase64()).join(","));
    const verdicts = await javaVerdicts("PatternVerdicts.java", LIBRARY, lines);
    const differences = cases.flatMap((one, i) => difference(one, verdicts[i] ?? "") ?? []);
    if (differences.length > 0) {
      const shortest = differences.toSorted((a, b) => a.length - b.length).slice(0, 20);
      throw new Error(`${differences.length} patterns differ, such as\n${shortest.join("\n")}`);
    }
    const invalid = verdicts.filter((one) => one === "invalid").length;
    const matching = verdicts.filter((one) => one.includes("1")).length;
    return `${count} patterns agree with RE2/J ${VERSION}: ${invalid} invalid, ${matching} match`;
  },
};

function difference([source = "", ...strings]: string[], theirs: string): string | undefined {
  const quoted = JSON.stringify(source);
  try {
    const pattern = new LinearPattern(source);
    if (theirs === "invalid") return `${quoted}: only RE2/J rejects it`;
    const i = strings.findIndex((one, i) => pattern.matches(one) !== (theirs[i] === "1"));
    return i < 0
      ? undefined
      : `${quoted}: RE2/J has ${theirs[i]} for ${JSON.stringify(strings[i])}`;
  } catch (error) {
    if (!(error instanceof PatternError)) throw error;
    return theirs === "invalid" ? undefined : `${quoted}: ${error.message}`;
  }
}

/** A pattern, followed by the strings to match. */
function generateCase(random: Random): string[] {
  const pattern = [...sequence(random, 2)];
  if (random.below(5) === 0) {
    const inserted = pick(random, ["", ..."()[]{}\\-^*?:,"]);
    pattern.splice(random.below(pattern.length + 1), random.below(2), inserted);
  }
  if (RE2J_BUGS.test(pattern.join(""))) return generateCase(random);
  const similar = (): string =>
    pattern.filter((one) => LITERALS.includes(one) && random.below(3) > 0).join("");
  const arbitrary = (): string => some(random, () => pick(random, LITERALS));
  const strings = Array.from({ length: 12 }, () => [similar(), arbitrary()]).flat();
  return [pattern.join(""), ...new Set(["", ...LITERALS, ..."[]{:^", ...strings])];
}

function sequence(random: Random, depth: number): string {
  const quantifier = (): string => (random.below(4) === 0 ? pick(random, QUANTIFIERS) : "");
  return some(random, () => atom(random, depth) + quantifier());
}

function atom(random: Random, depth: number): string {
  const kind = random.below(6);
  if (kind === 0 && depth > 0) return `${pick(random, GROUPS)}${sequence(random, depth - 1)})`;
  if (kind !== 1) return pick(random, pick(random, [LITERALS, LITERALS, ESCAPES, OPERATORS]));
  const member = (): string => pick(random, pick(random, [LITERALS, ESCAPES, CLASS_MEMBERS]));
  return `[${pick(random, ["", "", "^"])}${some(random, member)}]`;
}

function some(random: Random, generate: () => string): string {
  return Array.from({ length: 1 + random.below(4) }, generate).join("");
}
