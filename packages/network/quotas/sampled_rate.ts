// A rate over the last samples of time, as Kafka measures quotas: what a client may do depends on
// it, so the arithmetic is Kafka's, down to the sample.
//
// A sample takes what comes within its window of time, and one more follows when something comes
// after that. It counts until its last event is older than all samples together may last. So its
// beginning can be older than that.
//
// The numbers are in memory that the caller provides, which may be shared.

export interface RateTerms {
  /** `quota.window.num` */
  readonly samples: number;
  /** `quota.window.size.seconds`, in ms. */
  readonly windowMs: number;
  /** Whether to divide by the elapsed time alone. Default: by at least all windows but one. */
  readonly isSimple?: boolean;
}

const S = 1000;

// The cells: the newest sample's number, how many there are, then the samples.
const [NEWEST, COUNT, SAMPLES_AT] = [0, 1, 2];
const [BEGAN_MS, LAST_MS, SUM] = [0, 1, 2];
const SAMPLE_CELLS = 3;

export class SampledRate {
  readonly #cells: Float64Array;
  readonly #terms: RateTerms;

  /** `cells`: as many as `cellsOf` says; all 0 is a rate of nothing. */
  constructor(
    terms: RateTerms,
    cells: Float64Array = new Float64Array(SampledRate.cellsOf(terms)),
  ) {
    this.#terms = terms;
    this.#cells = cells;
  }

  static cellsOf({ samples }: RateTerms): number {
    // One more than count: the oldest may lie half in the time that counts.
    return SAMPLES_AT + (samples + 1) * SAMPLE_CELLS;
  }

  /** Adds an amount, or takes it back if it is negative. Times are in ms, from any origin. */
  add(amount: number, nowMs: number): void {
    const cells = this.#cells;
    this.#forgetFuture(nowMs);
    if (this.#cell(COUNT) === 0) this.#begin(0, nowMs);
    else if (nowMs - this.#cell(this.#newest + BEGAN_MS) >= this.#terms.windowMs) {
      this.#begin((this.#cell(NEWEST) + 1) % (this.#terms.samples + 1), nowMs);
    }
    const at = this.#newest;
    cells[at + SUM] = this.#cell(at + SUM) + amount;
    cells[at + LAST_MS] = nowMs;
  }

  /** The sum of the samples that have not expired. */
  total(nowMs: number): number {
    this.#expire(nowMs);
    let sum = 0;
    for (let at = SAMPLES_AT; at < this.#end; at += SAMPLE_CELLS) sum += this.#cell(at + SUM);
    return sum;
  }

  perSecond(nowMs: number): number {
    return (this.total(nowMs) * S) / this.spanMs(nowMs);
  }

  /** The time by which the sum is divided. */
  spanMs(nowMs: number): number {
    this.#expire(nowMs);
    const { samples, windowMs, isSimple = false } = this.#terms;
    let beganMs = nowMs;
    for (let at = SAMPLES_AT; at < this.#end; at += SAMPLE_CELLS) {
      beganMs = Math.min(beganMs, this.#cell(at + BEGAN_MS));
    }
    const elapsedMs = nowMs - beganMs;
    if (isSimple) return Math.max(elapsedMs, windowMs);
    const missing = samples - 1 - Math.floor(elapsedMs / windowMs);
    return Math.max(1, elapsedMs + Math.max(0, missing) * windowMs);
  }

  /** The idle time in ms until the rate falls to `limit`; 0 if it is not above it. */
  excessMs(limit: number, nowMs: number): number {
    const rate = this.perSecond(nowMs);
    return rate <= limit ? 0 : Math.round(((rate - limit) / limit) * this.spanMs(nowMs));
  }

  get #newest(): number {
    return SAMPLES_AT + this.#cell(NEWEST) * SAMPLE_CELLS;
  }

  get #end(): number {
    return SAMPLES_AT + this.#cell(COUNT) * SAMPLE_CELLS;
  }

  #begin(number: number, nowMs: number): void {
    this.#cells[NEWEST] = number;
    this.#cells[COUNT] = Math.max(this.#cell(COUNT), number + 1);
    this.#reset(SAMPLES_AT + number * SAMPLE_CELLS, nowMs);
  }

  #reset(at: number, nowMs: number): void {
    this.#cells[at + BEGAN_MS] = nowMs;
    this.#cells[at + LAST_MS] = nowMs;
    this.#cells[at + SUM] = 0;
  }

  #expire(nowMs: number): void {
    this.#forgetFuture(nowMs);
    const { samples, windowMs } = this.#terms;
    for (let at = SAMPLES_AT; at < this.#end; at += SAMPLE_CELLS) {
      if (nowMs - this.#cell(at + LAST_MS) >= samples * windowMs) this.#reset(at, nowMs);
    }
  }

  /** Begins anew if the clock was set back: else all that comes would count until then. */
  #forgetFuture(nowMs: number): void {
    if (this.#cell(this.#newest + LAST_MS) > nowMs + this.#terms.windowMs) this.#cells.fill(0);
  }

  #cell(at: number): number {
    return this.#cells[at] as number;
  }
}
