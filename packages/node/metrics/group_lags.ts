// Computes the lag of the groups that this broker coordinates. It does so in the background, every
// few seconds, and only while metrics are scraped. End offsets come from local replicas where there
// are any, which know them nearly as soon as the leader, and from the leaders otherwise. So do the
// timestamps of the records at committed offsets; if one cannot be read, its age is estimated.

import { type Clock, keyOf, reason, type TopicPartition } from "@odradek/base";
import type { GroupFigure, GroupFigures, ToldReactor } from "@odradek/broker";
import type { Logger } from "@odradek/network";
import { lagAt, type PartitionLag, withRecordAges } from "@odradek/operations/groups/lag";
import {
  type Position,
  RecordTimeCache,
  type RecordTimes,
} from "@odradek/operations/groups/record_times";
import { EndHistory } from "./end_history.ts";

/** Its `lagMs` is an estimate if the record could not be read. */
export type ExportedLag = PartitionLag & { readonly offset: number; readonly lagMs: number };

export interface GroupLag extends GroupFigure {
  readonly offsets: readonly ExportedLag[];
}

/** End offsets of partitions, by `keyOf`. */
export type Ends = ReadonlyMap<string, number>;

export interface GroupLagsOptions {
  readonly reactors: readonly ToldReactor[];
  /** Finds the end offsets of partitions with a local replica. */
  readonly endsHere: (partitions: readonly TopicPartition[]) => Promise<Ends>;
  /** Asks the leaders of other partitions. */
  readonly endsElsewhere: (partitions: readonly TopicPartition[]) => Promise<Ends>;
  /** Reads the timestamps of records, the first positions first. Absent: ages are estimated. */
  readonly recordTimes?: ((positions: readonly Position[]) => Promise<RecordTimes>) | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

const LOOK_MS = 10_000;
/** A scrape waits this long for the measurement that it has started. */
const WAIT_MS = 500;

export class GroupLags {
  readonly #options: GroupLagsOptions;
  readonly #history = new EndHistory();
  readonly #times = new RecordTimeCache();
  #looking: Promise<readonly GroupLag[]> | undefined;
  #last: readonly GroupLag[] | undefined;
  #lookedAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: GroupLagsOptions) {
    this.#options = options;
  }

  /** Lags that are at most `LOOK_MS` old, or older ones if a new measurement is slow. */
  async read(): Promise<readonly GroupLag[]> {
    const { clock } = this.#options;
    const nowMs = clock.monotonic();
    if (this.#looking === undefined && nowMs - this.#lookedAtMs >= LOOK_MS) {
      this.#lookedAtMs = nowMs;
      this.#looking = this.#look().finally(() => (this.#looking = undefined));
      const { promise: timeout, resolve } = Promise.withResolvers<void>();
      const timer = clock.schedule(WAIT_MS, resolve);
      await Promise.race([this.#looking, timeout]);
      timer.cancel();
    }
    return this.#last ?? await this.#looking ?? [];
  }

  async #look(): Promise<readonly GroupLag[]> {
    const { reactors, recordTimes, logger, clock } = this.#options;
    try {
      const told = await Promise.all(reactors.map((reactor) => reactor.groupFigures()));
      const groups = told.flatMap(committedIn);
      const ends = await this.#ends(groups.flatMap(({ offsets }) => offsets));
      this.#history.add(ends, clock.monotonic());
      const lags = await withRecordAges(
        groups.map(({ offsets }) => offsets.map((one) => this.#estimate(one, ends))),
        async (positions) => recordTimes ? this.#times.lookUp(positions, recordTimes) : new Map(),
        clock,
      );
      this.#last = groups.map((group, i) => ({ ...group, offsets: lags[i] ?? [] }));
    } catch (error) {
      // A reactor that is stopping does not answer.
      logger.debug(`Cannot compute consumer lag: ${reason(error)}`);
    }
    return this.#last ?? [];
  }

  #estimate({ topic, partition, offset, doneCount }: Committed, ends: Ends): ExportedLag {
    // The stored start offset of a share group trails, so its finished records count as read.
    const one = lagAt({ topic, partition, offset: offset + doneCount }, ends);
    const nowMs = this.#options.clock.monotonic();
    const lagMs = one.lag ? this.#history.ageOf(keyOf(one), one.offset, nowMs) : 0;
    return { ...one, offset, lagMs };
  }

  async #ends(partitions: readonly TopicPartition[]): Promise<Ends> {
    const wanted = [...new Map(partitions.map((one) => [keyOf(one), one])).values()];
    const here = await this.#options.endsHere(wanted);
    const others = wanted.filter((one) => !here.has(keyOf(one)));
    if (others.length === 0) return here;
    return new Map([...here, ...await this.#options.endsElsewhere(others)]);
  }
}

interface Committed extends TopicPartition {
  readonly offset: number;
  readonly doneCount: number;
}

function committedIn(
  figures: GroupFigures,
): (GroupFigure & { readonly offsets: readonly Committed[] })[] {
  const { groups, topics, ofGroups, ofTopics, partitions, offsets, doneCounts } = figures;
  const all = groups.map((group) => ({ ...group, offsets: [] as Committed[] }));
  for (const [i, ofGroup] of ofGroups.entries()) {
    const topic = topics[ofTopics[i] ?? 0] ?? "";
    const committed = { topic, partition: partitions[i] ?? 0, offset: offsets[i] ?? 0 };
    all[ofGroup]?.offsets.push({ ...committed, doneCount: doneCounts[i] ?? 0 });
  }
  return all;
}
