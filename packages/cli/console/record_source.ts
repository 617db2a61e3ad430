// The source of the records of `consume`: partitions read directly, or a group membership.

import { type Cluster, Consumer, type StartOffset } from "@odradek/client";
import {
  fetchSettings,
  groupConsumer,
  resetOption,
  startTime,
} from "../client_properties/consumer.ts";
import type { OffsetReset } from "../client_properties/values.ts";
import { Failure } from "../failure.ts";
import { startOf } from "./consume_flags.ts";
import { groupRecords, subscriptionOf } from "./group_records.ts";
import { limitedBatches, type RecordBatches } from "./limited_batches.ts";
import { existingRecords, matchingRecords, type SelectionOptions } from "./selection.ts";

export interface RecordSource extends AsyncDisposable {
  readonly records: RecordBatches;
  /** The group, while the member has no partitions. */
  readonly waitsForGroup: string | undefined;
}

export function recordSource(cluster: Cluster, options: SelectionOptions): RecordSource {
  const { flags, properties, signal } = options;
  const groupId = properties["group.id"];
  if (groupId === undefined) {
    // The records of --tail are one batch, which a timeout while it is printed must not cut.
    const { maxMessages, tail } = flags;
    const limit = { maxMessages, signal: tail === undefined ? signal : undefined };
    const records = limitedBatches(recordsWithoutGroup(cluster, options), limit);
    return { records, waitsForGroup: undefined, [Symbol.asyncDispose]: () => Promise.resolve() };
  }
  const selecting = (["tail", "since", "until", "key"] as const).find((name) => name in flags);
  if (selecting !== undefined) {
    const why = "which would commit the records that are skipped";
    throw new Failure(`--${selecting} cannot be used with a group, ${why}`);
  }
  const consumer = groupConsumer(cluster, properties, { groupId, reset: resetOf(options) });
  return {
    records: groupRecords(consumer, flags, signal),
    get waitsForGroup() {
      return consumer.assigned.length === 0 ? groupId : undefined;
    },
    [Symbol.asyncDispose]: () => consumer.close(),
  };
}

/** All records of a topic that was created while the command waited are new. */
function resetOf({ properties, readable }: SelectionOptions): OffsetReset {
  const { "auto.offset.reset": reset = "latest" } = properties;
  return readable.areNew && reset === "latest" ? "earliest" : reset;
}

function recordsWithoutGroup(cluster: Cluster, options: SelectionOptions): RecordBatches {
  const { flags, filter, properties, signal } = options;
  if (flags.tail !== undefined || flags.until !== undefined) {
    return existingRecords(cluster, options);
  }
  const { sinceMs, key } = filter;
  const offset = sinceMs === undefined ? firstOffset(cluster, options) : new Date(sinceMs);
  const isAtEnd = offset === "latest" || typeof offset === "number";
  const records = new Consumer(cluster).batches(subscriptionOf(flags), {
    partition: flags.partition,
    ...fetchSettings(properties),
    from: offset,
    reset: resetOption(properties["auto.offset.reset"] ?? (isAtEnd ? "latest" : "earliest")),
    signal,
  });
  return sinceMs === undefined && key === undefined ? records : matchingRecords(records, options);
}

function firstOffset(cluster: Cluster, options: SelectionOptions): StartOffset {
  const { flags, readable } = options;
  // As in Kafka's tool, --partition implies --offset latest.
  const named = startOf(flags) ?? (flags.partition === undefined ? undefined : "latest");
  if (named !== undefined) return readable.areNew && named === "latest" ? "earliest" : named;
  const reset = resetOf(options);
  if (reset !== "none") return typeof reset === "string" ? reset : startTime(reset, cluster);
  throw new Failure("auto.offset.reset=none needs a position: use --group, --offset or --since");
}
