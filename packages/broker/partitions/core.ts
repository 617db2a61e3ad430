// The state of a partition: its log, its leader, its high watermark, and who waits for changes of
// these. Only `partition.ts` and the functions in `writing/` and `replica/` use it. What changes
// one part here also brings the others up to date.

import { assert, type Clock, type NodeId, type Uuid } from "@odradek/base";
import type { PartitionLog } from "@odradek/log";
import { inSyncMinOf, type PartitionImage } from "@odradek/metadata";
import type { FsyncPolicy, TopicConfig } from "@odradek/metadata/configs/mod";
import type { AuditTrail } from "@odradek/network/audit/event";
import type { Traffic } from "../figures/traffic.ts";
import { Activity } from "./activity.ts";
import type { Moment } from "./replica/in_sync.ts";
import { Leadership, type LeadershipHandover } from "./replica/leadership.ts";
import type { ReplicaCluster } from "./replica/replica_cluster.ts";
import { FlushPolicy, isAskedFor, isSyncAwaited } from "./writing/flush_policy.ts";

/** What all partitions of a reactor share. One object for all saves memory. */
export interface PartitionSurroundings {
  readonly nodeId: NodeId;
  /** When the node syncs logs. Topics can only ask for more. */
  readonly fsync: FsyncPolicy;
  readonly clock: Clock;
  /** Undefined in tests without other brokers. */
  readonly cluster: ReplicaCluster | undefined;
  readonly audit?: AuditTrail | undefined;
}

export interface CoreOptions {
  readonly topic: string;
  readonly topicId: Uuid;
  readonly partition: number;
  readonly log: PartitionLog;
  readonly config: TopicConfig;
  /** From the checkpoint. It may be beyond the end of a log that lost records with the power. */
  readonly highWatermark: number;
  /** Counts what requests move, for the whole topic. */
  readonly traffic: Traffic;
  readonly surroundings: PartitionSurroundings;
}

/** A consumer that has not read from a follower for so long has stopped. */
const READERS_S = 10;

/** What a leader tells its followers about its log. */
export interface LeaderOffsets {
  readonly highWatermark: number;
  readonly logStartOffset: number;
}

/** The replication state of a partition between two reactors. It can be cloned. */
export interface ReplicaHandover {
  /** It may be newer than the metadata, after an ISR change. */
  readonly image: PartitionImage;
  readonly highWatermark: number;
  readonly leadership: LeadershipHandover | undefined;
}

/** The part of a partition that a move to another reactor uses. */
export interface Mobility {
  /**
   * Whether no request, write, sync or ISR change is pending, and a leader has committed its whole
   * log. No append then waits for the partition.
   */
  readonly isQuiescent: boolean;
  /** Whether a leader has uncommitted records, and too few in-sync replicas to commit them. */
  readonly isCommitBlocked: boolean;
  /** Keeps the partition on this reactor until `endRequest`, for asynchronous work on its log. */
  beginRequest(): void;
  endRequest(): void;
  /** Returns the state with which another reactor can `resume` a quiescent partition. */
  handOver(): ReplicaHandover;
  /** Continues in the same leader epoch. It takes the place of the first call of `follow`. */
  resume(handover: ReplicaHandover): void;
}

export class PartitionCore implements Mobility {
  readonly topic: string;
  readonly topicId: Uuid;
  readonly partition: number;
  readonly log: PartitionLog;
  readonly traffic: Traffic;
  readonly #surroundings: PartitionSurroundings;
  config: TopicConfig;
  /** What the metadata says of the partition. Undefined before the first metadata. */
  image: PartitionImage | undefined;
  #leadership: Leadership | undefined;
  #highWatermark: number;
  #isGone = false;
  /** Undefined until the partition is first used. */
  #activity: Activity | undefined;

