// The write side of tiered storage on one reactor (KIP-405). It keeps a `TieredReplica` for each
// tiered partition, and runs their periodic work. Only a broker with a store loads this folder.

import { Fault, type Timer } from "@odradek/base";
import type { PartitionImage } from "@odradek/metadata";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { Refusal } from "@odradek/protocol/refusal";
import { Malformed } from "@odradek/protocol/wire/malformed";
import { atMost } from "../partitions/opening/at_most.ts";
import type { Partition } from "../partitions/partition.ts";
import type { PartitionTiering } from "../partitions/partitions_options.ts";
import { remotePartitionOf } from "../partitions/replica/tiering.ts";
import { Slices } from "../slices.ts";
import type { TieringContext } from "./context.ts";
import { LATEST_TIERED, listLeaderOffsets } from "./leader_offsets.ts";
import { wakeAll } from "./manifest_writer.ts";
import { TieredReplica } from "./tiered_replica.ts";

const CONFIRMATION_KEY = "odradek.tiered.copies.confirmed.until.ms";
/** A shorter interval would leave the thread no time for other work. */
const INTERVAL_MS_MIN = 50;
/** The manifests that the followers of one leader read at a time. */
const MANIFEST_READS_MAX = 8;

export class Tiering implements PartitionTiering {
  readonly #context: TieringContext;
  readonly #replicas = new Map<Partition, TieredReplica>();
  /** The leaders to which a poll is in flight. */
  readonly #polled = new Set<number>();
  #config: ResolvedConfig | undefined;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(context: TieringContext) {
    this.#context = context;
  }

  /** Passes the broker's settings to the storage thread. It must precede the first `follow`. */
  configure(): void {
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

  admit(partition: Partition, image: PartitionImage): PartitionImage {
    return this.#replicaOf(partition)?.admit(image) ?? image;
  }

  /** Called with each partition that is opened, has new metadata, or is no longer used. */
  follow(partition: Partition): void {
    if (!this.#isStopped) this.#replicaOf(partition)?.followRole();
  }

  reconfigured(partition: Partition): void {
    this.follow(partition);
    void partition.tiering?.retain();
  }

  /** Stops the work on a partition, without ending its leadership in the storage thread. */
  release(partition: Partition): void {
    this.#replicas.get(partition)?.stop();
    this.#replicas.delete(partition);
    partition.tiering = undefined;
  }

  /** Does not wait for the store. Closing a log waits for the tasks on its files. */
  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    // The entries stay, so that `admit` still holds back a leader that has not checked the store.
    for (const replica of this.#replicas.values()) replica.stop();
  }

  /** Creates, replaces or ends the partition's entry, as its tiering id requires. */
  #replicaOf(partition: Partition): TieredReplica | undefined {
    const known = this.#replicas.get(partition);
    const remote = partition.isGone ? undefined : remotePartitionOf(partition);
    if (known?.remote.tieringId === remote?.tieringId) return known;
    if (known !== undefined) {
      this.release(partition);
      void this.#context.storage.forget({ partition: known.remote });
      // The uploads that a leader was waiting for no longer count.
      if (!partition.isGone) known.beginServing();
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
    await atMost(MANIFEST_READS_MAX, tasks);
  }

  /** The fetcher reports a failing leader, and the storage thread a failing store. */
  #pollFailed(error: unknown): void {
    if (!(error instanceof Fault || error instanceof Refusal || error instanceof Malformed)) {
      throw error;
    }
    this.#context.logger.debug(`Cannot learn a leader's uploaded offset: ${error.message}`);
  }
}
