// One compose project with volumes of its own, beside whatever else runs here from the same file.

import { execFile, spawnSync } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { root } from "../harness/folders.ts";

const run = promisify(execFile);

export interface State {
  readonly Service: string;
  readonly State: string;
  readonly ExitCode: number;
}

export interface ProjectOptions {
  /** From the repository's root. Each changes what the ones before it say. */
  readonly files: readonly string[];
  /** All that have no profile if absent. */
  readonly services?: readonly string[];
  readonly name?: string;
}

export class Project implements AsyncDisposable {
  readonly #options: ProjectOptions;

  constructor(options: ProjectOptions) {
    this.#options = options;
  }

  /** Resolves when all are healthy, with how long that took, ms. */
  async up(): Promise<number> {
    const startedMs = performance.now();
    const { services = [] } = this.#options;
    await this.compose("up", "--detach", "--wait", "--wait-timeout", "180", ...services);
    return performance.now() - startedMs;
  }

  /** Standard output. Rejects with what was said if it fails. */
  async compose(...args: readonly string[]): Promise<string> {
    const { files, name = "odradek-check" } = this.#options;
    const those = files.flatMap((file) => ["--file", file]);
    return await docker("compose", "--project-name", name, ...those, ...args);
  }

  /** Of all its containers, those that have ended too. */
  async states(): Promise<State[]> {
    const lines = (await this.compose("ps", "--all", "--format", "json")).split("\n");
    return lines.filter((line) => line !== "").map((line) => JSON.parse(line) as State);
  }

  /** Containers and volumes go. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.compose("--profile", "*", "down", "--volumes", "--timeout", "45");
  }
}

/** Standard output. Rejects with what was said if it fails. */
export async function docker(...args: readonly string[]): Promise<string> {
  return (await run("docker", args, { cwd: root })).stdout;
}

/** What `npx odradek ARGS` prints, run on the host. */
export function odradek(args: readonly string[], input = ""): string {
  const launcher = join(root, "packages", "cli", "launcher", "odradek.mjs");
  const { status, stdout, stderr } = spawnSync(process.execPath, [launcher, ...args], {
    input,
    encoding: "utf8",
    timeout: 60_000,
  });
  if (status === 0) return stdout;
  throw new Error(`odradek ${args.join(" ")}: exit ${status}\n${stdout}${stderr}`);
}
