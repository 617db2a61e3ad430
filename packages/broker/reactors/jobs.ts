// Background jobs on a pool of threads (Piscina): recovery scans and the like. The pool starts with
// the first job and goes when it is idle.

import { fileURLToPath } from "node:url";
import { type Job, type Jobs, moduleBeside } from "@odradek/base";
import {
  directoryIndexOf,
  DirectoryOperations,
  type WatchedDirectory,
} from "@odradek/log/watch/directory_operations";
import { directoryOfJob } from "@odradek/log/watch/disk_watch";
import type { Piscina } from "piscina";
import { BriefJobs, thrownBy } from "./brief_jobs.ts";
import type { Order, JobOutcome } from "./job_worker.ts";

export interface PooledJobs extends Jobs {
  /** Whether any are there now. */
  readonly hasThreads: boolean;
  close(): Promise<void>;
}

export interface PooledJobsOptions {
  readonly threadsMax: number;
  /** The directory in which the jobs work. */
  readonly watched?: WatchedDirectory | undefined;
}

const INITIAL_IDLE_MS = 5000;
/** The longest delay of a timer, about 25 days. */
const IDLE_MS_MAX = 2 ** 31 - 1;
/** Whoever asks for long jobs has few under way; each has a thread of its own. */
const LONG_THREADS_MAX = 256;

/** A pool for each directory, so that jobs on a hung disk cannot occupy all threads. */
export function pooledJobsByDirectory(
  directories: readonly WatchedDirectory[],
  threadsMax: number,
): PooledJobs {
  const elsewhere = pooledJobs({ threadsMax });
  const pools = directories.map((watched) => pooledJobs({ threadsMax, watched }));
  const all = [elsewhere, ...pools];
  return {
    get hasThreads() {
      return all.some(({ hasThreads }) => hasThreads);
    },
    run(job, arguments_, signal) {
      const pool = pools[directoryIndexOf(directories, directoryOfJob(arguments_))] ?? elsewhere;
      return pool.run(job, arguments_, signal);
    },
    async close() {
      // A job in a hung directory may never return.
      const isUsable = (index: number): boolean =>
        !new DirectoryOperations(directories[index] as WatchedDirectory).isHung;
      const usable = [elsewhere, ...pools.filter((_, index) => isUsable(index))];
      await Promise.all(usable.map((pool) => pool.close()));
    },
  };
}

export function pooledJobs({ threadsMax, watched }: PooledJobsOptions): PooledJobs {
  const pool = new Pool(threadsMax);
  const long = new Pool(LONG_THREADS_MAX);
  const brief = new BriefJobs({
    runAll: (orders) => pool.run("runBriefJobs", orders) as Promise<readonly JobOutcome[]>,
    afterTurn: (work) => void setImmediate(work),
  });
  return {
    get hasThreads() {
      return pool.hasThreads || long.hasThreads;
    },
    async run<Arguments, Result>(
      { module, name, isBrief, isLong }: Job<Arguments, Result>,
      arguments_: Arguments,
      signal?: AbortSignal,
    ): Promise<Result> {
      // An abort terminates the thread, whose operation would then count as in flight forever.
      const order: Order = { module, name, arguments_, watched: signal ? undefined : watched };
      if (isBrief) return await brief.run(order) as Result;
      const outcome = await (isLong ? long : pool).run("runJob", order, signal) as JobOutcome;
      if ("error" in outcome) throw thrownBy(outcome);
      return outcome.result as Result;
    },
    async close() {
      await Promise.all([pool.close(), long.close()]);
    },
  };
}

/** Most starts need none: it is there from its first job on. */
class Pool {
  readonly #threadsMax: number;
  #starting: Promise<Piscina> | undefined;
  #started: Piscina | undefined;

  constructor(threadsMax: number) {
    this.#threadsMax = threadsMax;
  }

  get hasThreads(): boolean {
    return (this.#started?.threads.length ?? 0) > 0;
  }

  async run(name: string, order: unknown, signal?: AbortSignal): Promise<unknown> {
    this.#starting ??= this.#start();
    const pool = await this.#starting;
    return await pool.run(order, { name, ...(signal && { signal }) });
  }

  async close(): Promise<void> {
    await (await this.#starting)?.close();
  }

  /** Loads the library on first use. */
  async #start(): Promise<Piscina> {
    const { Piscina } = await import("piscina");
    const pool = new Piscina({
      filename: fileURLToPath(moduleBeside(import.meta.url, "job_worker")),
      name: "runJob",
      minThreads: 0,
      maxThreads: this.#threadsMax,
      idleTimeout: INITIAL_IDLE_MS,
      // Its histograms take 360 kB each and are never freed.
      recordTiming: false,
    });
    // koffi never frees the call stacks of a thread that has exited: three mappings or more. A new
    // thread every minute would reach vm.max_map_count in two weeks. Doubling the timeout keeps the
    // number of idle exits logarithmic in the uptime.
    pool.on("workerDestroy", () => {
      pool.options.idleTimeout = Math.min(2 * pool.options.idleTimeout, IDLE_MS_MAX);
    });
    this.#started = pool;
    return pool;
  }
}
