// A terminal in memory: what a command has written, and what is typed at it.

import { readLines } from "../console/lines.ts";
import { type Look, type Paint, paintHead, plain } from "../looks.ts";
import { type Lines, marking, printable } from "../printable.ts";
import type { Terminal } from "../terminal.ts";

export class MemoryTerminal implements Terminal {
  readonly remarks: string[] = [];
  readonly notices: string[] = [];
  /** All that `status` has shown. */
  readonly statuses: string[] = [];
  readonly seesStatus: boolean;
  readonly isOutputSeen: boolean;
  readonly inputBytes: number | undefined = undefined;
  readonly environment: Record<string, string | undefined> = {};
  readonly isInputTyped: boolean;
  readonly input: AsyncIterable<Uint8Array>;
  /** All that was asked. */
  readonly questions: string[] = [];
  readonly paint: Paint;
  readonly #answers: AsyncGenerator<string>;
  readonly #interruption = new AbortController();
  readonly #parts: Uint8Array[] = [];

  constructor(
    input = "",
    { paint = plain, seesStatus = false, isOutputSeen = false, isInputTyped = false }: {
      readonly paint?: Paint;
      readonly seesStatus?: boolean;
      readonly isOutputSeen?: boolean;
      readonly isInputTyped?: boolean;
    } = {},
  ) {
    this.paint = marking(paint);
    this.seesStatus = seesStatus;
    this.isOutputSeen = isOutputSeen;
    this.isInputTyped = isInputTyped;
    this.input = oneChunk(new TextEncoder().encode(input));
    this.#answers = readLines(this.input);
  }

  /** All results so far. */
  get output(): string {
    return Buffer.concat(this.#parts).toString();
  }

  print(lines: Lines): void {
    this.write(`${printable(lines)}\n`);
  }

  write(content: string | Uint8Array): void {
    this.#parts.push(typeof content === "string" ? new TextEncoder().encode(content) : content);
  }

  remark(lines: Lines, look?: Look): void {
    this.remarks.push(printable(look === undefined ? lines : paintHead(this.paint, look, lines)));
  }

  notice(line: string): void {
    this.notices.push(printable(line));
  }

  status(line: string): void {
    this.statuses.push(line);
  }

  async ask(question: Lines): Promise<string | undefined> {
    this.questions.push(printable(question));
    const { value, done } = await this.#answers.next();
    return done === true ? undefined : value;
  }

  flush(): Promise<void> {
    return Promise.resolve();
  }

  interruption(): AbortSignal {
    return this.#interruption.signal;
  }

  /** Simulates Ctrl-C. */
  interrupt(): void {
    this.#interruption.abort();
  }

  outliveReader(): void {
    // Here nobody reads while it runs.
  }
}

async function* oneChunk(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield await Promise.resolve(bytes);
}
