// Lag as time: the age of the record at a group's committed offset. Timestamps are cached, so a
// group that does not advance costs no further reads.

import type { TopicPartition } from "@odradek/base";

export interface Position extends TopicPartition {
  readonly offset: number;
}

/**
 * By `positionKey`, the timestamp of the first record at or after a position. Null if only
 * transaction markers follow it. A position that could not be read is missing.
 */
export type RecordTimes = ReadonlyMap<string, number | null>;

export function positionKey({ topic, partition, offset }: Position): string {
  return `${offset}:${partition}:${topic}`;
}

export class RecordTimeCache {
  #known = new Map<string, number | null>();

  /** Calls `read` for unknown positions, in their order. Forgets all positions but these. */
  async lookUp(
    positions: readonly Position[],
    read: (positions: readonly Position[]) => Promise<RecordTimes>,
  ): Promise<RecordTimes> {
    const times = new Map<string, number | null>();
    const unknown = new Map<string, Position>();
    for (const position of positions) {
      const key = positionKey(position);
      const time = this.#known.get(key);
      // A record may have been appended after the markers.
      if (typeof time === "number") times.set(key, time);
      else unknown.set(key, position);
    }
    if (unknown.size > 0) {
      for (const [key, time] of await read([...unknown.values()])) times.set(key, time);
    }
    this.#known = times;
    return times;
  }
}
