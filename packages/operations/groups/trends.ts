// The rates at which groups consume, and at which their lag changes.

export interface LagSample {
  /** Monotonic ms. */
  readonly atMs: number;
  /** The number of partitions in the two sums. */
  readonly partitions: number;
  /** The sum of the committed offsets. */
  readonly position: number;
  readonly lag: number;
}

/** Null until there are two samples. */
export interface LagTrend {
  /** Committed records per second. */
  readonly consumeRate: number | null;
  /** The change of the lag in records per second; negative while the group catches up. */
  readonly lagRate: number | null;
  /** The time until the lag is 0 at that rate; null unless it decreases. */
  readonly catchUpSeconds: number | null;
}

/** Consumers commit every five seconds by default, so a rate must span several commits. */
const WINDOW_MS = 30_000;

export class LagTrends {
  #samples = new Map<string, LagSample[]>();

  /** Forgets all other groups. */
  keep(groupIds: readonly string[]): void {
    this.#samples = new Map(groupIds.map((id) => [id, this.#samples.get(id) ?? []]));
  }

  add(groupId: string, sample: LagSample): LagTrend {
    const before = this.#samples.get(groupId) ?? [];
    const last = before.at(-1);
    // Sums over other partitions, or from before an offset reset, are not comparable.
    const isComparable = last?.partitions === sample.partitions && last.position <= sample.position;
    const samples = isComparable ? [...before, sample] : [sample];
    while (sample.atMs - (samples[1]?.atMs ?? sample.atMs) >= WINDOW_MS) samples.shift();
    this.#samples.set(groupId, samples);
    const first = samples[0] as LagSample;
    const seconds = (sample.atMs - first.atMs) / 1000;
    if (seconds <= 0 || sample.partitions === 0) {
      return { consumeRate: null, lagRate: null, catchUpSeconds: null };
    }
    const lagRate = (sample.lag - first.lag) / seconds;
    return {
      consumeRate: (sample.position - first.position) / seconds,
      lagRate,
      catchUpSeconds: lagRate < 0 && sample.lag > 0 ? sample.lag / -lagRate : null,
    };
  }
}
