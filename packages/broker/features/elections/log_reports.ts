// Reports the logs of a reactor's replicas to the controller while their partitions have no leader,
// so that it can elect the most complete one. The end of such a log cannot change within the leader
// epoch. Reports are repeated, because the controller keeps them only in memory.

import {
  type Clock,
  Fault,
  idKeyOf,
  type NodeId,
  reason,
  safeInteger,
  type Timer,
} from "@odradek/base";
import { offsetsKey } from "@odradek/log";
import { type ClusterImage, EMPTY_IMAGE, isActive } from "@odradek/metadata";
import type { Logger } from "@odradek/network";
import { errorName } from "@odradek/protocol/errors";
import {
  AlterPartition,
  type AlterPartitionRequest,
} from "@odradek/protocol/messages/alter_partition";
import { Refusal } from "@odradek/protocol/refusal";
import type { Response } from "@odradek/protocol/schema/mod";
import type { ControllerLink } from "../../cluster/controller_link.ts";
import type { ReplicaFeature } from "../../replica/feature.ts";
import type { Replica } from "../../replica/replica.ts";
import { adoptStarts } from "./start_adoption.ts";

type ReplicaLog = AlterPartitionRequest["replicaLogs"][number];
type ReplicaStarts = Response<typeof AlterPartition>["replicaStarts"][number];

export type Completeness = Pick<ReplicaLog, "isIncomplete" | "mayReturn">;

export interface LogReportsOptions {
  readonly nodeId: NodeId;
  readonly brokerEpoch: () => number;
  /** What the start has found out about a replica. */
  readonly completenessOf: (replica: Replica) => Completeness;
  readonly controller: Pick<ControllerLink, "ask">;
  readonly clock: Clock;
  readonly logger: Pick<Logger, "debug" | "warn">;
}

const VERSION = 2;
/** Within the limits of a request, even with hundreds of leader epochs each. */
const REPLICAS_MAX = 500;
const BACKOFF_MS_MIN = 100;
const BACKOFF_MS_MAX = 2000;

export class LogReports implements ReplicaFeature<number | undefined> {
  readonly #options: LogReportsOptions;
  readonly #leaderless = new Set<Replica>();
  /** The checkpointed high watermarks that are beyond their logs, until those are in sync again. */
  readonly #checkpoints = new Map<Replica, number>();
  /** The highest start offset of another replica that each has applied, and in which epoch. */
  readonly #applied = new WeakMap<Replica, { leaderEpoch: number; offset: number }>();
  #image = EMPTY_IMAGE;
  #timer: Timer | undefined;
  /** The delay of the next report; 0 after a change. */
  #backoffMs = 0;
  #isSending = false;
  #isClosed = false;

  constructor(options: LogReportsOptions) {
    this.#options = options;
  }

  /** Undefined unless the replica has lost committed records before this start. */
  lostUpTo(replica: Replica): number | undefined {
    const offset = this.#checkpoints.get(replica);
    return offset !== undefined && offset > replica.log.endOffset ? offset : undefined;
  }

  metadataChanged(image: ClusterImage): void {
    const hasOtherBrokers = image.brokers !== this.#image.brokers;
    this.#image = image;
    if (hasOtherBrokers) this.#reportSoon();
  }

  opened(replica: Replica): void {
    const { directory, topic, partition, log } = replica;
    const offset = directory.checkpoints.highWatermarks.get(offsetsKey(topic, partition)) ?? 0;
    if (offset > log.endOffset) this.#checkpoints.set(replica, offset);
  }

  roleChanged(replica: Replica): void {
    const { role, image, isGone, isInSync } = replica;
    const isServing = role === "leader" || (role === "follower" && isInSync);
    if (isGone || isServing) this.#checkpoints.delete(replica);
    if (role === "leaderless" && image !== undefined && image.replicas.length > 1) {
      this.#leaderless.add(replica);
      this.#reportSoon();
    } else this.#leaderless.delete(replica);
  }

  handOver(replica: Replica): number | undefined {
    return this.#checkpoints.get(replica);
  }

