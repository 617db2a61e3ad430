// The write side of tiered storage on one reactor (KIP-405). It keeps a `TieredReplica` for each
// tiered partition, and runs their periodic work. Only a broker with a store loads this folder.

import { Fault, type Timer } from "@odradek/base";
import { runAtMost } from "@odradek/base/async/at_most";
import type { PartitionImage } from "@odradek/metadata";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { Refusal } from "@odradek/protocol/refusal";
import { Malformed } from "@odradek/protocol/wire/malformed";
import type { ReplicaFeature } from "../../replica/feature.ts";
import type { Replica } from "../../replica/replica.ts";
import { remotePartitionOf } from "../../replica/tiering.ts";
import { Slices } from "../../calls/slices.ts";
import type { TieringContext } from "./context.ts";
import type { TierLeaderHandover } from "./leader.ts";
import { LATEST_TIERED, listLeaderOffsets } from "./leader_offsets.ts";
import { wakeAll } from "./manifest_writer.ts";
import { TieredReplica } from "./tiered_replica.ts";

const CONFIRMATION_KEY = "odradek.tiered.copies.confirmed.until.ms";
/** A shorter interval would leave the thread no time for other work. */
const INTERVAL_MS_MIN = 50;
/** The manifests that the followers of one leader read at a time. */
const MANIFEST_READS_MAX = 8;

export class Tiering implements ReplicaFeature<TierLeaderHandover | undefined> {
  readonly #context: TieringContext;
  readonly #replicas = new Map<Replica, TieredReplica>();
  /** The leaders to which a poll is in flight. */
  readonly #polled = new Set<number>();
  #config: ResolvedConfig | undefined;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(context: TieringContext) {
    this.#context = context;
  }

  /** Passes the broker's settings to the storage thread. */
  metadataChanged(): void {
    const config = this.#context.config();
    if (config === this.#config) return;
    this.#config = config;
    this.#context.storage.configure({
      copyBytesPerSecond: config.value("remote.log.manager.copy.max.bytes.per.second"),
      fetchBytesPerSecond: config.value("remote.log.manager.fetch.max.bytes.per.second"),
      readOnlyReason: this.#readOnlyReason(
        config.value("odradek.tiered.copies.confirmed.until.ms"),
      ),
    });
  }

  /** A copy has the cluster id of the original, whose leaders it would fence. */
  #readOnlyReason(confirmedUntilMs: number): string | undefined {
    const { directories, nodeId } = this.#context;
    const foundMs = Math.max(...directories.map(({ copyFoundMs = 0 }) => copyFoundMs));
    if (foundMs <= confirmedUntilMs) return undefined;
    return (
      `the store is read-only, because broker ${nodeId} runs on a copied log directory. If no ` +
      `other cluster uses these objects, set the broker config ${CONFIRMATION_KEY}=${foundMs}`
    );
  }

  opened(partition: Replica, image: PartitionImage): void {
    this.#replicaOf(partition)?.opened(image);
  }

  mayLead(partition: Replica): boolean {
    return this.#replicaOf(partition)?.needsCheck !== true;
  }

  roleChanged(partition: Replica): void {
    if (!this.#isStopped) this.#replicaOf(partition)?.followRole();
  }

  configured(partition: Replica): void {
    if (this.#isStopped) return;
    // The uploads of an earlier tiering id no longer hold back a leader.
    partition.tryToLead();
    this.roleChanged(partition);
    void partition.tiering?.retain();
  }

  isMovable(partition: Replica): boolean {
    return this.#replicas.get(partition)?.isMovable !== false;
  }

  /** The leadership continues in the storage thread, where the next reactor finds it. */
  handOver(partition: Replica): TierLeaderHandover | undefined {
    const handover = this.#replicas.get(partition)?.handOver();
    this.#release(partition);
    return handover;
  }

  adopt(partition: Replica, handover: TierLeaderHandover | undefined): void {
    if (handover !== undefined) this.#replicas.get(partition)?.resume(handover);
  }

  #release(partition: Replica): void {
    this.#replicas.get(partition)?.stop();
    this.#replicas.delete(partition);
    partition.tiering = undefined;
  }

  /** Does not wait for the store. Closing a log waits for the tasks on its files. */
  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    // The entries stay, so that `mayLead` still holds back a leader that has not checked the store.
    for (const replica of this.#replicas.values()) replica.stop();
  }

  /** Creates, replaces or ends the partition's entry, as its tiering id requires. */
  #replicaOf(partition: Replica): TieredReplica | undefined {
    const known = this.#replicas.get(partition);
    const remote = partition.isGone ? undefined : remotePartitionOf(partition);
    if (known?.remote.tieringId === remote?.tieringId) return known;
    if (known !== undefined) {
      this.#release(partition);
      void this.#context.storage.forget({ partition: known.remote });
      wakeAll(partition);
    }
    if (remote === undefined) return undefined;
    const replica = new TieredReplica(this.#context, partition, remote);
    this.#replicas.set(partition, replica);
    partition.tiering = replica;
    if (this.#timer === undefined) this.#schedule();
    return replica;
  }

  #schedule(): void {
    if (this.#isStopped) return;
    const { clock, config } = this.#context;
    const ms = Math.max(INTERVAL_MS_MIN, config().value("remote.log.manager.task.interval.ms"));
    this.#timer = clock.schedule(ms, () => void this.#tick());
  }

  async #tick(): Promise<void> {
    const slices = new Slices(this.#context.clock, new AbortController().signal);
    for (const replica of this.#replicas.values()) {
      void replica.retain();
      if (slices.isOverAfterStep) await slices.pause();
    }
    const behind = [...this.#replicas.values()].filter(({ follower }) => follower?.needsPoll);
    for (const [leader, replicas] of Map.groupBy(behind, ({ partition }) => partition.leaderId)) {
      if (this.#polled.has(leader)) continue;
      this.#polled.add(leader);
      void this.#poll(replicas)
        .catch((error: unknown) => this.#pollFailed(error))
        .finally(() => this.#polled.delete(leader));
    }
    this.#timer = undefined;
    if (this.#replicas.size > 0) this.#schedule();
  }

  async #poll(replicas: readonly TieredReplica[]): Promise<void> {
    const followers = replicas.map(({ follower }) => follower);
    const partitions = replicas.map(({ partition }) => partition);
    const results = await listLeaderOffsets(this.#context, partitions, LATEST_TIERED);
    const tasks = results.map((result, i) => async () => {
      if (result instanceof Refusal) return this.#pollFailed(result);
      await followers[i]?.learn(result).catch((error: unknown) => this.#pollFailed(error));
      void replicas[i]?.retain();
    });
    await runAtMost(MANIFEST_READS_MAX, tasks);
  }

  /** The fetcher reports a failing leader, and the storage thread a failing store. */
  #pollFailed(error: unknown): void {
    if (!(error instanceof Fault || error instanceof Refusal || error instanceof Malformed)) {
      throw error;
    }
    this.#context.logger.debug(`Cannot learn a leader's uploaded offset: ${error.message}`);
  }
}
