// Runs jobs in a temporary clone, so that each result belongs to exactly one commit.

import { appendFile, chmod, mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { reason } from "@odradek/base";
import { temporaryFolder } from "../../../test/harness/folders.ts";
import { DEFAULT_VERSION } from "../../../test/harness/java/kafka.ts";
import { runCommand } from "../../../test/harness/run_command.ts";
import { assignmentsOf, type Job } from "../../tasks/jobs.ts";
import { runInGroup } from "../../tasks/process_group.ts";

export interface RunOptions {
  readonly args: readonly string[];
  readonly logPath: string;
  readonly signal: AbortSignal;
}

/** The limit of the scheduled workflow. */
const TIMEOUT_MS = 300 * 60_000;
/** The pods of a local Kubernetes cannot see /tmp. */
const PARENT_FOLDER = "/var/tmp";
const NO_DOCKER = "unix:///nonexistent/docker.sock";
const BUILD_IMAGE = ["docker", "build", "--network", "host", "--tag", "odradek", "."] as const;
/** These variables could make a job test other code, or less. */
const UNSET = /^(ODRADEK_|KAFKA_|NODE_OPTIONS$|NODE_COMPILE_CACHE$|DOCKER_CONTEXT$)|_SEEDS$/;
const KEPT = ["ODRADEK_TEST_IMAGE", "ODRADEK_TEST_KUBERNETES"];

export class Clone implements AsyncDisposable {
  readonly #folder: string;
  readonly #commit: string;

  private constructor(folder: string, commit: string) {
    this.#folder = folder;
    this.#commit = commit;
  }

  static async create(repository: string, commit: string, signal: AbortSignal): Promise<Clone> {
    await using cleanup = new AsyncDisposableStack();
    const folder = await mkdtemp(join(PARENT_FOLDER, "odradek-qualify-"));
    const clone = cleanup.use(new Clone(folder, commit));
    // Some jobs start a node as another user.
    await chmod(folder, 0o755);
    await runCommand("git", ["clone", "--quiet", "--no-checkout", repository, folder]);
    await clone.#reset();
    // Listing the tasks installs the dependencies. If that fails, no job has failed.
    await runCommand(process.execPath, ["scripts/run.ts"], { cwd: folder, signal });
    cleanup.move();
    return clone;
  }

  /** Returns why the job failed. A failed or interrupted job keeps its temporary files. */
  async run(job: Job, { args, ...run }: RunOptions): Promise<string | undefined> {
    await this.#reset();
    const temporary = await temporaryFolder("job");
    await chmod(temporary, 0o1777);
    const usesDocker = job.needs.includes("Docker");
    const env = { ...environmentOf(job), TMPDIR: temporary };
    const options = { ...run, cwd: this.#folder, env, timeoutMs: TIMEOUT_MS };
    // Compose would use an image of any earlier commit.
    const failure =
      (usesDocker ? await runInGroup(BUILD_IMAGE, options) : undefined) ??
      (await runInGroup([process.execPath, "scripts/run.ts", ...args], options));
    if (failure === undefined) await remove(temporary);
    else await appendFile(run.logPath, `${failure}; its files are in ${temporary}\n`);
    return failure;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return remove(this.#folder);
  }

  /** Some jobs rewrite fixtures or build packages, which the next job must not see. */
  async #reset(): Promise<void> {
    const cwd = this.#folder;
    await runCommand("git", ["checkout", "--quiet", "--force", "--detach", this.#commit], { cwd });
    const installed = ["--exclude=/node_modules", "--exclude=/*/*/node_modules"];
    await runCommand("git", ["clean", "-dfxq", ...installed], { cwd });
    await remove(join(cwd, "dist"));
  }
}

function environmentOf(job: Job): NodeJS.ProcessEnv {
  const { env } = process;
  const unset = Object.keys(env).filter((name) => UNSET.test(name) && !KEPT.includes(name));
  return {
    ...Object.fromEntries(unset.map((name) => [name, undefined])),
    // Makes an unexpected skip fail.
    CI: "true",
    DOCKER_HOST: job.needs.includes("Docker") ? env["ODRADEK_TEST_DOCKER_HOST"] : NO_DOCKER,
    // Without it, some comparisons measure Odradek alone.
    KAFKA_VERSION: job.needs.includes("Kafka") ? DEFAULT_VERSION : undefined,
    ...assignmentsOf(job),
  };
}

/** A folder that remains, for example with a mount in it, must not cost the result of a job. */
async function remove(folder: string): Promise<void> {
  await rm(folder, { recursive: true, force: true, maxRetries: 10 }).catch((error: unknown) => {
    console.error(`Cannot delete ${folder}: ${reason(error)}`);
  });
}
