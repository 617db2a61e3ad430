// Runs the operations of one thread on one directory: counts them for the watchdog, limits how many
// occupy the process's thread pool, and fails them once the directory is declared hung.

import { Fault } from "@odradek/base";
import { atMost, type Gate } from "@odradek/base/async/at_most";
import {
  DirectoryOperations,
  type OperationClass,
  type WatchedDirectory,
} from "./directory_operations.ts";

/** Writes into the page cache use the CPU, so more of them would compete with the reactors. */
const WRITES_MAX = 2;

/** Limits on the operations in flight in one directory, for all reactors together. */
export interface DirectoryLimits {
  /** Applies to each class of operations; undefined: no limit. */
  readonly classMax: number | undefined;
  readonly warmsMax: number;
  /** Limits the syncs of all directories; undefined: the thread's own limit is enough. */
  readonly syncs: Gate | undefined;
}

export class DirectoryGuard {
  readonly operations: DirectoryOperations;
  readonly #gates: Readonly<Record<OperationClass, Gate>> | undefined;
  /** Large transfers pass one of these before `run`, so that they hold up no other operation. */
  readonly transfers: Readonly<Record<"stage" | "warm", Gate>>;
  readonly #syncs: Gate | undefined;
  /** The `reject` of each promise that has not settled. */
  readonly #pending = new Set<(fault: Fault) => void>();

  constructor(directory: WatchedDirectory, { classMax, warmsMax, syncs }: DirectoryLimits) {
    this.operations = new DirectoryOperations(directory);
    this.transfers = { stage: atMost(WRITES_MAX), warm: this.operations.gate("warm", warmsMax) };
    this.#syncs = syncs;
    if (classMax === undefined) return;
    const gate = (kind: OperationClass): Gate => this.operations.gate(kind, classMax);
    this.#gates = {
      foreground: gate("foreground"),
      background: gate("background"),
      read: gate("read"),
    };
  }

  get path(): string {
    return this.operations.path;
  }

  /** Throws Fault "disk" if the directory is hung, so that the thread does not block in it. */
  check(): void {
    if (this.operations.isHung) throw this.#fault();
  }

  /** Runs an operation that waits for the disk. */
  run<T>(kind: OperationClass, work: () => Promise<T>): Promise<T> {
    return this.#gated(kind, () => this.#counted(kind, work, 0));
  }

  /** Runs a sync, which may have to write back so many bytes. */
  sync(kind: OperationClass, work: () => Promise<void>, bytes: number): Promise<void> {
    const counted = (): Promise<void> => this.#counted(kind, work, Math.ceil(bytes / 1024));
    return this.#gated(kind, () => this.#syncs?.(counted) ?? counted());
  }

  #gated<T>(kind: OperationClass, counted: () => Promise<T>): Promise<T> {
    const gate = this.#gates?.[kind];
    return this.abortable(gate === undefined ? counted : () => gate(counted));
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
