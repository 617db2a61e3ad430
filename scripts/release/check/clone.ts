// Runs tasks in a temporary clone, so that all results belong to exactly one commit.

import { appendFile, chmod, rm } from "node:fs/promises";
import { join } from "node:path";
import { reason } from "@odradek/base";
import { temporaryFolder } from "../../../test/harness/folders.ts";
import { runCommand } from "../../../test/harness/run_command.ts";
import { type GroupOptions, runInGroup } from "../../tasks/process_group.ts";

export type RunOptions = Pick<GroupOptions, "logPath" | "timeoutMs" | "signal">;

/** These variables could make a task test other code, or less. */
const UNSET = /^(ODRADEK_|KAFKA_|NODE_OPTIONS$|NODE_COMPILE_CACHE$|DOCKER_CONTEXT$)|_SEEDS$/;

export class Clone implements AsyncDisposable {
  readonly #folder: string;
  readonly #commit: string;

  private constructor(folder: string, commit: string) {
    this.#folder = folder;
    this.#commit = commit;
  }

  static async create(repository: string, commit: string, signal: AbortSignal): Promise<Clone> {
    await using cleanup = new AsyncDisposableStack();
    const folder = await temporaryFolder("release");
    const clone = cleanup.use(new Clone(folder, commit));
    // Some tasks start a node as another user.
    await chmod(folder, 0o755);
    await runCommand("git", ["clone", "--quiet", "--no-checkout", repository, folder]);
    await clone.#reset();
    // Listing the tasks installs the dependencies.
    await runCommand(process.execPath, ["scripts/run.ts"], { cwd: folder, signal });
    cleanup.move();
    return clone;
  }

  /** Returns why the task failed. A failed or interrupted task keeps its temporary files. */
  async run(args: readonly string[], run: RunOptions): Promise<string | undefined> {
    await this.#reset();
    const temporary = await temporaryFolder("step");
    await chmod(temporary, 0o1777);
    const options = { ...run, cwd: this.#folder, env: { ...environment(), TMPDIR: temporary } };
    const failure = await runInGroup([process.execPath, "scripts/run.ts", ...args], options);
    if (failure === undefined) await remove(temporary);
    else await appendFile(run.logPath, `${failure}; its files are in ${temporary}\n`);
    return failure;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return remove(this.#folder);
  }

  /** Some tasks rewrite fixtures or build packages, which the next one must not see. */
  async #reset(): Promise<void> {
    const cwd = this.#folder;
    await runCommand("git", ["checkout", "--quiet", "--force", "--detach", this.#commit], { cwd });
    const installed = ["--exclude=/node_modules", "--exclude=/*/*/node_modules"];
    await runCommand("git", ["clean", "-dfxq", ...installed], { cwd });
    await remove(join(cwd, "dist"));
  }
}

function environment(): NodeJS.ProcessEnv {
  const unset = Object.keys(process.env).filter((name) => UNSET.test(name));
  return {
    ...Object.fromEntries(unset.map((name) => [name, undefined])),
    // Makes an unexpected skip fail.
    CI: "true",
    // `odradek report` would query the machine's Docker daemon.
    DOCKER_HOST: "unix:///nonexistent/docker.sock",
  };
}

/** A folder that remains, for example with a mount in it, must not cost the result of a task. */
async function remove(folder: string): Promise<void> {
  await rm(folder, { recursive: true, force: true, maxRetries: 10 }).catch((error: unknown) => {
    console.error(`Cannot delete ${folder}: ${reason(error)}`);
  });
}
