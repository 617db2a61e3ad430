// One partition on this broker, with everything that other folders may ask of it: request handlers,
// replication, coordinators and upkeep. The work is done elsewhere: `core.ts` has the state,
// `writing/` writes the log, and `replica/` deals with the other replicas.

import type { NodeId, Uuid } from "@odradek/base";
import type { PartitionLog } from "@odradek/log";
import type { PartitionImage } from "@odradek/metadata";
import type { TopicConfig } from "@odradek/metadata/configs/mod";
import type { Batch } from "@odradek/protocol/records/batch";
import type { TransactionMarker } from "../coordinators/fold.ts";
import type { Traffic } from "../figures/traffic.ts";
import {
  type CoreOptions,
  type LeaderOffsets,
  type Mobility,
  PartitionCore,
  type PartitionSurroundings,
} from "./core.ts";
import { isFull } from "./writing/free_space.ts";
import type { LogDirectory } from "./log_directories.ts";
import * as checks from "./replica/checks.ts";
import { hasIsrFetched, trustedEndOf } from "./replica/copied_tails.ts";
import {
  type ChangeOutcome,
  type FollowerReport,
  fetchedBy,
  inSyncEnded,
  isSettled,
  isWaitedFor,
  keptUp,
  lowWatermark,
  nearerReplica,
  wantedInSync,
} from "./replica/followers.ts";
import type { InSyncChange } from "./replica/leadership.ts";
import type { KeptUp } from "./replica/progress.ts";
import type { ReaderPlace } from "./replica/replica_cluster.ts";
import type { ReplicaTiering } from "./replica/tiering.ts";
import type { Waitable, Waiters } from "./waiters.ts";
import { appendFromClient, appendOwn, type ClientTerms, checkOwnAppend } from "./writing/append.ts";
import type { Appended } from "./writing/appended.ts";
import { type EndedTransactions, endTransactions } from "./writing/markers.ts";
import { asFollower, truncate } from "./writing/copy.ts";
import { closeOverdue, deleteRecordsBefore, retain } from "./writing/removal.ts";
import type { SharedAppend } from "./writing/shared_write.ts";

export type { Appended, PartitionSurroundings };

export interface PartitionOptions extends CoreOptions {
  /** The log directory that the log is in. */
  readonly directory: LogDirectory;
}

export class Partition {
  directory: LogDirectory;
  readonly #core: PartitionCore;
  /** Bytes from producers and to consumers, since this reactor has owned the partition. */
  bytesIn = 0;
  bytesOut = 0;
  /** Present while the topic is tiered. */
  tiering: ReplicaTiering | undefined;

  constructor(options: PartitionOptions) {
    this.directory = options.directory;
    this.#core = new PartitionCore(options);
  }

  get topic(): string {
    return this.#core.topic;
  }

  get topicId(): Uuid {
    return this.#core.topicId;
  }

  get partition(): number {
    return this.#core.partition;
  }

  get log(): PartitionLog {
    return this.#core.log;
  }

  /** What has gone through the topic. Each request handler adds to it. */
  get traffic(): Traffic {
    return this.#core.traffic;
  }

  get config(): TopicConfig {
    return this.#core.config;
  }

  set config(config: TopicConfig) {
    this.#core.config = config;
  }

  /** Requests that wait until more is committed. */
  get waiters(): Waiters {
    return this.#core.activity.waiters;
  }

  /** Fetches of followers. They read uncommitted records too, so each append wakes them. */
  get followers(): Waitable {
    return this.#core.activity.followers;
  }

  /** Whether the replica is no longer used: it was dropped, its log failed, or the broker stops. */
  get isGone(): boolean {
    return this.#core.isGone;
  }

  get isLeader(): boolean {
    return this.#core.isLeader;
  }

  /** -1 before the first metadata. */
  get leaderEpoch(): number {
    return this.#core.leaderEpoch;
  }

  /** -1 if the partition has no leader. */
  get leaderId(): number {
    return this.#core.leaderId;
  }

  /** Whether this replica still leads in an epoch in which it has led. */
  isLeaderIn(leaderEpoch: number): boolean {
    return this.#core.isLeaderIn(leaderEpoch);
  }

  /** Whether another broker leads in this epoch, so that this replica copies its log. */
  isFollowerIn(leaderEpoch: number): boolean {
    return this.#core.isFollowerIn(leaderEpoch);
  }

  /** Whether this replica leads and there are others. */
  get hasFollowers(): boolean {
    return this.#core.leadership?.hasFollowers === true;
  }

  /** Records below it are committed: consumers may read them. */
  get highWatermark(): number {
    return this.#core.highWatermark;
  }

  /** False while a new leader does not know yet how much of earlier epochs is committed. */
  get isHighWatermarkKnown(): boolean {
    const { highWatermark, leadership } = this.#core;
    return highWatermark >= (leadership?.startOffset ?? 0);
  }

