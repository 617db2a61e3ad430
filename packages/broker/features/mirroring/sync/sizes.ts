// Estimates the bytes that a link would copy. It multiplies offsets by the size of sampled batches,
// because DescribeLogDirs omits tiered segments, and managed services may not offer it.

import { runAtMost } from "@odradek/base/async/at_most";
import { startTimeOf } from "@odradek/metadata/mirroring/selection";
import type { LinkSettings, SourceTopic } from "@odradek/protocol/messages/odradek/mirrors";
import { reserveBytesOf } from "../../../directories/free_space.ts";
import { isOffline } from "../../../directories/log_directories.ts";
import type { MirrorContext } from "../context.ts";
import {
  EARLIEST,
  fetchBatches,
  findPartition,
  LATEST,
  listOffset,
  offsetAtTime,
  type SourcePartition,
} from "../source/partitions.ts";
import type { SourceCluster, SourceMetadata } from "../source/source_cluster.ts";

export interface SizeQuery {
  readonly metadata: SourceMetadata;
  readonly topics: readonly SourceTopic[];
  readonly settings: LinkSettings;
}

const CONCURRENT_TOPICS = 32;
const SAMPLE_BYTES = 16 * 1024;
/** Positions in a topic's longest partition, as fractions of its offsets. */
const SAMPLES = [1 / 6, 1 / 2, 5 / 6];

export async function estimateBytes(
  cluster: SourceCluster,
  { metadata, topics, settings }: SizeQuery,
): Promise<number> {
  const byName = new Map(metadata.topics.map((one) => [one.name, one]));
  let totalBytes = 0;
  const tasks = topics.map(({ name: topic, partitionCount: length, configs }) => async () => {
    const policy = configs.find(({ name }) => name === "cleanup.policy")?.value ?? "";
    const sources = Array.from({ length }, (_, partition) =>
      findPartition(byName.get(topic), { topic, partition }),
    );
    const bytes = await topicBytes(
      cluster,
      sources,
      startTimeOf(settings, policy.includes("compact")),
    );
    totalBytes += bytes;
  });
  await runAtMost(CONCURRENT_TOPICS, tasks);
  return Math.round(totalBytes);
}

async function topicBytes(
  cluster: SourceCluster,
  sources: readonly SourcePartition[],
  startTimeMs: number,
): Promise<number> {
  const reads = sources.map(async (source) => {
    const connection = await cluster.broker(source.leaderId);
    const start = await (startTimeMs < 0
      ? listOffset(connection, source, EARLIEST)
      : offsetAtTime(connection, source, startTimeMs));
    const count = Math.max(0, (await listOffset(connection, source, LATEST)) - start);
    return { connection, source, start, count };
  });
  const ranges = (await Promise.all(reads)).sort((a, b) => b.count - a.count);
  if (!ranges[0]?.count) return 0;
  const { connection, source, start, count } = ranges[0];
  let bytesPerOffset = 0;
  for (const offset of SAMPLES.map((part) => start + Math.floor(part * count))) {
    const batches = await fetchBatches(connection, { source, offset, maxBytes: SAMPLE_BYTES });
    const [first, last] = [batches[0], batches.at(-1)];
    if (!first || !last) throw new Error(`The source returned no batch of ${source.topic}`);
    const offsets = Math.max(1, last.nextOffset - Math.min(offset, first.baseOffset));
    const bytes = batches.reduce((sum, one) => sum + one.bytes.length, 0);
    bytesPerOffset += bytes / offsets / SAMPLES.length;
  }
  return bytesPerOffset * ranges.reduce((sum, one) => sum + one.count, 0);
}

/** Log directories on one volume count once. */
export async function readFreeBytes({ reactor }: MirrorContext): Promise<number> {
  const { files } = reactor.ports;
  const volumes = new Map<string, number>();
  for (const directory of reactor.broker.directories.filter((one) => !isOffline(one))) {
    const { path } = directory;
    const freeBytes = (await files.space(path)).usableBytes - reserveBytesOf(directory);
    volumes.set((await files.deviceOf(path)) ?? path, Math.max(0, freeBytes));
  }
  return volumes.values().reduce((sum, bytes) => sum + bytes, 0);
}
