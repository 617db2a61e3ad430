// Takes single replicas of a reactor out of service and brings them back: those that cannot be
// opened or written, and those that a caller wants to repair. `outage.ts` has the phases and rules.
//
// A replica is withdrawn by assigning it to the LOST directory (KIP-858). The controller then
// removes it from the ISR and elects another leader. Assigning it to its directory lets it rejoin.

import { idKeyOf, type PartitionRef, type Timer, type Uuid } from "@odradek/base";
import {
  type ClusterImage,
  ELIGIBLE_LEADERS,
  hasDirectories,
  inSyncMinOf,
  isElectable,
  LOST_DIRECTORY,
  type PartitionImage,
} from "@odradek/metadata";
import { isFullFor } from "../../directories/free_space.ts";
import { isOffline, needsRecovery } from "../../directories/log_directories.ts";
import type { Replica } from "../../replica/replica.ts";
import type { PartitionTable } from "../partition_table.ts";
import type { PartitionsOptions } from "../partitions_options.ts";
import {
  hasRecovered,
  mustWithdraw,
  newOutage,
  type Outage,
  type OutagePhase,
  type ReplicaLocation,
  type ReplicaStatus,
  reopenBackoffMs,
} from "./outage.ts";

export interface OfflineParts {
  readonly table: PartitionTable;
  readonly image: () => ClusterImage;
  /** Opens a replica and replaces its `Replica`, if any. Reports a failure to `openFailed`. */
  readonly open: (replica: ReplicaLocation) => Promise<void>;
}

/** A pending or granted `takeOffline`. */
interface Hold {
  readonly granted: PromiseWithResolvers<boolean>;
  readonly released: PromiseWithResolvers<void>;
}

const CHECK_MS = 250;
/** How long `takeOffline` waits for the controller. */
const LEAVE_TIMEOUT_MS = 30_000;

export class OfflineReplicas {
  readonly #options: PartitionsOptions;
  readonly #parts: OfflineParts;
  readonly #outages = new Map<string, Outage>();
  readonly #holds = new WeakMap<Outage, Hold>();
  #timer: Timer | undefined;
  #isStopped = false;
  /** How often a replica was withdrawn from the ISR. */
  withdrawals = 0;

  constructor(options: PartitionsOptions, parts: OfflineParts) {
    this.#options = options;
    this.#parts = parts;
  }

