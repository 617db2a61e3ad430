// The tokenizer of JAAS, and its syntax errors. Any token may be a part of a password whose quotes
// are wrong, so an error quotes only keywords and punctuation, and gives the kind of other tokens.

export interface JaasToken {
  readonly kind: "word" | "string" | "sign" | "end";
  /** Without quotes and escapes. */
  readonly text: string;
  readonly line: number;
  readonly column: number;
  /** Whether the token follows `=` or touches the token before it, as a part of a value would. */
  readonly mayBeValue: boolean;
}

/** An error in JAAS text. Its message never contains a credential. */
export class JaasSyntax extends SyntaxError {
  override readonly name = "JaasSyntax";

  static at({ line, column }: Pick<JaasToken, "line" | "column">, problem: string): JaasSyntax {
    return new JaasSyntax(`line ${line}, column ${column}: ${problem}`);
  }
}

/** Begins with a letter; Java takes all characters from U+00A0 for letters. */
const WORD = /[A-Za-z_$\u00a0-\uffff][\w$.\-\u00a0-\uffff]*/y;
/** In a file, `*` is a letter too. */
const FILE_WORD = /[A-Za-z_$*\u00a0-\uffff][\w$*.\-\u00a0-\uffff]*/y;
const BLANK = /(?:[\0-\x20]|\/\/[^\n\r]*|\/\*[\s\S]*?\*\/)*/y;
const QUOTED = /"((?:[^"\\\n\r]|\\[^\n\r])*)"|'((?:[^'\\\n\r]|\\[^\n\r])*)'/y;
const LINE_BREAK = /\r\n?|\n/g;
const ESCAPE = /\\([0-3][0-7]{0,2}|[4-7][0-7]?|[\s\S])/g;
const ESCAPED: Readonly<Record<string, string>> = {
  a: "\x07",
  b: "\b",
  f: "\f",
  n: "\n",
  r: "\r",
  t: "\t",
  v: "\v",
};

/** Characters from word processors, which Java would make a part of a user name or password. */
const LOOKALIKES: readonly (readonly [pattern: RegExp, problem: string])[] = [
  [/[\u2018-\u201f\u00ab\u00bb]/, `found a typographic quotation mark; replace it with "`],
  [
    /[\u00a0\u2000-\u200d\u202f\u2060\u3000\ufeff]/,
    "found a non-breaking or invisible space; replace it with a plain space",
  ],
];

const KEYWORD = /^(([\w-]+\.)?Kafka(Server|Client)|Client|Server|(\w+\.)+\w+LoginModule)$/;
const OPTION = /^(username|password|user_[\w.@-]+)$/;

/** A token as an error message may show it. */
export function describeToken({ kind, text, mayBeValue }: JaasToken): string {
  if (kind === "end") return "the end of the text";
  if (kind === "string") return "a quoted string";
  if (kind === "word") {
    return !mayBeValue && (KEYWORD.test(text) || OPTION.test(text)) ? `"${text}"` : "a word";
  }
  if ("{};=,".includes(text)) return `"${text}"`;
  if (mayBeValue || !/[!-/:-~]/.test(text)) return "a character that is allowed only in quotes";
  if (text === "#") return `"#"; JAAS comments are written // … or /* … */`;
  if (text === "\\") return `"\\"; JAAS needs no backslash to continue a line`;
  return `"${text}"`;
}

export class JaasTokens {
  readonly #text: string;
  readonly #word: RegExp;
  #at = 0;
  #line = 1;
  #lineStart = 0;
  #current: JaasToken;

  constructor(text: string, { isFile }: { readonly isFile: boolean }) {
    this.#text = text;
    this.#word = isFile ? FILE_WORD : WORD;
    this.#current = this.#read(undefined);
  }

  /** The next token to be consumed. */
  get current(): JaasToken {
    return this.#current;
  }

  /** Consumes a word or a quoted string. `expected` describes it in the error. */
  word(expected: string): JaasToken {
    const token = this.#current;
    if (token.kind !== "word" && token.kind !== "string") throw this.unexpected(expected);
    this.#current = this.#read(token);
    return token;
  }

  sign(sign: string, expected: string): void {
    if (!this.skip(sign)) throw this.unexpected(expected);
  }

  /** Consumes the sign if it is next, and returns whether it was. */
  skip(sign: string): boolean {
    const token = this.#current;
    if (token.kind !== "sign" || token.text !== sign) return false;
    this.#current = this.#read(token);
    return true;
  }

  unexpected(expected: string): JaasSyntax {
    const token = this.#current;
    return JaasSyntax.at(token, `expected ${expected}, found ${describeToken(token)}`);
  }

  #read(previous: JaasToken | undefined): JaasToken {
    const isSeparated = this.#skipBlanks();
    const followsEquals = previous?.kind === "sign" && previous.text === "=";
    const position = {
      line: this.#line,
      column: this.#at - this.#lineStart + 1,
      mayBeValue: followsEquals || (previous !== undefined && !isSeparated),
    };
    if (this.#at >= this.#text.length) return { kind: "end", text: "", ...position };
    const word = this.#match(this.#word)?.[0];
    if (word !== undefined) {
      const lookalike = LOOKALIKES.find(([pattern]) => pattern.test(word));
      if (lookalike !== undefined) throw JaasSyntax.at(position, lookalike[1]);
      return { kind: "word", text: word, ...position };
    }
    const quoted = this.#match(QUOTED);
    if (quoted !== undefined) {
      return { kind: "string", text: unescaped(quoted[1] ?? quoted[2] ?? ""), ...position };
    }
    const sign = this.#text[this.#at++] ?? "";
    if (sign === `"` || sign === "'") {
      throw JaasSyntax.at(position, `the quotation mark ${sign} is not closed on this line`);
    }
    return { kind: "sign", text: sign, ...position };
  }

  /** Skips whitespace and comments, and returns whether there were any. */
  #skipBlanks(): boolean {
    const start = this.#at;
    const blanks = this.#match(BLANK)?.[0] ?? "";
    for (const { index, 0: lineBreak } of blanks.matchAll(LINE_BREAK)) {
      this.#line++;
      this.#lineStart = start + index + lineBreak.length;
    }
    return blanks !== "";
  }

  #match(pattern: RegExp): RegExpExecArray | undefined {
    pattern.lastIndex = this.#at;
    const found = pattern.exec(this.#text);
    if (found === null) return undefined;
    this.#at = pattern.lastIndex;
    return found;
  }
}

function unescaped(text: string): string {
  return text.replaceAll(ESCAPE, (_, sign: string) => {
    if (/^[0-7]/.test(sign)) return String.fromCharCode(Number.parseInt(sign, 8));
    return ESCAPED[sign] ?? sign;
  });
}
