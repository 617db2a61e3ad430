// Short runs of remote batches in a reactor's memory. A share partition chooses and locks offsets
// in one turn, so it needs their batches at hand. They are copies, so that slow workers pin nothing
// in the shared cache.

import { sleep, type Timer } from "@odradek/base";
import { BatchBuffer } from "@odradek/log/reading/batch_buffer";
import type { Refusal } from "@odradek/protocol/refusal";
import type { GroupProgress, RemoteWindows } from "../../../replica/reading/remote_log.ts";
import type { Replica } from "../../../replica/replica.ts";
import { remotePartitionOf } from "../../../replica/tiering.ts";
import { damageOf, type RemoteReadContext, readSlice } from "./slices.ts";

const WINDOW_BYTES = 256 * 1024;
const TOTAL_BYTES_MAX = 32 * 1024 * 1024;
/** Groups, and the redeliveries within a group, read a partition at different offsets. */
const PER_PARTITION_MAX = 16;
const KEPT_MS = 30_000;

interface Entry {
  /** The group that has loaded the window. */
  readonly group: GroupProgress;
  readonly partition: Replica;
  readonly timer: Timer;
}

export class RecordWindows implements RemoteWindows {
  readonly #context: RemoteReadContext;
  /** Both list the oldest window first. */
  readonly #all = new Map<BatchBuffer, Entry>();
  readonly #byPartition = new Map<Replica, BatchBuffer[]>();
  #sizeBytes = 0;
  #isClosed = false;

  constructor(context: RemoteReadContext) {
    this.#context = context;
  }

  find(partition: Replica, offset: number): BatchBuffer | undefined {
    return this.#byPartition
      .get(partition)
      ?.findLast(({ startOffset, endOffset }) => startOffset <= offset && offset < endOffset);
  }

  async load(
    partition: Replica,
    offset: number,
    group: GroupProgress,
  ): Promise<Refusal | undefined> {
    const { storage, clock, config } = this.#context;
    const key = remotePartitionOf(partition);
    if (key === undefined) return undefined;
    const waitMs = config().value("remote.fetch.max.wait.ms");
    const retryAtMs = clock.monotonic() + waitMs;
    const upTo = partition.log.localStartOffset;
    const options = { bytesMax: WINDOW_BYTES, minOneBatch: true, listsAborted: true, waitMs };
    const outcome = await readSlice(storage, { partition: key, offset, upTo, ...options });
    if (!outcome.ok) {
      await sleep(clock, Math.max(0, retryAtMs - clock.monotonic()));
      return damageOf(outcome);
    }
    const { lease, nextOffset, aborted = [] } = outcome.value;
    const bytes = new Uint8Array(lease?.bytes ?? []);
    lease?.release();
    const range = { startOffset: offset, endOffset: Math.min(nextOffset, upTo) };
    if (!this.#isClosed) this.#add(partition, new BatchBuffer({ ...range, bytes, aborted }), group);
    return undefined;
  }

  close(): void {
    this.#isClosed = true;
    for (const window of this.#all.keys()) this.#remove(window);
  }

  #add(partition: Replica, window: BatchBuffer, group: GroupProgress): void {
    for (const other of this.#byPartition.get(partition) ?? []) {
      const isOwn = this.#all.get(other)?.group === group;
      if (isOwn && other.endOffset <= group.startOffset) this.#remove(other);
    }
    const surplus = this.#byPartition.get(partition)?.at(-PER_PARTITION_MAX);
    if (surplus !== undefined) this.#remove(surplus);
    this.#sizeBytes += window.sizeBytes;
    for (const oldest of this.#all.keys()) {
      if (this.#sizeBytes <= TOTAL_BYTES_MAX) break;
      this.#remove(oldest);
    }
    const timer = this.#context.clock.schedule(KEPT_MS, () => this.#remove(window));
    this.#all.set(window, { group, partition, timer });
    this.#byPartition.set(partition, [...(this.#byPartition.get(partition) ?? []), window]);
  }

  #remove(window: BatchBuffer): void {
    const { partition, timer } = this.#all.get(window) as Entry;
    timer.cancel();
    this.#all.delete(window);
    this.#sizeBytes -= window.sizeBytes;
    const others = this.#byPartition.get(partition)?.filter((one) => one !== window) ?? [];
    if (others.length > 0) this.#byPartition.set(partition, others);
    else this.#byPartition.delete(partition);
  }
}
