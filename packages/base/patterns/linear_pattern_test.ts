// Expressions of RE2 against whole texts, and against JavaScript's own where both mean the same.

import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { LinearPattern } from "./linear_pattern.ts";
import { PatternError } from "./pattern_error.ts";

const test = suite("LinearPattern");

/** What matches, and what does not. */
const table: readonly [pattern: string, yes: readonly string[], no: readonly string[]][] = [
  ["", [""], ["a"]],
  ["nope", ["nope"], ["nop", "nopes"]],
  ["n.*", ["n", "nope"], ["an", "n\n"]],
  ["(?s)n.*", ["n\n"], []],
  ["a|b|", ["a", "b", ""], ["ab"]],
  ["(?i)NOPE", ["nope", "NoPe"], ["no"]],
  ["a(?i)b|c", ["aB", "ab", "C"], ["Ab"]],
  ["(?i:a)b", ["Ab"], ["AB"]],
  ["(?i)a(?-i)b", ["Ab"], ["AB"]],
  ["(?P<name>a)(?<other>b)(?:c)", ["abc"], ["ab"]],
  ["a{2}b{1,}c{0,2}", ["aab", "aabbcc"], ["ab", "aabccc"]],
  ["a{,2}", ["a{,2}"], ["aa"]],
  ["(ab?)+?", ["a", "abaab"], ["", "b"]],
  ["[a-c-][^\\d\\]][]x]", ["a-]", "-bx"], ["a1x", "abc"]],
  ["[[:alpha:]][[:^digit:]]", ["a_"], ["a1", "1_"]],
  ["\\x41\\x{1F600}\\101\\t\\.", ["A😀A\t."], []],
  ["\\p{Greek}\\pL\\P{Lu}\\p{^Lu}", ["αβbc"], ["aβbc", "αβBc"]],
  ["\\Qa.b*\\E+", ["a.b*", "a.b**"], ["axb"]],
  ["\\Aa\\b-\\Bz?$", ["a-"], ["a-z"]],
  ["^a$\\n?", ["a"], ["a\n"]],
  ["(?m)^a$\\n^b$", ["a\nb"], []],
  ["[\\w.]+\\s\\S", ["a.b c"], ["a b "]],
  ["orders[\\w-.]+", ["orders-a.b"], ["orders,"]],
  ["[\\d-a-c][\\pL-9]", ["b-", "-9"], ["d9", "18"]],
  ["a(?i)*b\\Q\\E+", ["aaBb", "b"], ["Ab"]],
  ["\\x{00000061}\\p{Unknown}?", ["a"], ["aa"]],
];

for (const [pattern, yes, no] of table) {
  test(`LinearPattern ${JSON.stringify(pattern)}`, () => {
    const parsed = new LinearPattern(pattern);
    for (const text of yes) assert.ok(parsed.matches(text), text);
    for (const text of no) assert.not.ok(parsed.matches(text), text);
  });
}

test("LinearPattern refuses what RE2 does, and says why", () => {
  const refused: [pattern: string, why: RegExp][] = [
    ["(", /missing its \)/],
    ["a)", /missing its \(/],
    ["[a", /missing its \]/],
    ["*a", /\*/],
    ["{2}", /nothing to repeat/],
    [Array.from({ length: 40 }, (_, i) => `[\\pL${i}]`).join(""), /too many different/],
    ["a**", /is followed by another quantifier/],
    ["a{2,1}", /invalid repetition count/],
    ["a{1001}", /invalid repetition count/],
    ["a(?=b)", /lookahead and lookbehind/],
    ["(?<!b)a", /lookahead and lookbehind/],
    ["(a)\\1", /\\1 is an invalid escape/],
    ["\\y", /\\y is an invalid escape/],
    ["a\\", /backslash/],
    ["\\p{Klingon}", /unknown character class/],
    ["[[:vowel:]]", /unknown character class/],
    ["[b-a]", /range/],
    ["((a{100}){100}){100}", /too large/],
    ["((){1000}){1000}", /too large/],
    ["(".repeat(2000), /nested too deeply/],
  ];
  for (const [pattern, why] of refused) {
    try {
      new LinearPattern(pattern);
      assert.unreachable(pattern);
    } catch (error) {
      assert.instance(error, PatternError, pattern);
      assert.match((error as Error).message, why);
    }
  }
});

test("LinearPattern accepts syntax that RE2/J lacks only if it is lenient", () => {
  const patterns = ["\\p{Letter}", "\\p{Latn}", "\\X61", "(?<n>a)(?<n>)", "a{*", "[[:a b:]]?"];
  for (const pattern of patterns) {
    assert.throws(() => new LinearPattern(pattern), pattern);
    assert.ok(new LinearPattern(pattern, { isLenient: true }).matches("a"), pattern);
  }
});

test("LinearPattern takes no longer for an expression on which others never end", () => {
  const text = `${"a".repeat(5000)}!`;
  for (const pattern of ["(a+)+", "(a|a)*", "(a*)*b", "(.*)(.*)(.*)x"]) {
    assert.not.ok(new LinearPattern(pattern).matches(text));
  }
});

test("LinearPattern agrees with JavaScript", async () => {
  const { pattern } = fc.letrec<{ pattern: string }>((tie) => ({
    pattern: fc.oneof(
      { depthSize: "small", withCrossShrink: true },
      fc.constantFrom("a", "b", ".", "[ab]", "[^a]", "\\w", "\\b", "^", "$", ""),
      fc.tuple(tie("pattern"), tie("pattern")).map(([one, other]) => one + other),
      fc.tuple(tie("pattern"), tie("pattern")).map(([one, other]) => `(?:${one}|${other})`),
      fc
        .tuple(tie("pattern"), fc.constantFrom("*", "+", "?", "{2}", "{1,2}", "{0,}"))
        .map(([one, times]) => `(?:${one})${times}`),
    ),
  }));
  const text = fc.string({ unit: fc.constantFrom("a", "b", " "), maxLength: 6 });
  await fc.assert(
    fc.property(pattern, text, (source, value) => {
      const expected = new RegExp(`^(?:${source})$`, "v").test(value);
      const parsed = new LinearPattern(source);
      // Transitions that another string has cached must not change the result.
      parsed.matches(`${value} a`);
      assert.is(parsed.matches(value), expected);
    }),
    { numRuns: 2000 },
  );
});

test.run();
