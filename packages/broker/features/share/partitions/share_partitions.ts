// The share partitions of the partitions that one reactor owns, and the calls on them.

import type { PartitionRef, Timer } from "@odradek/base";
import { type ClusterImage, shareVersion } from "@odradek/metadata";
import type { Partitions } from "../../../partitions/partitions.ts";
import { type CallOutcome, isRefused, type Refused, refusedBy } from "../../../calls/refused.ts";
import type { MaybePromise, Outcomes } from "../../../partitions/service.ts";
import { PartitionAccess } from "../../../partitions/serving/partition_access.ts";
import { whenReady } from "../../../calls/waiters.ts";
import type { ReplicaFeature } from "../../../replica/feature.ts";
import type { Replica } from "../../../replica/replica.ts";
import { allows } from "../../../replica/states.ts";
import type { ShareContext, ShareCounts } from "./context.ts";
import { IdleChecks } from "./idle_checks.ts";
import { NOT_LEADER } from "./loading.ts";
import {
  type AcknowledgeCall,
  type Acknowledged,
  type AcquireOptions,
  type Acquisition,
  type LeaveCall,
  type LeaveOptions,
  nothingAcquired,
  optionsAfter,
  type ShareLocks,
  type ShareMember,
  type ShareService,
  type ShareWaitOptions,
} from "./service.ts";
import { type ShareHandover, SharePartition } from "./share_partition.ts";
import { PauseDetector } from "./pauses.ts";
import { ACCEPT, eachRun, REJECT, RELEASE, RENEW } from "./state/acknowledgement.ts";
import { type Takeover, Takeovers } from "./takeovers.ts";
import { BatchTrimmer } from "./trimming.ts";
import { DONE } from "./state_driver.ts";

export interface ShareTotals extends ShareCounts {
  readonly shareInFlightRecords: number;
  readonly waitingShareFetches: number;
}

/** The share state of one partition between two reactors. */
export interface PartitionShares {
  readonly shares: readonly ShareHandover[];
  readonly takeover: Takeover | undefined;
}

const SWEEP_INTERVAL_MS = 120_000;
const NO_LOCKS: ShareLocks = { acquiredRecords: 0, firstWaitingOffset: -1 };
const NOT_IN_MEMORY: Refused = { refused: "UNKNOWN_TOPIC_OR_PARTITION" };

export class SharePartitions implements ShareService, ReplicaFeature<PartitionShares> {
  readonly #partitions: Partitions;
  readonly #access: PartitionAccess;
  readonly #context: ShareContext;
  /** By partition and group id. */
  readonly #table = new Map<Replica, Map<string, SharePartition>>();
  readonly #trimmer: BatchTrimmer;
  readonly #pauses: PauseDetector;
  readonly #idleChecks: IdleChecks;
  readonly #takeovers: Takeovers;
  #sweep: Timer | undefined;
  #configs: ClusterImage["configs"] | undefined;
  #waiting = 0;
  #isClosed = false;

  constructor(partitions: Partitions, context: ShareContext) {
    this.#partitions = partitions;
    this.#access = new PartitionAccess(partitions);
    this.#context = context;
    this.#trimmer = new BatchTrimmer(context.memory);
    this.#pauses = new PauseDetector(context.clock);
    this.#idleChecks = new IdleChecks(context.clock);
    this.#takeovers = new Takeovers(context.clock);
  }

  acquire(
    calls: readonly PartitionRef[],
    options: AcquireOptions,
  ): MaybePromise<Outcomes<Acquisition>> {
    return this.#acquireRest(calls, options, []);
  }

