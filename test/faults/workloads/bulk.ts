// Most of the bytes: idempotent producers with every codec write to a topic with size retention.

import type { CodecName, NewTopic, Producer } from "@odradek/client";
import { drawLengths, phaseAt } from "./runs/phases.ts";
import { RunTopic } from "./runs/run_topic.ts";
import { VALUE_BYTES_MAX } from "./runs/runs.ts";
import type { Load, Workload } from "./workload.ts";

export interface BulkOptions {
  /** `BULK_TOPIC`, or a variant of it. */
  readonly topic: NewTopic;
  /** The target for acknowledged keys and values, before compression. */
  readonly bytesPerSecond: number;
  /** The record sizes go through whole cycles in each third of this time. */
  readonly durationMs: number;
  /** Between two writes to a partition. Default: 500. */
  readonly intervalMs?: number;
}

/** Three runs of eight partitions, so that each of three reactors owns some. */
const PARTITIONS = 24;
const RETENTION_BYTES = 40 << 20;
const SEGMENT_BYTES = 16 << 20;
/** Writers slow down at this lag, so retention never deletes a record before it was read. */
const UNREAD_BYTES_MAX = RETENTION_BYTES / 2;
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

export function bulk(options: BulkOptions): Workload {
  return {
    name: options.topic.name,
    topics: [options.topic],
    start(load) {
      const topic = new RunTopic(load, options.topic);
      return {
        finished: writeAll(load, topic, options),
        progress: () => topic.records,
        checkpoint: () => topic.checkpoint(),
      };
    },
  };
}

async function writeAll(load: Load, topic: RunTopic, options: BulkOptions): Promise<void> {
  await Promise.all(
    PRODUCERS.map(async (settings, number) => {
      await using cluster = load.connect();
      const limits = { requestBytesMax: 2 * VALUE_BYTES_MAX, replicationTimeoutMs: 5000 };
      await using producer = cluster.producer({ ...settings, ...limits });
      const writers: Promise<void>[] = [];
      for (
        let partition = number;
        partition < topic.partitionCount;
        partition += PRODUCERS.length
      ) {
        writers.push(writePartition(load, { topic, producer, partition }, options));
      }
      await Promise.all(writers);
    }),
  );
  await topic.finish();
  load.run.totals.deletedByRetention += await topic.deletedRecords();
}

interface PartitionWriter {
  readonly topic: RunTopic;
  readonly producer: Producer;
  readonly partition: number;
}

function writePartition(
  load: Load,
  { topic, producer, partition }: PartitionWriter,
  { topic: { name }, bytesPerSecond, durationMs, intervalMs = 500 }: BulkOptions,
): Promise<void> {
  const { run } = load;
  const bytesPerMs = bytesPerSecond / 1000 / topic.partitionCount;
  const activity = `writing ${name}-${partition}`;
  const targetBytes = bytesPerMs * intervalMs;
  let [written, windowBytes] = [0, targetBytes];
  return load.repeat("produce", intervalMs, async () => {
    const startedMs = run.elapsedMs;
    const due = Math.min(bytesPerMs * startedMs - written, windowBytes);
    // A writer with nothing due still sends one byte, to notice a stall.
    const isIdle = due <= 0 || topic.unreadBytes(partition) > UNREAD_BYTES_MAX;
    const drawn = isIdle ? [1] : drawLengths(phaseAt(startedMs, durationMs), due, run.random);
    const lengthMax = windowBytes < targetBytes ? Math.ceil(windowBytes) : VALUE_BYTES_MAX;
    const lengths = drawn.map((length) => Math.min(length, lengthMax));
    run.stalls.waiting(activity);
    const visible = await topic.write(producer, {
      process: `bulk.${partition}`,
      partition,
      lengths,
    });
    run.stalls.progressed(activity);
    // Congestion control: on a busy machine the load's own queues would count as stalls.
    if (run.elapsedMs - startedMs > SLOW_MS) windowBytes = Math.max(windowBytes, 4096) / 4;
    else windowBytes = Math.min(windowBytes * 1.5, CATCH_UP_FACTOR * targetBytes);
    written += visible.bytes;
    topic.expect(visible);
  });
}
