// Reports the remote bytes that a reactor has sent to the partitions' owners, which keep the
// traffic metrics. Reports are batched, so that a fetch causes no further wakeup.

import { type Clock, idKeyOf, type PartitionRef, type Timer } from "@odradek/base";
import type { PartitionService, ReadElsewhere } from "../../../partitions/service.ts";
import { ReactorStopped } from "../../../calls/reactor_stopped.ts";

const REPORT_MS = 100;

export class SentBytes {
  readonly #partitions: PartitionService;
  readonly #clock: Clock;
  readonly #unreported = new Map<string, ReadElsewhere>();
  #timer: Timer | undefined;

  constructor(partitions: PartitionService, clock: Clock) {
    this.#partitions = partitions;
    this.#clock = clock;
  }

  add({ topicId, partition }: PartitionRef, sizeBytes: number): void {
    const key = idKeyOf({ topicId, partition });
    const bytes = sizeBytes + (this.#unreported.get(key)?.bytes ?? 0);
    // The owner has counted the request.
    this.#unreported.set(key, { topicId, partition, requests: 0, bytes });
    this.#timer ??= this.#clock.schedule(REPORT_MS, () => void this.#report());
  }

  close(): void {
    this.#timer?.cancel();
  }

  async #report(): Promise<void> {
    const reads = [...this.#unreported.values()];
    this.#unreported.clear();
    this.#timer = undefined;
    try {
      await this.#partitions.countReads(reads);
    } catch (error) {
      if (!(error instanceof ReactorStopped)) throw error;
    }
  }
}
