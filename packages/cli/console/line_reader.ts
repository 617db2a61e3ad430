// A line as a record: headers, key and value in this order, each if it is wanted, with what stands
// between them. As Kafka's console producer reads them.

import { isUtf8 } from "node:buffer";
import { JavaPattern } from "@odradek/base/patterns/java/java_pattern";
import { PatternError } from "@odradek/base/patterns/pattern_error";
import type { ProducerRecord } from "@odradek/client";
import { exceedsLimit, LARGE_INPUT_REMEDY } from "@odradek/operations/input_limits";
import { Failure } from "../failure.ts";
import { excerpt } from "../input/excerpt.ts";

export interface LineReaderOptions {
  readonly parseKey: boolean;
  readonly parseHeaders: boolean;
  readonly keySeparator: string;
  /** Between the headers and what follows. */
  readonly headersDelimiter: string;
  /** Between headers: a regular expression in Java's syntax. */
  readonly headersSeparator: string;
  readonly headersKeySeparator: string;
  /** What stands for null. */
  readonly nullMarker: string | undefined;
  /** A line without a separator is a value without a key. */
  readonly ignoreError: boolean;
}

/** From the properties of `--reader-property`. Failure if two of them cannot stand together. */
export function lineReaderOptions(properties: ReadonlyMap<string, string>): LineReaderOptions {
  const flag = (name: string): boolean => properties.get(name)?.trim().toLowerCase() === "true";
  const options = {
    parseKey: flag("parse.key"),
    parseHeaders: flag("parse.headers"),
    keySeparator: properties.get("key.separator") ?? "\t",
    headersDelimiter: properties.get("headers.delimiter") ?? "\t",
    headersSeparator: properties.get("headers.separator") ?? ",",
    headersKeySeparator: properties.get("headers.key.separator") ?? ":",
    nullMarker: properties.get("null.marker"),
    ignoreError: flag("ignore.error"),
  };
  checkSeparators(options);
  if (options.parseHeaders) headersPattern(options);
  return options;
}

function headersPattern({ headersSeparator }: LineReaderOptions): JavaPattern {
  try {
    return new JavaPattern(headersSeparator);
  } catch (error) {
    if (!(error instanceof PatternError)) throw error;
    const problem = `headers.separator ${headersSeparator} is an invalid regex`;
    throw new Failure(`${problem}: ${error.message}`);
  }
}

function checkSeparators(options: LineReaderOptions): void {
  const { keySeparator, headersDelimiter, headersSeparator, headersKeySeparator } = options;
  const pairs: [string, string, string, string | undefined][] = [
    ["headers.delimiter", "headers.separator", headersDelimiter, headersSeparator],
    ["headers.delimiter", "headers.key.separator", headersDelimiter, headersKeySeparator],
    ["headers.separator", "headers.key.separator", headersSeparator, headersKeySeparator],
    ["null.marker", "key.separator", keySeparator, options.nullMarker],
    ["null.marker", "headers.separator", headersSeparator, options.nullMarker],
    ["null.marker", "headers.delimiter", headersDelimiter, options.nullMarker],
    ["null.marker", "headers.key.separator", headersKeySeparator, options.nullMarker],
  ];
  for (const [one, other, value, otherValue] of pairs) {
    if (value === otherValue) throw new Failure(`${one} and ${other} may not be equal`);
  }
}

type Header = NonNullable<ProducerRecord["headers"]>[number];

/** More than an excerpt shows. */
const SHOWN_BYTES = 1024;
const HEADERS_MAX = 250_000;

/** Splits lines as bytes, so that keys and values need not be text. */
export class LineReader {
  readonly #options: LineReaderOptions;
  readonly #nullMarker: Buffer | undefined;
  #headersPattern: JavaPattern | undefined;
  readonly #headersDelimiter: Buffer;
  readonly #keySeparator: Buffer;
  #lineNumber = 0;

  constructor(options: LineReaderOptions) {
    this.#options = options;
    const { nullMarker } = options;
    this.#nullMarker = nullMarker === undefined ? undefined : Buffer.from(nullMarker);
    this.#headersDelimiter = Buffer.from(options.headersDelimiter);
    this.#keySeparator = Buffer.from(options.keySeparator);
  }

  /** Throws Failure, with the line number, for a missing separator or headers that are not text. */
  read(line: Buffer): Omit<ProducerRecord, "topic"> {
    this.#lineNumber++;
    const { parseKey, parseHeaders } = this.#options;
    const [headers, afterHeaders] = parseHeaders
      ? this.#cut(line, this.#headersDelimiter, { name: "headers delimiter", line })
      : [null, line];
    const [key, value] = parseKey
      ? this.#cut(afterHeaders, this.#keySeparator, { name: "key separator", line })
      : [null, afterHeaders];
    return {
      key,
      value: this.#orNull(value),
      headers: headers === null ? [] : this.#splitHeaders(this.#headersText(headers)),
    };
  }

  #cut(
    bytes: Buffer,
    separator: Buffer,
    what: { readonly name: string; readonly line: Buffer },
  ): [Buffer | null, Buffer] {
    const at = bytes.indexOf(separator);
    if (at >= 0) {
      const rest = bytes.subarray(at + separator.length);
      return [this.#orNull(bytes.subarray(0, at)), rest];
    }
    if (this.#options.ignoreError) return [null, bytes];
    const shown = excerpt(what.line.toString("utf8", 0, SHOWN_BYTES));
    const hint = what.line.length === 0 ? " (the line is blank; remove it)" : "";
    const where = `on line number ${this.#lineNumber}: '${shown}'`;
    throw new Failure(`No ${what.name} found ${where}${hint}`);
  }

  #orNull(bytes: Buffer): Buffer | null {
    return this.#nullMarker?.equals(bytes) === true ? null : bytes;
  }

  #headersText(bytes: Buffer): string {
    if (isUtf8(bytes)) return bytes.toString();
    const problem = `The headers on line number ${this.#lineNumber} are not valid UTF-8`;
    throw new Failure(`${problem}; convert the input to UTF-8`);
  }

  #splitHeaders(text: string): Header[] {
    const { headersKeySeparator } = this.#options;
    const isLong = exceedsLimit(text.length, HEADERS_MAX);
    if (isLong && text.split(headersKeySeparator, HEADERS_MAX + 2).length > HEADERS_MAX + 1) {
      const problem = `Line ${this.#lineNumber} exceeds the limit of ${HEADERS_MAX} headers`;
      throw new Failure(`${problem}; ${LARGE_INPUT_REMEDY}`);
    }
    this.#headersPattern ??= headersPattern(this.#options);
    return this.#headersPattern.split(text).map((pair) => this.#header(pair));
  }

  #header(pair: string): Header {
    const { headersKeySeparator, ignoreError, nullMarker } = this.#options;
    const at = pair.indexOf(headersKeySeparator);
    if (at < 0) {
      if (ignoreError) return { key: pair, value: null };
      const where = `in pair '${excerpt(pair)}' on line number ${this.#lineNumber}`;
      throw new Failure(`No header key separator found ${where}`);
    }
    const key = pair.slice(0, at);
    if (this.#isNull(key)) {
      const why = "as they can't be null";
      throw new Failure(
        `Header keys should not be equal to the null marker '${nullMarker}' ${why}`,
      );
    }
    const value = pair.slice(at + headersKeySeparator.length);
    return { key, value: this.#isNull(value) ? null : value };
  }

  #isNull(text: string): boolean {
    return text === this.#options.nullMarker;
  }
}
