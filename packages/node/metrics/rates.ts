// Computes the growth of counts per second, over the last 30 to 60 seconds.

const WINDOW_MS = 30_000;

interface Mark {
  readonly atMs: number;
  readonly value: number;
}

export class Rates {
  readonly #marks = new Map<string, readonly [before: Mark, last: Mark]>();

  /** The rate of a count, per second; NaN at its first call. `nowMs`: monotonic. */
  of(name: string, value: number, nowMs: number): number {
    const now = { atMs: nowMs, value };
    const [before, last] = this.#marks.get(name) ?? [now, now];
    if (nowMs - last.atMs >= WINDOW_MS || !this.#marks.has(name)) {
      this.#marks.set(name, [last, now]);
    }
    const ms = nowMs - before.atMs;
    return ms <= 0 ? Number.NaN : Math.max(0, value - before.value) * 1000 / ms;
  }
}
