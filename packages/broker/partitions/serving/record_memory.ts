// One reactor's access to the node's memory for records that fetches copy. Most records are sent
// from mapped files, and need none of it.

import type { MemoryBudget } from "@odradek/base";
import type { MemoryPool, ThreadBounds } from "@odradek/network";

export class RecordMemory implements MemoryBudget {
  /** Never denies memory: followers are few, and replication must not slow down for consumers. */
  readonly forFollowers: MemoryBudget;
  readonly #bounds: ThreadBounds;
  readonly #pool: MemoryPool;

  constructor(bounds: ThreadBounds) {
    const pool = bounds.node.pools.records;
    this.#bounds = bounds;
    this.#pool = pool;
    this.forFollowers = {
      tryReserve: (bytes) => {
        pool.charge(bytes);
        return true;
      },
      charge: (bytes) => pool.charge(bytes),
      release: (bytes) => pool.release(bytes),
    };
  }

  /** Whether a response that has some records should end. */
  get isShort(): boolean {
    return this.#bounds.areRecordsShort;
  }

  get isOverdrawn(): boolean {
    return this.#pool.freeBytes < 0;
  }

  tryReserve(bytes: number): boolean {
    const { bytesMax } = this.#pool;
    if (bytes <= bytesMax && this.#pool.tryReserve(bytes)) return true;
    const full = `the node's ${bytesMax} bytes for copied records are in use`;
    this.#bounds.met("response_memory", `Shortening fetch responses: ${full}`);
    return false;
  }

  charge(bytes: number): void {
    this.#pool.charge(bytes);
  }

  release(bytes: number): void {
    this.#pool.release(bytes);
  }
}