  adopt(replica: Replica, offset: number | undefined): void {
    if (offset !== undefined) this.#checkpoints.set(replica, offset);
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  #reportSoon(): void {
    if (this.#backoffMs === 0 && this.#timer !== undefined) return;
    this.#backoffMs = 0;
    this.#schedule();
  }

  #schedule(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    if (this.#isClosed || this.#isSending || this.#leaderless.size === 0) return;
    this.#timer = this.#options.clock.schedule(this.#backoffMs, () => void this.#report());
  }

  async #report(): Promise<void> {
    const { nodeId, brokerEpoch, logger } = this.#options;
    this.#timer = undefined;
    this.#backoffMs = Math.min(Math.max(2 * this.#backoffMs, BACKOFF_MS_MIN), BACKOFF_MS_MAX);
    const self = this.#image.brokers.get(nodeId);
    const isUnfenced = self?.epoch === brokerEpoch() && isActive(self);
    const replicas = isUnfenced ? [...this.#leaderless] : [];
    this.#isSending = true;
    try {
      for (let at = 0; at < replicas.length && !this.#isClosed; at += REPLICAS_MAX) {
        await this.#send(replicas.slice(at, at + REPLICAS_MAX));
      }
    } catch (error) {
      if (!(error instanceof Fault || error instanceof Refusal)) throw error;
      // The heartbeats report an unreachable controller.
      logger.debug(`Cannot report the logs of partitions without a leader yet: ${reason(error)}`);
    } finally {
      this.#isSending = false;
    }
    this.#schedule();
  }

  async #send(replicas: readonly Replica[]): Promise<void> {
    const { nodeId: brokerId, brokerEpoch, controller } = this.#options;
    const replicaLogs = replicas.flatMap((replica) => this.#logOf(replica) ?? []);
    if (replicaLogs.length === 0) return;
    const request = { brokerId, brokerEpoch: BigInt(brokerEpoch()), topics: [], replicaLogs };
    const { errorCode, replicaStarts } = await controller.ask(AlterPartition, VERSION, request);
    if (errorCode !== 0) throw new Refusal(errorName(errorCode));
    if (replicaStarts.length === 0) return;
    const sent = new Map(replicas.map((replica) => [idKeyOf(replica), replica]));
    await Promise.all(replicaStarts.map((one) => this.#apply(sent.get(idKeyOf(one)), one)));
  }

  async #apply(replica: Replica | undefined, { leaderEpoch, starts }: ReplicaStarts) {
    if (replica?.leaderEpoch !== leaderEpoch || !this.#leaderless.has(replica)) return;
    if (this.#isClosed) return;
    const others = starts.map((one) => ({ ...one, startOffset: safeInteger(one.startOffset) }));
    try {
      await adoptStarts(replica, others);
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      // A full disk must not prevent the election, because only a leader can free space.
      const name = `${replica.topic}-${replica.partition}`;
      const what = `Cannot store the log start offset of ${name}, so deleted records may return`;
      this.#options.logger.warn(`${what}: ${error.message}`);
    }
    const offset = Math.max(...others.map(({ startOffset }) => startOffset));
    this.#applied.set(replica, { leaderEpoch, offset });
    this.#backoffMs = 0;
  }

  #logOf(replica: Replica): ReplicaLog | undefined {
    if (!this.#leaderless.has(replica) || replica.activity.isTruncating) return undefined;
    const completeness = this.#options.completenessOf(replica);
    const { topicId, partition, leaderEpoch, directory, log } = replica;
    const committedOffset = this.lostUpTo(replica) ?? replica.highWatermark;
    // A leader records its epoch before it has any record of it.
    const epochs = log.epochs.entries.filter(({ startOffset }) => startOffset < log.endOffset);
    const lastCommitted = epochs.findLastIndex(({ startOffset }) => startOffset < committedOffset);
    const applied = this.#applied.get(replica);
    return {
      topicId,
      partition,
      leaderEpoch,
      directoryId: directory.id,
      startOffset: BigInt(log.logStartOffset),
      startEpoch: log.epochs.entries[0]?.epoch ?? -1,
      appliedStartOffset: BigInt(applied?.leaderEpoch === leaderEpoch ? applied.offset : 0),
      endOffset: BigInt(log.endOffset),
      committedOffset: BigInt(committedOffset),
      epochs: epochs
        .slice(Math.max(0, lastCommitted))
        .map(({ epoch, startOffset }) => ({ epoch, startOffset: BigInt(startOffset) })),
      ...completeness,
    };
  }
}
