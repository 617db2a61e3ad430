// BullMQ and Redis, as the baseline of the queue's benchmark. BullMQ is installed into the cache.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { mkdir, writeFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { join } from "node:path";
import { CACHE } from "../../harness/folders.ts";
import { freePort, LOOPBACK } from "../../harness/ports.ts";
import { runCommand } from "../../harness/run_command.ts";

export const BULLMQ_VERSION = "6.9.14";
const FOLDER = join(CACHE, `bullmq-${BULLMQ_VERSION}`);

interface Options {
  readonly connection: { readonly host: string; readonly port: number };
  readonly concurrency?: number;
  readonly defaultJobOptions?: { readonly removeOnComplete: boolean };
}

/** The part of BullMQ's API that the benchmark uses. */
export interface BullMq {
  readonly Queue: new (
    name: string,
    options: Options,
  ) => {
    add(name: string, data: unknown): Promise<unknown>;
    addBulk(jobs: readonly { name: string; data: unknown }[]): Promise<unknown>;
    close(): Promise<void>;
  };
  readonly Worker: new (
    name: string,
    handler: (job: { readonly data: never }) => Promise<void>,
    options: Options,
  ) => unknown;
}

export async function installBullMq(): Promise<void> {
  if (existsSync(join(FOLDER, "package-lock.json"))) return;
  await mkdir(FOLDER, { recursive: true });
  await writeFile(join(FOLDER, "package.json"), "{}\n");
  await runCommand("npm", ["install", `bullmq@${BULLMQ_VERSION}`, "ioredis"], { cwd: FOLDER });
}

export function loadBullMq(): BullMq {
  return createRequire(join(FOLDER, "package.json"))("bullmq") as BullMq;
}

export interface Redis extends AsyncDisposable {
  readonly pid: number;
  readonly port: number;
  readonly version: string;
}

/** Starts the `redis-server` on the PATH, with its defaults apart from `args`. */
export async function startRedis(folder: string, args: readonly string[]): Promise<Redis> {
  const port = await freePort();
  await mkdir(folder);
  const own = ["--bind", LOOPBACK, "--port", `${port}`, "--dir", folder];
  const child = spawn("redis-server", [...own, ...args], { stdio: ["ignore", "pipe", "inherit"] });
  const closed = once(child, "close");
  let output = "";
  const ready = new Promise<void>((resolve) =>
    child.stdout.on("data", (data) => (output += data).includes("Ready to accept") && resolve()),
  );
  const exited = closed.then(() => Promise.reject(new Error(`Redis has exited: ${output}`)));
  await Promise.race([ready, exited]);
  return {
    port,
    pid: child.pid as number,
    version: /version=([\d.]+)/.exec(output)?.[1] ?? "of unknown version",
    async [Symbol.asyncDispose](): Promise<void> {
      child.kill("SIGKILL");
      await closed;
    },
  };
}
