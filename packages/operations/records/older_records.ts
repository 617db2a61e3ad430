// A deletion by time ends at the first record that is recent enough. Older records can follow it,
// since producers set the timestamps. No index has the oldest timestamp, so this scans the log.

import type { Cluster } from "@odradek/client";
import { recordsText } from "../assessment/expiry.ts";
import { missingPermissions } from "../assessment/permissions.ts";
import { unlessRejected } from "../assessment/reads.ts";
import { counted, placeName } from "../texts.ts";
import { browse, type PartitionBounds } from "./browse.ts";

export interface KeptRecords {
  readonly topic: string;
  /** The offsets that the deletion keeps. */
  readonly bounds: readonly PartitionBounds[];
  /** Epoch ms. */
  readonly beforeMs: number;
  readonly signal: AbortSignal;
}

const BUDGET = { bytes: 16 << 20, ms: 2000 };

/** The warnings of a deletion by time about the older records that it keeps. */
export async function olderRecordWarnings(
  cluster: Cluster,
  { topic, bounds, beforeMs, signal }: KeptRecords,
): Promise<string[]> {
  const spans = bounds.flatMap(({ partition, start, end }) =>
    start < end ? [[partition, start, end] as const] : [],
  );
  if (spans.length === 0) return [];
  const doubt = "Older records stay if they follow a newer one";
  if ((await missingPermissions(cluster, [{ operation: "Read", topic }])).length > 0) {
    return [`${doubt}. Checking that needs Read on the topic`];
  }
  // A window of offsets can be read twice.
  const older = new Map<number, Set<number>>();
  const scan = browse(cluster, {
    ...{ topic, bounds, spans, signal },
    order: "oldest",
    limit: 1000,
    budget: BUDGET,
    async select({ partition, offset, timestamp }) {
      if (timestamp < beforeMs) older.getOrInsertComputed(partition, () => new Set()).add(offset);
      return undefined;
    },
  });
  const isComplete = (await unlessRejected(scan))?.remaining.length === 0;
  const count = older.values().reduce((sum, { size }) => sum + size, 0);
  if (count === 0) return isComplete ? [] : [`${doubt}. Too many records remain to check them all`];
  const names = [...older.keys()]
    .sort((a, b) => a - b)
    .map((partition) => placeName({ topic, partition }));
  return [
    `This keeps ${isComplete ? "" : "at least "}${recordsText(count)} from before that time in ` +
      `${counted("partition", names)}: timestamps are out of order, and a deletion ends at the ` +
      "first newer record",
  ];
}
