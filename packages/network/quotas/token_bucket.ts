// A token bucket: what `controller_mutation_rate` allows a client (KIP-599). Tokens come at the
// rate of the quota. A change may take more than there are, if no debt is left from one before.
//
// The numbers are in memory that the caller provides, which may be shared.

export interface BucketTerms {
  readonly perSecond: number;
  /** The most tokens that gather, in seconds of the rate. */
  readonly burstSeconds: number;
}

const S = 1000;
const [TOKENS, FILLED_MS, PER_SECOND, BURST_SECONDS] = [0, 1, 2, 3];

export class TokenBucket {
  static readonly CELLS = 4;
  readonly #cells: Float64Array;

  /** `cells`: all 0 is a bucket that has not been used and will be full. */
  constructor(cells: Float64Array = new Float64Array(TokenBucket.CELLS)) {
    this.#cells = cells;
  }

  /** Sets the terms that count from now on. */
  follow({ perSecond, burstSeconds }: BucketTerms): void {
    this.#cells[PER_SECOND] = perSecond;
    this.#cells[BURST_SECONDS] = burstSeconds;
  }

  /** The tokens at a monotonic time in ms; below 0 there is debt. */
  fill(nowMs: number): number {
    const [tokens = 0, filledMs = 0, perSecond = 0, burstSeconds = 0] = this.#cells;
    const full = perSecond * burstSeconds;
    // Another thread may have read the clock later, but taken the lock earlier.
    const elapsedMs = Math.max(0, nowMs - filledMs);
    const filled = filledMs === 0 ? full : Math.min(full, tokens + (perSecond * elapsedMs) / S);
    this.#cells[TOKENS] = filled;
    // 0 marks an unused bucket.
    this.#cells[FILLED_MS] = nowMs || Number.MIN_VALUE;
    return filled;
  }

  /** Takes tokens, whether there are as many or not. */
  take(count: number, nowMs: number): void {
    this.#cells[TOKENS] = this.fill(nowMs) - count;
  }

  /** How long it takes until there is no debt, in ms. */
  debtMs(nowMs: number): number {
    const tokens = this.fill(nowMs);
    return tokens >= 0 ? 0 : Math.round((-tokens * S) / (this.#cells[PER_SECOND] as number));
  }
}
