// Writes and syncs the metadata log for `quorum.ts`. One sync covers all batches that were appended
// while the one before was in progress.

import type { PartitionLog } from "@odradek/log";
import { readBatches } from "@odradek/protocol/records/batch";
import type { StallWatch } from "./stall_watch.ts";

export interface LogWriterOptions {
  readonly log: PartitionLog;
  readonly disk: StallWatch;
  /** Whether this node leads. A leader begins segments; followers do so before they append. */
  readonly isLeading: () => boolean;
  /** Called when everything below an offset is on disk. */
  readonly synced: (endOffset: number) => void;
  /** Called when the log cannot be written. */
  readonly failed: (error: unknown) => void;
}

export class LogWriter {
  readonly #options: LogWriterOptions;
  #isSyncing = false;
  #isStopped = false;
  #rolling: Promise<void> | undefined;

  constructor(options: LogWriterOptions) {
    this.#options = options;
  }

  /** Set while a segment begins: what is appended meanwhile would lie in the one before. */
  get rolling(): Promise<void> | undefined {
    return this.#rolling;
  }

  /** Appends batches at once, and syncs them in the background. */
  append(bytes: Uint8Array): void {
    const { log, failed } = this.#options;
    const batches = [...readBatches(bytes)];
    try {
      log.append(batches);
    } catch (error) {
      return failed(error);
    }
    void this.#sync();
  }

  /** Begins a segment. */
  async roll(): Promise<void> {
    const { log, disk } = this.#options;
    this.#rolling = disk.watch("segment roll", log.roll());
    await this.#rolling;
    this.#rolling = undefined;
  }

  /** Begins no further sync. */
  stop(): void {
    this.#isStopped = true;
  }

  async #sync(): Promise<void> {
    if (this.#isSyncing) return;
    this.#isSyncing = true;
    const { log, disk, isLeading, synced, failed } = this.#options;
    try {
      while (log.recoveryPoint < log.endOffset && !this.#isStopped) {
        await disk.watch("sync", log.flush());
        synced(log.recoveryPoint);
        if (isLeading() && log.mustRoll([])) await this.roll();
      }
    } catch (error) {
      failed(error);
    } finally {
      this.#isSyncing = false;
    }
  }
}
