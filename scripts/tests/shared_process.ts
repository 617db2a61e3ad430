// A process for suites that need none of their own, seen from outside.

import { type ChildProcess, spawn } from "node:child_process";
import { join } from "node:path";
import { root } from "../checks/sources.ts";
import { cpuMsOf, cpuMsOfExitedChild } from "./cpu_time.ts";
import { TEST_FLAGS } from "./node_flags.ts";
import { count, NO_MORE, type Outcome, SUITE_ENDED, SUITE_MS_MAX } from "./outcome.ts";

/** Modules stay loaded: so many suites later, a new process is the smaller one. */
const SUITES_MAX = 100;
/** What suites leave behind may keep the process for so long. */
const END_MS_MAX = 30_000;

export class SharedProcess {
  readonly #child: ChildProcess;
  readonly #paths: string[] = [];
  readonly #output = { stdout: "", stderr: "" };
  readonly #closed: Promise<number | null>;
  #suiteEnded: () => void = () => {};
  #isOver = false;
  #hasFailed = false;
  #finalCpuMs: number | undefined;
  #reportedCpuMs = 0;
  /** Then that suite has failed, and no other. */
  #hasDiedInSuite = false;

  /** `flags`: further flags for Node.js. */
  constructor(flags: readonly string[] = []) {
    const args = [...TEST_FLAGS, ...flags, join(root, "scripts/tests/shared_suites.ts")];
    this.#child = spawn(process.execPath, args, {
      cwd: root,
      stdio: ["pipe", "pipe", "pipe", "ipc"],
    });
    // It can die before it reads what it is sent: its end tells that.
    this.#child.on("error", () => {});
    for (const name of ["stdout", "stderr"] as const) {
      this.#child[name]?.setEncoding("utf8").on("data", (chunk: string) => {
        this.#output[name] += chunk;
        const { stdout, stderr } = this.#output;
        if (stdout.endsWith(SUITE_ENDED) && stderr.endsWith(SUITE_ENDED)) this.#suiteEnded();
      });
    }
    this.#child.once("exit", () => (this.#finalCpuMs = cpuMsOfExitedChild()));
    this.#closed = new Promise((resolve) => {
      this.#child.once("close", (code) => {
        this.#isOver = true;
        resolve(code);
      });
    });
  }

  /** Whether the next suite needs a new process. */
  get isSpent(): boolean {
    return this.#isOver || this.#hasFailed || this.#paths.length >= SUITES_MAX;
  }

  async run(path: string): Promise<Outcome> {
    const started = performance.now();
    this.#paths.push(path);
    this.#hasDiedInSuite = true;
    const ended = new Promise<number>((resolve) => {
      this.#suiteEnded = () => {
        this.#hasDiedInSuite = false;
        resolve(0);
      };
    });
    this.#child.send(path);
    const code = await this.#within(SUITE_MS_MAX, Promise.race([ended, this.#closed]));
    const { output, cpuMs } = this.#take();
    const counts = count(path, output, code);
    this.#hasFailed ||= counts.failed > 0;
    return { path, ...counts, output, cpuMs, ms: performance.now() - started };
  }

  /**
   * Resolves with a failure if the process does not end by itself, or not well: a suite has left
   * something behind.
   */
  async end(msMax: number = END_MS_MAX): Promise<Outcome | undefined> {
    const started = performance.now();
    if (!this.#isOver) this.#child.send(NO_MORE);
    const code = await this.#within(msMax, this.#closed);
    if (this.#hasDiedInSuite || code === 0) return undefined;
    const path = `what was left behind by one of ${this.#paths.join(" ")}`;
    const ms = performance.now() - started;
    return { path, passed: 0, failed: 1, skipped: 0, ...this.#take(), ms };
  }

  async #within(ms: number, end: Promise<number | null>): Promise<number | null> {
    const timer = setTimeout(() => {
      this.#output.stderr += `\nstopped after ${ms / 1000} s`;
      this.#child.kill("SIGUSR2");
      setTimeout(() => this.#child.kill("SIGKILL"), END_MS_MAX).unref();
    }, ms);
    const code = await end;
    clearTimeout(timer);
    return code;
  }

  #take(): Pick<Outcome, "output" | "cpuMs"> {
    const { stdout, stderr } = this.#output;
    this.#output.stdout = this.#output.stderr = "";
    const cpuMs = (this.#finalCpuMs ?? cpuMsOf(this.#child.pid)) - this.#reportedCpuMs;
    this.#reportedCpuMs += cpuMs;
    return { output: `${stdout}${stderr}`.replaceAll(SUITE_ENDED, ""), cpuMs };
  }
}
