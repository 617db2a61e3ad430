// What the leader of a partition knows in its epoch: how far its followers are, which of them are
// in sync, and which change of that it has asked the controller for. A replica creates one when
// it begins to lead. The rules are in `in_sync.ts`.
//
// | state    | event                                   | next                              |
// |----------|-----------------------------------------|-----------------------------------|
// | settled  | other replicas should be in sync        | asked: both sets count            |
// | asked    | the controller has made the change      | settled, with the new set         |
// | asked    | the change was certainly not made       | settled, with the old set         |
// | asked    | refused, because our metadata is old    | waiting: both sets count          |
// | asked    | any other error, or no answer           | asked again                       |
// | any      | metadata with a newer partition epoch   | settled, as the metadata says     |

import type { NodeId } from "@odradek/base";
import type { PartitionImage } from "@odradek/metadata";
import { Refusal } from "@odradek/protocol/refusal";
import {
  commonEnd,
  isWaitedFor,
  maximalSet,
  mayJoin,
  type Moment,
  type Replicas,
  wantedSet,
} from "./in_sync.ts";
import {
  firstProgress,
  type FollowerFetch,
  keptUp,
  type KeptUp,
  type Progress,
  progressAfter,
} from "./progress.ts";

/** The in-sync replicas that a leader asks the controller for. */
export interface InSyncChange {
  readonly leaderEpoch: number;
  /** The partition epoch that the change starts from. */
  readonly partitionEpoch: number;
  readonly isr: readonly { readonly id: NodeId; readonly brokerEpoch: number }[];
}

/** How such a change ended. */
export type ChangeEnd = "taken" | "not applied" | "refused";

/** How a change of the in-sync replicas has ended. */
export interface ChangeOutcome {
  readonly end: ChangeEnd;
  /** The partition after the change, if the controller has made it. */
  readonly image?: Partial<PartitionImage>;
}

export interface LeadershipOptions {
  readonly self: NodeId;
  readonly nowMs: number;
  /** The end of the log when the leadership began. */
  readonly startOffset: number;
  /** The epoch of this broker's registration. */
  readonly brokerEpoch: number;
}

/** A leadership between two threads. Its times are relative to the moment of the handover. */
export interface LeadershipHandover extends Pick<LeadershipOptions, "startOffset" | "brokerEpoch"> {
  readonly followers: readonly (readonly [NodeId, Progress])[];
}

/** One map for all partitions without followers. */
const NO_FOLLOWERS: ReadonlyMap<NodeId, Progress> = new Map();

export class Leadership {
  /** The first offset of the leader's epoch. */
  readonly startOffset: number;
  readonly #self: NodeId;
  readonly #brokerEpoch: number;
  #followers = NO_FOLLOWERS as Map<NodeId, Progress>;
  #image: PartitionImage;
  #change: InSyncChange | undefined;
  /** Whether to wait for newer metadata, which the controller has already. */
  #isWaiting = false;

  constructor(image: PartitionImage, options: LeadershipOptions) {
    this.#image = image;
    this.#self = options.self;
    this.#brokerEpoch = options.brokerEpoch;
    this.startOffset = options.startOffset;
    this.keepFollowers(options.nowMs);
  }

  get image(): PartitionImage {
    return this.#image;
  }

  get hasFollowers(): boolean {
    return this.#followers.size > 0;
  }

  /** The number of replicas that may be in sync: those that are, or that were asked for. */
  get inSyncCountMax(): number {
    return maximalSet(this.replicas).length;
  }

  /** Whether an ISR change or a leader recovery awaits the controller. */
  get isChanging(): boolean {
    return this.#change !== undefined || this.#image.isRecovering;
  }

  /** Requires that no change is in flight. `endOffset`: the log end offset. */
  handOver(nowMs: number, endOffset: number): LeadershipHandover {
    const followers = [...this.#followers].map(([id, progress]) => {
      // A fetch session reports an idle partition's follower as caught up only when it wakes.
      const isCaughtUp = progress.endOffset === endOffset && this.#image.isr.includes(id);
      const caughtUpMs = isCaughtUp ? nowMs : progress.caughtUpMs;
      return [id, shifted({ ...progress, caughtUpMs }, -nowMs)] as const;
    });
    return { startOffset: this.startOffset, brokerEpoch: this.#brokerEpoch, followers };
  }

  /** Continues with the followers' progress from `handOver`. */
  resume({ followers }: LeadershipHandover, nowMs: number): void {
    for (const [id, progress] of followers) this.#followers.set(id, shifted(progress, nowMs));
  }

  /** The offset of a follower's last fetch; -1 if there was none. */
  endOffsetOf(id: NodeId): number {
    return this.#followers.get(id)?.endOffset ?? -1;
  }

