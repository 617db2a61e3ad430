// Builds and controls the Go program in driver/, whose driver.go describes the commands.

import { type ChildProcessByStdio, spawn } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Readable, Writable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { reason } from "@odradek/base";
import type { Workload } from "@odradek/cli/perf/workload/catalog";
import { cached } from "../../../applications/install.ts";
import { buildGo, FRANZ_GO } from "../../../clients/other_clients.ts";
import type { Counts, Latencies } from "./metrics.ts";
import type { Context, RunWindow } from "./scenario.ts";
import { trackUsage } from "./usage.ts";

export interface DriverConfig {
  readonly topics: readonly string[];
  readonly partitions: number;
  /** Absent for the lag exporter. */
  readonly workload?: Workload;
  readonly backlog?: { readonly topic: string; readonly records: number };
}

/** The load runs this long before each window, so that the window sees a steady state. */
const LEAD_IN_MS = 1000;
/** The clients would retry forever if a broker died. */
const COMMAND_TIMEOUT_MS = 180_000;

/** Returns the executable. Only the first build of a version needs the network. */
export async function buildDriver(): Promise<string> {
  const folder = join(import.meta.dirname, "driver");
  const files = new Set(["driver.go", ...globSync("*.go", { cwd: folder }).sort()]);
  const paths = [...files].map((file) => join(folder, file));
  const key = [FRANZ_GO, ...paths.map((path) => readFileSync(path, "utf8"))];
  try {
    const home = await cached(key, async (into) => void (await buildGo(into, FRANZ_GO, [paths])));
    return join(home, "driver");
  } catch (cause) {
    throw new Error(`Cannot build the driver, which needs Go: ${reason(cause)}`, { cause });
  }
}

/** Resolves when all groups are stable. */
export async function startDriver(context: Context, config: DriverConfig): Promise<RunWindow> {
  const { target, copies, windowSeconds, signal } = context;
  const { rate = Number.POSITIVE_INFINITY, recordBytes = 0 } = config.workload ?? {};
  const targetRate = copies === undefined && Number.isFinite(rate) ? rate : undefined;
  // Without a schedule, a record's latency only shows the size of the producer's buffer.
  const hasLatency = targetRate !== undefined || config.workload === undefined;
  const driver = context.cleanup.use(new DriverProcess(await buildDriver(), context, config));
  await driver.response();
  return async () => {
    await driver.send("start");
    await sleep(Math.min(LEAD_IN_MS, 1000 * windowSeconds), undefined, { signal });
    const [driverUsage, brokerUsage] = [trackUsage([driver.pid]), trackUsage(target.pids)];
    const counts = await driver.send<Counts>("measure");
    const usage = { ...brokerUsage(), driverCpuSeconds: driverUsage().cpuSeconds };
    const latencies = await driver.send<Latencies>("stop");
    return { ...counts, ...usage, targetRate, recordBytes, latencies: hasLatency ? latencies : [] };
  };
}

class DriverProcess implements AsyncDisposable {
  readonly #child: ChildProcessByStdio<Writable, Readable, null>;
  readonly #lines: AsyncIterator<string>;
  readonly #closed: Promise<unknown>;
  readonly #timeoutMs: number;
  #failure: Error | undefined;

  constructor(executable: string, context: Context, config: DriverConfig) {
    const { target, copies, windowSeconds, signal } = context;
    const { servers, security } = target;
    const timing = { windowMs: 1000 * windowSeconds, isSaturating: copies !== undefined };
    const args = [JSON.stringify({ ...config, ...timing, servers, security })];
    this.#timeoutMs = COMMAND_TIMEOUT_MS + timing.windowMs;
    this.#child = spawn(executable, args, { stdio: ["pipe", "pipe", "inherit"], signal });
    this.#child.on("error", (error) => (this.#failure ??= error));
    this.#child.stdin.on("error", (error) => (this.#failure ??= error));
    this.#closed = new Promise((resolve) => this.#child.once("close", resolve));
    this.#lines = createInterface(this.#child.stdout)[Symbol.asyncIterator]();
  }

  get pid(): number {
    return this.#child.pid ?? -1;
  }

  send<T>(command: "start" | "measure" | "stop"): Promise<T> {
    this.#child.stdin.write(`${command}\n`);
    return this.response();
  }

  async response<T>(): Promise<T> {
    using _timer = this.#killAfterTimeout();
    const line = await this.#lines.next();
    if (!line.done) return JSON.parse(line.value);
    throw this.#failure ?? new Error(`The driver exited with status ${await this.#closed}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    using _timer = this.#killAfterTimeout();
    this.#child.stdin.end();
    await this.#closed;
  }

  #killAfterTimeout(): Disposable {
    return setTimeout(() => {
      this.#failure = new Error(`The driver did not respond within ${this.#timeoutMs / 1000} s`);
      this.#child.kill();
    }, this.#timeoutMs);
  }
}
