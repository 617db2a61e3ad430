// One open replica under one tiering id: its role, its local retention and its status.
//
// A leader that may lack uploaded records must not reuse their offsets. Until it has checked its
// log against the store, it stays in the role "elected", and so serves nothing.

import { Fault } from "@odradek/base";
import { offsetsKey, type ProducerState, TaskCancelled } from "@odradek/log";
import { TieredLog } from "@odradek/log/tier/tiered_log";
import type { PartitionImage } from "@odradek/metadata";
import type { RemotePartition } from "@odradek/tiered/contract";
import type { Replica } from "../../replica/replica.ts";
import {
  type ReplicaTiering,
  type StoredOutcome,
  type TieringStatus,
  uploadedEndOf,
} from "../../replica/tiering.ts";
import { isFull } from "../../directories/free_space.ts";
import type { TieringContext } from "./context.ts";
import { TierFollower } from "./follower.ts";
import { TierLeader, type TierLeaderHandover } from "./leader.ts";
import { storedOutcome } from "./lost_markers.ts";
import { wakeAll } from "./manifest_writer.ts";

export class TieredReplica implements ReplicaTiering {
  readonly partition: Replica;
  readonly remote: RemotePartition;
  follower: TierFollower | undefined;
  readonly #context: TieringContext;
  readonly #tier: TieredLog;
  #leader: TierLeader | undefined;
  /** Whether the log may have lost records without the controller knowing it. */
  #isSuspect = false;
  /** The last leader epoch in which the log was checked against the store. */
  #checkedEpoch = -1;
  #retaining: Promise<void> | undefined;

  constructor(context: TieringContext, partition: Replica, remote: RemotePartition) {
    this.#context = context;
    this.partition = partition;
    this.remote = remote;
    this.#tier = partition.log.extend(TieredLog);
  }

  get isMovable(): boolean {
    const isWaiting = this.#leader?.isDeleting === true || this.follower?.isRebuilding === true;
    return !isWaiting && !this.#isSuspect;
  }

  /** Whether the replica is elected, and must check its log against the store before it leads. */
  get needsCheck(): boolean {
    const { role, image, leaderEpoch } = this.partition;
    if (role !== "elected" || leaderEpoch === this.#checkedEpoch) return false;
    return this.#isSuspect || image?.isRecovering === true;
  }

  opened(image: PartitionImage): void {
    this.#isSuspect = this.#mayHaveLostRecords(image);
  }

  #mayHaveLostRecords({ leaderEpoch }: PartitionImage): boolean {
    const { topic, partition, log, directory } = this.partition;
    if (leaderEpoch === 0) return false;
    const committed = directory.checkpoints.highWatermarks.get(offsetsKey(topic, partition)) ?? 0;
    if (log.endOffset === 0 || log.endOffset < committed) return true;
    // A crash can remove uploaded records that were not synced.
    if (!directory.wasClean) return true;
    return directory.copy !== undefined || this.#context.isIncomplete(this.partition);
  }

  /** Takes the role that the partition has now. */
  followRole(): void {
    const { partition, remote } = this;
    const { leaderEpoch, isNamedLeader, image, nodeId } = partition;
    const isFollower = partition.role === "follower";
    this.#isSuspect ||= this.needsCheck;
    // From now on, a clean election requires that this replica has caught up with a leader.
    if (isFollower && !image?.eligibleLeaderReplicas.includes(nodeId)) this.#isSuspect = false;
    if (!isNamedLeader || this.#leader?.leaderEpoch !== leaderEpoch) {
      this.#leader?.resign();
      this.#leader = isNamedLeader ? this.#makeLeader() : undefined;
      this.#leader?.wake();
    }
    if (!isFollower || this.follower?.leaderEpoch !== leaderEpoch) {
      this.follower?.stop();
      const options = { partition, remote, tier: this.#tier };
      this.follower = isFollower ? new TierFollower(this.#context, options) : undefined;
    }
  }

  #makeLeader(): TierLeader {
    const { partition, remote } = this;
    const { leaderEpoch } = partition;
    return new TierLeader(this.#context, {
      partition,
      tier: this.#tier,
      leadership: { partition: remote, leaderEpoch, brokerEpoch: this.#context.brokerEpoch() },
      beginServing: this.needsCheck ? () => this.#checked(leaderEpoch) : undefined,
      retain: () => this.#retainLocally(),
    });
  }

  #checked(leaderEpoch: number): void {
    this.#checkedEpoch = leaderEpoch;
    this.#isSuspect = false;
    this.partition.tryToLead();
  }

