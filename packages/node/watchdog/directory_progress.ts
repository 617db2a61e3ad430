// Measures for how long the operations on a directory have made no progress. A slow disk is not a
// stalled one: an operation may take minutes as long as there is evidence that the disk works.

import {
  type DirectoryOperations,
  OPERATION_CLASSES,
  type OperationClass,
} from "@odradek/log/watch/directory_operations";

/** Counters of the block device under a directory. They change whenever it completes I/O. */
export interface DeviceActivity {
  readonly reads: number;
  readonly writes: number;
}

/** Without device counters, a sync is assumed to progress for as long as it takes at this rate. */
const SYNC_BYTES_PER_MS_MIN = 4000;
/** After so long without completing, an operation is stalled however busy its disk is. */
export const OPERATION_MS_MAX = 600_000;

/** The oldest operations of one class. */
interface Oldest {
  inFlight: number;
  completed: number;
  /** Time since one of them completed. */
  waitedMs: number;
  /** Time since the last evidence of progress. */
  stalledMs: number;
}

export class DirectoryProgress {
  readonly operations: DirectoryOperations;
  readonly #readDevice: () => DeviceActivity | undefined;
  readonly #oldest = { foreground: none(), background: none(), read: none() };
  #device: DeviceActivity | undefined;
  #isWaiting = false;

  constructor(operations: DirectoryOperations, readDevice: () => DeviceActivity | undefined) {
    this.operations = operations;
    this.#readDevice = readDevice;
  }

  stalledMs(kind: OperationClass): number {
    return this.#oldest[kind].stalledMs;
  }

  /** The longest of all classes. */
  get longestMs(): number {
    return Math.max(...OPERATION_CLASSES.map((kind) => this.stalledMs(kind)));
  }

  /** Whether operations have been in flight for a tick or longer, on a disk that works. */
  get isSlow(): boolean {
    return this.#isWaiting && this.longestMs === 0;
  }

  /** Forgets the time that has passed: a stalled thread cannot report what the disk completes. */
  reset(): void {
    for (const kind of OPERATION_CLASSES) this.#oldest[kind] = none();
  }

  advance(elapsedMs: number): void {
    const { operations } = this;
    const isWaiting = OPERATION_CLASSES.some((kind) => operations.previousInFlight(kind) > 0);
    this.#isWaiting = isWaiting;
    const before = this.#device;
    this.#device = isWaiting ? this.#readDevice() : undefined;
    for (const kind of OPERATION_CLASSES) {
      const oldest = this.#oldest[kind];
      const inFlight = operations.previousInFlight(kind);
      if (inFlight === 0) operations.nextGeneration(kind);
      if (inFlight === 0 || inFlight < oldest.inFlight) {
        oldest.waitedMs = 0;
        oldest.stalledMs = 0;
      } else {
        oldest.waitedMs += elapsedMs;
        const isExcused = oldest.waitedMs < OPERATION_MS_MAX && this.#isDiskWorking(kind, before);
        oldest.stalledMs = isExcused ? 0 : oldest.stalledMs + elapsedMs;
      }
      oldest.inFlight = operations.previousInFlight(kind);
      oldest.completed = operations.completed(kind);
    }
  }

  #isDiskWorking(kind: OperationClass, before: DeviceActivity | undefined): boolean {
    const device = this.#device;
    if (device !== undefined && before !== undefined) {
      // A frozen file system still reads, so reads are no evidence for a change.
      return device.writes !== before.writes || (kind === "read" && device.reads !== before.reads);
    }
    const { completed, waitedMs } = this.#oldest[kind];
    if (this.operations.completed(kind) !== completed) return true;
    return waitedMs < this.operations.syncBytes / SYNC_BYTES_PER_MS_MIN;
  }
}

function none(): Oldest {
  return { inFlight: 0, completed: 0, waitedMs: 0, stalledMs: 0 };
}
