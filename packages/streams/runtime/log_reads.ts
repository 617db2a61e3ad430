// Reads of internal topics outside the fetch loops.

import { type ConsumerRecord, type TopicPartition, unwrap } from "@odradek/client";
import { askOffsets, type Chunk, Fetcher, LoopPacer, OFFSET_TIMES } from "@odradek/client/internal";
import type { InstanceContext } from "./options.ts";

/** One attempt. Throws BrokerRefused and Fault "network". */
export function highWatermarks<P extends TopicPartition>(
  context: InstanceContext,
  partitions: readonly P[],
): Promise<Map<P, number>> {
  return listOffsets(context, partitions, "latest");
}

/** Like `highWatermarks`, for either end of the logs. */
export async function listOffsets<P extends TopicPartition>(
  { cluster }: InstanceContext,
  partitions: readonly P[],
  time: "earliest" | "latest",
): Promise<Map<P, number>> {
  const queries = partitions.map((of) => {
    return { topic: of.topic, partition: of.partition, timestamp: OFFSET_TIMES[time], of };
  });
  const found = await askOffsets(cluster, queries);
  return new Map(queries.map((query) => [query.of, unwrap(found.get(query)).offset]));
}

/** The committed records in `[start, end)`. It waits for the transactions that are open there. */
export async function* readRange(
  context: InstanceContext,
  partition: TopicPartition,
  [start, end]: readonly [start: number, end: number],
): AsyncGenerator<ConsumerRecord> {
  const pacer = new LoopPacer(context.cluster.clock);
  for await (const chunk of readChunks(context, partition, [start, end])) {
    for await (const records of chunk.records()) {
      if (pacer.mustYield()) await pacer.nextSlice();
      yield* [...records].filter(({ offset }) => offset >= start && offset < end);
    }
  }
}

/** Like `readRange`. The chunks may extend beyond the range. */
export async function* readChunks(
  { cluster, settings, signal }: InstanceContext,
  partition: TopicPartition,
  [start, end]: readonly [start: number, end: number],
): AsyncGenerator<Chunk> {
  if (start >= end) return;
  const fetcher = new Fetcher(cluster, { ...settings.consumer, reset: "earliest" });
  try {
    fetcher.assign(partition, start === 0 ? "earliest" : start);
    for (;;) {
      signal.throwIfAborted();
      const chunk = fetcher.take();
      if (chunk === undefined && (fetcher.positionOf(partition) ?? 0) >= end) return;
      if (chunk === undefined) await fetcher.wait(signal);
      else yield chunk;
      if (chunk !== undefined && chunk.nextOffset >= end) return;
    }
  } finally {
    fetcher.close();
  }
}
