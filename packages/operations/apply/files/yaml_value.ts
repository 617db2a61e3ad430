// YAML documents as trees whose values know their line. Scalars stay strings until a field asks for
// a type, so that `007`, `no` and 9223372036854775807 keep their spelling.

import { Fault } from "@odradek/base";
import { onOneLine } from "@odradek/base/texts/one_line";
import { excessText, SENT_BYTES_MAX } from "@odradek/base/texts/size_limits";
import { normalized, similarName } from "@odradek/client/options/similar_name";

export type YamlContent = string | null | readonly YamlValue[] | ReadonlyMap<string, YamlValue>;

const QUOTED_LENGTH_MAX = 60;
/** Values in which a typing error can turn a password into a string or a key. */
const MAY_BE_SECRET = new Set(["the document", "users", "an entry of users", "data", "stringData"]);

/** Every method throws Fault "configuration", with the file and line, for an unexpected value. */
export class YamlValue {
  /** The part of `origin` that all values of a file share. */
  readonly source: string;
  readonly line: number;
  /** The key of this value, for messages. */
  readonly name: string;
  readonly content: YamlContent;
  /** Whether it is a scalar without quotes. */
  readonly isPlain: boolean;

  constructor(fields: Pick<YamlValue, "source" | "line" | "name" | "content" | "isPlain">) {
    this.source = fields.source;
    this.line = fields.line;
    this.name = fields.name;
    this.content = fields.content;
    this.isPlain = fields.isPlain;
  }

  /** Such as `"topics.yaml", line 4`. */
  get origin(): string {
    return this.source + this.line;
  }

  with(content: YamlContent): YamlValue {
    return new YamlValue({ ...this, content });
  }

  fail(problem: string): never {
    throw invalidAt(this.origin, problem);
  }

  /** A string that fits into a request. */
  string(): string {
    if (typeof this.content !== "string") return this.#expected("a string");
    const bytes = Buffer.byteLength(this.content);
    if (bytes <= SENT_BYTES_MAX) return this.content;
    return this.fail(`${this.name} is too long: ${excessText(bytes, SENT_BYTES_MAX)}`);
  }

  nonEmptyString(): string {
    return this.string() || this.fail(`${this.name} is empty`);
  }

  integer(min: number, max: number): number {
    const value = this.#matches(/^\d+$/) ? Number(this.content) : Number.NaN;
    return value >= min && value <= max
      ? value
      : this.#expected(`an integer from ${min} to ${max}`);
  }

  positiveNumber(): number {
    const value = this.#matches(/^[\d.]+(e\+?\d+)?$/i) ? Number(this.content) : Number.NaN;
    return value > 0 && Number.isFinite(value) ? value : this.#expected("a positive number");
  }

  /** The choice that the value names. Case and separators do not matter. */
  oneOf<T extends string>(choices: readonly T[], spell = (choice: T): string => choice): T {
    const given = typeof this.content === "string" ? normalized(this.content) : undefined;
    const found = choices.find((choice) => normalized(choice) === given);
    return found ?? this.#expected(`one of ${choices.map(spell).join(", ")}`);
  }

  list(): readonly YamlValue[] {
    return Array.isArray(this.content) ? this.content : this.#expected("a list");
  }

  /** The entries of a list that must not be empty. A single value counts as a list of one. */
  oneOrMore(): readonly YamlValue[] {
    if (!Array.isArray(this.content)) return [this];
    return this.content.length > 0 ? this.content : this.fail(`${this.name} is empty`);
  }

  mapping(): ReadonlyMap<string, YamlValue> {
    return this.content instanceof Map ? this.content : this.#expected("a mapping");
  }

  /** The values of a mapping that has no other keys than `known`. */
  fields<K extends string>(known: readonly K[]): Partial<Record<K, YamlValue>> {
    for (const [key, value] of this.mapping()) {
      if (known.includes(key as K)) continue;
      const similar = similarName(key, known);
      const remedy = similar === undefined ? `expected ${known.join(", ")}` : `use ${similar}`;
      const isHidden = this.name === "an entry of users" && similar === undefined;
      value.fail(`unknown field${isHidden ? "" : ` ${quoted(key)}`}; ${remedy}`);
    }
    return Object.fromEntries(this.mapping()) as Partial<Record<K, YamlValue>>;
  }

  /** The value of a key; undefined if it is absent or null. */
  optional(key: string): YamlValue | undefined {
    const value = this.mapping().get(key);
    return value?.content === null ? undefined : value;
  }

  required(key: string): YamlValue {
    return this.mapping().get(key) ?? this.fail(`${this.name} has no ${key}`);
  }

  #matches(pattern: RegExp): boolean {
    return typeof this.content === "string" && pattern.test(this.content);
  }

  #expected(what: string): never {
    const isHidden = typeof this.content === "string" && MAY_BE_SECRET.has(this.name);
    return this.fail(
      `${this.name} is ${isHidden ? "a string" : shown(this.content)}; expected ${what}`,
    );
  }
}

export function invalidAt(origin: string, problem: string): Fault {
  return new Fault("configuration", `Cannot use ${origin}: ${problem}`);
}

function shown(content: YamlContent): string {
  if (content === null) return "empty";
  if (typeof content === "string") return quoted(content);
  return Array.isArray(content) ? "a list" : "a mapping";
}

export function quoted(text: string): string {
  const rest = text.length > QUOTED_LENGTH_MAX ? "…" : "";
  return `"${onOneLine(text.slice(0, QUOTED_LENGTH_MAX))}${rest}"`;
}
