// One open replica of a partition: its log, role, origin and high watermark, and the requests that
// wait for them to change. `states.ts` defines the roles and origins. The functions in `writing/`,
// `reading/` and `isr/` operate on a replica, and features attach to it through `feature.ts`.

import { assert, type Clock, type Fault, type NodeId, type Uuid } from "@odradek/base";
import type { ConfirmationListener, PartitionLog } from "@odradek/log";
import { inSyncMinOf, type PartitionImage } from "@odradek/metadata";
import type { TopicConfig } from "@odradek/metadata/configs/mod";
import { isCopiedEpoch } from "@odradek/metadata/copies";
import type { AuditTrail } from "@odradek/network/audit/event";
import { Refusal } from "@odradek/protocol/refusal";
import type { Waitable, Waiters } from "../calls/waiters.ts";
import type { LogDirectory } from "../directories/log_directories.ts";
import { Activity } from "./activity.ts";
import type { Moment } from "./isr/in_sync.ts";
import {
  type ChangeOutcome,
  type InSyncChange,
  Leadership,
  type LeadershipHandover,
} from "./isr/leadership.ts";
import type { ReplicaCluster } from "./isr/replica_cluster.ts";
import {
  allows,
  followsSource,
  initialRole,
  originOf,
  type ReplicaOperation,
  type ReplicaOrigin,
  type ReplicaRole,
  rejectionOf,
} from "./states.ts";
import type { ConversionMemory } from "./batches/conversion_memory.ts";
import type { ReplicaTiering } from "./tiering.ts";
import type { Traffic } from "./traffic.ts";

/** What all replicas of a reactor share. One object for all saves memory. */
export interface ReplicaContext {
  readonly nodeId: NodeId;
  /** Called when a sync has failed, for which no request may be waiting. */
  readonly failed: (replica: Replica, fault: Fault) => void;
  readonly clock: Clock;
  /** Undefined in tests without other brokers. */
  readonly cluster: ReplicaCluster | undefined;
  readonly audit?: AuditTrail | undefined;
  /** Absent: unlimited. */
  readonly conversionMemory?: ConversionMemory | undefined;
  /** The part of `ReplicaFeatures` that a replica calls. */
  readonly features: {
    mayLead(replica: Replica): boolean;
    roleChanged(replica: Replica): void;
    configured(replica: Replica): void;
  };
}

export interface ReplicaOptions {
  readonly topic: string;
  readonly topicId: Uuid;
  readonly partition: number;
  readonly directory: LogDirectory;
  readonly log: PartitionLog;
  readonly config: TopicConfig;
  /**
   * From the checkpoint. It can be beyond the end of a log that lost records in a power failure.
   */
  readonly highWatermark: number;
  readonly traffic: Traffic;
  readonly context: ReplicaContext;
}

/** The offsets that a leader reports to its followers. */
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

/** A consumer that has not read from a follower for this long has stopped. */
const READERS_S = 10;

export class Replica implements ConfirmationListener {
  readonly topic: string;
  readonly topicId: Uuid;
  readonly partition: number;
  readonly log: PartitionLog;
  /** The counters of the whole topic, to which request handlers add. */
  readonly traffic: Traffic;
  directory: LogDirectory;
  /** Bytes from producers and to consumers, since this reactor has owned the replica. */
  bytesIn = 0;
  bytesOut = 0;
  /** The remote tier of the log, while the topic is tiered. */
  tiering: ReplicaTiering | undefined;
  /** Compaction stays below this offset. A backup lowers it until it has uploaded the log. */
  compactionLimit = Number.POSITIVE_INFINITY;
  /** Until when retention and compaction wait, in monotonic ms: see `isCleanupHeld`. */
  cleanupHeldUntilMs = Number.NEGATIVE_INFINITY;
  readonly #context: ReplicaContext;
  #role: ReplicaRole = "leaderless";
  #config: TopicConfig;
  #image: PartitionImage | undefined;
  #leadership: Leadership | undefined;
  #highWatermark: number;
  /** The last one that a follower has received in this leader epoch; otherwise -1. */
  #leaderHighWatermark = -1;
  /** Undefined until the replica is first used. */
  #activity: Activity | undefined;