  /** The number of replicas that are withdrawn, or whose log is failed or not open. */
  get count(): number {
    const isCounted = ({ phase, withdrawnMs }: Outage): boolean =>
      phase === "unwritable" ? withdrawnMs !== undefined : phase !== "restored";
    return [...this.#outages.values()].filter(isCounted).length;
  }

  /**
   * Takes a replica out of service for a repair. Resolves with true when it can no longer be
   * elected: the caller may then change `partition.log`, and must call `reopen` afterwards.
   * Resolves with false if the partition cannot do without the replica, which stays in service.
   */
  takeOffline(partition: Replica, reason: string): Promise<boolean> {
    const isFree = !this.#isStopped && !partition.isGone && this.#of(partition) === undefined;
    if (!isFree || !this.#isDispensable(partition)) return Promise.resolve(false);
    const outage = this.#enter(partition, "leaving", reason);
    const hold: Hold = { granted: Promise.withResolvers(), released: Promise.withResolvers() };
    this.#holds.set(outage, hold);
    // The fetches stop first, because each of them could add the replica to the ISR again.
    partition.leave();
    outage.work = partition.holdWrites().then(() => {
      outage.work = undefined;
    });
    this.#withdraw(outage);
    return hold.granted.promise;
  }

  /** Reopens a replica after `takeOffline`, with log recovery. It gets a new `Replica`. */
  reopen(partition: Replica): void {
    const outage = this.#of(partition);
    if (outage?.phase === "held") this.#endHold(outage);
  }

  /** Records a failed write, or another failure that may pass. */
  writeFailed(partition: Replica, reason: string): void {
    const phase = this.#of(partition)?.phase ?? "restored";
    if (partition.isGone || (phase !== "unwritable" && phase !== "restored")) return;
    this.#enter(partition, "unwritable", reason).endOffset = partition.log.endOffset;
  }

  /** Records that a log rejects all writes until it is reopened. */
  logFailed(partition: Replica, failure: Error): void {
    if (partition.isGone || this.#of(partition)?.phase === "failed") return;
    const outage = this.#enter(partition, "failed", failure.message);
    const message = `Replica ${nameOf(partition)} rejects writes until its log has been reopened`;
    this.#options.warn(`${message}: ${failure.message}`, failure);
    this.#check(outage);
  }

  /** Records a failed attempt to open a replica. Returns false if the reason is already known. */
  openFailed(replica: ReplicaLocation, reason: string): boolean {
    const isNew = this.#of(replica)?.reason !== reason;
    this.#enter(replica, "closed", reason);
    return isNew;
  }

  /** Records that a replica is open. */
  opened(partition: Replica): void {
    const outage = this.#of(partition);
    if (outage !== undefined) this.#restore(outage);
  }

  /** Restores a working replica that the metadata calls lost, as after reordered requests. */
  follow(partition: Replica, image: PartitionImage): void {
    if (this.#assignedTo(image) !== LOST_DIRECTORY || partition.isGone) return;
    if (this.#of(partition) === undefined) this.#enter(partition, "restored", "");
    this.#place(this.#of(partition) as Outage);
  }

  /** Records that a replica has moved to another log directory, which may end its outage. */
  relocated(partition: Replica): void {
    const outage = this.#of(partition);
    if (outage !== undefined)
      outage.replica = { ...outage.replica, directory: partition.directory };
  }

  /** Whether a replica has an outage. */
  has(replica: PartitionRef): boolean {
    return this.#outages.size > 0 && this.#of(replica) !== undefined;
  }

  /** Forgets a replica that is being deleted. Resolves when its files are not in use. */
  async forget(replica: PartitionRef): Promise<ReplicaLocation | undefined> {
    const outage = this.#of(replica);
    if (outage === undefined) return undefined;
    if (outage.phase === "leaving") this.#endHold(outage);
    outage.reopenDueMs = Number.POSITIVE_INFINITY;
    while (outage.work !== undefined) await outage.work;
    this.#outages.delete(idKeyOf(replica));
    return outage.replica;
  }

  /** Starts no more work, and makes pending calls of `takeOffline` return false. */
  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    for (const outage of this.#outages.values()) {
      if (outage.phase === "leaving") this.#endHold(outage);
    }
  }

  /** Stops, and resolves with the partitions whose logs can be closed cleanly or have failed. */
  async close(): Promise<readonly Replica[]> {
    this.stop();
    for (const outage of this.#outages.values()) {
      while (outage.work !== undefined) await outage.work;
      if (outage.phase !== "closed") continue;
      needsRecovery(outage.replica.directory);
      await this.#partitionOf(outage)?.log.abandon();
    }
    return this.#parts.table.all().filter((one) => this.#of(one)?.phase !== "closed");
  }

  #enter(replica: ReplicaLocation, phase: OutagePhase, reason: string): Outage {
    const nowMs = this.#options.context.clock.monotonic();
    const known = this.#of(replica);
    const isNew = known === undefined || known.phase === "restored";
    const outage = isNew ? newOutage(replica, phase, nowMs) : known;
    this.#outages.set(idKeyOf(replica), outage);
    outage.phase = phase;
    outage.reason = reason;
    outage.lastFailureMs = nowMs;
    this.#schedule();
    return outage;
  }

  #schedule(): void {
    if (this.#timer !== undefined || this.#isStopped || this.#outages.size === 0) return;
    this.#timer = this.#options.context.clock.schedule(CHECK_MS, () => {
      this.#timer = undefined;
      for (const outage of [...this.#outages.values()]) this.#check(outage);
      this.#schedule();
    });
  }

  #check(outage: Outage): void {
    const { replica, phase } = outage;
    const status = this.#statusOf(replica);
    if (status === undefined || isOffline(replica.directory)) {
      if (phase === "leaving") this.#endHold(outage);
      // The reconciler calls `forget` for a deleted replica.
      if (status !== undefined && outage.work === undefined) this.#outages.delete(idKeyOf(replica));
      return;
    }
    if (phase === "restored") return this.#finish(outage, status);
    const endOffset = this.#partitionOf(outage)?.log.endOffset ?? -1;
    if (phase === "unwritable" && hasRecovered(outage, status, endOffset)) {
      return this.#restore(outage);
    }
    if (mustWithdraw(outage, status)) this.#withdraw(outage);
    if (phase === "leaving") this.#grant(outage, status);
    if (phase === "failed" || phase === "closed") this.#reopenIfDue(outage, status);
  }

  #withdraw(outage: Outage): void {
    const { placed, warn, context } = this.#options;
    if (placed === undefined || !hasDirectories(this.#parts.image())) return;
    if (outage.withdrawnMs === undefined) {
      this.withdrawals++;
      const message = `Replica ${nameOf(outage.replica)} is offline and leaves the ISR`;
      warn(`${message} until it works again: ${outage.reason}`, undefined);
    }
    outage.withdrawnMs = context.clock.monotonic();
    placed(outage.replica, LOST_DIRECTORY);
  }

  #restore(outage: Outage): void {
    const { replica, phase, withdrawnMs } = outage;
    if (phase !== "unwritable" || withdrawnMs !== undefined) {
      this.#options.tell?.(`Replica ${nameOf(replica)} is online again`);
    }
    outage.phase = "restored";
    if (withdrawnMs !== undefined) this.#place(outage);
  }

  #place({ phase, replica }: Outage): void {
    if (phase === "restored") this.#options.placed?.(replica, replica.directory.id);
  }

  #finish(outage: Outage, { image }: ReplicaStatus): void {
    if (this.#assignedTo(image) === LOST_DIRECTORY) return;
    // Kafka's controller elects by the previous assignment, so it needs a second request.
    if (image.leader < 0 && hasDirectories(this.#parts.image())) this.#place(outage);
    this.#outages.delete(idKeyOf(outage.replica));
  }

  #isDispensable(partition: Replica): boolean {
    const cluster = this.#parts.image();
    const { nodeId, placed } = this.#options;
    const image = this.#statusOf(partition)?.image;
    if (image === undefined || placed === undefined || !hasDirectories(cluster)) return false;
    // Below min.insync.replicas, a replica that leaves the ISR stays an eligible leader (KIP-966).
    const keepsEligible = (cluster.features.get(ELIGIBLE_LEADERS) ?? 0) > 0;
    const needed = keepsEligible ? inSyncMinOf(image, partition.config.inSyncReplicasMin) : 1;
    return image.leader >= 0 && image.isr.filter((id) => id !== nodeId).length >= needed;
  }

  #grant(outage: Outage, { image, nodeId, nowMs }: ReplicaStatus): void {
    const isOut = this.#assignedTo(image) === LOST_DIRECTORY && !isElectable(image, nodeId);
    const hold = this.#holds.get(outage) as Hold;
    if (isOut && image.leader >= 0 && !this.#isInUse(outage)) {
      outage.phase = "held";
      outage.work = hold.released.promise;
      hold.granted.resolve(true);
    } else if (image.leader < 0 || nowMs - outage.firstFailureMs >= LEAVE_TIMEOUT_MS) {
      this.#endHold(outage);
    }
  }

  #endHold(outage: Outage): void {
    const { granted, released } = this.#holds.get(outage) as Hold;
    if (outage.phase === "held") outage.work = undefined;
    outage.phase = "closed";
    if (Number.isFinite(outage.reopenDueMs)) outage.reopenDueMs = 0;
    granted.resolve(false);
    released.resolve();
  }

