// What a run felt like for its clients: when acknowledgements came, how long records waited for
// them, and what errors clients met.

import { quantile } from "../harness/statistics.ts";

/** Wall ms, the latter excluded. */
export interface Span {
  readonly from: number;
  readonly until: number;
}

/** What was acknowledged in one piece of a run. */
export interface Slice {
  /** Since the run began. */
  readonly atMs: number;
  readonly count: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

interface Acknowledgement {
  readonly at: number;
  readonly waitMs: number;
  readonly partition: number;
}

const EVER: Span = { from: 0, until: Number.POSITIVE_INFINITY };

export class Timeline {
  /** In the order in which they came. */
  readonly #acknowledged: Acknowledgement[] = [];
  /** How often. None of them is a problem by itself. */
  readonly errors = new Map<string, number>();
  readonly #now: () => number;

  constructor(now: () => number = Date.now) {
    this.#now = now;
  }

  get acknowledgedCount(): number {
    return this.#acknowledged.length;
  }

  acknowledged(sentAt: number, partition = 0): void {
    const at = this.#now();
    this.#acknowledged.push({ at, waitMs: at - sentAt, partition });
  }

  failed(what: string, { message }: Error): void {
    const name = `${what}: ${message}`;
    this.errors.set(name, (this.errors.get(name) ?? 0) + 1);
  }

  /** The acknowledgements of the records that were sent in a span, in order of arrival. */
  sentIn({ from, until }: Span): Acknowledgement[] {
    return this.#acknowledged.filter(
      ({ at, waitMs }) => at - waitMs >= from && at - waitMs < until,
    );
  }

  countIn(span: Span): number {
    return this.#in(span).length;
  }

  /** The longest time without an acknowledgement between two moments, wall ms. */
  longestGapMs(from: number, until: number): number {
    return longestGapMs(this.#in({ from, until: until + 1 }), { from, until });
  }

  /** The same of the partition that had the longest, of those that were written to `before`. */
  unavailableMs({ from, until }: Span, before = from): number {
    const known = new Set(this.#in({ from: 0, until: before }).map(({ partition }) => partition));
    const during = Map.groupBy(this.#in({ from, until }), ({ partition }) => partition);
    const gaps = [...known].map((one) => longestGapMs(during.get(one) ?? [], { from, until }));
    return Math.max(0, ...gaps);
  }

  /** That share of the records that were acknowledged then waited no longer. */
  waitMs(share: number, span: Span = EVER): number {
    return quantile(
      this.#in(span).map(({ waitMs }) => waitMs),
      share,
    );
  }

  /** One after the other, each so long; those without an acknowledgement are left out. */
  slices({ from, until }: Span, everyMs: number): Slice[] {
    const numberOf = ({ at }: Acknowledgement): number => Math.floor((at - from) / everyMs);
    return [...Map.groupBy(this.#in({ from, until }), numberOf)].map(([number, all]) => {
      const waits = all.map(({ waitMs }) => waitMs);
      const [p50Ms, p99Ms] = [quantile(waits, 0.5), quantile(waits, 0.99)];
      return { atMs: number * everyMs, count: all.length, p50Ms, p99Ms };
    });
  }

  #in({ from, until }: Span): Acknowledgement[] {
    return this.#acknowledged.filter(({ at }) => at >= from && at < until);
  }
}

function longestGapMs(all: readonly Acknowledgement[], { from, until }: Span): number {
  let [last, longest] = [from, 0];
  for (const { at } of all) {
    longest = Math.max(longest, at - last);
    last = at;
  }
  return Math.max(longest, until - last);
}
