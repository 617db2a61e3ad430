// Hides what looks like a secret in text without a grammar, such as logs and messages, including
// fragments of properties, JSON, YAML, JAAS and command lines. It keeps JSON valid and takes linear
// time. Patterns cannot be complete: configuration is parsed instead (see ../redaction/).

/** What stands in place of a secret. */
export const HIDDEN = "<hidden>";

export function redact(text: string): string {
  return withoutTokens(withoutValues(withoutPrivateKeys(text)));
}

/** Whether a setting, a variable or a field of this name holds a secret. */
export function isSecretName(name: string): boolean {
  const [found] = name.matchAll(new RegExp(`(${WORDS})$`, "gi"));
  return found !== undefined && isWhole(name, found.index, name.length);
}

const WORDS =
  "passwords?|passwd|passphrase|secret|credentials?|jaas[._-]?config|hmac|authorization|" +
  "user[._-]info|cookie|token|salt|pass|pwd|key";
/** These also end other words: donkey, basalt. */
const SHORT = /^(token|salt|pass|pwd|key)$/i;
const BEFORE_SHORT = /(api|access|secret|private|master|shared|encryption|auth|session)$/i;
/** What Kubernetes calls keys are names of labels. */
const PUBLIC = /(topology|public[._-]?)$/i;

const QUOTE = `\\\\*["']`;
const IS = `[ \\t]*(?:=>|[:=])[ \\t]*`;
/** A name that ends in a secret word, and all up to its value. */
const NAMED = new RegExp(`(${WORDS})(${QUOTE})?${IS}`, "gi");
/** Settings as fields of their own: `"name": "SSL_PASSWORD", "value": "…"`. */
const PAIRED = new RegExp(
  `(?:name|key)(?:${QUOTE})?${IS}(?:${QUOTE})?[\\w.$-]{0,200}?(?:${WORDS})(?:${QUOTE})?` +
    `(?:,|\\\\n|\\s){0,80}(${QUOTE})?value(?:${QUOTE})?${IS}`,
  "gi",
);
/** The users of a JAAS entry: `user_alice="…"`. */
const USERS = new RegExp(`\\buser_[\\w.@-]{1,200}(?:${QUOTE})?[ \\t]*=[ \\t]*`, "g");
const FLAGS = new RegExp(`--[\\w-]{0,60}(?:${WORDS})(?:"[ \\t]*,\\s*(?=")|[ \\t]+(?!-))`, "gi");
/** The flags of keytool and OpenSSL: `-storepass secret`. */
const SHORT_FLAGS = /(?<![\w-])-[a-z]{0,12}pass(?:word|in|out)?(?:"[ \t]*,\s*(?=")|[ \t]+)/g;
/** A property with whitespace as its separator, and a YAML value on the line after its name. */
const DETACHED = new RegExp(
  `^[ \\t]{0,80}[\\w.-]{1,200}\\.(?:${WORDS})[ \\t]+(?=[^\\s=:])|` +
    `(?:${WORDS}):[ \\t]*\\r?\\n[ \\t]+(?=\\S)(?!- |"?[\\w./-]{1,200}"?:(?:\\s|$))`,
  "gim",
);

function withoutValues(text: string): string {
  let hidden = hideAfter(text, DETACHED, () => ({ isJson: false, place: "line" }));
  for (const pattern of [PAIRED, USERS, FLAGS, SHORT_FLAGS]) {
    hidden = hideAfter(hidden, pattern, (_, { 0: all, 1: quote }) => ({
      isJson: quote?.endsWith(`"`) === true,
      place: all.includes("\n") ? "line" : "inline",
    }));
  }
  return hideAfter(hidden, NAMED, (whole, { index, 0: all, 1: word = "", 2: quote }) => {
    if (!isWhole(whole, index, index + word.length)) return undefined;
    const isJson = quote?.endsWith(`"`) === true;
    const place = quote === undefined ? placeOf(whole, index) : "inline";
    const isField = place === "inline" && all.trimEnd().endsWith(":") && isAfterField(whole, index);
    return { isJson, place: isField ? "field" : place };
  });
}

function isWhole(text: string, from: number, to: number): boolean {
  const word = text.slice(from, to);
  const before = text.slice(Math.max(0, from - 12), from);
  if (PUBLIC.test(before)) return false;
  if (!SHORT.test(word) || !/[a-z]$/i.test(before)) return true;
  return (/[a-z]$/.test(before) && /^[A-Z]/.test(word)) || BEFORE_SHORT.test(before);
}

