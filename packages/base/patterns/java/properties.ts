// Java's predefined classes (`\d`) and properties (`\p{Alpha}`), as members of a JavaScript class.

import type { Scanner } from "./scanner.ts";
import { UnsupportedPattern } from "./syntax.ts";

type Flags = Pick<Scanner, "has">;

const table = (entries: Readonly<Record<string, string>>): ReadonlyMap<string, string> =>
  new Map(Object.entries(entries));

export const UNICODE_WORD = "\\p{Alphabetic}\\p{M}\\p{Nd}\\p{Pc}\\p{Join_Control}";
const GRAPH = "[^\\p{Z}\\p{Cc}\\p{Cs}\\p{Cn}]";
const HEX_DIGIT = "\\p{Nd}\\p{Hex_Digit}";
const IGNORABLE = "\\x00-\\x08\\x0E-\\x1B\\x7F-\\x9F\\p{Cf}";
const IDENTIFIER_START = "\\p{L}\\p{Nl}\\p{Sc}\\p{Pc}";

/** Case-sensitive names. */
const PROPERTIES = table({
  ASCII: "\\x00-\\x7F",
  Alnum: "0-9A-Za-z",
  Alpha: "A-Za-z",
  Blank: "\\t ",
  Cntrl: "\\x00-\\x1F\\x7F",
  Digit: "0-9",
  Graph: "\\x21-\\x7E",
  Lower: "a-z",
  Print: "\\x20-\\x7E",
  Punct: "\\x21-\\x2F\\x3A-\\x40\\x5B-\\x60\\x7B-\\x7E",
  Space: "\\t-\\r ",
  Upper: "A-Z",
  XDigit: "0-9A-Fa-f",
  L1: "\\x00-\\xFF",
  LD: "\\p{L}\\p{Nd}",
  all: "\\p{Any}",
  javaAlphabetic: "\\p{Alphabetic}",
  javaDefined: "\\p{Assigned}",
  javaDigit: "\\p{Nd}",
  javaISOControl: "\\p{Cc}",
  javaIdentifierIgnorable: IGNORABLE,
  javaIdeographic: "\\p{Ideographic}",
  javaJavaIdentifierPart: `${IDENTIFIER_START}\\p{Nd}\\p{Mc}\\p{Mn}${IGNORABLE}`,
  javaJavaIdentifierStart: IDENTIFIER_START,
  javaLetter: "\\p{L}",
  javaLetterOrDigit: "\\p{L}\\p{Nd}",
  javaLowerCase: "\\p{Lowercase}",
  javaMirrored: "\\p{Bidi_Mirrored}",
  javaSpaceChar: "\\p{Z}",
  javaTitleCase: "\\p{Lt}",
  javaUnicodeIdentifierPart: `\\p{ID_Continue}\\u2E2F${IGNORABLE}`,
  javaUnicodeIdentifierStart: "\\p{ID_Start}\\u2E2F",
  javaUpperCase: "\\p{Uppercase}",
  javaWhitespace: "\\t-\\r\\x1C-\\x1F[\\p{Z}--[\\xA0\\u2007\\u202F]]",
});

const CATEGORY = /^(L[Clmotu]?|M[cen]?|N[dlo]?|P[cdefios]?|S[ckmo]?|Z[lps]?|C[cfnos]?)$/;

/** The POSIX names with the flag `U` or the prefix `Is`. Their case does not matter. */
const UNICODE_POSIX = table({
  ALNUM: "\\p{Alphabetic}\\p{Nd}",
  ALPHA: "\\p{Alphabetic}",
  BLANK: "\\t\\p{Zs}",
  CNTRL: "\\p{Cc}",
  DIGIT: "\\p{Nd}",
  GRAPH,
  LOWER: "\\p{Lowercase}",
  PRINT: `${GRAPH}\\p{Zs}`,
  PUNCT: "\\p{P}",
  SPACE: "\\p{White_Space}",
  UPPER: "\\p{Uppercase}",
  XDIGIT: HEX_DIGIT,
});

