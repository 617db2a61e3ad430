// The JSON reader of all commands. Every error names the file, the line, the field and its value:
//   Cannot use "plan.json", line 4: partitions[2].partition is "two"; expected an integer

import { Fault } from "@odradek/base";
import { PARTITION_FILE_BYTES_MAX } from "@odradek/base/texts/size_limits";
import { nearest } from "@odradek/metadata/configs/nearest";
import { problemOfTopicName } from "@odradek/metadata/topic_names";
import { LARGE_INPUT_REMEDY } from "@odradek/operations/input_limits";
import { readText } from "../flags/text_file.ts";
import type { Terminal } from "../terminal.ts";
import { excerpt } from "./excerpt.ts";
import { type JsonPath, lineAndColumn, scanJson } from "./json_syntax.ts";
import { hasMoreValues } from "./memory.ts";

interface JsonSource {
  readonly file: string;
  readonly text: string;
  /** The names of the fields that the command has looked for, at any depth. */
  readonly known: Set<string>;
}

const WARNINGS_MAX = 5;
/** A plan with log directories for 250,000 partitions, which is the limit of a request. */
const VALUES_MAX = 3_000_000;

/** Matches wherever a number might have a fraction or an exponent. */
const MAY_HAVE_FRACTION = /\d[.eE][\d+-]+\s*[,\]}]/;

/** The root of a file. Throws Fault "configuration" if it is unreadable, too large, or not JSON. */
export async function readJson(file: string): Promise<JsonValue> {
  const text = await readText(file, PARTITION_FILE_BYTES_MAX);
  try {
    scanJson(text);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw new Fault("configuration", `Cannot read "${file}" as JSON: ${error.message}`);
  }
  if (hasMoreValues(text, VALUES_MAX)) {
    const problem = `it exceeds the limit of ${VALUES_MAX} values; ${LARGE_INPUT_REMEDY}`;
    throw new Fault("configuration", `Cannot use "${file}": ${problem}`);
  }
  // A reviver makes parsing several times slower, and hardly any file needs it.
  const value: unknown = JSON.parse(text, MAY_HAVE_FRACTION.test(text) ? onlyExact : undefined);
  return new JsonValue({ file, text, known: new Set(["version"]) }, [], value);
}

/** 1.23457E+11 is an integer to `JSON.parse`, but whatever wrote it has dropped digits. */
function onlyExact(_key: string, value: unknown, context?: { readonly source?: string }): unknown {
  const isExact = typeof value !== "number" || /^-?\d+(\.0+)?$/.test(context?.source ?? "");
  return isExact ? value : Number.NaN;
}

function nameOf(path: JsonPath): string {
  const parts = path.map((key) => (typeof key === "number" ? `[${key}]` : `.${key}`));
  return parts.join("").replace(/^\./, "") || "the document";
}

/** A value in a file, or a missing field. Accessors throw Fault "configuration" for other types. */
export class JsonValue {
  readonly #source: JsonSource;
  readonly #path: JsonPath;
  readonly #value: unknown;

  constructor(source: JsonSource, path: JsonPath, value: unknown) {
    this.#source = source;
    this.#path = path;
    this.#value = value;
  }

  /** Undefined if the field is missing or null. */
  get optional(): JsonValue | undefined {
    return this.#value === undefined || this.#value === null ? undefined : this;
  }

