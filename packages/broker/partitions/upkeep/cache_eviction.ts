// Evicts consumed records from the page cache while producers write so fast that the cache could
// not keep them for long anyway. New records then reuse those pages, instead of displacing what
// other partitions have cached and piling up dirty pages.
//
// The log does not know its readers, only the lowest offset that was read lately. A reader that
// pauses can therefore miss the cache. Its first miss suspends the eviction of that partition.

import { type Clock, sleep } from "@odradek/base";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { Slices } from "../../calls/slices.ts";
import type { ReplicaFeature } from "../../replica/feature.ts";
import type { Replica } from "../../replica/replica.ts";

const ENABLE = "odradek.log.cache.eviction.enable";
const THRESHOLD = "odradek.log.cache.eviction.bytes.per.second";

/** The default threshold is the rate that would fill the node's memory in this time. */
const FILL_SECONDS = 300;
const ROUND_MS = 250;
/** A reader keeps its records in the cache if it fetches once in this many rounds. */
const READER_ROUNDS = 4;
export const SUSPENSION_MS = 10 * 60_000;
/** How often, in produced bytes, the configuration and the clock are read at least. */
const CHECK_BYTES_MAX = 8 * 1024 * 1024;
/** The kernel evicts in units of up to this size. */
const RANGE_BYTES_MIN = 2 * 1024 * 1024;
const LOG_INTERVAL_MS = 60 * 60_000;

export interface CacheEvictionOptions {
  readonly clock: Clock;
  readonly config: () => ResolvedConfig;
  /** The memory that the node may use. Undefined: only a configured threshold applies. */
  readonly memoryBytes: number | undefined;
  readonly isUnderReplicated: (partition: Replica) => boolean;
  readonly info: (line: string) => void;
}

export interface CacheEvictionTotals {
  readonly cacheEvictions: number;
  readonly cacheEvictionSuspensions: number;
}

export class CacheEviction implements ReplicaFeature {
  readonly #options: CacheEvictionOptions;
  /** The partitions that were written lately. Undefined while the rate is below the threshold. */
  #written: Map<Replica, Readers> | undefined;
  readonly #history = new WeakMap<Replica, History>();
  /** Produced since `#checkedMs`. */
  #bytes = 0;
  #checkBytes = 0;
  #checkedMs = 0;
  /** A leaky bucket of the bytes above the threshold, in seconds at the threshold: 0 to 2. */
  #excessSeconds = 0;
  #loggedMs = Number.NEGATIVE_INFINITY;
  #evictions = 0;
  #suspensions = 0;
  #running: Promise<void> | undefined;
  readonly #stopping = new AbortController();

  constructor(options: CacheEvictionOptions) {
    this.#options = options;
  }