  /** Whether every in-sync follower has fetched in this leader epoch. */
  get hasIsrFetched(): boolean {
    return hasIsrFetched(this.#core);
  }

  /** The offset below which a follower, with this high watermark, has the same copied batches. */
  trustedEndOf(id: NodeId, highWatermark: number | undefined): number {
    return trustedEndOf(this.#core, id, highWatermark);
  }

  /** Consumers that read only committed transactions may read what is below it. */
  get lastStableOffset(): number {
    const { highWatermark, log } = this.#core;
    const undecided = log.firstUndecidedOffset(highWatermark);
    // The beginning of a transaction may be deleted while it is open.
    return Math.min(highWatermark, Math.max(log.logStartOffset, undecided));
  }

  /** The lowest log start of all living replicas: none of them has records below it. */
  get lowWatermark(): number {
    return lowWatermark(this.#core);
  }

  /** The number of in-sync replicas. A leader knows of changes before the metadata has them. */
  get inSyncCount(): number {
    return this.#core.inSyncCount;
  }

  /** Whether this replica is in sync, according to the metadata. */
  get isInSync(): boolean {
    return this.#core.isInSync;
  }

  /** Whether another replica is in sync and could lead, according to the metadata. */
  get isInSyncElsewhere(): boolean {
    const { image, nodeId } = this.#core;
    return image?.isr.some((id) => id !== nodeId) === true;
  }

  /** Applies what the metadata says of the partition now. */
  follow(image: PartitionImage): void {
    this.#core.follow(image);
  }

  /** Ends the use of this replica and wakes everybody who waits for it. See `isGone`. */
  leave(): void {
    this.#core.leave();
  }

  /** What a move to another reactor needs. */
  get mobility(): Mobility {
    return this.#core;
  }

  /** Runs `work`, if any, when the writes that have begun have settled. Later ones wait for it. */
  holdWrites(work: () => Promise<void> = () => Promise.resolve()): Promise<void> {
    return this.#core.activity.writes.take(work);
  }

  /** Follows a leader's append within `holdWrites`. As `PartitionCore.written`. */
  written(): Promise<void> | undefined {
    return this.#core.written(this.log.endOffset);
  }

  /**
   * Refuses an older epoch than the leader's with FENCED_LEADER_EPOCH and a newer one with
   * UNKNOWN_LEADER_EPOCH. Accepts -1, which means that the client does not know the epoch. Refuses
   * any with NOT_LEADER_OR_FOLLOWER once the replica is gone.
   */
  checkEpoch(leaderEpoch: number): void {
    checks.checkEpoch(this.#core, leaderEpoch);
  }

  /** Refuses like `checkEpoch`, and with NOT_LEADER_OR_FOLLOWER if this replica does not lead. */
  checkLeader(leaderEpoch = -1): void {
    checks.checkLeader(this.#core, leaderEpoch);
  }

  /** Refuses like `checkEpoch`, and with NOT_LEADER_OR_FOLLOWER if there is no leader. */
  checkReplica(leaderEpoch: number): void {
    checks.checkReplica(this.#core, leaderEpoch);
  }

  /**
   * Refuses a consumer of this follower (KIP-392) with NOT_LEADER_OR_FOLLOWER once the follower is
   * out of sync. That sends the consumer to the leader.
   */
  checkNear(): void {
    checks.checkNear(this.#core);
  }

  /**
   * Refuses with NOT_ENOUGH_REPLICAS_AFTER_APPEND if fewer replicas than `min.insync.replicas` are
   * left. Called after a batch was committed: they may have dropped out while it waited.
   */
  checkStillInSync(): void {
    checks.checkStillInSync(this.#core);
  }

  /** Notes that a consumer reads from this follower (KIP-392). */
  readAsFollower(): void {
    this.#core.readAsFollower();
  }

  /** Whether consumers read from this follower. They need the high watermark without delay. */
  get hasReaders(): boolean {
    return this.#core.hasReaders;
  }

  /** Returns a replica that is nearer to a consumer than this leader, if any (KIP-392). */
  nearerReplica(reader: ReaderPlace, offset: number): NodeId | undefined {
    return nearerReplica(this.#core, reader, offset);
  }

  /**
   * Notes a follower's fetch, which says that it has everything below the fetched offset. Refuses a
   * broker that has no replica with NOT_LEADER_OR_FOLLOWER or UNKNOWN_LEADER_EPOCH. Refuses a fetch
   * from before the follower's restart with NOT_LEADER_OR_FOLLOWER, since the restarted follower
   * may have lost records (KIP-903).
   */
  fetchedBy(id: NodeId, report: FollowerReport): void {
    fetchedBy(this.#core, id, report);
  }

  /** Notes that a follower was still caught up at a later fetch, without naming the partition. */
  keptUp(id: NodeId, kept: KeptUp): void {
    keptUp(this.#core, id, kept);
  }

  /** Whether this replica leads, the follower is in sync, and no change of that is in flight. */
  isSettled(id: NodeId): boolean {
    return isSettled(this.#core, id);
  }

  /** Whether the high watermark has to wait for a follower. */
  isWaitedFor(id: NodeId): boolean {
    return isWaitedFor(this.#core, id);
  }

  /**
   * Returns the change of the in-sync replicas to ask the controller for, if there should be one.
   * Returns the same change again until `inSyncEnded` is called with it.
   */
  wantedInSync(): InSyncChange | undefined {
    return wantedInSync(this.#core);
  }

  /** Notes how a change ended that the controller was asked for. */
  inSyncEnded(change: InSyncChange, outcome: ChangeOutcome): void {
    inSyncEnded(this.#core, change, outcome);
  }

  /** Adopts a leader's high watermark and log start offset, as far as this log reaches. */
  followLeader(leaderEpoch: number, offsets: LeaderOffsets): void {
    this.#core.followLeader(leaderEpoch, offsets);
  }

  /**
   * Appends a client's batch as the leader. Changes its bytes in place: offset and epoch, and where
   * the topic is configured so, timestamp and compression. Refuses like `checkLeader`, for too few
   * in-sync replicas if `acks` is -1, and for invalid records. Fault if the disk fails.
   */
  appendProduced(batch: Batch, terms: ClientTerms): Appended | Promise<Appended> | SharedAppend {
    return appendFromClient(this.#core, batch, terms);
  }

  /** As `appendProduced`, with a write of its own. */
  append(batch: Batch, acks: number): Appended | Promise<Appended> {
    const terms = { acks, turn: undefined, isGuarded: false, rejected: undefined };
    return this.appendProduced(batch, terms) as Appended | Promise<Appended>;
  }

  /**
   * Appends the broker's own batch as the leader of an epoch, without checking the records. Refuses
   * like `checkOwnAppend`, and with OFFSET_OUT_OF_RANGE unless the log ends at `offset`, if given.
   */
  appendOwn(batch: Batch, leaderEpoch: number, offset?: number): Appended | Promise<Appended> {
    return appendOwn(this.#core, batch, { leaderEpoch, offset });
  }

  /**
   * Writes the ends of transactions as the leader, except for those that come too late. Refuses
   * like `checkLeader`, and with NOT_ENOUGH_REPLICAS if too few are in sync. Fault if the disk
   * fails.
   */
  endTransactions(markers: readonly TransactionMarker[]): Promise<EndedTransactions> {
    return endTransactions(this.#core, markers);
  }

  /** Rejects like `checkLeader`, with NOT_ENOUGH_REPLICAS, or with the Fault of a failed log. */
  checkOwnAppend(leaderEpoch: number): void {
    checkOwnAppend(this.#core, leaderEpoch);
  }

  /**
   * Writes to a follower's log after all earlier writes. Skips `work` if the leader of that epoch
   * does not lead any more by then. Resolves when the log is synced as far as the topic asks for
   * it. Returns undefined if there is nothing to wait for.
   */
  asFollower(
    leaderEpoch: number,
    work: (log: PartitionLog) => Promise<void> | undefined,
  ): Promise<void> | undefined {
    return asFollower(this.#core, leaderEpoch, work);
  }

  /**
   * Removes the records from an offset on, which the leader does not have. Does nothing if the
   * leader of the given epoch does not lead any more. Fault if the disk fails.
   */
  async truncateTo(offset: number, leaderEpoch?: number): Promise<void> {
    const cut = (): Promise<void> => this.log.truncateTo(offset);
    await truncate(this.#core, { offset, leaderEpoch, cut });
  }

  /** Empties a follower's log, because the leader's log starts only after its end. */
  async truncateFully(offset: number, leaderEpoch?: number): Promise<void> {
    const cut = (): Promise<void> => this.log.truncateFully(offset);
    await truncate(this.#core, { offset, leaderEpoch, cut });
  }

  /** Like `truncateFully`, with a `cut` that replaces the whole log. */
  async replaceLog(cut: () => Promise<void>, leaderEpoch?: number): Promise<void> {
    await truncate(this.#core, { offset: 0, leaderEpoch, cut });
  }

  /** As the function of this name in `writing/removal.ts`. */
  deleteRecordsBefore(offset: number): number {
    return deleteRecordsBefore(this.#core, offset);
  }

  /**
   * Removes the segments that the topic's retention does not keep. Returns undefined if there are
   * none. Fault if the disk fails.
   */
  retain(): Promise<void> | undefined {
    return this.tiering?.retain() ?? retain(this.#core, isFull(this.directory));
  }

  /** Rolls the last segment if compaction, which leaves it out, has waited for it for too long. */
  async closeOverdue(): Promise<void> {
    await closeOverdue(this.#core);
  }
}