  /** Applies newer metadata of the same leader epoch. */
  follow(image: PartitionImage, nowMs: number): void {
    if (image.partitionEpoch > this.#image.partitionEpoch) this.settle();
    this.#image = image;
    this.keepFollowers(nowMs);
  }

  /**
   * Notes a follower's fetch. Returns whether its log start has changed. Refuses a broker that has
   * no replica.
   */
  fetched(id: NodeId, fetch: FollowerFetch, leaderEpoch: number): boolean {
    const before = this.#followers.get(id);
    if (before === undefined) {
      // The broker may have newer metadata, which gives it a replica.
      throw new Refusal(leaderEpoch < 0 ? "NOT_LEADER_OR_FOLLOWER" : "UNKNOWN_LEADER_EPOCH");
    }
    this.#followers.set(id, progressAfter(before, fetch));
    return fetch.startOffset !== before.startOffset;
  }

  /** Records that a follower was still caught up at a later fetch, without naming the partition. */
  keptUp(id: NodeId, kept: KeptUp): void {
    const before = this.#followers.get(id);
    if (before !== undefined) this.#followers.set(id, keptUp(before, kept));
  }

  /** Whether the replica leads, the follower is in sync, and no change of that is in flight. */
  isSettled(id: NodeId): boolean {
    return this.#change === undefined && this.#image.isr.includes(id);
  }

  /** The lowest log start of the followers that `counts` accepts. Infinity if there are none. */
  followersStart(counts: (id: NodeId) => boolean): number {
    const starts = [...this.#followers].filter(([id]) => counts(id))
      .map(([, { startOffset }]) => startOffset);
    return Math.min(...starts);
  }

  /** Returns the in-sync followers that have an offset, each with the end of its log. */
  holdersOf(offset: number): { readonly id: NodeId; readonly endOffset: number }[] {
    const { isr } = this.#image;
    return [...this.#followers]
      .filter(([id, { startOffset, endOffset }]) =>
        isr.includes(id) && startOffset <= offset && endOffset >= offset
      )
      .map(([id, { endOffset }]) => ({ id, endOffset }));
  }

  /** As `commonEnd` of `in_sync.ts`. */
  commonEnd(moment: Moment): number {
    return commonEnd(this.replicas, moment);
  }

  isWaitedFor(id: NodeId, moment: Moment): boolean {
    return isWaitedFor(id, this.replicas, moment);
  }

  /** Whether the leader should ask for a follower, which has just fetched, to be in sync. */
  isToJoin(id: NodeId, moment: Moment): boolean {
    const progress = this.#followers.get(id);
    if (progress === undefined || this.#change !== undefined) return false;
    return !this.#image.isr.includes(id) && mayJoin(id, progress, moment);
  }

  /**
   * Returns the change of the in-sync replicas to ask the controller for, if there should be one.
   * Returns the same change again until `inSyncEnded` is called with it.
   */
  wanted(moment: Moment, inSyncMin?: number): InSyncChange | undefined {
    if (this.#isWaiting) return undefined;
    if (this.#change !== undefined) return this.#change;
    const { isr, leaderEpoch, partitionEpoch, isRecovering } = this.#image;
    const wanted = wantedSet(this.replicas, moment, inSyncMin);
    if (wanted === isr && !isRecovering) return undefined;
    this.#change = {
      leaderEpoch,
      partitionEpoch,
      isr: wanted.map((id) => ({ id, brokerEpoch: this.brokerEpochOf(id) })),
    };
    return this.#change;
  }

  /** As `Replica.inSyncEnded`. `image`: the partition after the change, if that was made. */
  ended(change: InSyncChange, end: ChangeEnd, image?: Partial<PartitionImage>): void {
    if (change !== this.#change) return;
    if (end === "refused") this.#isWaiting = true;
    else this.settle();
    if (end === "taken") this.#image = { ...this.#image, ...image, isRecovering: false };
  }

  private get replicas(): Replicas {
    const { replicas, isr } = this.#image;
    const asked = this.#change?.isr.map(({ id }) => id);
    return { self: this.#self, replicas, isr, asked, followers: this.#followers };
  }

  private settle(): void {
    this.#change = undefined;
    this.#isWaiting = false;
  }

  private brokerEpochOf(id: NodeId): number {
    return id === this.#self ? this.#brokerEpoch : this.#followers.get(id)?.brokerEpoch ?? -1;
  }

  /** Keeps a progress for each replica but this one. */
  private keepFollowers(nowMs: number): void {
    const { replicas, isr } = this.#image;
    const isAlone = replicas.every((id) => id === this.#self);
    if (isAlone) return void (this.#followers = NO_FOLLOWERS as Map<NodeId, Progress>);
    if (this.#followers === NO_FOLLOWERS) this.#followers = new Map();
    for (const id of [...this.#followers.keys()]) {
      if (!replicas.includes(id)) this.#followers.delete(id);
    }
    for (const id of replicas) {
      if (id === this.#self || this.#followers.has(id)) continue;
      this.#followers.set(id, firstProgress(isr.includes(id), nowMs));
    }
  }
}

function shifted(progress: Progress, ms: number): Progress {
  const [fetchedMs, caughtUpMs] = [progress.fetchedMs + ms, progress.caughtUpMs + ms];
  return { ...progress, fetchedMs, caughtUpMs, advancedMs: progress.advancedMs + ms };
}
