// What one user or client id has used of a quota, in a place of the table in `usage_table.ts`.

import { type RateTerms, SampledRate } from "./sampled_rate.ts";
import { SharedLock } from "./shared_lock.ts";
import { TokenBucket } from "./token_bucket.ts";

/** What a quota limits, as Kafka names it in metrics. */
export const USAGE_KINDS = [
  "Produce",
  "Fetch",
  "Request",
  "ExemptRequest",
  "ControllerMutation",
  "Connection",
  "LeaderReplication",
  "FollowerReplication",
  "AlterLogDirsReplication",
] as const;
export type UsageKind = (typeof USAGE_KINDS)[number];

/** The entity whose usage is measured. Parts that do not apply are empty. */
export interface UsageName {
  readonly kind: UsageKind;
  readonly user: string;
  readonly clientId: string;
}

/** What metrics show of a usage. */
export interface UsageReport extends UsageName {
  readonly perSecond: number;
  /** Below 0: more was changed than the quota allows. */
  readonly tokens: number;
  /** The average throttle time of the client's throttled requests, in ms. */
  readonly throttleMs: number;
}

/** Averages are over the last minute, as those of Kafka's metrics. */
const AVERAGE: RateTerms = { samples: 2, windowMs: 30_000 };
/** Metrics show as many bytes of each name. */
const NAME_BYTES = 256;
export const HASH_WORDS = 4;

// A place has int32s, then the names, then float64s.
/** The lengths of the names follow `NAMES`. */
const [LOCK, KIND, NAMES, HASH] = [0, 1, 2, 4];
const INT_BYTES = (HASH + HASH_WORDS) * Int32Array.BYTES_PER_ELEMENT;
const CELLS_AT = INT_BYTES + 2 * NAME_BYTES;
const [USED_MS, BUCKET] = [0, 1];
const THROTTLES = BUCKET + TokenBucket.CELLS;
const THROTTLED_MS = THROTTLES + SampledRate.cellsOf(AVERAGE);
const RATE = THROTTLED_MS + SampledRate.cellsOf(AVERAGE);

/** Returned instead of a result when the slot belongs to another name by now. */
export const DISPLACED = Symbol("displaced");

export class Usage {
  readonly rate: SampledRate;
  readonly bucket: TokenBucket;
  readonly #throttles: SampledRate;
  readonly #throttledMs: SampledRate;
  readonly #ints: Int32Array<SharedArrayBuffer>;
  readonly #names: Uint8Array<SharedArrayBuffer>;
  readonly #cells: Float64Array<SharedArrayBuffer>;
  readonly #lock: SharedLock;

  /** `ints` begins at the slot, which has `bytesOf(terms)` bytes. */
  constructor(ints: Int32Array<SharedArrayBuffer>, terms: RateTerms) {
    const { buffer, byteOffset: at } = ints;
    const cells = new Float64Array(buffer, at + CELLS_AT, RATE + SampledRate.cellsOf(terms));
    this.#ints = ints;
    this.#names = new Uint8Array(buffer, at + INT_BYTES, 2 * NAME_BYTES);
    this.#cells = cells;
    this.#lock = new SharedLock(ints, LOCK);
    this.bucket = new TokenBucket(cells.subarray(BUCKET));
    this.rate = new SampledRate(terms, cells.subarray(RATE));
    this.#throttles = new SampledRate(AVERAGE, cells.subarray(THROTTLES));
    this.#throttledMs = new SampledRate(AVERAGE, cells.subarray(THROTTLED_MS));
  }

  /** A multiple of 8. */
  static bytesOf(terms: RateTerms): number {
    const cells = RATE + SampledRate.cellsOf(terms);
    return CELLS_AT + cells * Float64Array.BYTES_PER_ELEMENT;
  }

  /** The kind of usage in the slot; undefined if it is unused. */
  static kindAt(ints: Int32Array): UsageKind | undefined {
    return USAGE_KINDS[(ints[KIND] as number) - 1];
  }

  has(hash: Int32Array): boolean {
    return hash.every((word, i) => this.#ints[HASH + i] === word);
  }

  /** Monotonic ms; 0: the slot is free. */
  get lastUsedMs(): number {
    return this.#cells[USED_MS] as number;
  }

  /** Assigns the slot to a name, with no usage yet. */
  begin({ kind, user, clientId }: UsageName, hash: Int32Array, nowMs: number): void {
    const encoder = new TextEncoder();
    const names = [user, clientId].map((name) => encoder.encode(name).subarray(0, NAME_BYTES));
    this.#lock.hold(() => {
      this.#cells.fill(0);
      this.#cells[USED_MS] = nowMs;
      names.forEach((name, i) => {
        this.#names.set(name, i * NAME_BYTES);
        this.#ints[NAMES + i] = name.length;
      });
      this.#ints.set(hash, HASH);
      this.#ints[KIND] = USAGE_KINDS.indexOf(kind) + 1;
    });
  }

  /** Calls `action` while no other thread uses the slot, if that still belongs to the hash. */
  use<Result>(
    hash: Int32Array,
    nowMs: number,
    action: (usage: Usage) => Result,
  ): Result | typeof DISPLACED {
    return this.#lock.hold(() => {
      if (!this.has(hash)) return DISPLACED;
      this.#cells[USED_MS] = nowMs;
      return action(this);
    });
  }

  /** Records a throttle time. */
  throttled(ms: number, nowMs: number): void {
    this.#throttles.add(1, nowMs);
    this.#throttledMs.add(ms, nowMs);
  }

  report(kind: UsageKind, nowMs: number): UsageReport {
    return this.#lock.hold(() => {
      const throttles = this.#throttles.total(nowMs);
      return {
        kind,
        user: this.#name(0),
        clientId: this.#name(1),
        perSecond: this.rate.perSecond(nowMs),
        tokens: this.bucket.fill(nowMs),
        throttleMs: throttles === 0 ? 0 : this.#throttledMs.total(nowMs) / throttles,
      };
    });
  }

  #name(number: number): string {
    const at = number * NAME_BYTES;
    const length = this.#ints[NAMES + number] as number;
    // The decoder refuses shared memory.
    return new TextDecoder().decode(this.#names.slice(at, at + length));
  }
}
