// Reads the dead letters that are in a topic now, each partition in order, and then ends.

import { keyOf, type TopicPartition } from "@odradek/base";
import {
  BrokerRefused,
  type Cluster,
  type ConsumerRecord,
  Fetcher,
  OFFSET_TIMES,
  unwrap,
} from "@odradek/client";
import { FETCH_DEFAULTS } from "@odradek/client/consumer/consumer";
import { lookUpOffsets } from "../groups/log_offsets.ts";
import { OperationFailed } from "../operation.ts";
import { type Letter, letterOf } from "./letter.ts";

/** A part of a partition: from the first offset to the one before `end`. */
export interface LetterRange extends TopicPartition {
  readonly first: number;
  readonly end: number;
}

/** What is committed in the topic now. Throws if there is no such topic. */
export async function stretchesOf(cluster: Cluster, topic: string): Promise<LetterRange[]> {
  const described = (await cluster.admin.describeTopics([topic])).get(topic);
  if (described instanceof BrokerRefused) {
    throw new OperationFailed(`Cannot read topic "${topic}": ${described.message}`);
  }
  const { partitions } = unwrap(described);
  const places = partitions.map(({ partition }) => ({ topic, partition }));
  const offsets = async (timestamp: number): Promise<number[]> => {
    const queries = places.map((place) => ({ ...place, timestamp }));
    const found = await lookUpOffsets(cluster, queries, { isolationLevel: "read_committed" });
    return queries.map((query) => unwrap(found.get(query)).offset);
  };
  const firsts = await offsets(OFFSET_TIMES.earliest);
  const ends = await offsets(OFFSET_TIMES.latest);
  return places.map((place, i) => ({ ...place, first: firsts[i] ?? 0, end: ends[i] ?? 0 }));
}

export interface LetterReadOptions {
  /** Called for each record that is not a dead letter. */
  readonly other?: (record: ConsumerRecord) => void;
  /** Without it, the read waits indefinitely for a partition that has no leader. */
  readonly signal?: AbortSignal;
}

export async function* storedLetters(
  cluster: Cluster,
  stretches: readonly LetterRange[],
  { other, signal }: LetterReadOptions = {},
): AsyncGenerator<Letter, void, undefined> {
  const fetcher = new Fetcher(cluster, { ...FETCH_DEFAULTS, isolationLevel: "read_committed" });
  const left = new Map<string, number>();
  try {
    for (const { first, end, ...place } of stretches) {
      if (first >= end) continue;
      left.set(keyOf(place), end);
      fetcher.assign(place, first);
    }
    while (left.size > 0) {
      const chunk = await fetcher.next(signal);
      const end = left.get(keyOf(chunk)) ?? 0;
      for await (const records of chunk.records()) {
        for (const record of records) {
          if (record.offset >= end) break;
          const letter = letterOf(record);
          if (letter === undefined) other?.(record);
          else yield letter;
        }
      }
      // The last offset may be the mark of a transaction's end, and no record.
      if (chunk.nextOffset < end) continue;
      left.delete(keyOf(chunk));
      fetcher.unassign(chunk);
    }
  } finally {
    fetcher.close();
  }
}
