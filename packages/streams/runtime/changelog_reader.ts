// Applies committed changelog records to the stores of restoring and standby tasks.

import { keyOf } from "@odradek/base";
import { BrokerRefused, type ConsumerRecord, Fault } from "@odradek/client";
import { type Chunk, Fetcher, LoopPacer } from "@odradek/client/internal";
import { decodeChange } from "../storage/row.ts";
import { reportMismatch } from "./consistency.ts";
import type { LocalState, LocalStore } from "./local_state.ts";
import type { InstanceContext } from "./options.ts";
import { totalLag } from "./status.ts";

export class ChangelogReader {
  readonly fetcher: Fetcher;
  /** Called when checkpoints may have advanced. */
  readonly listeners = new Set<() => void>();
  readonly #context: InstanceContext;
  readonly #state: LocalState;
  readonly #followed = new Map<string, LocalStore>();
  /** The stores whose last attempt to catch up took too long. */
  readonly #slow = new WeakSet<LocalStore>();
  readonly #pacer: LoopPacer;

  constructor(context: InstanceContext, state: LocalState) {
    const { cluster, settings, layout } = context;
    const topicIdOf = (topic: string) => layout.topics.get(topic)?.topicId;
    this.#context = context;
    this.#state = state;
    this.#pacer = new LoopPacer(cluster.clock);
    this.fetcher = new Fetcher(cluster, { ...settings.consumer, reset: "fail" }, { topicIdOf });
  }

  /** Reads from the store's checkpoint, or from the beginning if that cannot be trusted. */
  follow(local: LocalStore): void {
    const { topicId, offset } = local.store.checkpoint;
    if (topicId !== this.#context.layout.topics.get(local.topic)?.topicId) {
      this.restart(local, "the changelog was recreated");
    } else if (this.#mayLackDeletions(local)) {
      this.restart(local, "it is older than the changelog's delete.retention.ms");
    } else if (!this.#followed.has(keyOf(local))) {
      this.fetcher.assign(local, offset === 0 ? "earliest" : offset);
    }
    this.#followed.set(keyOf(local), local);
  }

  unfollow(local: LocalStore): void {
    this.#followed.delete(keyOf(local));
    this.fetcher.unassign(local);
  }

  /** Marks a store that has caught up as current. Returns false if it must be read again. */
  confirm(local: LocalStore): boolean {
    const { checkpoint } = local.store;
    if (checkpoint.offset === 0 || !this.#mayLackDeletions(local)) {
      checkpoint.currentAtMs = this.#context.cluster.clock.now();
      this.#slow.delete(local);
      return true;
    }
    const why = "reading it took longer than its delete.retention.ms";
    if (this.#slow.has(local))
      throw new Fault("configuration", `Cannot restore ${local.topic}: ${why}. Raise that config`);
    this.#slow.add(local);
    this.restart(local, why);
    return false;
  }

  lagOf(stores: readonly LocalStore[]): number | undefined {
    return totalLag(
      stores.map((local) => {
        const end = this.fetcher.endOf(local);
        return end === undefined ? undefined : Math.max(0, end - local.store.checkpoint.offset);
      }),
    );
  }

  async run(): Promise<void> {
    const { signal } = this.#context;
    while (!signal.aborted) {
      const chunk = this.#take();
      if (chunk === undefined) this.#adoptPositions();
      else await this.#apply(chunk);
      for (const listener of this.listeners) listener();
      if (chunk === undefined) await this.fetcher.wait(signal);
    }
  }

  #take(): Chunk | undefined {
    try {
      return this.fetcher.take();
    } catch (error) {
      if (!(error instanceof BrokerRefused && error.error === "OFFSET_OUT_OF_RANGE")) throw error;
      const local = this.#followed.get(this.fetcher.thrown?.key ?? "");
      if (local !== undefined) this.restart(local, "its offset is not in the changelog");
      return this.#take();
    }
  }

  async #apply(chunk: Chunk): Promise<void> {
    const { plan, meter } = this.#context;
    const { store, operator } = this.#followed.get(keyOf(chunk)) as LocalStore;
    for await (const records of chunk.records()) {
      if (this.#pacer.mustYield()) await this.#pacer.nextSlice();
      if (this.fetcher.isStale(chunk)) return;
      for (const record of records) {
        const change = decodeChange(record);
        if (change === undefined) this.#skip(record);
        else store.restore(change);
      }
      store.checkpoint.offset = records.nextOffset;
      meter.count("restored_records_total", { group: plan.id, store: operator.name }, records.size);
      this.#state.limitCache();
    }
  }

  /** The commit's checksum shows whether the state is complete without the record. */
  #skip({ topic, partition, offset }: ConsumerRecord): void {
    const what = `Skipping ${topic}-${partition} at offset ${offset}`;
    const why = "@odradek/streams did not write this record";
    reportMismatch(this.#context, "foreign_record", `${what}: ${why}`);
  }

  /** No chunk is waiting, so everything before the fetch positions is applied. */
  #adoptPositions(): void {
    const isReachable = this.fetcher.failureCount === 0;
    for (const local of this.#followed.values()) {
      const { checkpoint } = local.store;
      checkpoint.offset = this.fetcher.positionOf(local) ?? checkpoint.offset;
      if (isReachable && this.lagOf([local]) === 0) this.confirm(local);
    }
  }

  /** Compaction may have removed tombstones that the store has not seen. */
  #mayLackDeletions({ store }: LocalStore): boolean {
    const { cluster, layout } = this.#context;
    return cluster.clock.now() - store.checkpoint.currentAtMs > layout.tombstoneRetentionMs;
  }

  /** Empties a store, and reads its changelog from the beginning. */
  restart(local: LocalStore, why: string): void {
    const { cluster, layout, events, meter, plan } = this.#context;
    const { topic, partition, store } = local;
    if (store.checkpoint.offset > 0) {
      meter.count("state_mismatches_total", { group: plan.id, outcome: "rebuilt" });
      events.warn(
        "ODRADEK_STATE_DISCARDED",
        `Discarding the local copy of ${topic}-${partition}: ${why}`,
      );
    }
    const topicId = layout.topics.get(topic)?.topicId ?? "";
    store.clear({ topicId, offset: 0, currentAtMs: cluster.clock.now(), checksum: 0 });
    this.fetcher.assign(local, "earliest");
  }
}