  constructor(options: ReplicaOptions) {
    this.topic = options.topic;
    this.topicId = options.topicId;
    this.partition = options.partition;
    this.directory = options.directory;
    this.log = options.log;
    this.traffic = options.traffic;
    this.#context = options.context;
    this.#config = options.config;
    const { localStartOffset, endOffset } = options.log;
    this.#highWatermark = Math.max(localStartOffset, Math.min(options.highWatermark, endOffset));
    options.log.committed(this.#highWatermark);
    options.log.listen(this);
  }

  get nodeId(): NodeId {
    return this.#context.nodeId;
  }

  get conversionMemory(): ConversionMemory | undefined {
    return this.#context.conversionMemory;
  }

  get clock(): Clock {
    return this.#context.clock;
  }

  get cluster(): ReplicaCluster | undefined {
    return this.#context.cluster;
  }

  get audit(): AuditTrail | undefined {
    return this.#context.audit;
  }

  // State

  get role(): ReplicaRole {
    return this.#role;
  }

  get origin(): ReplicaOrigin {
    return originOf(this.#config, this.leaderEpoch);
  }

  get config(): TopicConfig {
    return this.#config;
  }

  /** The partition's metadata. A leader knows its ISR changes before the metadata log has them. */
  get image(): PartitionImage | undefined {
    return this.#image;
  }

  /** The followers' progress in this leader epoch. Only the role "leader" has it. */
  get leadership(): Leadership | undefined {
    return this.#leadership;
  }

  /** -1 before the first metadata. */
  get leaderEpoch(): number {
    return this.#image?.leaderEpoch ?? -1;
  }

  /** -1 if the partition has no leader. */
  get leaderId(): number {
    return this.#image?.leader ?? -1;
  }

  get isGone(): boolean {
    return this.#role === "gone";
  }

  get isLeader(): boolean {
    return this.#role === "leader";
  }

  /** Whether the metadata names this replica as the leader, even if it does not serve yet. */
  get isNamedLeader(): boolean {
    return this.#role === "leader" || this.#role === "elected";
  }

  isLeaderIn(leaderEpoch: number): boolean {
    return this.isLeader && this.leaderEpoch === leaderEpoch;
  }

  isFollowerIn(leaderEpoch: number): boolean {
    return allows(this, "follow") && this.leaderEpoch === leaderEpoch;
  }

  /** Whether a batch with this leader epoch, or -1 for none, was copied from a source. */
  isSourceEpoch(batchEpoch: number): boolean {
    return isCopiedEpoch(batchEpoch, this.leaderEpoch) && this.origin !== "local";
  }

  /**
   * Throws Refusal unless the state allows an operation. `leaderEpoch` is the caller's, or -1 if it
   * knows none. An older one gets FENCED_LEADER_EPOCH, and a newer one UNKNOWN_LEADER_EPOCH.
   */
  check(operation: ReplicaOperation, leaderEpoch = -1): void {
    if (leaderEpoch >= 0 && !this.isGone) {
      if (leaderEpoch < this.leaderEpoch) throw new Refusal("FENCED_LEADER_EPOCH");
      if (leaderEpoch > this.leaderEpoch) throw new Refusal("UNKNOWN_LEADER_EPOCH");
    }
    if (!allows(this, operation)) throw rejectionOf(this, operation);
  }

  // Transitions

  /** Takes the role that new metadata gives this replica. */
  follow(image: PartitionImage): void {
    const before = this.#image;
    const isSameEpoch = image.leaderEpoch === before?.leaderEpoch;
    // The controller's response to an ISR change can arrive before the metadata.
    if (isSameEpoch && image.partitionEpoch < before.partitionEpoch) return;
    this.writeShared();
    this.#image = image;
    if (this.isGone) return;
    const previousRole = this.#role;
    const isSameLeader = isSameEpoch && before.leader === image.leader;
    if (isSameLeader) this.#leadership?.follow(image, this.clock.monotonic());
    else this.become(initialRole(image.leader, this.nodeId));
    if (this.mayLead) this.becomeLeader();
    this.advance();
    if (!isSameLeader || this.#role !== previousRole) this.wakeAll();
    // Appends no longer wait for a replica that has left the ISR. Its own fetch must end too:
    // with the next one it may join again.
    else if (before.isr.some((id) => !image.isr.includes(id))) this.wakeAll();
    this.#context.features.roleChanged(this);
  }

  /** Makes an elected replica the leader, unless a truncation or a feature still holds it back. */
  tryToLead(): void {
    if (this.mayLead) this.follow(this.#image as PartitionImage);
  }

  /** Applies the topic's config, which can change the origin. The log must have it already. */
  configure(config: TopicConfig): void {
    this.#config = config;
    if (!this.isGone) this.#context.features.configured(this);
  }

  /** Ends the use of this replica, and wakes all requests that wait for it. */
  leave(): void {
    const wasGone = this.isGone;
    this.writeShared();
    this.become("gone");
    void this.log.tasks.cancel("the replica is out of service");
    void this.log.tasks.cancel("the replica is out of service", "move");
    this.wakeAll();
    if (!wasGone) this.#context.features.roleChanged(this);
  }

  private get mayLead(): boolean {
    // A leader would replicate and commit the records that are about to be truncated.
    if (this.#role !== "elected" || this.#activity?.isTruncating === true) return false;
    return this.#context.features.mayLead(this);
  }

  private become(role: ReplicaRole, leadership?: Leadership): void {
    this.#role = role;
    this.#leaderHighWatermark = -1;
    this.#leadership = leadership;
  }

  private becomeLeader(): void {
    const image = this.#image as PartitionImage;
    const startOffset = this.log.endOffset;
    // A copy still receives batches of earlier epochs, also if it was a primary before.
    if (followsSource(this.origin)) this.log.dropEmptyEpochs();
    else this.log.assignEpoch(image.leaderEpoch, startOffset);
    const leadership = new Leadership(image, {
      self: this.nodeId,
      nowMs: this.clock.monotonic(),
      startOffset,
      brokerEpoch: this.cluster?.brokerEpoch() ?? -1,
    });
    this.become("leader", leadership);
    // After an unclean election the controller waits for the new leader to report (KIP-704).
    if (image.isRecovering) this.requestInSyncChange();
  }

  // Moves between reactors

  /**
   * Whether no request, write, sync or ISR change is pending, and a leader has committed its whole
   * log. No append then waits for the replica.
   */
  get isQuiescent(): boolean {
    const { log, leadership } = this;
    if (this.isGone || !log.isIdle || this.#activity?.isBusy === true) return false;
    if (leadership === undefined) return true;
    return !leadership.isChanging && this.#highWatermark === log.endOffset;
  }

  /** Whether a leader has uncommitted records, and too few in-sync replicas to commit them. */
  get isCommitBlocked(): boolean {
    const isUncommitted = this.#highWatermark < this.log.endOffset;
    return this.isLeader && isUncommitted && this.inSyncCount < this.inSyncMin;
  }

  /** Keeps the replica on this reactor until `endRequest`, for asynchronous work on its log. */
  beginRequest(): void {
    this.activity.requests++;
  }

  endRequest(): void {
    this.activity.requests--;
  }

  /** Returns the state with which another reactor can `resume` a quiescent replica. */
  handOver(): ReplicaHandover {
    return {
      image: this.image as PartitionImage,
      highWatermark: this.#highWatermark,
      leadership: this.#leadership?.handOver(this.clock.monotonic(), this.log.endOffset),
    };
  }

  /** Continues in the same role and leader epoch. It replaces the first call of `follow`. */
  resume({ image, leadership: handover }: ReplicaHandover): void {
    const { nodeId: self, clock, features } = this.#context;
    this.#image = image;
    if (handover === undefined) this.become(initialRole(image.leader, self));
    else {
      const nowMs = clock.monotonic();
      const leadership = new Leadership(image, { ...handover, self, nowMs });
      leadership.resume(handover, nowMs);
      this.become("leader", leadership);
    }
    features.roleChanged(this);
  }

  // The ISR

  get inSyncCount(): number {
    return this.#image?.isr.length ?? 0;
  }

  /** `min.insync.replicas` of the topic, or the number of replicas if that is smaller. */
  get inSyncMin(): number {
    const wanted = this.config.inSyncReplicasMin;
    return this.image === undefined ? 1 : inSyncMinOf(this.image, wanted);
  }

  get isInSync(): boolean {
    return this.#image?.isr.includes(this.nodeId) === true;
  }

  /** Whether another replica is in sync, and could lead. */
  get isInSyncElsewhere(): boolean {
    return this.#image?.isr.some((id) => id !== this.nodeId) === true;
  }

  /** Whether this replica leads and there are others. */
  get hasFollowers(): boolean {
    return this.#leadership?.hasFollowers === true;
  }

  /** Queues an AlterPartition request for the change that `wantedInSync` returns. */
  requestInSyncChange(): void {
    const { topicId, partition } = this;
    this.cluster?.inSyncDiffers({ topicId, partition });
  }

  /** The ISR change to request, if any. It stays the same until `inSyncEnded` is called with it. */
  wantedInSync(): InSyncChange | undefined {
    return this.#leadership?.wanted(this.moment(this.#leadership), this.inSyncMin);
  }

  /** Applies the controller's response to an ISR change. */
  inSyncEnded(change: InSyncChange, { end, image }: ChangeOutcome): void {
    const leadership = this.#leadership;
    if (leadership === undefined || this.leaderEpoch !== change.leaderEpoch) return;
    leadership.ended(change, end, image);
    this.#image = leadership.image;
    this.advance();
  }

  /** Returns the inputs of the rules in `isr/in_sync.ts`. */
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

  // Offsets

  /** Records below it are committed: consumers may read them. */
  get highWatermark(): number {
    return this.#highWatermark;
  }

  /** False while a new leader does not know yet how much of earlier epochs is committed. */
  get isHighWatermarkKnown(): boolean {
    return this.#highWatermark >= (this.#leadership?.startOffset ?? 0);
  }

  /**
   * Whether the high watermark is the partition's. That of an in-sync follower trails by at most
   * one fetch, because the leader commits nothing without it.
   */
  get isHighWatermarkCurrent(): boolean {
    return this.isLeader ? this.isHighWatermarkKnown : this.followerLag === 0 && this.isInSync;
  }

  /** Committed records that a follower lacks. Undefined until its leader has responded. */
  get followerLag(): number | undefined {
    if (this.#leaderHighWatermark < 0) return undefined;
    return Math.max(0, this.#leaderHighWatermark - this.log.endOffset);
  }

  /** A fetch has failed, so the leader may have any number of new records. */
  forgetLag(): void {
    this.#leaderHighWatermark = -1;
  }

  /** Consumers with `read_committed` may read the records below it. */
  get lastStableOffset(): number {
    const { highWatermark, log } = this;
    const undecided = log.firstUndecidedOffset(highWatermark);
    // The beginning of a transaction may be deleted while it is open.
    return Math.min(highWatermark, Math.max(log.logStartOffset, undecided));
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
    // Otherwise a consumer could read a record that a power loss removes.
    let end = log.confirm();
    if (end <= this.#highWatermark) return;
    if (leadership.hasFollowers) end = Math.min(end, leadership.commonEnd(this.moment(leadership)));
    if (end <= this.#highWatermark) return;
    this.#highWatermark = end;
    log.committed(end);
    this.wakeAll();
  }

  /** Adopts a leader's high watermark and log start offset, as far as this log reaches. */
  followLeader(leaderEpoch: number, { highWatermark, logStartOffset }: LeaderOffsets): void {
    if (!this.isFollowerIn(leaderEpoch)) return;
    const { log } = this;
    this.#leaderHighWatermark = Math.max(this.#leaderHighWatermark, highWatermark);
    const reached = Math.min(highWatermark, log.endOffset);
    const start = Math.min(logStartOffset, Math.max(reached, this.#highWatermark));
    if (reached <= this.#highWatermark && start <= log.logStartOffset) return;
    this.#highWatermark = Math.max(this.#highWatermark, reached);
    log.committed(this.#highWatermark);
    if (start > log.logStartOffset) log.advanceStart(start);
    this.wake();
  }

  /** Adopts another replica's log start offset without a leader. Only committed records go. */
  adoptStart(offset: number): void {
    this.#highWatermark = Math.max(this.#highWatermark, offset);
    this.log.committed(this.#highWatermark);
    this.log.advanceStart(offset);
  }

  /** Lowers the high watermark before the log is truncated, so that fetches skip those records. */
  beforeTruncation(offset: number): void {
    this.activity.isTruncating = true;
    this.#highWatermark = Math.min(this.#highWatermark, offset);
  }

  /** Adjusts the high watermark to the new end of the log, even if the truncation has failed. */
  afterTruncation(): void {
    this.activity.isTruncating = false;
    const { localStartOffset, endOffset } = this.log;
    this.#highWatermark = Math.max(localStartOffset, Math.min(this.#highWatermark, endOffset));
  }

  // Requests in flight

  /** It is created on first use. A mere lookup uses `#activity`, to save memory. */
  get activity(): Activity {
    return (this.#activity ??= new Activity());
  }

  /** Requests that wait until more is committed. */
  get waiters(): Waiters {
    return this.activity.waiters;
  }

  /** Fetches of followers. They read uncommitted records too, so each append wakes them. */
  get followers(): Waitable {
    return this.activity.followers;
  }

  /** Records that a consumer reads from this follower (KIP-392). */
  readAsFollower(): void {
    const isFirst = !this.hasReaders;
    this.activity.readAtS = Math.floor(this.clock.monotonic() / 1000);
    if (isFirst) this.cluster?.readersCame({ topicId: this.topicId, partition: this.partition });
  }

  /** Whether consumers read from this follower. They need the high watermark without delay. */
  get hasReaders(): boolean {
    const readAtS = this.#activity?.readAtS;
    return readAtS !== undefined && this.clock.monotonic() / 1000 - readAtS < READERS_S;
  }

  /** Runs `work`, if any, when the writes that have begun have settled. Later ones wait for it. */
  holdWrites(work: () => Promise<void> = () => Promise.resolve()): Promise<void> {
    return this.activity.writes.take(work);
  }

  /** Whether a write has to wait for others now. */
  get isWriteWaiting(): boolean {
    return this.#activity?.isWriteWaiting === true;
  }

  /**
   * Writes the batches that `writing/write_turn.ts` has coalesced. Called before anything else
   * changes the end of the log or its leader.
   */
  writeShared(): void {
    this.#activity?.writeShared();
  }

  /** Moves the high watermark and wakes followers after an append. */
  written(): void {
    this.advance();
    this.wakeFollowers();
  }

  logSynced(): void {
    this.advance();
    this.#activity?.wakeSyncWaiters();
  }

  logFailed(fault: Fault): void {
    if (!this.isGone) this.#context.failed(this, fault);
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
    this.#activity?.wakeSyncWaiters();
    this.wakeFollowers();
  }
}
