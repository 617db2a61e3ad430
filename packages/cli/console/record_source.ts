// Where `consume` gets its records from: partitions as they are, or as a member of a group.

import {
  type Cluster,
  Consumer,
  type ConsumerRecord,
  GroupConsumer,
  type GroupConsumerOptions,
} from "@odradek/client";
import { Failure } from "../failure.ts";
import { milliseconds } from "../flags/connection.ts";
import { topicPattern } from "../flags/topic_pattern.ts";
import { type ConsumeFlags, positionOf } from "./consume_flags.ts";
import { protocolSettings } from "./group_protocol.ts";
import { groupRecords } from "./group_records.ts";
import { existingRecords, matchingRecords, type SelectionOptions } from "./selection.ts";

export interface RecordSource extends AsyncDisposable {
  readonly records: AsyncIterable<ConsumerRecord>;
  /** The group whose member has nothing to read at the moment. */
  readonly waitsForGroup: string | undefined;
}

export interface SourceOptions extends SelectionOptions {
  /** Client properties. */
  readonly properties: ReadonlyMap<string, string>;
}

export function recordSource(cluster: Cluster, options: SourceOptions): RecordSource {
  const { flags, readable, properties, signal } = options;
  const { areNew } = readable;
  const position = positionOf(flags);
  const groupId = groupOf(flags, properties);
  if (groupId === undefined) {
    const records = limited(recordsWithoutGroup(cluster, options), flags.maxMessages);
    return { records, waitsForGroup: undefined, [Symbol.asyncDispose]: () => Promise.resolve() };
  }
  const selecting = (["tail", "since", "until", "key"] as const).find((name) => name in flags);
  if (selecting !== undefined) {
    const why = "which would commit the records that are skipped";
    throw new Failure(`--${selecting} cannot be used with a group, ${why}`);
  }
  const { isolationLevel } = position;
  const reset = resetOf(flags, properties);
  const consumer = new GroupConsumer(cluster, {
    groupId,
    isolationLevel,
    reset: areNew && reset === "latest" ? "earliest" : reset,
    ...protocolSettings(properties),
    ...memberSettings(properties),
  });
  return {
    records: groupRecords(consumer, flags, signal),
    get waitsForGroup() {
      return consumer.assigned.length === 0 ? groupId : undefined;
    },
    [Symbol.asyncDispose]: () => consumer.close(),
  };
}

function recordsWithoutGroup(
  cluster: Cluster,
  options: SelectionOptions,
): AsyncIterable<ConsumerRecord> {
  const { flags, filter, readable, signal } = options;
  if (flags.tail !== undefined || flags.until !== undefined) {
    return existingRecords(cluster, options);
  }
  const { sinceMs, key } = filter;
  const position = positionOf(flags);
  const start = readable.areNew && position.offset === "latest" ? "earliest" : position.offset;
  const records = new Consumer(cluster).consume({
    topic: flags.topic ?? topicPattern(flags.include ?? ""),
    partition: flags.partition,
    ...position,
    offset: sinceMs === undefined ? start : new Date(sinceMs),
    reset: sinceMs === undefined ? position.reset : "earliest",
    signal,
  });
  return sinceMs === undefined && key === undefined ? records : matchingRecords(records, options);
}

/** Ends after the last record, without waiting for the next one. */
async function* limited(
  records: AsyncIterable<ConsumerRecord>,
  max = Number.POSITIVE_INFINITY,
): AsyncGenerator<ConsumerRecord> {
  let left = max;
  if (left <= 0) return;
  for await (const record of records) {
    yield record;
    if (--left <= 0) return;
  }
}

/** The group of the flag or the property, if any. Throws Failure if they differ. */
export function groupOf(
  { group, partition }: Pick<ConsumeFlags, "group" | "partition">,
  properties: ReadonlyMap<string, string>,
): string | undefined {
  const property = properties.get("group.id");
  if (group !== undefined && property !== undefined && group !== property) {
    throw new Failure(`--group "${group}" and the property group.id "${property}" conflict`);
  }
  return partition === undefined ? group ?? property : undefined;
}

/** Where to begin when nothing is committed. Failure if flag and property differ. */
function resetOf(
  { fromBeginning = false }: ConsumeFlags,
  properties: ReadonlyMap<string, string>,
): "earliest" | "latest" | "fail" {
  const property = properties.get("auto.offset.reset");
  if (fromBeginning && property !== undefined && property !== "earliest") {
    throw new Failure(`--from-beginning and auto.offset.reset=${property} conflict`);
  }
  switch (property ?? (fromBeginning ? "earliest" : "latest")) {
    case "earliest":
      return "earliest";
    case "latest":
      return "latest";
    case "none":
      return "fail";
    default:
      throw new Failure(`auto.offset.reset must be earliest, latest or none, not "${property}"`);
  }
}

/** As the properties of Kafka's consumer have them. */
function memberSettings(
  properties: ReadonlyMap<string, string>,
): Partial<GroupConsumerOptions> {
  const rebalanceTimeoutMs = milliseconds(properties, "max.poll.interval.ms");
  const everyMs = milliseconds(properties, "auto.commit.interval.ms");
  const isOff = properties.get("enable.auto.commit") === "false";
  const autoCommitMs = isOff ? false as const : everyMs;
  return {
    instanceId: properties.get("group.instance.id"),
    ...(rebalanceTimeoutMs === undefined ? {} : { rebalanceTimeoutMs }),
    ...(autoCommitMs === undefined ? {} : { autoCommitMs }),
  };
}
