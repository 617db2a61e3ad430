// Asks the user. The question goes to standard error, so that results stay clean; the
// answer is one line of standard input.

import { Writable } from "node:stream";
import { readLines } from "./console/lines.ts";
import { Failure } from "./failure.ts";

/** What `Questions` needs of standard input. */
export interface AnswerStream extends NodeJS.ReadableStream {
  readonly isTTY?: boolean;
}

export interface QuestionOptions {
  /** The answer is not shown while it is typed. */
  readonly isHidden?: boolean;
}

export class Questions {
  readonly #input: AnswerStream;
  readonly #show: (text: string) => void;
  /** One for all questions: a pipe may bring several answers at once. */
  #lines: AsyncIterator<string> | undefined;

  constructor(input: AnswerStream, show: (text: string) => void) {
    this.#input = input;
    this.#show = show;
  }

  /** The answer; undefined if the input has ended. */
  async ask(question: string, { isHidden = false }: QuestionOptions): Promise<string | undefined> {
    if (this.#input.isTTY === true) return await this.#typed(question, isHidden);
    this.#show(question);
    this.#lines ??= readLines(this.#input as AsyncIterable<Uint8Array>)[Symbol.asyncIterator]();
    const { value, done } = await this.#lines.next();
    if (!question.endsWith("\n")) this.#show("\n");
    return done === true ? undefined : value;
  }

  async #typed(question: string, isHidden: boolean): Promise<string | undefined> {
    const { createInterface } = await import("node:readline");
    const lines = createInterface({
      input: this.#input,
      // With `terminal`, this module echoes what is typed, not the terminal itself.
      ...(isHidden ? { output: new Writable({ write: (_, __, done) => done() }) } : {}),
      terminal: isHidden,
      historySize: 0,
    });
    // Only now: what is typed at once is not shown either.
    this.#show(question);
    const answer = await new Promise<string | undefined>((resolve) => {
      lines.once("line", resolve);
      lines.once("close", () => resolve(undefined));
      // A terminal that echoes nothing does not turn Ctrl-C into a signal either.
      lines.once("SIGINT", () => {
        lines.close();
        this.#show("\n");
        process.kill(process.pid, "SIGINT");
      });
    });
    lines.close();
    if (isHidden) this.#show("\n");
    // readline has already replaced invalid bytes, which would change a password.
    if (answer?.includes("\uFFFD")) {
      throw new Failure("What you typed is not valid UTF-8; set the terminal to UTF-8");
    }
    return answer;
  }
}
