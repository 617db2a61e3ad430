// Chooses the response sizes of a link's fetchers on one reactor. A fetcher gets one response per
// round trip, so a distant source needs large ones. On a slow network those would time out. Pure.

const MIB = 1024 * 1024;
const BYTES_MIN = MIB;
const BYTES_MAX = 32 * MIB;
/** The fetchers that have a backlog share it, so memory does not depend on the lag. */
const BUDGET_BYTES_MAX = 64 * MIB;
/** Far below the request timeout. */
const DURATION_MS_MAX = 2000;
const GROWTH = 4;

export class FetchSizes {
  /** Only sizes above the minimum. */
  readonly #wanted = new Map<object, number>();
  readonly #budgetBytes: number;

  constructor(budgetBytes = BUDGET_BYTES_MAX) {
    this.#budgetBytes = Math.min(budgetBytes, BUDGET_BYTES_MAX);
  }

  maxBytes(fetcher: object): number {
    const bytes = Math.min(this.#wanted.get(fetcher) ?? 0, this.#budgetBytes / this.#wanted.size);
    return Math.max(BYTES_MIN, Math.floor(bytes));
  }

  received(fetcher: object, bytes: number, durationMs: number): void {
    const wanted = Math.min(BYTES_MAX, bytes * Math.min(GROWTH, DURATION_MS_MAX / durationMs));
    if (wanted > BYTES_MIN) this.#wanted.set(fetcher, wanted);
    else this.release(fetcher);
  }

  release(fetcher: object): void {
    this.#wanted.delete(fetcher);
  }
}
