// Reads the log to find what a reset means for a consumer. Offsets alone do not show that, because
// transaction markers, aborted records and compacted gaps have offsets too.

import { keyOf, type TopicPartition } from "@odradek/base";
import type { ConsumerRecord, IsolationLevel } from "@odradek/client";
import { missingPermissions } from "../assessment/permissions.ts";
import { type OperationContext, OperationFailed } from "../operation.ts";
import { browse, type PartitionSpan, readBounds } from "../records/browse.ts";
import type { RecordState } from "../records/windows.ts";
import { placeName } from "../texts.ts";
import type { GroupPosition } from "./lag.ts";
import type { ResolvedReset } from "./reset.ts";

export interface LogReading extends Pick<OperationContext, "cluster" | "signal"> {
  /** That of the group's consumers. With `read_committed`, aborted records do not count. */
  readonly isolationLevel: IsolationLevel;
}

export interface ResetEffect {
  /** The records that the group has processed, and receives again. */
  readonly replayed: number;
  /** The records that the group has not processed, and no longer receives. */
  readonly skipped: number;
  /** False: the numbers are upper limits. */
  readonly isExact: boolean;
}

/** The work of one preview. */
const BUDGET = { bytes: 16 << 20, ms: 2000 };
const COUNTED_OFFSETS_MAX = 20_000;
const SEARCH_BUDGET = { bytes: 128 << 20, ms: 8000 };

/** By `keyOf`, for the partitions in which the group has an offset. */
export async function readResetEffects(
  reading: LogReading,
  resets: readonly ResolvedReset[],
  positions: readonly GroupPosition[],
): Promise<Map<string, ResetEffect>> {
  const before = new Map(positions.map((one) => [keyOf(one), one]));
  const changes = resets.flatMap((reset) => {
    const { offset: committed = null, shareLag } = before.get(keyOf(reset)) ?? {};
    if (committed === null) return [];
    const from = Math.min(Math.max(committed, reset.startOffset), reset.endOffset);
    const [start, end] = [Math.min(from, reset.offset), Math.max(from, reset.offset)];
    // A share group finishes records out of order, and a reset forgets which.
    const finished = shareLag === undefined ? 0 : reset.endOffset - from - (shareLag ?? 0);
    return { ...reset, start, end, isBack: reset.offset <= from, finished: Math.max(0, finished) };
  });
  // Brokers would log a denied fetch.
  const required = changes.map(({ topic }) => ({ operation: "Read", topic }) as const);
  const missing = await missingPermissions(reading.cluster, required);
  const denied = new Set(missing.map(({ topic }) => topic));
  const readable = changes.filter(({ topic }) => !denied.has(topic));
  const counts = await countRecords(reading, readable);
  return new Map(
    changes.map((one): [string, ResetEffect] => {
      const { start, end, isBack, finished } = one;
      const counted = start === end ? 0 : counts.get(keyOf(one));
      const records = counted ?? end - start;
      const isExact = counted !== undefined && finished === 0;
      const effect = isBack
        ? { replayed: records + finished, skipped: 0 }
        : { replayed: Math.min(finished, one.endOffset - end), skipped: records };
      return [keyOf(one), { ...effect, isExact }];
    }),
  );
}

/** By `keyOf`, without the ranges that the budget does not cover. */
async function countRecords(
  { cluster, signal, isolationLevel }: LogReading,
  ranges: readonly (TopicPartition & Record<"start" | "end", number>)[],
): Promise<Map<string, number>> {
  let offsetsLeft = COUNTED_OFFSETS_MAX;
  const affordable = ranges.filter(({ start, end }) => {
    if (start === end || end - start > offsetsLeft) return false;
    offsetsLeft -= end - start;
    return true;
  });
  const counts = new Map<string, number>();
  const deadlineMs = cluster.clock.monotonic() + BUDGET.ms;
  for (const [topic, some] of Map.groupBy(affordable, (one) => one.topic)) {
    const ms = deadlineMs - cluster.clock.monotonic();
    if (ms <= 0) break;
    const partitions = some.map(({ partition }) => partition);
    const { items, remaining } = await browse(cluster, {
      topic,
      signal,
      bounds: await readBounds(cluster, { topic, partitions }),
      spans: some.map(({ partition, start, end }) => [partition, start, end]),
      order: "oldest",
      limit: COUNTED_OFFSETS_MAX + 1,
      budget: { ...BUDGET, ms },
      whenSpent: "return",
      select: async ({ partition }, state) =>
        isDelivered(state, isolationLevel) ? { partition, state } : undefined,
    });
    const byPartition = Map.groupBy(items, ({ partition }) => partition);
    for (const partition of partitions) {
      const found = byPartition.get(partition) ?? [];
      // An open transaction may still be aborted.
      const isOpen = isolationLevel === "read_committed" && found.at(-1)?.state === "unstable";
      if (isOpen || remaining.some(([one]) => one === partition)) continue;
      counts.set(keyOf({ topic, partition }), found.length);
    }
  }
  return counts;
}

function isDelivered(state: RecordState, isolationLevel: IsolationLevel): boolean {
  return state !== "aborted" || isolationLevel === "read_uncommitted";
}

export interface NextRecord<Item> {
  readonly offset: number;
  /** What `select` has returned for the record. */
  readonly item: Item;
  /** Whether aborted records precede it, which a `read_uncommitted` consumer would get first. */
  readonly followsAborted: boolean;
}

/**
 * The first record that a consumer receives from a position; without an offset, from the start of
 * the log. Throws OperationFailed if there is none.
 */
export async function readNextRecord<Item>(
  { cluster, signal, isolationLevel }: LogReading,
  position: GroupPosition,
  select: (record: ConsumerRecord, state: RecordState) => Promise<Item>,
): Promise<NextRecord<Item>> {
  const { topic, partition } = position;
  const bounds = await readBounds(cluster, { topic, partitions: [partition] });
  const { start = 0, end = 0, lastStableOffset = 0 } = bounds[0] ?? {};
  const from = position.offset ?? start;
  const what = `Cannot skip a record of ${placeName(position)}`;
  if (from < start || from > end) {
    const problem = `offset ${from} is outside the log (${start} to ${end})`;
    throw new OperationFailed(`${what}: ${problem}. Reset it to the earliest or latest offset`);
  }
  const readableEnd = isolationLevel === "read_committed" ? Math.min(lastStableOffset, end) : end;
  let [firstAborted, firstDelivered] = [Infinity, Infinity];
  const { items, remaining } = await browse(cluster, {
    topic,
    signal,
    bounds,
    spans: [[partition, from, readableEnd] satisfies PartitionSpan],
    order: "oldest",
    limit: 1,
    budget: SEARCH_BUDGET,
    async select(record, state) {
      const { offset } = record;
      if (!isDelivered(state, isolationLevel)) firstAborted = Math.min(firstAborted, offset);
      else if (offset <= firstDelivered) {
        firstDelivered = offset;
        return { offset, item: await select(record, state) };
      }
      return undefined;
    },
  });
  const [next] = items;
  if (next !== undefined) return { ...next, followsAborted: firstAborted < next.offset };
  if (remaining[0] !== undefined) {
    const problem = `none was found up to offset ${remaining[0][1]}`;
    throw new OperationFailed(`${what}: ${problem}. Reset it to that offset, and skip again`);
  }
  const cause =
    readableEnd < end
      ? `its consumers wait for the open transaction at offset ${readableEnd}`
      : `it has no ${firstAborted < Infinity ? "committed " : ""}record from offset ${from} on`;
  throw new OperationFailed(`${what}: ${cause}`);
}