  #reopenIfDue(outage: Outage, { image, nowMs, isFull }: ReplicaStatus): void {
    if (nowMs < outage.reopenDueMs || outage.work !== undefined) return;
    const partition = this.#partitionOf(outage);
    if (outage.phase === "failed" && partition !== undefined) {
      // Recovery may need free space, and retention can only make some while the log is open.
      if (isFull) return;
      // A new `Replica` would not know of an ISR change that the metadata does not show yet.
      const isIsrKnown = partition.inSyncCount === image.isr.length;
      if (!isIsrKnown || partition.wantedInSync() !== undefined) return;
      partition.leave();
    }
    outage.phase = "closed";
    outage.work = this.#parts.open(outage.replica).then(() => {
      outage.work = undefined;
      const backoffMs = reopenBackoffMs(++outage.reopenAttempts);
      const dueMs = this.#options.context.clock.monotonic() + backoffMs;
      outage.reopenDueMs = Math.max(outage.reopenDueMs, dueMs);
    });
  }

  #isInUse(outage: Outage): boolean {
    const partition = this.#partitionOf(outage);
    return outage.work !== undefined || (partition !== undefined && !partition.log.tasks.isIdle);
  }

  /** Undefined if the metadata no longer assigns the replica to this broker. */
  #statusOf(replica: ReplicaLocation): ReplicaStatus | undefined {
    const { nodeId, context } = this.#options;
    const image = this.#parts.image().topics.get(replica.topicId)?.partitions[replica.partition];
    if (image?.replicas.includes(nodeId) !== true) return undefined;
    const isFull = isFullFor(replica.directory, replica.topic);
    return { nodeId, image, nowMs: context.clock.monotonic(), isFull };
  }

  #assignedTo({ directories, replicas }: PartitionImage): Uuid | undefined {
    return directories[replicas.indexOf(this.#options.nodeId)];
  }

  #of(replica: PartitionRef): Outage | undefined {
    return this.#outages.get(idKeyOf(replica));
  }

  #partitionOf({ replica }: Outage): Replica | undefined {
    return this.#parts.table.get(replica.topicId, replica.partition);
  }
}

function nameOf({ topic, partition }: ReplicaLocation): string {
  return `${topic}-${partition}`;
}