/** Where a plain value ends depends on where its name begins. */
type Place =
  /** A line of the text: the value is the rest of it. */
  | "line"
  /** A line within a string, or the begin of one. */
  | "string"
  /** A field between others, as in YAML: `{ password: a b, c: d }`. */
  | "field"
  | "inline";

interface Naming {
  /** The name is in quotation marks, so that a value without them ends as JSON says. */
  readonly isJson: boolean;
  readonly place: Place;
}

/** Hides what follows each match. `namingOf` tells of a match; undefined: it is none. */
function hideAfter(
  text: string,
  pattern: RegExp,
  namingOf: (text: string, found: RegExpExecArray) => Naming | undefined,
): string {
  const parts: string[] = [];
  let copied = 0;
  const search = new RegExp(pattern);
  for (let found = search.exec(text); found !== null; found = search.exec(text)) {
    const start = search.lastIndex;
    const naming = namingOf(text, found);
    if (naming === undefined) continue;
    const { from, to, shown = HIDDEN } = valueAt(text, start, naming);
    if (to <= from || NO_SECRET.test(text.slice(from, Math.min(to, from + 300)))) continue;
    parts.push(text.slice(copied, from), shown);
    copied = to;
    search.lastIndex = Math.max(to, start);
  }
  return copied === 0 ? text : parts.join("") + text.slice(copied);
}

/** A reference names the source of a secret. A default, as in `${NAME:-secret}`, is the secret. */
const NO_SECRET =
  /^\s*(null|true|false|<hidden>|\[hidden\]|\$\{[\w.]+(:[\w/][^}\s]*)?\}|\$\([\w.]+\))?,?\s*$/;

