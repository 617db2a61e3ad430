// What the JSON files of reassign-partitions, delete-records and leader-election have in common.

import type { TopicPartition } from "@odradek/base";
import { exceedsLimit, LARGE_INPUT_REMEDY } from "@odradek/operations/input_limits";
import type { JsonValue } from "./json_file.ts";

/** The most that one request can have. */
const PARTITIONS_MAX = 250_000;

/** Throws Fault "configuration" unless the version is 1 or absent. */
export function checkVersion(document: JsonValue): void {
  const version = document.field("version").optional;
  if (version !== undefined && version.integer() !== 1) version.reject("1");
}

/** Throws Fault "configuration" if the list is too long. */
export function mapPartitions<T>(list: JsonValue, read: (entry: JsonValue) => T): T[] {
  let count = 0;
  return list.map((entry) => {
    if (exceedsLimit(++count, PARTITIONS_MAX)) {
      list.reject(`at most ${PARTITIONS_MAX} partitions; split it, or ${LARGE_INPUT_REMEDY}`);
    }
    return read(entry);
  });
}

/** Reads the field `partitions`. Throws Fault "configuration" if it is empty or has duplicates. */
export function readPartitionList<T extends TopicPartition>(
  document: JsonValue,
  read: (entry: JsonValue) => T,
): T[] {
  const list = document.field("partitions");
  const seen = new Map<string, JsonValue>();
  const partitions = mapPartitions(list, (entry) => {
    const one = read(entry);
    const name = `${one.topic}-${one.partition}`;
    const first = seen.get(name);
    if (first !== undefined) entry.reject(`each partition once, but ${first.name} is also ${name}`);
    seen.set(name, entry);
    return one;
  });
  return partitions.length > 0 ? partitions : list.reject("at least one partition");
}

export function readTopicPartition(entry: JsonValue): TopicPartition {
  return {
    topic: entry.field("topic").topicName(),
    partition: entry.field("partition").integer({ min: 0 }),
  };
}
