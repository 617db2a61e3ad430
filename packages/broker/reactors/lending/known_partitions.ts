// Answers fetches on another reactor's partitions without asking it, as far as this reactor knows
// enough. It learns from the answers of the owner, which `partitions/serving/lent.ts` completes.

import type { Clock, PartitionRef, Timer, Uuid } from "@odradek/base";
import type { LentPartition } from "../../partitions/serving/lent.ts";
import type {
  FetchAnswer,
  FetchCall,
  FetchLimits,
  ReadElsewhere,
} from "../../partitions/service.ts";
import { BorrowedStretch } from "./borrowed_stretch.ts";
import type { EndsReader } from "./ends_board.ts";
import { KnownPartition } from "./known_partition.ts";

export interface KnownPartitionsOptions {
  readonly board: EndsReader;
  readonly clock: Pick<Clock, "monotonic" | "schedule">;
  /** Tells the owner what was answered here, for its metrics. */
  readonly count: (read: ReadElsewhere) => void;
}

/** A truncation waits for what is lent. By then the partition has another leader, which ends it. */
const LOOK_MS = 100;
/**
 * Compaction and the deletion of a topic do not wait, but the disk space stays taken until then.
 */
const LENT_MS_MAX = 10_000;
/** Older ends are not brought up to date: an offset could have risen by 2^31 since. */
const FRESH_MS = 60_000;
/** More are forgotten. */
const KNOWN_MAX = 1 << 14;

export class KnownPartitions {
  readonly #options: KnownPartitionsOptions;
  /** By topic and number, so that no key has to be made. */
  readonly #known = new Map<Uuid, (KnownPartition | undefined)[]>();
  #count = 0;
  readonly #lending = new Set<KnownPartition>();
  /** Reads not yet reported to the owning reactor: by partition, and empty ones by topic. */
  readonly #reads = new Map<Uuid | KnownPartition, ReadElsewhere>();
  #timer: Timer | undefined;

  constructor(options: KnownPartitionsOptions) {
    this.#options = options;
  }

  /**
   * For each call the answer, or undefined if the owner has to be asked for it. Undefined: it has
   * to be asked for all. Followers report with each fetch, and for racks the owner chooses a
   * replica.
   */
  answer(
    calls: readonly FetchCall[],
    limits: FetchLimits,
  ): readonly (FetchAnswer | undefined)[] | undefined {
    if (limits.replicaId >= 0 || limits.rack) return undefined;
    const left = { bytesLeft: limits.bytesMax, minOneBatch: true };
    const nowMs = this.#options.clock.monotonic();
    return calls.map((call) => {
      const known = this.#known.get(call.topicId)?.[call.partition];
      if (known === undefined || nowMs - known.refreshedMs > FRESH_MS) return undefined;
      const answer = known.answer(call, limits, left);
      if (answer === undefined) return undefined;
      known.refreshedMs = nowMs;
      if (answer.sizeBytes > 0) {
        left.bytesLeft = Math.max(0, left.bytesLeft - answer.sizeBytes);
        left.minOneBatch = false;
      }
      this.#countRead(call, answer.sizeBytes, known);
      return answer;
    });
  }

  /** Remembers what came with an answer. Returns what it was lent, for the fetch that got it. */
  learn(
    call: FetchCall,
    {
      lent,
      answer,
    }: {
      readonly lent: LentPartition;
      readonly answer: Omit<FetchAnswer, "lease">;
    },
  ): BorrowedStretch | undefined {
    const known = this.#knownAs(call, lent, answer);
    if (lent.stretch === undefined) return undefined;
    const stretch = new BorrowedStretch(lent.stretch, call.fetchOffset, known.refreshedMs);
    known.borrow(stretch);
    this.#lending.add(known);
    this.#lookLater();
    return stretch;
  }

  /** Gives everything back, since the other reactor stops. */
  end(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#forgetAll();
  }

  #knownAs(
    { topicId, partition }: PartitionRef,
    lent: LentPartition,
    answer: Omit<FetchAnswer, "lease">,
  ): KnownPartition {
    const { board, clock } = this.#options;
    const nowMs = clock.monotonic();
    const before = this.#known.get(topicId)?.[partition];
    if (before?.isOf(lent) === true) {
      before.renew(answer, nowMs);
      return before;
    }
    before?.giveBack();
    if (before === undefined) {
      if (this.#count === KNOWN_MAX) this.#forgetAll();
      this.#count++;
    }
    const known = new KnownPartition(board, lent);
    known.renew(answer, nowMs);
    const topic = this.#known.get(topicId) ?? [];
    topic[partition] = known;
    this.#known.set(topicId, topic);
    return known;
  }

  #forgetAll(): void {
    for (const known of this.#lending) known.giveBack();
    this.#lending.clear();
    this.#known.clear();
    this.#count = 0;
  }

  #countRead({ topicId, partition }: PartitionRef, bytes: number, known: KnownPartition): void {
    const key = bytes > 0 ? known : topicId;
    const read = this.#reads.get(key);
    if (read === undefined) {
      this.#reads.set(key, { topicId, partition, requests: 1, bytes });
      this.#lookLater();
      return;
    }
    read.requests++;
    read.bytes += bytes;
  }

  #lookLater(): void {
    this.#timer ??= this.#options.clock.schedule(LOOK_MS, () => this.#look());
  }

  #look(): void {
    this.#timer = undefined;
    for (const read of this.#reads.values()) this.#options.count(read);
    this.#reads.clear();
    const beforeMs = this.#options.clock.monotonic() - LENT_MS_MAX;
    for (const known of this.#lending) {
      known.giveBack(known.isCurrent ? beforeMs : undefined);
      if (!known.hasStretches) this.#lending.delete(known);
    }
    if (this.#lending.size > 0) this.#lookLater();
  }
}
