// Chunks that were fetched and wait for the reader, at most one for each partition. Those of
// partitions that are held or paused wait apart.

import type { TopicPartition } from "@odradek/base";
import type { Chunk } from "./chunk.ts";
import type { PartitionCursor } from "./fetched.ts";

/** Selects the partitions that the application has paused. */
export type PauseRule = (which: TopicPartition) => boolean;

export class ReadyChunks {
  readonly #chunks: Chunk[] = [];
  readonly #pauses = new Set<PauseRule>();

  /** Without those that wait apart. */
  get length(): number {
    return this.#chunks.length;
  }

  push(chunk: Chunk): void {
    this.#chunks.push(chunk);
  }

  /** The next one that may be handed out. `isStale`: whether its partition was assigned anew. */
  shift(isStale: (chunk: Chunk) => boolean): Chunk | undefined {
    for (;;) {
      const chunk = this.#chunks.shift();
      if (chunk === undefined) return undefined;
      if (isStale(chunk)) continue;
      const one = chunk.of as PartitionCursor;
      if (!one.isHeld && !this.isPaused(one)) return chunk;
      one.kept = chunk;
    }
  }

  /** Asked for each record. */
  isPaused(which: TopicPartition): boolean {
    if (this.#pauses.size === 0) return false;
    for (const matches of this.#pauses) if (matches(which)) return true;
    return false;
  }

  pause(rule: PauseRule): void {
    this.#pauses.add(rule);
  }

  /** False: it was ended before. */
  endPause(rule: PauseRule): boolean {
    return this.#pauses.delete(rule);
  }

  /** Lets chunks of these partitions be handed out that waited apart, if nothing is in the way. */
  release(some: Iterable<PartitionCursor>): void {
    for (const one of some) {
      if (one.kept === undefined || one.isHeld || this.isPaused(one)) continue;
      this.#chunks.push(one.kept);
      one.kept = undefined;
    }
  }
}