  /** Such as `partitions[2].topic`. */
  get name(): string {
    return nameOf(this.#path);
  }

  field(key: string): JsonValue {
    const value = this.#value;
    if (typeof value !== "object" || value === null || Array.isArray(value)) {
      this.reject(`an object with the field "${key}"`);
    }
    this.#source.known.add(key);
    const found = Object.hasOwn(value, key) ? (value as Record<string, unknown>)[key] : undefined;
    return new JsonValue(this.#source, [...this.#path, key], found);
  }

  /** Reads each entry of an array. */
  map<T>(read: (entry: JsonValue) => T): T[] {
    if (!Array.isArray(this.#value)) this.reject("an array");
    return this.#value.map((one, i) => read(new JsonValue(this.#source, [...this.#path, i], one)));
  }

  string(): string {
    return typeof this.#value === "string" ? this.#value : this.reject("a string");
  }

  topicName(): string {
    const value = this.#value;
    if (typeof value === "string" && problemOfTopicName(value) === undefined) return value;
    return this.reject("a topic name: a string of 1 to 249 ASCII letters, digits, '.', '_' or '-'");
  }

  integer({ min = Number.MIN_SAFE_INTEGER }: { readonly min?: number } = {}): number {
    const value = this.#value;
    if (typeof value === "string") this.reject("an integer without quotes");
    if (typeof value !== "number") this.reject("an integer");
    if (Number.isNaN(value)) this.reject("an integer with all its digits, without an exponent");
    if (value < min) this.reject(`an integer of at least ${min}`);
    if (value > Number.MAX_SAFE_INTEGER) this.reject(`at most ${Number.MAX_SAFE_INTEGER}`);
    return value;
  }

  /**
   * Throws Fault for a repeated or misspelt field within this value, and warns about other unknown
   * ones, such as the comments of planning tools. Call it after reading all fields.
   */
  checkUnreadFields(terminal: Pick<Terminal, "remark">): void {
    const { file, text, known } = this.#source;
    const own = this.#path;
    const isKnown = (key: string | number): boolean => typeof key === "number" || known.has(key);
    // By depth, the fields of the object that is being scanned. A parent follows its children.
    const seen: Set<string>[] = [];
    let count = 0;
    scanJson(text, (path, start) => {
      seen[path.length + 1]?.clear();
      const key = path.at(-1);
      if (typeof key !== "string" || !own.every((one, i) => one === path[i])) return;
      const siblings = seen[path.length] ?? new Set();
      seen[path.length] = siblings;
      const isRepeated = siblings.has(key);
      if (isKnown(key)) siblings.add(key);
      if (isKnown(key) && !isRepeated) return;
      if (!path.slice(0, -1).every(isKnown)) return;
      const meant = isRepeated ? undefined : nearest(key, known);
      if (!isRepeated && meant === undefined && ++count > WARNINGS_MAX) return;
      const where = `In "${file}", line ${lineAndColumn(text, start)[0]}`;
      const field = `${where}: ${excerpt(nameOf(path))}`;
      if (isRepeated || meant !== undefined) {
        const problem = isRepeated ? "repeated; keep one value" : `unknown; did you mean ${meant}?`;
        throw new Fault("configuration", `${field} is ${problem}`);
      }
      terminal.remark(`${field} is unknown and ignored`, "warning");
    });
    if (count <= WARNINGS_MAX) return;
    terminal.remark(`In "${file}", ${count - WARNINGS_MAX} more fields are ignored`, "warning");
  }

  /** Throws, with the value as the file has it. `expected` follows the word "expected". */
  reject(expected: string): never {
    const { file, text } = this.#source;
    const isMissing = this.#value === undefined;
    const [start, end] = this.#find(isMissing ? this.#path.slice(0, -1) : this.#path);
    const written = text.slice(start, Math.min(end, start + 1000)).replaceAll(/[\r\n]\s*/g, " ");
    const shown = isMissing ? `missing from ${excerpt(written)}` : excerpt(written);
    const [line] = lineAndColumn(text, start);
    const problem = `${this.name} is ${shown}; expected ${expected}`;
    throw new Fault("configuration", `Cannot use "${file}", line ${line}: ${problem}`);
  }

  /** For duplicate keys the last one wins, as in `JSON.parse`. */
  #find(wanted: JsonPath): readonly [start: number, end: number] {
    let found: readonly [number, number] = [0, 0];
    scanJson(this.#source.text, (path, start, end) => {
      const isSame = path.length === wanted.length && path.every((key, i) => key === wanted[i]);
      if (isSame) found = [start, end];
    });
    return found;
  }
}
