// Writes numbered lines at a steady rate, and finds them all again.

import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { promisify } from "node:util";
import * as assert from "uvu/assert";

const LINES_PER_SECOND = 200;

export interface NumberedWriterOptions {
  readonly topic: string;
  /** What runs the commands of `odradek`, and its first arguments. */
  readonly odradek: readonly string[];
  readonly cwd?: string;
}

/** The command `produce` fails if a record is not acknowledged. */
export class NumberedWriter {
  readonly #options: NumberedWriterOptions;
  #written = 0;
  #child: ChildProcess | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(options: NumberedWriterOptions) {
    this.#options = options;
  }

  get written(): number {
    return this.#written;
  }

  /** `at`: flags that say where the cluster is. */
  begin(at: readonly string[]): void {
    const {
      topic,
      odradek: [program = "", ...first],
      cwd,
    } = this.#options;
    const args = [...first, "produce", "--topic", topic, "--request-required-acks", "all", ...at];
    const child = spawn(program, args, { cwd, stdio: ["pipe", "ignore", "inherit"] });
    // Its exit status says that it has ended early.
    child.stdin.on("error", () => undefined);
    this.#child = child;
    this.#timer = setInterval(() => {
      for (let i = 0; i < LINES_PER_SECOND / 10; i++) child.stdin.write(`${this.#written++}\n`);
    }, 100);
  }

  async end(): Promise<void> {
    clearInterval(this.#timer);
    this.#child?.stdin?.end();
    const child = this.#child as ChildProcess;
    const code = child.exitCode ?? child.signalCode ?? (await once(child, "exit"))[0];
    assert.is(code, 0, "every record is acknowledged");
  }

  /** Ends whatever becomes of the records. */
  kill(): void {
    clearInterval(this.#timer);
    this.#child?.kill("SIGKILL");
  }

  /** Throws if a number is missing, or there twice. */
  async check(at: readonly string[]): Promise<void> {
    const {
      topic,
      odradek: [program = "", ...first],
      cwd,
    } = this.#options;
    const most = ["--max-messages", `${this.#written}`, "--timeout-ms", "30000"];
    const args = [...first, "consume", "--topic", topic, "--from-beginning", ...most, ...at];
    const { stdout } = await promisify(execFile)(program, args, { cwd, maxBuffer: 2 ** 28 });
    const numbers = stdout
      .split("\n")
      .filter((line) => /^\d+$/.test(line))
      .map(Number);
    assert.equal(
      numbers.sort((a, b) => a - b),
      Array.from({ length: this.#written }, (_, i) => i),
    );
  }
}
