// A program that is started again whenever it ends, as an operator's supervisor does, until it is
// told to stop.

import { type ChildProcess, spawn } from "node:child_process";
import { createInterface } from "node:readline";

/** How much of its output is kept to diagnose an exit. */
const REMARKS_KEPT = 3000;
const RESTART_MS = 200;
const STOP_MS_MAX = 60_000;

export interface RestartedProgramOptions {
  readonly name: string;
  readonly command: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  readonly take?: (line: string) => void;
}

export class RestartedProgram {
  /** Each unexpected exit, with the last that it said. */
  readonly failures: string[] = [];
  readonly #options: RestartedProgramOptions;
  readonly #killed = new WeakSet<ChildProcess>();
  readonly #killOnExit = (): void => void this.#child.kill("SIGKILL");
  #child: ChildProcess;
  #ended: Promise<void>;
  #isStopping = false;
  #remarks = "";

  constructor(options: RestartedProgramOptions) {
    this.#options = options;
    [this.#child, this.#ended] = this.#start();
    process.once("exit", this.#killOnExit);
  }

  /** The last that it has said. */
  get remarks(): string {
    return this.#remarks;
  }

  get name(): string {
    return this.#options.name;
  }

  /** SIGKILL. It comes back. */
  kill(): void {
    this.#killed.add(this.#child);
    this.#child.kill("SIGKILL");
  }

  signal(signal: "SIGSTOP" | "SIGCONT"): void {
    this.#child.kill(signal);
  }

  /** Stops it permanently. */
  async stop(signal: "SIGTERM" | "SIGKILL" = "SIGTERM"): Promise<void> {
    this.#isStopping = true;
    this.#child.kill(signal);
    const timer = setTimeout(() => this.#child.kill("SIGKILL"), STOP_MS_MAX);
    await this.#ended;
    clearTimeout(timer);
    process.off("exit", this.#killOnExit);
  }

  #start(): [ChildProcess, Promise<void>] {
    const {
      command: [program = "", ...args],
      env = {},
      take,
    } = this.#options;
    const child = spawn(program, args, {
      stdio: ["ignore", "pipe", "pipe"],
      env: { ...process.env, ...env },
    });
    this.#remarks = "";
    const remark = (text: string): void => {
      this.#remarks = `${this.#remarks}${text}`.slice(-REMARKS_KEPT);
    };
    createInterface(child.stdout).on("line", take ?? ((line) => remark(`${line}\n`)));
    child.stderr.on("data", (chunk: Buffer) => remark(chunk.toString()));
    child.once("error", (error) => remark(`${error}`));
    const ended = new Promise<void>((resolve) => {
      child.once("close", (code) => {
        const isExpected = code === 0 || this.#isStopping || this.#killed.has(child);
        if (!isExpected) this.failures.push(`${this.name} ended with ${code}:\n${this.#remarks}`);
        resolve();
        if (!this.#isStopping) setTimeout(() => this.#restart(), RESTART_MS);
      });
    });
    return [child, ended];
  }

  #restart(): void {
    if (!this.#isStopping) [this.#child, this.#ended] = this.#start();
  }
}
