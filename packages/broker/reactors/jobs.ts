// The worker threads for the background jobs of a node. The main thread owns them, so their number
// does not depend on the reactors. They start on demand and exit when idle. No job waits for one of
// another directory, whose disk may hang.
//
// | lane     | jobs                           | threads                                          |
// |----------|--------------------------------|--------------------------------------------------|
// | recovery | opening and recovering logs    | `threadsMax` per directory                       |
// | paced    | scrubbing                      | one per directory, which interleaves its jobs    |
// | long     | compaction, rebuilding indexes | one per job; the callers limit the jobs          |

import { fileURLToPath } from "node:url";
import { type Jobs, moduleBeside } from "@odradek/base";
import { DirectoryOperations } from "@odradek/log/watch/directory_operations";
import type { Piscina } from "piscina";
import { type JobBatch, jobClient } from "./jobs/client.ts";
import type { JobOutcome, Order } from "./job_worker.ts";

export interface PooledJobs extends Jobs {
  readonly hasThreads: boolean;
  /** Runs the jobs of another thread's `jobClient`. */
  runBatch(batch: JobBatch): Promise<readonly JobOutcome[]>;
  /** Waits for the jobs in progress, except in hung directories. */
  close(): Promise<void>;
}

export interface PooledJobsOptions {
  readonly threadsMax: number;
  /** The heap limit of each thread. Beyond it, its jobs fail. Default: that of Node.js. */
  readonly heapBytes?: number;
  /** Resolves when the node has memory for another background thread. Default: it always has. */
  readonly untilThreadFits?: () => Promise<void>;
}

interface PoolLimits {
  readonly threadsMax: number;
  readonly jobsPerThread: number;
  /** Whether its threads have a lower priority than the reactors. */
  readonly isBackground: boolean;
}

/** Frequent collections free the buffers that a job has read. */
const YOUNG_MB = 6;
const INITIAL_IDLE_MS = 5000;
/** The longest delay of a timer, about 25 days. */
const IDLE_MS_MAX = 2 ** 31 - 1;
const UNLIMITED = Number.MAX_SAFE_INTEGER;

export function pooledJobs(options: PooledJobsOptions): PooledJobs {
  const { threadsMax } = options;
  const limits: Record<JobBatch["lane"], PoolLimits> = {
    recovery: { threadsMax, jobsPerThread: 1, isBackground: false },
    paced: { threadsMax: 1, jobsPerThread: UNLIMITED, isBackground: true },
    long: { threadsMax: UNLIMITED, jobsPerThread: 1, isBackground: true },
  };
  const pools = new Map<string, Pool>();
  const runBatch = ({ lane, orders }: JobBatch): Promise<readonly JobOutcome[]> => {
    const key = lane === "long" ? lane : `${lane} ${orders[0]?.watched?.path}`;
    return pools.getOrInsertComputed(key, () => new Pool(limits[lane], options)).run(orders);
  };
  return {
    ...jobClient([], runBatch),
    runBatch,
    get hasThreads() {
      return [...pools.values()].some(({ hasThreads }) => hasThreads);
    },
    async close() {
      await Promise.all([...pools.values()].map((pool) => pool.close()));
    },
  };
}

class Pool {
  readonly #threadsMax: number;
  readonly #heapBytes: number | undefined;
  readonly #untilThreadFits: PooledJobsOptions["untilThreadFits"];
  readonly #starting: Promise<Piscina>;
  readonly #inFlight = new Set<readonly Order[]>();
  #started: Piscina | undefined;
  #isClosed = false;

  constructor(limits: PoolLimits, { heapBytes, untilThreadFits }: PooledJobsOptions) {
    this.#untilThreadFits = limits.isBackground ? untilThreadFits : undefined;
    this.#threadsMax = limits.threadsMax;
    this.#heapBytes = heapBytes;
    this.#starting = this.#start(limits, heapBytes);
  }

  get hasThreads(): boolean {
    return (this.#started?.threads.length ?? 0) > 0;
  }

  async run(orders: readonly Order[]): Promise<readonly JobOutcome[]> {
    const pool = await this.#starting;
    const needsThread = pool.threads.length < Math.min(this.#threadsMax, this.#inFlight.size + 1);
    if (needsThread) await this.#untilThreadFits?.();
    if (this.#isClosed) throw new Error(`Cannot start ${orders[0]?.name}: the node is stopping`);
    this.#inFlight.add(orders);
    // Piscina would start a thread for every job that arrives while another thread is starting.
    pool.options.maxThreads = Math.min(this.#threadsMax, this.#inFlight.size);
    try {
      return await pool.run(orders);
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code !== "ERR_WORKER_OUT_OF_MEMORY") throw cause;
      const problem = `Job ${orders[0]?.name} exceeded its heap limit of ${this.#heapBytes} bytes`;
      throw new Error(`${problem}; give the node more memory`, { cause });
    } finally {
      this.#inFlight.delete(orders);
    }
  }

  async close(): Promise<void> {
    const pool = await this.#starting;
    this.#isClosed = true;
    const isHung = ({ watched }: Order): boolean =>
      watched !== undefined && new DirectoryOperations(watched).isHung;
    if (![...this.#inFlight].flat().some(isHung)) await pool.close();
  }

  async #start(limits: PoolLimits, heapBytes: number | undefined): Promise<Piscina> {
    const { jobsPerThread, isBackground } = limits;
    const { Piscina } = await import("piscina");
    const pool = new Piscina({
      filename: fileURLToPath(moduleBeside(import.meta.url, "job_worker")),
      name: isBackground ? "runBackgroundJobs" : "runJobs",
      minThreads: 0,
      stricterFIFO: true,
      concurrentTasksPerWorker: jobsPerThread,
      idleTimeout: INITIAL_IDLE_MS,
      resourceLimits: {
        maxYoungGenerationSizeMb: YOUNG_MB,
        ...(heapBytes === undefined ? {} : { maxOldGenerationSizeMb: heapBytes / 2 ** 20 }),
      },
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
