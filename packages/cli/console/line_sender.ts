// Sends one record for each line of `produce`, and counts what the brokers have acknowledged.

import { isUtf8 } from "node:buffer";
import { reason } from "@odradek/base";
import type { Producer } from "@odradek/client";
import type { Terminal } from "../terminal.ts";
import { type FixedParts, withFixedParts } from "./fixed_parts.ts";
import type { LineReader } from "./line_reader.ts";

/** Reading pauses at either limit, so that fast input does not accumulate in memory. */
const IN_FLIGHT_RECORDS_MAX = 20_000;
const IN_FLIGHT_BYTES_MAX = 32 * 1024 * 1024;

export interface LineSenderOptions {
  readonly producer: Pick<Producer, "send">;
  readonly reader: LineReader;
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
    const { producer, reader, flags } = this.#options;
    const record = withFixedParts(reader.read(line), flags);
    if (flags.binary !== true) this.#checkEncoding(line);
    const sent = producer.send({ topic: flags.topic, ...record });
    if (flags.sync === true) await sent;
    this.#lines++;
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
      this.#report(error);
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
    if (written < lines) return `Of lines 1 to ${lines}, only ${written} ${outcome}`;
    return `${lines === 1 ? "Line 1" : `Lines 1 to ${lines}`} ${outcome}`;
  }

  #checkEncoding(line: Buffer): void {
    if (this.#hasWarnedOfEncoding || isUtf8(line)) return;
    this.#hasWarnedOfEncoding = true;
    this.#options.terminal.remark(
      `Line ${this.#lines + 1} is not valid UTF-8: such lines are sent byte for byte; ` +
        "if consumers expect UTF-8, convert the input first",
      "warning",
    );
  }

  #report(error: unknown): void {
    this.#failures++;
    const problem = `Cannot send to topic ${this.#options.flags.topic}: ${reason(error)}`;
    if (!this.#reported.has(problem)) this.#options.terminal.remark(problem, "bad");
    this.#reported.add(problem);
  }
}
