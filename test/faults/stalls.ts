// The longest time for which any activity had work to do and made no progress.

export interface Stall {
  readonly activity: string;
  readonly sinceMs: number;
  readonly durationMs: number;
}

export class Stalls {
  readonly #now: () => number;
  readonly #waitingSince = new Map<string, number>();
  #longest: Stall = { activity: "none", sinceMs: 0, durationMs: 0 };

  constructor(now: () => number) {
    this.#now = now;
  }

  /** The activity has work to do. A retry does not restart its timer. */
  waiting(activity: string): void {
    if (!this.#waitingSince.has(activity)) this.#waitingSince.set(activity, this.#now());
  }

  progressed(activity: string): void {
    this.#measure(activity);
    this.#waitingSince.delete(activity);
  }

  /** Includes stalls that have not ended. */
  longest(): Stall {
    for (const activity of this.#waitingSince.keys()) this.#measure(activity);
    return this.#longest;
  }

  #measure(activity: string): void {
    const sinceMs = this.#waitingSince.get(activity);
    if (sinceMs === undefined) return;
    const durationMs = this.#now() - sinceMs;
    if (durationMs > this.#longest.durationMs) this.#longest = { activity, sinceMs, durationMs };
  }
}