function placeOf(text: string, index: number): Place {
  let at = index;
  while (at > 0 && /[\w.$/-]/.test(text[at - 1] ?? "")) at--;
  const isEscapedLine = text[at - 1] === "\\" && /[nr]/.test(text[at] ?? "");
  if (isEscapedLine) return "string";
  const before = text.slice(Math.max(0, at - 40), at);
  if (
    /(^|\n)[ \t]*(#+[ \t]*|-[ \t]+|export[ \t]+)?$/.test(before) &&
    (at < 40 || /\n/.test(before))
  ) {
    return "line";
  }
  return /(["']|\\[nr])[ \t]*$/.test(before) ? "string" : "inline";
}

function isAfterField(text: string, index: number): boolean {
  return /[{,][ \t]*[\w.$-]*$/.test(text.slice(Math.max(0, index - 100), index));
}

interface Value {
  readonly from: number;
  readonly to: number;
  readonly shown?: string;
}

const OPENING = /\\*["']/y;
const QUOTED_END = /["'][ \t]*[,;\]}]*[ \t]*(#.*)?$/my;
const STRUCTURE = /[{[&*]/;
const JSON_VALUE = /[^\s,}\]]*/y;
const INLINE_VALUE = /(?:[^\s"\\]|\\[^"nrt])*/y;
/** More than a word, if that does not end the field. */
const FIELD_VALUE = /(?:[^\s"\\]|\\[^"nrt])*(?:(?<=[^\s,}])[ \t]+(?:[^\s,}"\\]|\\[^"nrt])+)*/y;
const STRING_VALUE = /(?:[^"\\\n]|\\[^nr])*/y;
const VALUES = { string: STRING_VALUE, field: FIELD_VALUE, inline: INLINE_VALUE } as const;
/** The end of a string that has nothing after the name: `"no key: ", "next": …`. */
const STRING_END = /\\*"(?:[ \t]*,[ \t]*\\*"[\w.$-]+\\*"[ \t]*:|[\]}]+(?:[,\s]|$)|[ \t]*$)/my;

function valueAt(text: string, start: number, { isJson, place }: Naming): Value {
  const quote = matchAt(OPENING, text, start);
  if (quote !== "") {
    if (!isJson && matchAt(STRING_END, text, start) !== "") return { from: start, to: start };
    const from = start + quote.length;
    const to = endOfQuoted(text, from, quote);
    // In properties a quotation mark is a character like any other.
    const isWholeValue = place !== "line" || matchAt(QUOTED_END, text, to) !== "";
    return isWholeValue ? { from, to } : { from: start, to: endOfLines(text, start) };
  }
  if (isJson) {
    if (STRUCTURE.test(text[start] ?? "")) return { from: start, to: start };
    const to = start + matchAt(JSON_VALUE, text, start).length;
    return { from: start, to, shown: `"${HIDDEN}"` };
  }
  if (place === "line") return { from: start, to: endOfLines(text, start) };
  return { from: start, to: start + matchAt(VALUES[place], text, start).length };
}

/** A string that is broken off, or goes on after so much, is hidden up to the end of its line. */
const QUOTED_MAX = 64 * 1024;

function endOfQuoted(text: string, from: number, quote: string): number {
  const sign = quote.at(-1) ?? "";
  const depth = quote.length - 1;
  const end = Math.min(text.length, from + QUOTED_MAX);
  let backslashes = 0;
  for (let at = from; at < end; at++) {
    const next = text[at];
    if (next === "\\") {
      backslashes++;
      continue;
    }
    // Each string within a string doubles the backslashes before its marks, and adds one.
    const isEnd = next === sign && backslashes % (2 * (depth + 1)) === depth;
    // YAML doubles an apostrophe.
    if (isEnd && sign === "'" && text[at + 1] === "'") at++;
    else if (isEnd) return at - depth;
    backslashes = 0;
  }
  return lineEnd(text, from);
}

/** With the lines that go on: after a backslash in properties, and indented in YAML. */
function endOfLines(text: string, start: number): number {
  const begin = text.lastIndexOf("\n", start - 1) + 1;
  const indent = indentOf(text, begin);
  const isYaml = /:[ \t]*$/.test(text.slice(begin, start).slice(-20));
  let end = lineEnd(text, start);
  while (end < text.length) {
    const isLong = text[end - 1] === "\\" || text.slice(end - 2, end) === "\\\r";
    const next = end + 1;
    const isDeeper = isYaml && indentOf(text, next) > indent;
    if ((!isLong && !isDeeper) || end === start) break;
    end = lineEnd(text, next);
  }
  return end;
}

/** A list's dash counts, since its item begins after it. */
function indentOf(text: string, begin: number): number {
  return matchAt(/[ \t]*(?:-[ \t]+)?/y, text, begin).length;
}

function lineEnd(text: string, from: number): number {
  const end = text.indexOf("\n", from);
  return end < 0 ? text.length : end;
}

function matchAt(pattern: RegExp, text: string, at: number): string {
  pattern.lastIndex = at;
  return pattern.exec(text)?.[0] ?? "";
}

const PEM = /-----BEGIN ([A-Z0-9 ]{0,40}PRIVATE KEY)-----[\w+/=\s\\:,.-]*/g;
/** The rest of a key whose begin was cut off, as in a log that keeps its last lines. */
const PEM_REST = /^[\w+/=\s\\]{0,20000}-----END [A-Z0-9 ]{0,40}PRIVATE KEY-----/;
/** Base64 of a PEM text that is no certificate and no public key. */
const ENCODED_PEM = /LS0tLS1CRUdJTiB(?!D|QVUJ)[\w+/=-]*/g;

function withoutPrivateKeys(text: string): string {
  return text
    .replace(PEM, (whole, kind: string) => {
      const last = `-----END ${kind}-----`;
      const end = whole.indexOf(last);
      return HIDDEN + (end < 0 ? "" : whole.slice(end + last.length));
    })
    .replace(PEM_REST, HIDDEN)
    .replace(ENCODED_PEM, HIDDEN);
}

const LOGIN_OF_URL = /:\/\/([^\s/@:"'\\]*):([^\s/"'\\]+)@/g;
const BEARER = /\b(Bearer|Basic)[ \t]+[\w.~+/=-]{8,}/gi;
const SIGNED = /\beyJ[\w-]{8,}\.[\w-]+\.[\w-]*/g;
/** Tokens of public services, which begin all of theirs alike. */
const KNOWN = new RegExp(
  "\\b(?:AKIA[0-9A-Z]{16}|gh[pousr]_\\w{20,}|github_pat_\\w{20,}|glpat-[\\w-]{16,}|" +
    "xox[abprs]-[\\w-]{10,})",
  "g",
);

function withoutTokens(text: string): string {
  return text
    .replace(LOGIN_OF_URL, (_, user: string) => `://${user}:${HIDDEN}@`)
    .replace(BEARER, (_, scheme: string) => `${scheme} ${HIDDEN}`)
    .replace(SIGNED, HIDDEN)
    .replace(KNOWN, HIDDEN);
}
