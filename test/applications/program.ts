// A process of an application. Nothing restarts it, so that a crash fails the test.

import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import { dirname } from "node:path";

const STOP_MS_MAX = 120_000;

export class Program {
  /** The exit status, signal or error; undefined while it runs. */
  exit: number | string | undefined;
  isExitExpected = false;
  readonly #child: ChildProcess;
  readonly #exited: Promise<void>;

  /** It runs in the folder of `logFile`, and appends its output to that file. */
  constructor([command = "", ...args]: readonly string[], logFile: string) {
    const log = openSync(logFile, "a");
    // Several applications contain the AWS SDK, which would look for instance metadata.
    const env = { ...process.env, AWS_EC2_METADATA_DISABLED: "true" };
    this.#child = spawn(command, args, { cwd: dirname(logFile), env, stdio: ["ignore", log, log] });
    closeSync(log);
    const kill = (): void => void this.#child.kill("SIGKILL");
    process.once("exit", kill);
    this.#exited = new Promise<number | string>((resolve) => {
      this.#child.once("error", (error) => resolve(error.message));
      this.#child.once("exit", (code, signal) => resolve(code ?? `${signal}`));
    }).then((exit) => {
      this.exit = exit;
      process.off("exit", kill);
    });
  }

  async stop(signal: NodeJS.Signals): Promise<void> {
    if (this.exit !== undefined) return;
    this.isExitExpected = true;
    this.#child.kill(signal);
    const timer = setTimeout(() => this.#child.kill("SIGKILL"), STOP_MS_MAX);
    await this.#exited;
    clearTimeout(timer);
  }
}
