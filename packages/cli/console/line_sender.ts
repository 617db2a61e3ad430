// Sends one record for each line of `produce`, and counts what the brokers have acknowledged.

import { isUtf8 } from "node:buffer";
import {
  type Content,
  type Producer,
  type ProducerRecord,
  SendAllError,
  type Topic,
  type TypedRecord,
} from "@odradek/client";
import { topicOf } from "@odradek/client/producer/sending/outgoing_record";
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
  readonly producer: Pick<Producer, "sendAll" | "flush">;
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

/** The records of one call of `sendAll`. */
interface LineBatch {
  readonly records: LineRecord[];
  /** The line number of each record. */
  readonly numbers: number[];
  bytes: number;
}

export class LineSender {
  readonly #options: LineSenderOptions;
  readonly #topic: Topic<Content, Content>;
  /** An error that affects one record usually affects all, so each is printed once. */
  readonly #reported = new Set<string>();
  readonly #inFlight = { records: 0, bytes: 0, calls: new Set<Promise<void>>() };
  readonly #failedLines: number[] = [];
  #lines = 0;
  #failures = 0;
  #hasWarnedOfEncoding = false;

  constructor(options: LineSenderOptions) {
    this.#options = options;
    this.#topic = topicOf({ topic: options.flags.topic });
  }

  /** Lines that were read. */
  get lines(): number {
    return this.#lines;
  }

  /** Records that could not be written. Final after `flush`. */
  get failures(): number {
    return this.#failures;
  }

  /**
   * Throws Failure for a malformed line, after sending those before it. With `--sync`, it also
   * throws the error of a rejected record.
   */
  async send(lines: Iterable<Buffer>): Promise<void> {
    if (this.#options.flags.sync === true) {
      for (const line of lines) await this.#sendAndWait(line);
      return;
    }
    const batch: LineBatch = { records: [], numbers: [], bytes: 0 };
    try {
      for (const line of lines) this.#add(line, batch);
    } finally {
      await this.#sendBatch(batch);
    }
  }

  /** Resolves when every line so far is written or counted as failed. */
  async flush(): Promise<void> {
    await Promise.all([this.#options.producer.flush(), ...this.#inFlight.calls]);
  }

  /** What was written before the input was abandoned. Call it after `flush`. */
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

  async #sendAndWait(line: Buffer): Promise<void> {
    const record = this.#recordOf(line);
    const failure = this.#sizeFailure(record) ?? (await this.#write([record])).get(0);
    if (failure !== undefined) throw failure;
    this.#lines++;
  }

  #add(line: Buffer, batch: LineBatch): void {
    const record = this.#recordOf(line);
    const number = ++this.#lines;
    const failure = this.#sizeFailure(record);
    if (failure !== undefined) return this.#report(failure, number);
    batch.records.push(record);
    batch.numbers.push(number);
    batch.bytes += line.length;
  }

  /** Waits for the acknowledgements only if too much is in flight. */
  async #sendBatch({ records, numbers, bytes }: LineBatch): Promise<void> {
    if (records.length === 0) return;
    const inFlight = this.#inFlight;
    inFlight.records += numbers.length;
    inFlight.bytes += bytes;
    const settled = this.#write(records).then((failures) => {
      inFlight.records -= numbers.length;
      inFlight.bytes -= bytes;
      inFlight.calls.delete(settled);
      for (const [index, error] of failures) this.#report(error, numbers[index] as number);
    });
    inFlight.calls.add(settled);
    while (inFlight.records >= IN_FLIGHT_RECORDS_MAX || inFlight.bytes > IN_FLIGHT_BYTES_MAX) {
      await inFlight.calls.values().next().value;
    }
  }

  /** Resolves with the error of each failed record, by its index. */
  #write(records: readonly LineRecord[]): Promise<ReadonlyMap<number, unknown>> {
    const count = records.length;
    // The topic of `topicOf` takes a missing value as null, as `send` does.
    const typed = records as readonly TypedRecord<Content, Content>[];
    return this.#options.producer.sendAll(this.#topic, typed).then(
      () => new Map(),
      (error: unknown) =>
        error instanceof SendAllError
          ? error.failures
          : new Map(Array.from({ length: count }, (_, index) => [index, error])),
    );
  }

  #recordOf(line: Buffer): LineRecord {
    const { reader, encode, flags } = this.#options;
    const given = withFixedParts(reader.read(line), flags);
    const record = encode?.(given, this.#lines + 1) ?? given;
    if (flags.binary !== true) this.#checkEncoding(line);
    return record;
  }

  #sizeFailure(record: LineRecord): Failure | undefined {
    const { recordBytesMax } = this.#options;
    if (recordBytesMax === undefined || sizeOf(record) <= recordBytesMax) return undefined;
    const problem = `A record is larger than max.request.size=${recordBytesMax}`;
    return new Failure(`${problem}: raise or remove the property`);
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
export async function* withoutTrailingBlanks(
  input: AsyncIterable<Iterable<Buffer>>,
): AsyncGenerator<Iterable<Buffer>> {
  let blank: Buffer | undefined;
  let hasContent = false;
  function* filtered(lines: Iterable<Buffer>): Generator<Buffer> {
    for (const line of lines) {
      if (line.every((byte) => byte === 0x20 || byte === 0x09 || byte === 0x0d)) {
        blank ??= Buffer.from(line);
        continue;
      }
      if (blank !== undefined) yield blank;
      blank = undefined;
      hasContent = true;
      yield line;
    }
  }
  for await (const lines of input) yield filtered(lines);
  // Input that is only blank usually comes from an unset variable, so it stays an error.
  if (blank !== undefined && !hasContent) yield [blank];
}
