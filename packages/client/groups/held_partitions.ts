// The partitions that are assigned to a member, with the offsets that it has read and committed.

import { keyOf, type TopicPartition } from "@odradek/base";
import type { RecordPlace } from "../record_error.ts";
import type { GroupOffset } from "./offsets.ts";

/** How far a partition is done. */
export interface Progressed {
  /** The first that is not done. */
  readonly offset: number;
  readonly leaderEpoch: number;
  /** Text to commit with it, which says what is done behind it. */
  readonly note: string;
}

/** One partition. `committed` is never above `offset`. */
export interface Held extends TopicPartition {
  /** Offset of the next record; undefined: none has been read. */
  offset: number | undefined;
  /** Leader epoch of the last record that was read; -1: unknown. */
  leaderEpoch: number;
  /** Text to commit with the offset. */
  note: string;
  committed: number | undefined;
  committedNote: string;
  /** A transaction with an unknown outcome may have committed more. A commit would undo that. */
  isInDoubt: boolean;
}

export interface HeldOptions {
  /** The first offset of a partition without a committed one; undefined: not known yet. */
  readonly startOf: (which: TopicPartition) => number | undefined;
}

export class HeldPartitions {
  readonly #startOf: HeldOptions["startOf"];
  /**
   * Brings offsets up to date before they are committed. While it is there, some may have to be
   * committed at any time.
   */
  settling: (() => void) | undefined;
  readonly #held = new Map<string, Held>();
  /** The few partitions that may have something to commit, which are looked at often. */
  readonly #uncommitted = new Set<Held>();
  /** Partitions that were lost before their offsets could be committed. */
  readonly #lost = new Map<string, Held>();

  constructor({ startOf }: HeldOptions) {
    this.#startOf = startOf;
  }

  get all(): TopicPartition[] {
    return [...this.#held.values()].map(({ topic, partition }) => ({ topic, partition }));
  }

  /** With the offsets up to which all is done. */
  get positions(): readonly (TopicPartition & { readonly offset: number | undefined })[] {
    this.settling?.();
    return [...this.#held.values()].map((held) => {
      const { topic, partition } = held;
      return { topic, partition, offset: held.offset ?? this.#startOf(held) };
    });
  }

  get(which: TopicPartition): Held | undefined {
    return this.#held.get(keyOf(which));
  }

  /**
   * `committed`: where the group goes on; undefined: nothing is committed. If that is where it was
   * when the partition was lost, no member has read on since, and it goes on where it was left.
   */
  add({ topic, partition }: TopicPartition, committed: CommittedPosition | undefined): Held {
    const lost = this.#lost.get(keyOf({ topic, partition }));
    const note = committed?.metadata ?? "";
    const isSame =
      lost !== undefined && lost.committed === committed?.offset && lost.committedNote === note;
    const held: Held = isSame
      ? lost
      : {
          topic,
          partition,
          offset: committed?.offset,
          leaderEpoch: committed?.leaderEpoch ?? -1,
          note,
          committed: committed?.offset,
          committedNote: note,
          isInDoubt: false,
        };
    held.isInDoubt = false;
    this.#held.set(keyOf(held), held);
    if (held.committed === undefined || isSame) this.#uncommitted.add(held);
    return held;
  }

  remove(which: TopicPartition): void {
    const held = this.get(which);
    if (held === undefined) return;
    this.#held.delete(keyOf(which));
    this.#uncommitted.delete(held);
  }

  /** Like `remove`, but remembers a known position until `forgetLost`. */
  lose(which: TopicPartition): void {
    const held = this.get(which);
    this.remove(which);
    if (held?.committed !== undefined && held.offset !== undefined)
      this.#lost.set(keyOf(held), held);
  }

  /** Forgets lost partitions, after the next rebalance. */
  forgetLost(): void {
    this.#lost.clear();
  }

  /**
   * Records before an offset are handed out, or not shown. They count as read when the next are
   * asked for. `leaderEpoch`: that of the last of them, which consumers compare with the leader's.
   */
  handOut(held: Held, nextOffset: number, leaderEpoch: number): void {
    held.offset = nextOffset;
    held.note = "";
    held.leaderEpoch = leaderEpoch;
    this.#uncommitted.add(held);
  }

  /** As `handOut`, where records behind the offset may be done as well. */
  progress(held: Held, { offset, leaderEpoch, note }: Progressed): void {
    if (held.offset === offset && held.note === note) return;
    this.handOut(held, offset, leaderEpoch);
    held.note = note;
  }

  /** The program has left records undone: they are read again. `inHand`: the first of them. */
  giveBack(inHand: RecordPlace): void {
    const held = this.get(inHand);
    if (held !== undefined) this.handOut(held, firstUndone(held, inHand), held.leaderEpoch);
  }

  /** Reads on elsewhere. Undefined: the offset is not known yet. */
  moveTo(held: Held, offset: number | undefined): void {
    held.offset = offset;
    held.committed = undefined;
    held.isInDoubt = false;
    held.note = "";
    held.leaderEpoch = -1;
    this.#uncommitted.add(held);
  }

  /** False: there is nothing to be committed. */
  get hasUncommitted(): boolean {
    return this.#uncommitted.size > 0 || this.settling !== undefined;
  }

  /**
   * The offsets that are read and not committed. A partition without a committed offset has its
   * first one here, so that it begins there the next time. `inHand`: the first record that
   * the program still works on.
   */
  uncommitted(inHand?: RecordPlace): GroupOffset[] {
    this.settling?.();
    return [...this.#uncommitted].flatMap((held) => {
      held.offset ??= this.#startOf(held);
      const { topic, partition, leaderEpoch } = held;
      const isInHand = inHand?.topic === topic && inHand.partition === partition;
      const offset = isInHand ? firstUndone(held, inHand) : held.offset;
      const note = isInHand ? "" : held.note;
      const isSame = offset === held.committed && (isInHand || note === held.committedNote);
      if (offset === undefined || isSame || held.isInDoubt) return [];
      const place = { topic, partition, offset, leaderEpoch };
      return [note === "" ? place : { ...place, metadata: note }];
    });
  }

  /**
   * Adds the leader epoch of the last record that was read, unless the offset lies beyond it.
   * Without an epoch the next owner would believe a deposed leader, and reset its position.
   */
  withEpoch(offset: GroupOffset): GroupOffset {
    const held = this.get(offset);
    if (offset.leaderEpoch !== undefined || held?.offset === undefined) return offset;
    if (offset.offset > held.offset) return offset;
    return { ...offset, leaderEpoch: held.leaderEpoch };
  }

  committed({ offset, metadata = "", ...which }: GroupOffset): void {
    const held = this.get(which);
    if (held === undefined) return;
    held.committed = offset;
    held.committedNote = metadata;
    if (held.offset === offset && held.note === metadata) this.#uncommitted.delete(held);
    else this.#uncommitted.add(held);
  }
}

/** The program may have committed some of the records in its hands. */
function firstUndone({ offset = 0, committed = 0 }: Held, inHand: RecordPlace): number {
  return committed <= offset ? Math.max(committed, inHand.offset) : inHand.offset;
}

type CommittedPosition = Pick<GroupOffset, "offset" | "leaderEpoch" | "metadata">;
