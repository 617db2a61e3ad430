// The flags by which `consume` selects records: --tail, --since, --until and --key.

import { parseQuantity } from "@odradek/base/texts/units";
import type { Cluster } from "@odradek/client";
import { offlineError } from "@odradek/operations/groups/log_offsets";
import {
  lastRecords,
  matches,
  type RecordFilter,
  searchRecords,
} from "@odradek/operations/records/search";
import type { ConsumerProperties } from "../client_properties/consumer.ts";
import { Failure } from "../failure.ts";
import { parseDatetime } from "../groups/reset_times.ts";
import { type ConsumeFlags, startOf } from "./consume_flags.ts";
import type { RecordBatches } from "./limited_batches.ts";
import type { Readable } from "./readable.ts";

/** Throws Failure for an invalid time, and for flags that contradict each other. */
export function filterOf(flags: ConsumeFlags, nowMs: number): RecordFilter {
  const { tail, since, until, key, offset, fromBeginning } = flags;
  if (tail !== undefined && tail < 1)
    throw new Failure(`Invalid --tail ${tail}: expected 1 or more`);
  const start = tail === undefined ? (since === undefined ? undefined : "--since") : "--tail";
  if (start !== undefined && (offset !== undefined || fromBeginning === true)) {
    const other = offset === undefined ? "--from-beginning" : "--offset";
    throw new Failure(`${start} and ${other} cannot be specified together`);
  }
  const sinceMs = since === undefined ? undefined : timeOf("--since", since, nowMs);
  const untilMs = until === undefined ? undefined : timeOf("--until", until, nowMs);
  if (sinceMs !== undefined && untilMs !== undefined && sinceMs >= untilMs) {
    throw new Failure(`--since ${since} is not before --until ${until}`);
  }
  return { sinceMs, untilMs, key: key === undefined ? undefined : Buffer.from(key) };
}

/** Epoch ms. Never negative, since ListOffsets gives negative timestamps other meanings. */
function timeOf(flag: string, text: string, nowMs: number): number {
  if (text === "now") return nowMs;
  const ageMs = parseQuantity("ms", text);
  if (ageMs !== undefined) return Math.max(0, nowMs - Number(ageMs));
  if (/^\d{12,15}$/.test(text)) return Number(text);
  const [date] = /^\d{4}-(0[1-9]|1[0-2])-(29|30|31)/.exec(text) ?? [];
  if (date !== undefined && !new Date(date).toISOString().startsWith(date)) {
    throw new Failure(`Invalid ${flag} "${text}": that month has no such day`);
  }
  try {
    return Math.max(0, parseDatetime(/^[\d-]{10}$/.test(text) ? `${text}T00:00` : text));
  } catch (cause) {
    const forms =
      "an age such as 30s, 10m, 2h or 7d, a UTC time such as 2026-01-31T12:00, " +
      "epoch milliseconds, or now";
    throw new Failure(`Invalid ${flag} "${text}": expected ${forms}`, { cause });
  }
}

export interface SelectionOptions {
  readonly flags: ConsumeFlags;
  readonly properties: ConsumerProperties;
  readonly filter: RecordFilter;
  readonly readable: Readable;
  /** Ends the records. */
  readonly signal: AbortSignal;
  /** Called for each record that is read but perhaps not returned. */
  readonly onRead: () => void;
}

/** The records of --tail or --until. Throws after the last one if a partition is offline. */
export async function* existingRecords(
  cluster: Cluster,
  { flags, properties, filter, readable, signal, onRead }: SelectionOptions,
): RecordBatches {
  const offset = startOf(flags);
  const { "isolation.level": isolationLevel = "read_uncommitted" } = properties;
  const selected = readable.topics.flatMap(({ name: topic, partitions: all }) =>
    all
      .filter(({ partition }) => partition === (flags.partition ?? partition))
      .map(({ partition, leader }) => ({ topic, partition, leader })),
  );
  const { online: partitions = [], offline } = Object.groupBy(selected, ({ leader }) =>
    leader === undefined ? "offline" : "online",
  );
  const fromOffset = typeof offset === "number" ? offset : offset === "latest" ? Infinity : 0;
  const search = { ...filter, partitions, fromOffset, isolationLevel, signal, onRead };
  try {
    if (flags.tail !== undefined) yield await lastRecords(cluster, search, flags.tail);
    else for await (const record of searchRecords(cluster, search)) yield [record];
  } catch (error) {
    if (!signal.aborted) throw error;
  }
  if (offline !== undefined) throw offlineError(offline);
}

export async function* matchingRecords(
  batches: RecordBatches,
  { filter }: SelectionOptions,
): RecordBatches {
  for await (const batch of batches) {
    yield Iterator.from(batch).filter((record) => matches(record, filter));
  }
}