  get totals(): CacheEvictionTotals {
    return { cacheEvictions: this.#evictions, cacheEvictionSuspensions: this.#suspensions };
  }

  /** Called for each batch of a producer. */
  produced(partition: Replica, sizeBytes: number): void {
    this.#bytes += sizeBytes;
    if (this.#written === undefined) {
      if (this.#bytes >= this.#checkBytes && this.#measure() >= 1) this.#running = this.#run();
    } else if (!this.#written.has(partition)) this.#written.set(partition, new Readers(partition));
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#running;
  }

  /** In bytes per second; 0: eviction is disabled. */
  get #threshold(): number {
    const { config, memoryBytes = 0 } = this.#options;
    if (!config().value(ENABLE)) return 0;
    return config().value(THRESHOLD) ?? Math.floor(memoryBytes / FILL_SECONDS);
  }

  /** Updates and returns `#excessSeconds`. */
  #measure(): number {
    const threshold = this.#stopping.signal.aborted ? 0 : this.#threshold;
    const nowMs = this.#options.clock.monotonic();
    const excess = this.#excessSeconds + this.#bytes / threshold - (nowMs - this.#checkedMs) / 1000;
    this.#excessSeconds = threshold === 0 ? 0 : Math.max(0, Math.min(2, excess));
    this.#checkBytes = Math.min(CHECK_BYTES_MAX, threshold / 4 || CHECK_BYTES_MAX);
    this.#checkedMs = nowMs;
    this.#bytes = 0;
    return this.#excessSeconds;
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopping;
    const written = new Map<Replica, Readers>();
    this.#written = written;
    try {
      do {
        await sleep(this.#options.clock, ROUND_MS, signal);
        const slices = new Slices(this.#options.clock, signal);
        // A copy, because partitions can be added faster than the disk finishes them.
        for (const [partition, readers] of [...written]) {
          signal.throwIfAborted();
          if (partition.isGone || !readers.sample()) written.delete(partition);
          else await this.#evict(partition, readers);
          if (slices.isOverAfterStep) await slices.pause();
        }
      } while (this.#measure() > 0);
    } catch (error) {
      if (error !== signal.reason) throw error;
    } finally {
      this.#written = undefined;
    }
  }

  /** Returns undefined if there is nothing to wait for. */
  #evict(partition: Replica, readers: Readers): Promise<void> | undefined {
    const { slowestOffset: to, keptOffset: from } = readers;
    if (to === undefined) return undefined;
    const nowMs = this.#options.clock.monotonic();
    const history = this.#history.get(partition) ?? { evictedOffset: 0, suspendedUntilMs: 0 };
    this.#history.set(partition, history);
    if (to < history.evictedOffset) {
      history.evictedOffset = 0;
      history.suspendedUntilMs = nowMs + SUSPENSION_MS;
      this.#suspensions++;
    }
    // A follower that is out of sync will need the records, as will a consumer that starts later.
    const isNeeded = this.#options.isUnderReplicated(partition) || !readers.includeConsumer;
    if (from === undefined || from >= to || isNeeded || nowMs < history.suspendedUntilMs) {
      readers.keepFrom(to);
      return undefined;
    }
    if (readers.bytesSinceKept < Math.min(RANGE_BYTES_MIN, this.#checkBytes)) return undefined;
    // Waiting for a sync would hold up the other partitions. A later round takes the range.
    if (!partition.log.isIdle) return undefined;
    readers.keepFrom(to);
    history.evictedOffset = to;
    this.#evictions++;
    this.#logStart(nowMs);
    const isCancelled = (): boolean => partition.isGone || this.#stopping.signal.aborted;
    return partition.log.evict({ from, to, isCancelled });
  }

  #logStart(nowMs: number): void {
    if (nowMs - this.#loggedMs < LOG_INTERVAL_MS) return;
    this.#loggedMs = nowMs;
    this.#options.info(
      `Evicting consumed records from the page cache, because producers write more than ` +
        `${this.#threshold} bytes per second; ${ENABLE}=false disables this`,
    );
  }
}

/** What outlasts a pause of the producers. */
interface History {
  /** The end of the last evicted range. A read below it has missed the cache. */
  evictedOffset: number;
  /** In monotonic ms. */
  suspendedUntilMs: number;
}

interface Sample {
  /** Infinity if nothing was read in the round. */
  readonly lowestRead: number;
  readonly bytesIn: number;
  readonly bytesOut: number;
}

/** The reads of a partition in the last rounds. */
class Readers {
  /** Where the next eviction begins. Undefined until enough rounds are sampled. */
  keptOffset: number | undefined;
  #keptBytesOut = 0;
  readonly #partition: Replica;
  /** Oldest first. The first one is only the baseline of the byte counts. */
  readonly #samples: Sample[] = [];

  constructor(partition: Replica) {
    this.#partition = partition;
    this.sample();
  }

  keepFrom(offset: number): void {
    this.keptOffset = offset;
    this.#keptBytesOut = this.#partition.bytesOut;
  }

  /** The bytes that consumers have fetched since `keepFrom`. */
  get bytesSinceKept(): number {
    return this.#partition.bytesOut - this.#keptBytesOut;
  }

  /** Ends a round. Returns false if the partition was neither written nor consumed in any. */
  sample(): boolean {
    const { log, bytesIn, bytesOut } = this.#partition;
    this.#samples.push({ lowestRead: log.takeLowestRead(), bytesIn, bytesOut });
    if (this.#samples.length <= READER_ROUNDS + 1) return true;
    this.#samples.shift();
    return this.includeConsumer || bytesIn > (this.#samples[0] as Sample).bytesIn;
  }

  /** The lowest offset that any reader has fetched; undefined if that is not known. */
  get slowestOffset(): number | undefined {
    if (this.#samples.length <= READER_ROUNDS) return undefined;
    const offset = Math.min(...this.#samples.slice(1).map(({ lowestRead }) => lowestRead));
    return Number.isFinite(offset) ? offset : undefined;
  }

  /** Whether any of the readers is a consumer, and not a follower. */
  get includeConsumer(): boolean {
    return this.#partition.bytesOut > (this.#samples[0] as Sample).bytesOut;
  }
}
