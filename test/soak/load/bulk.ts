// Most of the bytes: idempotent producers with every codec write to a topic with size retention.

import type { CodecName, NewTopic, Producer } from "@odradek/client";
import { connectClient } from "../connection.ts";
import { drawLengths, phaseAt } from "../phases.ts";
import { VALUE_BYTES_MAX } from "../runs.ts";
import type { Soak } from "../soak.ts";
import { RunTopic } from "./run_topic.ts";

/** Three runs of eight partitions, so that each of three reactors owns some. */
const PARTITIONS = 24;
const RETENTION_BYTES = 40 << 20;
const SEGMENT_BYTES = 16 << 20;
/** Writers slow down at this lag, so retention never deletes a record before it was read. */
const UNREAD_BYTES_MAX = RETENTION_BYTES / 2;
const INTERVAL_MS = 500;
/** A run that takes longer makes the next ones smaller. */
const SLOW_MS = 2000;
/** A writer that is behind its target sends up to so many times the target rate. */
const CATCH_UP_FACTOR = 4;
/** Partition p uses producer p % 7, so each producer's requests span reactors. */
const PRODUCERS: readonly { readonly compression: CodecName; readonly batchBytesMax: number }[] = [
  { compression: "none", batchBytesMax: 16 << 10 },
  { compression: "none", batchBytesMax: 64 << 10 },
  { compression: "none", batchBytesMax: 1000 << 10 },
  { compression: "lz4", batchBytesMax: 32 << 10 },
  { compression: "snappy", batchBytesMax: 256 << 10 },
  { compression: "zstd", batchBytesMax: 256 << 10 },
  { compression: "gzip", batchBytesMax: 64 << 10 },
];

export const BULK_TOPIC: NewTopic = {
  name: "bulk",
  partitions: PARTITIONS,
  configs: {
    "retention.bytes": `${RETENTION_BYTES}`,
    "segment.bytes": `${SEGMENT_BYTES}`,
    "file.delete.delay.ms": "5000",
    "max.message.bytes": `${2 * VALUE_BYTES_MAX}`,
  },
};

/** With all features, each partition costs uploads and six replicas. */
export const SMALL_BULK_TOPIC: NewTopic = { ...BULK_TOPIC, partitions: PRODUCERS.length };
/** The size at which that topic stops growing. */
export const BULK_BYTES_MAX: number = PRODUCERS.length * (RETENTION_BYTES + SEGMENT_BYTES);

/** Resolves, after the final check, with the number of records that retention has deleted. */
export async function runBulk(soak: Soak): Promise<number> {
  const topic = new RunTopic(soak, soak.hasAllFeatures ? SMALL_BULK_TOPIC : BULK_TOPIC);
  await Promise.all(
    PRODUCERS.map(async (settings, number) => {
      await using cluster = connectClient(soak);
      const limits = { requestBytesMax: 2 * VALUE_BYTES_MAX, replicationTimeoutMs: 5000 };
      await using producer = cluster.producer({ ...settings, ...limits });
      const writers: Promise<void>[] = [];
      for (
        let partition = number;
        partition < topic.partitionCount;
        partition += PRODUCERS.length
      ) {
        writers.push(writePartition(soak, { topic, producer, partition }));
      }
      await Promise.all(writers);
    }),
  );
  return await topic.finish();
}

interface PartitionWriter {
  readonly topic: RunTopic;
  readonly producer: Producer;
  readonly partition: number;
}

function writePartition(soak: Soak, { topic, producer, partition }: PartitionWriter) {
  const { bytesPerSecond, durationMs } = soak.settings;
  const bytesPerMs = bytesPerSecond / 1000 / topic.partitionCount;
  const activity = `writing ${BULK_TOPIC.name}-${partition}`;
  const intervalMs = INTERVAL_MS * soak.slowdown;
  const targetBytes = bytesPerMs * intervalMs;
  let [written, windowBytes] = [0, targetBytes];
  return soak.repeat("produce", intervalMs, async () => {
    const startedMs = soak.elapsedMs;
    const due = Math.min(bytesPerMs * startedMs - written, windowBytes);
    // A writer with nothing due still sends one byte, to notice a stall.
    const isIdle = due <= 0 || topic.unreadBytes(partition) > UNREAD_BYTES_MAX;
    const drawn = isIdle ? [1] : drawLengths(phaseAt(startedMs, durationMs), due, soak.random);
    const lengthMax = windowBytes < targetBytes ? Math.ceil(windowBytes) : VALUE_BYTES_MAX;
    const lengths = drawn.map((length) => Math.min(length, lengthMax));
    soak.stalls.waiting(activity);
    const run = await topic.write(producer, { process: `bulk.${partition}`, partition, lengths });
    soak.stalls.progressed(activity);
    // Congestion control: on a busy machine the load's own queues would count as stalls.
    if (soak.elapsedMs - startedMs > SLOW_MS) windowBytes = Math.max(windowBytes, 4096) / 4;
    else windowBytes = Math.min(windowBytes * 1.5, CATCH_UP_FACTOR * targetBytes);
    written += run.bytes;
    topic.expect(run);
  });
}
