// DescribeLogDirs: the log directories of this broker, what lies in each, and how full its volume
// is (KIP-113, KIP-827).

import type { DiskSpace, PartitionRef } from "@odradek/base";
import { type Steps, WorkMeter } from "@odradek/base/steps";
import { type TopicImage, topicNamed } from "@odradek/metadata";
import { sweepLedger } from "@odradek/metadata/tiering/sweep_ledger";
import { CLUSTER, type Endpoint, endpoint } from "@odradek/network";
import { runSliced, type SlicedRequest } from "@odradek/network/answers/sliced_work";
import { errors } from "@odradek/protocol/errors";
import {
  DescribeLogDirs,
  type DescribeLogDirsRequest,
  type DescribeLogDirsResponse,
} from "@odradek/protocol/messages/describe_log_dirs";
import { Refusal } from "@odradek/protocol/refusal";
import { isOffline } from "../directories/log_directories.ts";
import { nextTurn, SLICE_ENTRIES } from "../calls/long_lists.ts";
import { isRefused } from "../calls/refused.ts";
import type { LocatedAnswer } from "../partitions/service.ts";
import type { Services } from "./services.ts";
import { type TieringDraft, tieringDraft } from "./tiering_status.ts";
import { sortedTopicNames } from "./topic_listing.ts";

export type LogDirsSource = Pick<Services, "image" | "partitions" | "nodeId" | "logDirs" | "clock">;
type DirectoryAnswer = DescribeLogDirsResponse["results"][number];
type Topics = DirectoryAnswer["topics"];

interface Replica extends PartitionRef {
  readonly topic: string;
}

export function describeLogDirsEndpoint(
  services: LogDirsSource & Pick<Services, "hooks" | "config">,
): Endpoint {
  return endpoint(DescribeLogDirs, {
    async handle(request, context) {
      if (!services.hooks.authorize(context, "Describe", CLUSTER)) {
        throw new Refusal("CLUSTER_AUTHORIZATION_FAILED");
      }
      const hasPreview = request.topics?.some(({ retention }) => retention);
      const checkMs = hasPreview ? services.config.value("log.retention.check.interval.ms") : 0;
      const results = await describeLogDirs(services, request, {
        context,
        withLogEnd: request.includeLogEnds,
        tieringOf: (replica) => (request.includeTiering ? tieringDraft(replica, services) : null),
        checkMs,
      });
      const response = { errorCode: errors.NONE.code, results, retentionCheckMs: BigInt(checkMs) };
      if (!request.includeTiering) return response;
      const prefixes = [...sweepLedger(services.image()).values()].flat();
      return { ...response, pendingDeletions: prefixes.length };
    },
    refuse: (_, { code: errorCode }) => ({ errorCode, results: [] }),
  });
}

interface DescribeOptions {
  readonly context?: SlicedRequest;
  readonly withLogEnd?: boolean;
  /** The longest time until the next retention check, for which a preview is computed. */
  readonly checkMs?: number;
  readonly tieringOf?: (replica: Replica & LocatedAnswer) => TieringDraft;
}

export async function describeLogDirs(
  services: LogDirsSource,
  request: Pick<DescribeLogDirsRequest, "topics">,
  { context, withLogEnd = false, checkMs = 0, tieringOf = () => null }: DescribeOptions = {},
): Promise<DirectoryAnswer[]> {
  const { partitions, logDirs, image, nodeId, clock } = services;
  const cordoned = image().brokers.get(nodeId)?.cordonedDirectories ?? [];
  const asked = await runSliced(clock, replicasOf(services, request), context);
  const limits = new Map(
    request.topics?.flatMap(({ topic, retention: one }) =>
      one ? [[topic, { ms: Number(one.ms), bytes: Number(one.bytes), delayMs: checkMs }]] : [],
    ),
  );
  const outcomes: Awaited<ReturnType<typeof partitions.located>>[number][] = [];
  for (let at = 0; at < asked.length; at += SLICE_ENTRIES) {
    if (at > 0) await nextTurn(clock);
    const slice = asked.slice(at, at + SLICE_ENTRIES);
    const refs = slice.map(({ topic, topicId, partition }) => {
      return { topicId, partition, withLogEnd, retention: limits.get(topic) };
    });
    outcomes.push(...(await partitions.located(refs)));
  }
  const found = asked.flatMap((replica, i) => {
    const outcome = outcomes[i];
    // Not here yet, or not any more.
    if (outcome === undefined || isRefused(outcome)) return [];
    const current = { ...replica, ...outcome, isFuture: false };
    return outcome.future
      ? [current, { ...replica, ...outcome.future, isFuture: true }]
      : [current];
  });
  return await Promise.all(
    logDirs.all.map(async (directory) => {
      const { id, path } = directory;
      if (isOffline(directory)) {
        return { errorCode: errors.KAFKA_STORAGE_ERROR.code, logDir: path, topics: [] };
      }
      const topics = byTopic(
        found.filter(({ directoryId }) => directoryId === id),
        tieringOf,
      );
      const bytes = bytesOf(await logDirs.space(path));
      const isCordoned = cordoned.includes(id);
      return { errorCode: errors.NONE.code, logDir: path, topics, ...bytes, isCordoned };
    }),
  );
}

/** The requested replicas that this broker has, each once. */
function* replicasOf(
  { image, nodeId }: LogDirsSource,
  { topics }: Pick<DescribeLogDirsRequest, "topics">,
): Steps<Replica[]> {
  const now = image();
  const existing = topics?.filter(({ topic }) => now.topicIds.has(topic));
  const requested = existing && Map.groupBy(existing, ({ topic }) => topic);
  const meter = new WorkMeter();
  const found: Replica[] = [];
  for (const topic of requested?.keys() ?? (yield* sortedTopicNames(now))) {
    const { id: topicId, partitions } = topicNamed(now, topic) as TopicImage;
    const wanted = requested && new Set(requested.get(topic)?.flatMap((one) => one.partitions));
    for (const { partition, replicas } of partitions) {
      if (!replicas.includes(nodeId) || wanted?.has(partition) === false) continue;
      found.push({ topic, topicId, partition });
    }
    if (meter.isDue(8 + partitions.length)) yield;
  }
  return found;
}

function byTopic(
  replicas: readonly (Replica & LocatedAnswer & { isFuture: boolean })[],
  tieringOf: (replica: Replica & LocatedAnswer) => TieringDraft,
): Topics {
  return [...Map.groupBy(replicas, ({ topic }) => topic)].map(([name, some]) => ({
    name,
    partitions: some.map((one) => ({
      partitionIndex: one.partition,
      partitionSize: BigInt(one.sizeBytes),
      offsetLag: BigInt(one.lag),
      isFutureKey: one.isFuture,
      tiering: one.isFuture ? null : tieringOf(one),
      logEnd:
        one.isFuture || one.logEnd === undefined
          ? null
          : { ...one.logEnd, endOffset: BigInt(one.logEnd.endOffset) },
      retention:
        one.retention === undefined
          ? null
          : {
              startOffset: BigInt(one.retention.startOffset),
              keptTimestamp: BigInt(one.retention.keptTimestamp),
            },
    })),
  }));
}

function bytesOf({ totalBytes, usableBytes }: DiskSpace) {
  return { totalBytes: BigInt(totalBytes), usableBytes: BigInt(usableBytes) };
}