  handOver(): TierLeaderHandover | undefined {
    return this.#leader?.handOver();
  }

  resume(handover: TierLeaderHandover): void {
    this.#leader?.resume(handover);
  }

  /** Leaves the storage thread's writer as it is, so that another reactor can continue. */
  stop(): void {
    this.#leader?.stop();
    this.follower?.stop();
  }

  async retain(): Promise<void> {
    await this.#retainLocally();
    this.#observeLag();
    this.#leader?.wake();
  }

  #retainLocally(): Promise<void> {
    this.#retaining ??= this.#removeAndRoll()
      .catch((error: unknown) => {
        if (!(error instanceof Fault)) throw error;
        if (!(error instanceof TaskCancelled)) this.#context.failed(this.partition, error);
      })
      .finally(() => (this.#retaining = undefined));
    return this.#retaining;
  }

  async #removeAndRoll(): Promise<void> {
    const { partition } = this;
    const { log } = partition;
    const isActive = (): boolean => partition.tiering === this && !partition.isGone;
    const mustRoll = (): boolean => isActive() && this.#tier.mustRoll(partition);
    const remove = async (): Promise<void> => {
      if (!isActive()) return;
      const isUrgent = isFull(partition.directory);
      if (await this.#tier.removeUploaded(partition, isUrgent)) wakeAll(partition);
      if (isUrgent) await log.deleteRemovedFiles();
    };
    // The closed segments go first, because a roll needs free space.
    await remove();
    if (!mustRoll()) return;
    await partition.holdWrites(async () => {
      if (mustRoll()) await log.roll();
    });
    await remove();
  }

  requestStart(offset: number): () => void {
    return this.#leader?.requestStart(offset) ?? (() => undefined);
  }

  async rebuild(leaderEpoch: number): Promise<void> {
    if (this.follower?.leaderEpoch === leaderEpoch) await this.follower.rebuild();
  }

  storedOutcome(producer: ProducerState, signal: AbortSignal): Promise<StoredOutcome> {
    const query = { storage: this.#context.storage, partition: this.remote, signal };
    return storedOutcome(query, this.partition.log, producer);
  }

  /** Followers observe it too, so that an election during an outage does not reset the lag. */
  #observeLag(): number {
    const { lastStableOffset, directory } = this.partition;
    return this.#tier.backlog.observeLag({ lastStableOffset, isUrgent: isFull(directory) });
  }

  status(): TieringStatus {
    const { logStartOffset, localStartOffset, config } = this.partition.log;
    const { segments, sizeBytes } = this.#tier.backlog;
    const state = this.#leader?.state;
    const uploadedEnd = uploadedEndOf(this.partition) ?? 0;
    const lagSegments = config.tiering?.isCopyDisabled === true ? 0 : segments.length - 1;
    return {
      logStartOffset,
      localStartOffset,
      uploadedOffset: uploadedEnd > logStartOffset ? uploadedEnd - 1 : -1,
      isConfirmed: state !== undefined,
      remoteBytes: state?.sizeBytes ?? 0,
      remoteSegments: state?.segmentCount ?? 0,
      localOnlyBytes: sizeBytes,
      lagBytes: lagSegments === 0 ? 0 : sizeBytes - (segments.at(-1)?.sizeBytes ?? 0),
      lagSegments,
      lagMs: this.#observeLag(),
      haltReason: this.#leader?.haltReason ?? null,
      storeError: this.#leader?.storeError ?? this.#leader?.readError ?? null,
    };
  }
}
