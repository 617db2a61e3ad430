// Counts the operations in flight on one directory, in memory that all threads share, so that the
// node's watchdog can see a hung disk even if the thread that waits for it is blocked.
//
// Operations read no clock. Each is counted in the current one of two generations, and the watchdog
// switches generations whenever the previous one is empty. An operation that remains in the
// previous generation has therefore been in flight at least since that switch.

import type { Gate } from "@odradek/base/async/at_most";
import { GATE_CELLS, sharedGate } from "./shared_gate.ts";

/**
 * | class      | operations                                                           |
 * |------------|----------------------------------------------------------------------|
 * | foreground | changes that produce requests or the metadata apply may wait for     |
 * | background | other changes: flushes, checkpoints, deletions, recovery             |
 * | read       | everything that changes nothing, which a frozen file system permits  |
 */
export const OPERATION_CLASSES = ["foreground", "background", "read"] as const;
export type OperationClass = (typeof OPERATION_CLASSES)[number];

/** A directory whose operations are watched. It can be sent to other threads. */
export interface WatchedDirectory {
  readonly path: string;
  readonly memory: SharedArrayBuffer;
}

const [IS_HUNG, SYNC_KIB, CLASSES_AT] = [0, 1, 2];
/** Cells of a class. `IN_FLIGHT` has one for each generation. */
const [IN_FLIGHT, GENERATION, COMPLETED, CLASS_CELLS] = [0, 2, 3, 4];
const GATES = [...OPERATION_CLASSES, "warm", "sync"] as const;
const GATES_AT = CLASSES_AT + OPERATION_CLASSES.length * CLASS_CELLS;
/** Each reactor has a cache line of its own, because it stores there at every append. */
const LINE_CELLS = 32;
const REACTORS_AT = LINE_CELLS;

export function watchedDirectory(path: string, reactors: number): WatchedDirectory {
  const cells = REACTORS_AT + reactors * LINE_CELLS;
  return { path, memory: new SharedArrayBuffer(cells * Int32Array.BYTES_PER_ELEMENT) };
}

/** The index of the innermost directory that contains `path`; -1 if none does. */
export function directoryIndexOf(
  directories: readonly { readonly path: string }[],
  path: string,
): number {
  let [found, length] = [-1, -1];
  for (const [index, { path: parent }] of directories.entries()) {
    const isInside = path === parent || (path.startsWith(parent) && path[parent.length] === "/");
    if (isInside && parent.length > length) [found, length] = [index, parent.length];
  }
  return found;
}

export class DirectoryOperations {
  readonly path: string;
  readonly #cells: Int32Array;

  constructor({ path, memory }: WatchedDirectory) {
    this.path = path;
    this.#cells = new Int32Array(memory);
  }

  /** Returns a new gate, which shares its limit with all others of that name and directory. */
  gate(name: (typeof GATES)[number], limit: number): Gate {
    const at = GATES_AT + GATES.indexOf(name) * GATE_CELLS;
    return sharedGate(this.#cells.subarray(at, at + GATE_CELLS), limit);
  }

  /** Returns the ticket for `end`. `syncKib`: what the operation may have to write back. */
  begin(kind: OperationClass, syncKib: number): number {
    const at = classAt(kind);
    const ticket = at + IN_FLIGHT + Atomics.load(this.#cells, at + GENERATION);
    Atomics.add(this.#cells, ticket, 1);
    Atomics.add(this.#cells, SYNC_KIB, syncKib);
    return ticket;
  }

  end(kind: OperationClass, ticket: number, syncKib: number): void {
    Atomics.sub(this.#cells, ticket, 1);
    Atomics.sub(this.#cells, SYNC_KIB, syncKib);
    Atomics.add(this.#cells, classAt(kind) + COMPLETED, 1);
  }

  /** A plain store: the value is only used to name the directory in the log. */
  setWriting(reactor: number, isWriting: boolean): void {
    this.#cells[REACTORS_AT + reactor * LINE_CELLS] = isWriting ? 1 : 0;
  }

  /** Whether a reactor is inside a synchronous write to this directory. */
  get isBeingWritten(): boolean {
    for (let at = REACTORS_AT; at < this.#cells.length; at += LINE_CELLS) {
      if (Atomics.load(this.#cells, at) === 1) return true;
    }
    return false;
  }

  /** Operations in flight that began before the last `nextGeneration`. */
  previousInFlight(kind: OperationClass): number {
    const at = classAt(kind);
    const previous = 1 - Atomics.load(this.#cells, at + GENERATION);
    return Atomics.load(this.#cells, at + IN_FLIGHT + previous);
  }

  /** Only the watchdog calls this, and only when `previousInFlight` is 0. */
  nextGeneration(kind: OperationClass): void {
    Atomics.xor(this.#cells, classAt(kind) + GENERATION, 1);
  }

  /** Wraps at 2^32: compare it for equality only. */
  completed(kind: OperationClass): number {
    return Atomics.load(this.#cells, classAt(kind) + COMPLETED);
  }

  /** Whether no operation is in flight. Aborted ones count until the kernel returns. */
  get isIdle(): boolean {
    return OPERATION_CLASSES.every((kind) => {
      const at = classAt(kind) + IN_FLIGHT;
      return Atomics.load(this.#cells, at) + Atomics.load(this.#cells, at + 1) === 0;
    });
  }

  /** An upper limit for the bytes that the syncs in flight write back. */
  get syncBytes(): number {
    return (Atomics.load(this.#cells, SYNC_KIB) >>> 0) * 1024;
  }

  /** Whether the watchdog has given up on the directory. All its operations fail from then on. */
  get isHung(): boolean {
    return Atomics.load(this.#cells, IS_HUNG) === 1;
  }

  markHung(): void {
    Atomics.store(this.#cells, IS_HUNG, 1);
  }
}

function classAt(kind: OperationClass): number {
  return CLASSES_AT + OPERATION_CLASSES.indexOf(kind) * CLASS_CELLS;
}
