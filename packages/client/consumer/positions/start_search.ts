// Finds the offsets of positions that are known by a name or a time.

import { askLeadersApart } from "../../cluster/ask_leaders.ts";
import type { Connections } from "../../cluster/connections.ts";
import type { PartitionCursor } from "../fetched.ts";
import { askLeaderForOffsets, OFFSET_TIMES } from "../offsets.ts";
import type { IsolationLevel, StartOffset } from "../record.ts";
import { RecordEvents } from "../records/record_events.ts";

export interface StartSearchOptions {
  readonly isolationLevel: IsolationLevel;
  readonly failed: (one: PartitionCursor, error: unknown) => void;
}

/** Sets the offsets of these partitions. A time after the last record means the log end. */
export async function findStarts(
  cluster: Connections,
  some: readonly PartitionCursor[],
  { isolationLevel, failed }: StartSearchOptions,
): Promise<void> {
  const list = async (cursors: readonly PartitionCursor[], at?: StartOffset) => {
    const offsets = new Map<PartitionCursor, number>();
    const queries = cursors.map((one) => {
      const { topic, partition, position } = one;
      return { topic, partition, timestamp: timeOf(at ?? position), one };
    });
    const found = await askLeadersApart(cluster, queries, (leader, led) =>
      askLeaderForOffsets(cluster, led, { leader, isolationLevel }),
    );
    for (const [{ one }, result] of found) {
      if (result instanceof Error) failed(one, result);
      else offsets.set(one, result.offset);
    }
    return offsets;
  };
  try {
    // In the other order, a record that is written between the two requests would be skipped.
    const ends = some.some(isTimed) ? await list(some.filter(isTimed), "latest") : undefined;
    for (const [one, found] of await list(some.filter((one) => !isTimed(one) || ends?.has(one)))) {
      const offset = found < 0 ? (ends?.get(one) ?? -1) : found;
      const { outOfRange } = one;
      const isAhead = outOfRange !== undefined && outOfRange >= offset;
      if (outOfRange !== undefined) {
        new RecordEvents(cluster).reset(one, outOfRange, isAhead ? "latest" : "earliest");
      }
      one.outOfRange = undefined;
      if (offset < 0 || isAhead) one.position = "latest";
      else {
        one.position = offset;
        one.start ??= offset;
      }
    }
  } catch (error) {
    for (const one of some) failed(one, error);
  }
}

function isTimed({ position }: PartitionCursor): boolean {
  return position instanceof Date;
}

/** The time that ListOffsets takes for a position without an offset. */
function timeOf(position: StartOffset): number {
  if (position instanceof Date) return position.getTime();
  return position === "latest" ? OFFSET_TIMES.latest : OFFSET_TIMES.earliest;
}