  constructor(options: CoreOptions) {
    this.topic = options.topic;
    this.topicId = options.topicId;
    this.partition = options.partition;
    this.log = options.log;
    this.traffic = options.traffic;
    this.#surroundings = options.surroundings;
    this.config = options.config;
    const { localStartOffset, endOffset } = options.log;
    this.#highWatermark = Math.max(localStartOffset, Math.min(options.highWatermark, endOffset));
    options.log.committed(this.#highWatermark);
  }

  get nodeId(): NodeId {
    return this.#surroundings.nodeId;
  }

  get clock(): Clock {
    return this.#surroundings.clock;
  }

  /** As in `PartitionSurroundings`. */
  get cluster(): ReplicaCluster | undefined {
    return this.#surroundings.cluster;
  }

  get audit(): AuditTrail | undefined {
    return this.#surroundings.audit;
  }

  get isGone(): boolean {
    return this.#isGone;
  }

  get isLeader(): boolean {
    return !this.#isGone && this.image?.leader === this.nodeId;
  }

  /** As `Partition.leaderEpoch`. */
  get leaderEpoch(): number {
    return this.image?.leaderEpoch ?? -1;
  }

  /** As `Partition.leaderId`. */
  get leaderId(): number {
    return this.image?.leader ?? -1;
  }

  /** What this broker knows as the leader. Undefined if it does not lead. */
  get leadership(): Leadership | undefined {
    return this.#leadership;
  }

  /** As `Partition.isLeaderIn`. */
  isLeaderIn(leaderEpoch: number): boolean {
    return this.isLeader && this.leaderEpoch === leaderEpoch;
  }

  /** As `Partition.isFollowerIn`. */
  isFollowerIn(leaderEpoch: number): boolean {
    const { leaderId } = this;
    return (
      !this.#isGone && this.leaderEpoch === leaderEpoch && leaderId >= 0 && leaderId !== this.nodeId
    );
  }

  /** As `Partition.inSyncCount`. */
  get inSyncCount(): number {
    return this.image?.isr.length ?? 0;
  }

  /** As `Partition.isInSync`. */
  get isInSync(): boolean {
    return this.image?.isr.includes(this.nodeId) === true;
  }

  /** `min.insync.replicas` of the topic, or the number of replicas if that is smaller. */
  get inSyncMin(): number {
    const wanted = this.config.inSyncReplicasMin;
    return this.image === undefined ? 1 : inSyncMinOf(this.image, wanted);
  }

  /** As `Partition.follow`. */
  follow(image: PartitionImage): void {
    const before = this.image;
    const isSameEpoch = image.leaderEpoch === before?.leaderEpoch;
    // The controller's answer to a change of the in-sync replicas may come before the metadata.
    if (isSameEpoch && image.partitionEpoch < before.partitionEpoch) return;
    this.writeShared();
    this.image = image;
    if (!this.isLeader) this.#leadership = undefined;
    else if (isSameEpoch && this.#leadership !== undefined) {
      this.#leadership.follow(image, this.clock.monotonic());
    } else this.lead(image);
    this.advance();
    if (!isSameEpoch || before.leader !== image.leader) this.wakeAll();
    // Appends no longer wait for a replica that has left the ISR. Its own fetch must end too:
    // with the next one it may join again.
    else if (before.isr.some((id) => !image.isr.includes(id))) this.wakeAll();
  }

  private lead(image: PartitionImage): void {
    const [{ endOffset: startOffset }, { isCopying, isMirror }] = [this.log, this.config];
    // A copy still receives batches of earlier epochs.
    if (!isCopying && !isMirror) this.log.assignEpoch(image.leaderEpoch, startOffset);
    this.#leadership = new Leadership(image, {
      self: this.nodeId,
      nowMs: this.clock.monotonic(),
      startOffset,
      brokerEpoch: this.cluster?.brokerEpoch() ?? -1,
    });
    // After an unclean election the controller waits for the new leader to report (KIP-704).
    if (image.isRecovering) this.requestInSyncChange();
  }

  /** As `Partition.leave`. */
  leave(): void {
    this.writeShared();
    this.#isGone = true;
    this.#leadership = undefined;
    this.#activity?.flush?.stop();
    void this.log.tasks.cancel("the replica is out of service");
    void this.log.tasks.cancel("the replica is out of service", "move");
    this.wakeAll();
  }

  get isQuiescent(): boolean {
    const { log, leadership } = this;
    if (this.#isGone || !log.isIdle || this.#activity?.isBusy === true) return false;
    if (leadership === undefined) return true;
    return !leadership.isChanging && this.#highWatermark === log.endOffset;
  }

  get isCommitBlocked(): boolean {
    const isUncommitted = this.#highWatermark < this.log.endOffset;
    return this.isLeader && isUncommitted && this.inSyncCount < this.inSyncMin;
  }

  beginRequest(): void {
    this.activity.requests++;
  }

  endRequest(): void {
    this.activity.requests--;
  }

  handOver(): ReplicaHandover {
    return {
      image: this.image as PartitionImage,
      highWatermark: this.#highWatermark,
      leadership: this.#leadership?.handOver(this.clock.monotonic(), this.log.endOffset),
    };
  }

  resume({ image, leadership }: ReplicaHandover): void {
    const { nodeId: self, fsync, clock } = this.#surroundings;
    this.image = image;
    if (leadership !== undefined) {
      const nowMs = clock.monotonic();
      this.#leadership = new Leadership(image, { ...leadership, self, nowMs });
      this.#leadership.resume(leadership, nowMs);
    }
    if (isAskedFor(this.log.config, fsync)) this.flushPolicy.resume();
  }

  /** Has the controller asked for the change that `Partition.wantedInSync` returns. */
  requestInSyncChange(): void {
    const { topicId, partition } = this;
    this.cluster?.inSyncDiffers({ topicId, partition });
  }

  /** As `Partition.readAsFollower`. */
  readAsFollower(): void {
    const areNews = !this.hasReaders;
    this.activity.readAtS = Math.floor(this.clock.monotonic() / 1000);
    if (areNews) this.cluster?.readersCame({ topicId: this.topicId, partition: this.partition });
  }

  /** As `Partition.hasReaders`. */
  get hasReaders(): boolean {
    const readAtS = this.#activity?.readAtS;
    return readAtS !== undefined && this.clock.monotonic() / 1000 - readAtS < READERS_S;
  }

  /** As `Partition.highWatermark`. */
  get highWatermark(): number {
    return this.#highWatermark;
  }

  /** Raises a leader's high watermark to the end of what all in-sync replicas have. */
  advance(): void {
    const leadership = this.#leadership;
    if (leadership === undefined) return;
    const { log } = this;
    assert(log.endOffset >= this.#highWatermark, "Committed records are in the log", {
      topic: this.topic,
      partition: this.partition,
    });
    if (log.endOffset === this.#highWatermark) return;
    // Too few replicas could lose what they have committed (KIP-966).
    if (leadership.image.isr.length < this.inSyncMin) return;
    let end = leadership.hasFollowers
      ? leadership.commonEnd(this.moment(leadership))
      : log.endOffset;
    if (isSyncAwaited(log, this.#surroundings.fsync)) {
      end = Math.min(end, log.recoveryPoint);
      this.flushPolicy.ensureSync();
    }
    if (end <= this.#highWatermark) return;
    this.#highWatermark = end;
    log.committed(end);
    this.wakeAll();
  }

  /** Returns the facts that the rules in `replica/in_sync.ts` need. */
  moment({ image, startOffset }: Leadership): Moment {
    const { cluster } = this;
    return {
      nowMs: this.clock.monotonic(),
      lagMsMax: cluster?.lagMsMax() ?? 0,
      endOffset: this.log.endOffset,
      highWatermark: this.#highWatermark,
      epochStartOffset: startOffset,
      isEligible: (id, brokerEpoch) => cluster?.isEligible(image, id, brokerEpoch) === true,
    };
  }

  /** As `Partition.followLeader`. */
  followLeader(leaderEpoch: number, { highWatermark, logStartOffset }: LeaderOffsets): void {
    if (!this.isFollowerIn(leaderEpoch)) return;
    const { log } = this;
    const reached = Math.min(highWatermark, log.endOffset);
    const start = Math.min(logStartOffset, Math.max(reached, this.#highWatermark));
    if (reached <= this.#highWatermark && start <= log.logStartOffset) return;
    this.#highWatermark = Math.max(this.#highWatermark, reached);
    log.committed(this.#highWatermark);
    if (start > log.logStartOffset) log.advanceStart(start);
    this.wake();
  }

  /** Lowers the high watermark before the log is truncated, so that fetches skip what goes. */
  beforeCut(offset: number): void {
    this.#highWatermark = Math.min(this.#highWatermark, offset);
  }

  /** Adjusts high watermark and leadership to the new end of a truncated log. */
  afterCut(): void {
    const { localStartOffset, endOffset } = this.log;
    this.#highWatermark = Math.max(localStartOffset, Math.min(this.#highWatermark, endOffset));
    // If this replica became the leader meanwhile, its epoch starts at the new end.
    if (this.isLeader) this.lead(this.image as PartitionImage);
  }

  /** Creates it on first use. Code that only looks something up must not, to save memory. */
  get activity(): Activity {
    return (this.#activity ??= new Activity());
  }

  /** Whether a write has to wait for others now. */
  get isWriteWaiting(): boolean {
    return this.#activity?.isWriteWaiting === true;
  }

  /**
   * Writes the batches that `writing/write_turn.ts` has gathered. Called before anything else
   * changes the end of the log or its leader.
   */
  writeShared(): void {
    this.#activity?.writeShared();
  }

  /** Moves the high watermark and wakes followers after an append. Returns what `flushed` does. */
  written(endOffset: number): Promise<void> | undefined {
    this.advance();
    this.wakeFollowers();
    return this.flushed(endOffset);
  }

  /**
   * Resolves when the log is synced up to an offset. Returns undefined if the answer to an append
   * does not have to wait for that.
   */
  flushed(endOffset: number): Promise<void> | undefined {
    if (!isAskedFor(this.log.config, this.#surroundings.fsync)) return undefined;
    return this.flushPolicy.after(endOffset);
  }

  private get flushPolicy(): FlushPolicy {
    const { fsync, clock } = this.#surroundings;
    const { activity, log } = this;
    activity.flush ??= new FlushPolicy(log, { fsync, clock, synced: () => this.advance() });
    return activity.flush;
  }

  /** Wakes the requests that wait until more is committed. */
  wake(): void {
    this.#activity?.wake();
  }

  /** Wakes the fetches of followers. */
  wakeFollowers(): void {
    this.#activity?.wakeFollowers();
  }

  wakeAll(): void {
    this.wake();
    this.wakeFollowers();
  }
}
