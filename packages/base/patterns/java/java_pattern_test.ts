// JavaPattern against the recorded behaviour of java.util.regex, and its rejections.

import { readFileSync } from "node:fs";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { PatternError } from "../pattern_error.ts";
import { isInvalidInJava, JavaPattern } from "./java_pattern.ts";
import { UnsupportedPattern } from "./syntax.ts";

const test = suite("JavaPattern");

function readLines(name: string): unknown[] {
  const text = readFileSync(new URL(`../../testdata/${name}`, import.meta.url), "utf8");
  return text
    .trimEnd()
    .split("\n")
    .map((line): unknown => JSON.parse(line));
}

function attempt<T>(make: () => T): T | PatternError {
  try {
    return make();
  } catch (error) {
    if (error instanceof PatternError) return error;
    throw error;
  }
}

type Result = readonly [input: string, matches: boolean, replaced: string | null, split: string[]];
type Vector = readonly [pattern: string, replacement: string | null, results?: readonly Result[]];

test("JavaPattern does what Java does with generated patterns, or rejects them", () => {
  const counts = { valid: 0, matched: 0, replaced: 0 };
  for (const vector of readLines("java_patterns.jsonl") as Vector[]) {
    const [source, replacement, results = []] = vector;
    const context = JSON.stringify(vector);
    const pattern = attempt(() => new JavaPattern(source));
    if (replacement === null) {
      assert.instance(pattern, PatternError, context);
      continue;
    }
    counts.valid++;
    assert.not(isInvalidInJava(source), context);
    if (pattern instanceof PatternError) continue;
    counts.matched++;
    const replace = attempt(() => pattern.replacer(replacement));
    if (!(replace instanceof PatternError)) counts.replaced++;
    for (const [input, matches, replaced, split] of results) {
      assert.equal([pattern.matches(input), pattern.split(input)], [matches, split], context);
      if (!(replace instanceof PatternError)) assert.is(replace(input), replaced, context);
      // Java checks the replacement only if there is a match.
      else if (!(replace instanceof UnsupportedPattern))
        assert.is(replaced ?? input, input, context);
    }
  }
  // Rejecting everything would pass the comparisons.
  assert.ok(counts.matched > 0.75 * counts.valid, JSON.stringify(counts));
  assert.ok(counts.replaced > 0.6 * counts.valid, JSON.stringify(counts));
});

test("JavaPattern has Java's named classes and case folding", () => {
  const [sample, ...lines] = readLines("java_classes.jsonl") as [number[], ...[string, string][]];
  for (const [source, hex] of lines) {
    const pattern = new JavaPattern(source);
    const bits = BigInt(`0x${hex}`).toString(2).padStart(sample.length, "0");
    const different = sample.filter(
      (code, i) => pattern.matches(String.fromCodePoint(code)) !== (bits[i] === "1"),
    );
    assert.equal(different, [], source);
  }
});

const REPLACED: readonly [pattern: string, replacement: string, input: string, output: string][] = [
  ["^CN=([^,]+)(?:,OU=([^,]+))*(,.*)?$", "$1@$2", "CN=a,OU=b,OU=c,O=d", "a@c"],
  ["^(?:.*,)?CN=(?<name>[^,]*+)(?:,.*)*$", "${name}", "O=b,CN=a,C=c", "a"],
  ["^(?=.*OU=(\\w+)).*CN=(.*?)(,.*|$)", "$2.$1", "CN=a,OU=b", "a.b"],
  ["(?x) CN = (\\w+) # the name\n , .*", "$1", "CN=a,O=b", "a"],
  ["^CN=(\\w+),O=\\1$", "$1", "CN=a,O=a", "a"],
  ["^(\\w*,?)*$", "x", "a,b", "x"],
  ["(?<!\\\\),", ";", "a\\,b,c", "a\\,b;c"],
  ["a$", "b", "a\r\n", "b\r\n"],
];

for (const [pattern, replacement, input, output] of REPLACED) {
  test(`JavaPattern translates ${JSON.stringify(pattern)}`, () => {
    assert.is(new JavaPattern(pattern).replacer(replacement)(input), output);
  });
}

const REJECTED: readonly [pattern: string, replacement: string, message: string][] = [
  ["a(", "", "a ( has no closing )"],
  ["[a", "", "a [ has no closing ]"],
  ["\\y", "", "\\y is an invalid escape"],
  ["\\p{InGreek}", "", "\\p{InGreek} is not supported"],
  ["\\X", "", "\\X is not supported"],
  ["(?x )a", "", "white space among inline flags is not supported"],
  ["(a)?\\1", "", "this backreference to group 1 is not supported"],
  ["(|a)*", "", "a group that can be empty"],
  ["(?<=a+)b", "", "a lookbehind with"],
  ["[a&&]", "", "this use of &&"],
  ["(?:(a)|b)+", "$1", "a replacement with group 1"],
  ["(a)", "$2", "the replacement has $2, but the pattern has no such group"],
  ["a", "$", "write \\$ for a literal"],
  ["(".repeat(100_000), "", "nesting deeper than 100"],
  ["[".repeat(100_000), "", "nesting deeper than 100"],
  ["a".repeat(200_000), "", "200000 characters is not supported; the limit is 131072"],
  ["(a)".repeat(40_000), "", "a pattern of this size"],
];

for (const [pattern, replacement, message] of REJECTED) {
  test(`JavaPattern rejects ${pattern.slice(0, 20)} with the cause`, () => {
    const error = attempt(() => new JavaPattern(pattern).replacer(replacement));
    assert.instance(error, PatternError);
    assert.match((error as PatternError).message, message);
  });
}

test("isInvalidInJava is cheap for a long case-insensitive pattern", () => {
  const start = process.cpuUsage();
  assert.not(isInvalidInJava(`(?iu)${"é[a-я]".repeat(20_000)}`));
  assert.ok(process.cpuUsage(start).user < 1_000_000);
});

test.run();
