// Runs the operations of one thread on one directory: counts them for the watchdog, limits how many
// occupy the process's thread pool, and fails them once the directory is declared hung.

import { Fault } from "@odradek/base";
import { atMost, type Gate } from "../native/at_most.ts";
import {
  DirectoryOperations,
  type OperationClass,
  type WatchedDirectory,
} from "./directory_operations.ts";

/** Writes into the page cache use the CPU, so more of them would compete with the reactors. */
const WRITES_MAX = 2;
/** Leaves threads of the pool to writes and syncs while many partitions are read from disk. */
const WARMS_MAX = 8;

export class DirectoryGuard {
  readonly operations: DirectoryOperations;
  readonly #gates: Readonly<Record<OperationClass, Gate>> | undefined;
  /** Large transfers pass one of these before `run`, so that they hold up no other operation. */
  readonly transfers = { stage: atMost(WRITES_MAX), warm: atMost(WARMS_MAX) } as const;
  readonly #evictions = atMost(1);
  /** The `reject` of each promise that has not settled. */
  readonly #pending = new Set<(fault: Fault) => void>();

  /** `inFlightMax`: for each class of operations; undefined: no limit. */
  constructor(directory: WatchedDirectory, inFlightMax: number | undefined) {
    this.operations = new DirectoryOperations(directory);
    if (inFlightMax === undefined) return;
    const gate = (): Gate => atMost(inFlightMax);
    this.#gates = { foreground: gate(), background: gate(), read: gate() };
  }

  get path(): string {
    return this.operations.path;
  }

  /** Throws Fault "disk" if the directory is hung, so that the thread does not block in it. */
  check(): void {
    if (this.operations.isHung) throw this.#fault();
  }

  /** Runs an operation that waits for the disk. `syncBytes`: what it may have to write back. */
  run<T>(kind: OperationClass, work: () => Promise<T>, syncBytes = 0): Promise<T> {
    const counted = (): Promise<T> => this.#counted(kind, work, Math.ceil(syncBytes / 1024));
    const gate = this.#gates?.[kind];
    return this.abortable(gate === undefined ? counted : () => gate(counted));
  }

  /** Runs the eviction of so many bytes. It has a gate of its own, so no sync waits for it. */
  evict(work: () => Promise<void>, bytes: number): Promise<void> {
    const counted = (): Promise<void> => this.#counted("background", work, Math.ceil(bytes / 1024));
    return this.abortable(() => this.#evictions(counted));
  }

  /** Runs work that may take any time, but must not outlast a hung directory. */
  abortable<T>(work: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      this.check();
      const result = work();
      this.#pending.add(reject);
      result.then(
        (value) => {
          this.#pending.delete(reject);
          resolve(value);
        },
        (error: unknown) => {
          this.#pending.delete(reject);
          reject(error);
        },
      );
    });
  }

  /**
   * Rejects what is pending if the directory is hung. A system call may still take effect later.
   * Nothing follows it, so the files are then as after a kill.
   */
  abortIfHung(): void {
    if (!this.operations.isHung) return;
    for (const reject of this.#pending) reject(this.#fault());
    this.#pending.clear();
  }

  async #counted<T>(kind: OperationClass, work: () => Promise<T>, syncKib: number): Promise<T> {
    this.check();
    const ticket = this.operations.begin(kind, syncKib);
    try {
      return await work();
    } finally {
      this.operations.end(kind, ticket, syncKib);
    }
  }

  #fault(): Fault {
    return new Fault("disk", `Cannot use "${this.path}": its disk stopped responding`);
  }
}