/** Names after the prefix `Is`. Their case does not matter. */
const BINARY = table({
  ALPHABETIC: "\\p{Alphabetic}",
  ASSIGNED: "\\p{Assigned}",
  CONTROL: "\\p{Cc}",
  HEXDIGIT: HEX_DIGIT,
  HEX_DIGIT,
  IDEOGRAPHIC: "\\p{Ideographic}",
  JOINCONTROL: "\\p{Join_Control}",
  JOIN_CONTROL: "\\p{Join_Control}",
  LETTER: "\\p{L}",
  LOWERCASE: "\\p{Lowercase}",
  NONCHARACTERCODEPOINT: "\\p{Noncharacter_Code_Point}",
  NONCHARACTER_CODE_POINT: "\\p{Noncharacter_Code_Point}",
  PUNCTUATION: "\\p{P}",
  TITLECASE: "\\p{Lt}",
  UPPERCASE: "\\p{Uppercase}",
  WHITESPACE: "\\p{White_Space}",
  WHITE_SPACE: "\\p{White_Space}",
  WORD: UNICODE_WORD,
});

/** By the letter after the backslash: the default, and the members with the flag `U`. */
const PREDEFINED: Readonly<Record<string, readonly [string, string?]>> = {
  d: ["0-9", "\\p{Nd}"],
  h: ["\\t\\u180E\\p{Zs}"],
  s: ["\\t-\\r ", "\\p{White_Space}"],
  v: ["\\n-\\r\\x85\\u2028\\u2029"],
  w: ["0-9A-Za-z_", UNICODE_WORD],
};

/** Reads a class such as `\d` or `\p{L}` after its backslash; undefined: it is another escape. */
export function readEscapedClass(scanner: Scanner): string | undefined {
  const [letter] = scanner.match(/[dhsvwp]/iy) ?? [];
  if (letter === undefined) return undefined;
  const lower = letter.toLowerCase();
  const [ascii, unicode = ascii] = PREDEFINED[lower] ?? [readProperty(scanner)];
  return `[${letter === lower ? "" : "^"}${scanner.has("U") ? unicode : ascii}]`;
}

function readProperty(scanner: Scanner): string {
  const [, long, short] = scanner.match(/\{([^}]+)\}|([A-Z])/y) ?? [];
  const name = long ?? short;
  if (name === undefined) throw scanner.invalid("\\p lacks a name in braces");
  const members = lookUp(name, scanner);
  if (members !== undefined) return members;
  const remedy = "use a POSIX or java class, a Unicode category or script, or a range";
  throw new UnsupportedPattern(`\\p{${name}}`, remedy);
}

function lookUp(name: string, flags: Flags): string | undefined {
  const [, key, value = ""] = /^(\w+)=(.*)$/.exec(name) ?? [];
  if (key !== undefined) {
    if (/^(sc|script)$/i.test(key)) return script(value);
    return /^(gc|general_category)$/i.test(key) ? property(value, flags) : undefined;
  }
  if (name.startsWith("Is")) {
    const rest = name.slice(2);
    const members = BINARY.get(rest.toUpperCase()) ?? UNICODE_POSIX.get(rest.toUpperCase());
    return anyCase(members, flags) ?? property(rest, flags) ?? script(rest);
  }
  const posix = flags.has("U") ? UNICODE_POSIX.get(name.toUpperCase()) : undefined;
  return anyCase(posix, flags) ?? property(name, flags);
}

function property(name: string, flags: Flags): string | undefined {
  if (!CATEGORY.test(name)) return anyCase(PROPERTIES.get(name), flags);
  return flags.has("i") && /^L[ltu]$/.test(name) ? "\\p{LC}" : `\\p{${name}}`;
}

/** With the flag `i`, a class for one case matches all cases. */
function anyCase(members: string | undefined, flags: Flags): string | undefined {
  if (members === undefined || !flags.has("i")) return members;
  if (members === "a-z" || members === "A-Z") return "A-Za-z";
  const cases = ["\\p{Lowercase}", "\\p{Uppercase}", "\\p{Lt}"];
  return cases.includes(members) ? cases.join("") : members;
}

/** Java ignores the case of the name, and JavaScript does not. */
function script(name: string): string | undefined {
  if (!/^\w+$/.test(name)) return undefined;
  const title = name.toLowerCase().replaceAll(/(?<=^|_)./g, (letter) => letter.toUpperCase());
  try {
    return new RegExp(`\\p{sc=${title}}`, "v").source;
  } catch {
    return undefined;
  }
}