  acknowledge(
    calls: readonly AcknowledgeCall[],
    member: ShareMember,
  ): MaybePromise<Outcomes<Acknowledged>> {
    return joined(calls.map((call) => this.#acknowledge(call, member)));
  }

  leave(calls: readonly LeaveCall[], options: LeaveOptions): MaybePromise<Outcomes<Acknowledged>> {
    return joined(calls.map((call) => this.#find(call, options)?.leave(call, options) ?? DONE));
  }

  locks(calls: readonly PartitionRef[], group: Pick<ShareMember, "groupId">): Outcomes<ShareLocks> {
    return calls.map((call) => {
      const isLeader = this.#partitions.get(call.topicId, call.partition)?.isLeader === true;
      return isLeader ? (this.#find(call, group)?.locks ?? NO_LOCKS) : NOT_LEADER;
    });
  }

  waitForRecords(calls: readonly PartitionRef[], options: ShareWaitOptions): Promise<void> {
    const waitables: SharePartition[] = [];
    for (const call of calls) {
      const share = this.#find(call, options);
      // It was dropped or has moved since the caller's `acquire`.
      if (share === undefined) return Promise.resolve();
      waitables.push(share);
    }
    let ready: SharePartition | undefined;
    const isReady = (): boolean => {
      if (options.isUntilLoaded) return !waitables.some(({ isLoading }) => isLoading);
      let bytes = 0;
      ready = waitables.find((share) => (bytes += share.bytesFor(options)) >= options.bytesMin);
      return ready !== undefined;
    };
    const { timeoutMs, signal } = options;
    this.#waiting++;
    return new Promise((resolve) =>
      whenReady({ waitables, isReady, timeoutMs, clock: this.#context.clock, signal }, () => {
        this.#waiting--;
        ready?.claim();
        resolve();
      }),
    );
  }

  metadataChanged(image: ClusterImage): void {
    if (shareVersion(image) === 0) this.dropAll();
    if (image.configs === this.#configs) return;
    this.#configs = image.configs;
    // The settings of groups may have changed.
    for (const share of this.#all()) share.waiters.wake();
  }

  roleChanged(partition: Replica): void {
    this.#takeovers.roleChanged(partition);
  }

  isMovable(partition: Replica): boolean {
    return this.#sharesOf(partition).every(({ isMovable }) => isMovable);
  }

  /** The state of a movable, quiescent partition, for another reactor's `adopt`. */
  handOver(partition: Replica): PartitionShares {
    const shares = this.#sharesOf(partition).flatMap((share) => share.handOver() ?? []);
    return { shares, takeover: this.#takeovers.handOver(partition) };
  }

  adopt(partition: Replica, { shares, takeover }: PartitionShares): void {
    if (this.#isClosed || !partition.isLeader) return;
    if (takeover !== undefined) this.#takeovers.adopt(partition, takeover);
    for (const handover of shares) this.#add(partition, handover.groupId).resume(handover);
  }

  totals(): ShareTotals {
    const shareInFlightRecords = this.#all().reduce((sum, one) => sum + one.inFlightCount, 0);
    return { ...this.#context.counts, shareInFlightRecords, waitingShareFetches: this.#waiting };
  }

  /** Drops all state. The locks that end with it do not count as deliveries. */
  dropAll(): void {
    for (const share of this.#all()) share.close();
  }

  close(): void {
    this.#isClosed = true;
    this.dropAll();
  }

  /** Goes on with the first call that has no result yet. */
  #acquireRest(
    calls: readonly PartitionRef[],
    first: AcquireOptions,
    results: CallOutcome<Acquisition>[],
  ): MaybePromise<Outcomes<Acquisition>> {
    let options: AcquireOptions | undefined = first;
    while (options !== undefined && results.length < calls.length) {
      if (!options.minOneBatch && this.#context.memory?.isShort === true) break;
      const result = this.#acquire(calls[results.length] as PartitionRef, options);
      if (result instanceof Promise) {
        const same = options;
        return result.then((outcome) => {
          if (isRefused(outcome)) results.push(outcome);
          return this.#acquireRest(calls, same, results);
        });
      }
      results.push(result);
      options = optionsAfter(options, result);
    }
    while (results.length < calls.length) results.push(nothingAcquired("read"));
    return results;
  }

  /** A promise without an error means that the call must be made again. */
  #acquire(
    call: PartitionRef,
    options: AcquireOptions,
  ): CallOutcome<Acquisition> | Promise<CallOutcome<object>> {
    let partition: Replica | undefined;
    try {
      partition = this.#access.find(call);
      if (this.#isClosed || !allows(partition, "read")) return NOT_LEADER;
      const { groupId } = options;
      const share = this.#table.get(partition)?.get(groupId) ?? this.#add(partition, groupId);
      const result = share.acquire(options);
      if (result instanceof Promise) {
        const prepared = this.#access.attempt(partition, () => result.then(() => DONE));
        // The locks of earlier partitions are running, so their records must not wait for the disk.
        return options.minOneBatch ? prepared : nothingAcquired("blocked");
      }
      const { traffic } = partition;
      if (!options.isRetry) traffic.shareFetchRequests++;
      if (isRefused(result)) traffic.failedShareFetchRequests++;
      else if (result.lease !== undefined) {
        traffic.bytesOut += result.lease.bytes.length;
        partition.bytesOut += result.lease.bytes.length;
      }
      return result;
    } catch (error) {
      if (partition === undefined) return refusedBy(error);
      partition.traffic.failedShareFetchRequests++;
      return this.#access.refused(partition, error);
    }
  }

  #acknowledge(
    call: AcknowledgeCall,
    member: ShareMember,
  ): MaybePromise<CallOutcome<Acknowledged>> {
    const { batches } = call;
    const traffic = this.#partitions.get(call.topicId, call.partition)?.traffic;
    const count = (outcome: CallOutcome<Acknowledged>): CallOutcome<Acknowledged> => {
      if (!isRefused(outcome)) for (const batch of batches) eachRun(batch, this.#countRun);
      else if (traffic !== undefined) traffic.failedShareAcknowledgeRequests++;
      return outcome;
    };
    if (traffic !== undefined) traffic.shareAcknowledgeRequests++;
    const share = this.#find(call, member) ?? this.#addForReclaim(call, member);
    const { memberId } = member;
    const outcome = isRefused(share) ? share : share.acknowledge({ memberId, batches });
    return outcome instanceof Promise ? outcome.then(count) : count(outcome);
  }

  #addForReclaim(call: PartitionRef, { groupId }: ShareMember): CallOutcome<SharePartition> {
    const partition = this.#partitions.usable(call.topicId, call.partition);
    if (partition === undefined) return refusedBy(this.#access.notLed(call.topicId));
    if (this.#isClosed || !allows(partition, "read")) return NOT_LEADER;
    const { lockDurationMs } = this.#context.configOf(groupId);
    const inherits = this.#takeovers.inheritedEnd(partition, groupId, lockDurationMs) > 0;
    return inherits ? this.#add(partition, groupId) : NOT_IN_MEMORY;
  }

  readonly #countRun = (firstOffset: number, lastOffset: number, type: number): void => {
    const { counts } = this.#context;
    const size = lastOffset - firstOffset + 1;
    if (type === ACCEPT) counts.shareRecordsAccepted += size;
    else if (type === RELEASE) counts.shareRecordsReleased += size;
    else if (type === REJECT) counts.shareRecordsRejected += size;
    else if (type === RENEW) counts.shareRecordsRenewed += size;
  };

  #find(
    { topicId, partition }: PartitionRef,
    member: Pick<ShareMember, "groupId">,
  ): SharePartition | undefined {
    const owned = this.#partitions.get(topicId, partition);
    return owned && this.#table.get(owned)?.get(member.groupId);
  }

  #sharesOf(partition: Replica): SharePartition[] {
    return [...(this.#table.get(partition)?.values() ?? [])];
  }

  #all(): SharePartition[] {
    return [...this.#table.keys()].flatMap((partition) => this.#sharesOf(partition));
  }

  #add(partition: Replica, groupId: string): SharePartition {
    const groups = this.#table.get(partition) ?? new Map<string, SharePartition>();
    const share = new SharePartition({
      partition,
      groupId,
      context: this.#context,
      trimmer: this.#trimmer,
      pauses: this.#pauses,
      takeovers: this.#takeovers,
      logReader: this.#partitions.reader,
      diskFailed: (fault) => this.#partitions.failed(partition, fault),
      closed: () => {
        groups.delete(groupId);
        if (groups.size === 0) this.#table.delete(partition);
        if (this.#table.size > 0) return;
        this.#sweep?.cancel();
        this.#pauses.stop();
        this.#trimmer.clear();
      },
    });
    if (this.#table.size === 0) {
      this.#sweepLater();
      this.#pauses.start();
    }
    this.#table.set(partition, groups.set(groupId, share));
    return share;
  }

  #sweepLater(): void {
    this.#sweep = this.#context.clock.schedule(SWEEP_INTERVAL_MS, () => {
      this.#sweepLater();
      this.#trimmer.clear();
      for (const share of this.#all()) {
        share.sweep();
        this.#idleChecks.add(share);
      }
    });
  }
}

function joined<T>(results: MaybePromise<T>[]): MaybePromise<T[]> {
  return results.some((one) => one instanceof Promise) ? Promise.all(results) : (results as T[]);
}
