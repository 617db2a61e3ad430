// Sends one record for each line of `produce`, and counts what the brokers have acknowledged.

import { isUtf8 } from "node:buffer";
import type { Producer, ProducerRecord } from "@odradek/client";
import { Failure } from "../failure.ts";
import type { Terminal } from "../terminal.ts";
import { type FixedParts, withFixedParts } from "./fixed_parts.ts";
import type { LineReader } from "./line_reader.ts";
import { sendFailure } from "./send_failure.ts";

/** Reading pauses at either limit, so that fast input does not accumulate in memory. */
const IN_FLIGHT_RECORDS_MAX = 20_000;
const IN_FLIGHT_BYTES_MAX = 32 * 1024 * 1024;
/** Failed lines whose numbers are kept, and the ranges of them that a message lists. */
const FAILED_LINES_MAX = 100_000;
const LISTED_RANGES_MAX = 100;

export type LineRecord = Omit<ProducerRecord, "topic">;

export interface LineSenderOptions {
  readonly producer: Pick<Producer, "send">;
  readonly reader: Pick<LineReader, "read">;
  /** Encodes the key and value with their schemas. Throws Failure. */
  readonly encode?: ((record: LineRecord, lineNumber: number) => LineRecord) | undefined;
  /** `max.request.size`, if it is set. */
  readonly recordBytesMax?: number | undefined;
  readonly terminal: Pick<Terminal, "remark">;
  readonly flags: FixedParts & {
    readonly topic: string;
    readonly sync?: boolean;
    readonly binary?: boolean;
  };
}

export class LineSender {
  readonly #options: LineSenderOptions;
  /** An error that affects one record usually affects all, so each is printed once. */
  readonly #reported = new Set<string>();
  readonly #inFlight = { records: 0, bytes: 0 };
  readonly #failedLines: number[] = [];
  #lines = 0;
  #failures = 0;
  #hasWarnedOfEncoding = false;

  constructor(options: LineSenderOptions) {
    this.#options = options;
  }

  /** Records that could not be written. Final after the producer is flushed. */
  get failures(): number {
    return this.#failures;
  }

  /** Throws Failure for a malformed line; with `--sync`, also if the record is rejected. */
  async send(line: Buffer): Promise<void> {
    const { reader, encode, flags } = this.#options;
    const given = withFixedParts(reader.read(line), flags);
    const record = encode?.(given, this.#lines + 1) ?? given;
    if (flags.binary !== true) this.#checkEncoding(line);
    const sent = this.#write(record);
    if (flags.sync === true) await sent;
    const number = ++this.#lines;
    const inFlight = this.#inFlight;
    const { length } = line;
    inFlight.records++;
    inFlight.bytes += length;
    const settle = (): void => {
      inFlight.records--;
      inFlight.bytes -= length;
    };
    const settled = sent.then(settle, (error: unknown) => {
      settle();
      this.#report(error, number);
    });
    const isFull =
      inFlight.records >= IN_FLIGHT_RECORDS_MAX || inFlight.bytes > IN_FLIGHT_BYTES_MAX;
    if (isFull) await settled;
  }

  /** What was written before the input was abandoned. Call it after the producer is flushed. */
  summary(): string {
    const [lines, written] = [this.#lines, this.#lines - this.#failures];
    if (written === 0) return "Nothing was written";
    const rest = `; line ${lines + 1} and later lines were not`;
    const outcome = `${written === 1 ? "was" : "were"} written${rest}`;
    if (written < lines) {
      return `Of lines 1 to ${lines}, only ${written} ${outcome}. ${this.#failedText()}`;
    }
    return `${lines === 1 ? "Line 1" : `Lines 1 to ${lines}`} ${outcome}`;
  }

  /** The lines to send again after all input was read; empty if all or none were written. */
  partialSummary(): string {
    const written = this.#lines - this.#failures;
    if (written === 0 || this.#failures === 0) return "";
    const others = written === 1 ? "line was" : `${written} lines were`;
    return `${this.#failedText()}. The other ${others} written, so retry only what failed`;
  }

  #write(record: LineRecord): Promise<unknown> {
    const { producer, flags, recordBytesMax } = this.#options;
    if (recordBytesMax !== undefined && sizeOf(record) > recordBytesMax) {
      const problem = `A record is larger than max.request.size=${recordBytesMax}`;
      return Promise.reject(new Failure(`${problem}: raise or remove the property`));
    }
    return producer.send({ topic: flags.topic, ...record });
  }

  #failedText(): string {
    const ranges: { readonly first: number; last: number }[] = [];
    for (const line of this.#failedLines.toSorted((a, b) => a - b)) {
      const range = ranges.at(-1);
      if (range?.last === line - 1) range.last = line;
      else if (ranges.length < LISTED_RANGES_MAX) ranges.push({ first: line, last: line });
    }
    const listed = ranges.map(({ first, last }) => (first === last ? first : `${first}-${last}`));
    const more = ranges.reduce(
      (rest, { first, last }) => rest - (last - first + 1),
      this.#failures,
    );
    const noun = this.#failures === 1 ? "Line" : "Lines";
    return `${noun} ${listed.join(", ")}${more === 0 ? "" : ` and ${more} more`} failed`;
  }

  #checkEncoding(line: Buffer): void {
    // UTF-16 without a byte-order mark can be valid UTF-8, but has NUL bytes.
    if (this.#hasWarnedOfEncoding || (isUtf8(line) && !line.includes(0))) return;
    this.#hasWarnedOfEncoding = true;
    const problem = isUtf8(line) ? "has NUL bytes, as UTF-16 does" : "is not valid UTF-8";
    this.#options.terminal.remark(
      `Line ${this.#lines + 1} ${problem}: such lines are sent byte for byte; ` +
        "if consumers expect UTF-8, convert the input first",
      "warning",
    );
  }

  #report(error: unknown, line: number): void {
    if (++this.#failures <= FAILED_LINES_MAX) this.#failedLines.push(line);
    const problem = sendFailure(this.#options.flags.topic, error);
    if (!this.#reported.has(problem)) this.#options.terminal.remark(problem, "bad");
    this.#reported.add(problem);
  }
}

function sizeOf({ key, value, headers = [] }: LineRecord): number {
  const parts = [key, value, ...headers.flatMap((header) => [header.key, header.value])];
  return parts.reduce((sum: number, part) => sum + Buffer.byteLength(part ?? ""), 0);
}

/** For input in which a blank line is an error: of several in a row, only the first is yielded. */
export async function* withoutTrailingBlanks(lines: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let blank: Buffer | undefined;
  let hasContent = false;
  for await (const line of lines) {
    if (line.every((byte) => byte === 0x20 || byte === 0x09 || byte === 0x0d)) {
      blank ??= Buffer.from(line);
      continue;
    }
    if (blank !== undefined) yield blank;
    blank = undefined;
    hasContent = true;
    yield line;
  }
  // Input that is only blank usually comes from an unset variable, so it stays an error.
  if (blank !== undefined && !hasContent) yield blank;
}
