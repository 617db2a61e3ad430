// Reports how much of a set of reassignments has been copied, and warns if copying stands still.

import { mayRetry } from "@odradek/client/refused";
import type { OperationContext } from "../operation.ts";
import { partitionName } from "../snapshot/snapshot.ts";
import { counted } from "../texts.ts";
import { readLogDirs } from "./requests.ts";
import type { Copying } from "./throttles.ts";

const MEASURE_EVERY_MS = 1000;
const STALLED_MS = 60_000;

export class CopyProgress {
  readonly #context: OperationContext;
  #measuredMs = -Infinity;
  #advancedMs: number;
  /** The least that was left to copy since the partitions in flight last changed. */
  #least = { names: "", bytes: Infinity };
  /** The most that was left to copy at any time. */
  #totalBytes = 0;

  constructor(context: OperationContext) {
    this.#context = context;
    this.#advancedMs = context.cluster.clock.monotonic();
  }

  /** `waitingBytes` is the size of the moves that have not started. */
  async update(
    copying: readonly Copying[],
    { live, waitingBytes }: { readonly live: ReadonlySet<number>; readonly waitingBytes: number },
  ): Promise<void> {
    const { cluster, report } = this.#context;
    const nowMs = cluster.clock.monotonic();
    if (nowMs - this.#measuredMs < MEASURE_EVERY_MS) return;
    this.#measuredMs = nowMs;
    const bytes = await this.#missingBytes(copying, live).catch((error: unknown) => {
      if (!mayRetry(error)) throw error;
    });
    if (bytes === undefined) return;
    const total = Math.max(this.#totalBytes, bytes + waitingBytes);
    this.#totalBytes = total;
    if (total > 0) {
      report({ type: "progress", unit: "bytes", done: total - bytes - waitingBytes, total });
    }
    const names = copying.map(partitionName);
    if (names.length === 0 || names.join() !== this.#least.names || bytes < this.#least.bytes) {
      this.#least = { names: names.join(), bytes };
      this.#advancedMs = nowMs;
    } else if (nowMs - this.#advancedMs >= STALLED_MS) {
      this.#advancedMs = nowMs;
      const message =
        `No progress for a minute on ${counted("partition", names)}. Check that they have ` +
        "leaders, and that the throttle exceeds the rate at which producers write to them";
      report({ type: "warning", message });
    }
  }

  async #missingBytes(copying: readonly Copying[], live: ReadonlySet<number>): Promise<number> {
    const sizes = new Map<string, number>();
    const tiered = new Map<string, number>();
    const brokers = new Set(copying.flatMap((one) => [...one.sources, ...one.destinations]));
    const measure = async (id: number): Promise<void> => {
      for (const { replicas } of await readLogDirs(this.#context.cluster, id, copying)) {
        for (const one of replicas.filter(({ isFuture }) => !isFuture)) {
          sizes.set(`${id} ${partitionName(one)}`, one.tiering?.copyBytes ?? one.sizeBytes);
          if (one.tiering?.isLeader) tiered.set(partitionName(one), one.tiering.copyBytes);
        }
      }
    };
    await Promise.all([...brokers.intersection(live)].map(measure));
    let missing = 0;
    for (const one of copying) {
      const sizeOn = (id: number): number => sizes.get(`${id} ${partitionName(one)}`) ?? 0;
      const size = tiered.get(partitionName(one)) ?? Math.max(0, ...one.sources.map(sizeOn));
      for (const id of one.destinations) missing += Math.max(0, size - sizeOn(id));
    }
    return missing;
  }
}
