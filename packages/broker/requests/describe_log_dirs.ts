// DescribeLogDirs: the log directories of this broker, what lies in each, and how full its volume
// is (KIP-113, KIP-827).

import type { DiskSpace, PartitionRef } from "@odradek/base";
import { type ClusterImage, topicNamed } from "@odradek/metadata";
import { sweepLedger } from "@odradek/metadata/tiering/sweep_ledger";
import { CLUSTER, type Endpoint, endpoint } from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import {
  DescribeLogDirs,
  type DescribeLogDirsRequest,
  type DescribeLogDirsResponse,
} from "@odradek/protocol/messages/describe_log_dirs";
import { Refusal } from "@odradek/protocol/refusal";
import { isOffline } from "../partitions/log_directories.ts";
import { isRefused } from "../partitions/refused.ts";
import type { LocatedAnswer } from "../partitions/service.ts";
import type { Services } from "./services.ts";
import { type TieringDraft, tieringDraft } from "./tiering_status.ts";

export type LogDirsSource = Pick<Services, "image" | "partitions" | "nodeId" | "logDirs">;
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
      const results = await describeLogDirs(services, request, (replica) =>
        request.includeTiering ? tieringDraft(replica, services) : null,
      );
      const response = { errorCode: errors.NONE.code, results };
      if (!request.includeTiering) return response;
      const prefixes = [...sweepLedger(services.image()).values()].flat();
      return { ...response, pendingDeletions: prefixes.length };
    },
    refuse: (_, { code: errorCode }) => ({ errorCode, results: [] }),
  });
}

export async function describeLogDirs(
  services: LogDirsSource,
  request: Pick<DescribeLogDirsRequest, "topics">,
  tieringOf: (replica: Replica & LocatedAnswer) => TieringDraft = () => null,
): Promise<DirectoryAnswer[]> {
  const { partitions, logDirs, image, nodeId } = services;
  const cordoned = image().brokers.get(nodeId)?.cordonedDirectories ?? [];
  const asked = replicasOf(services, request);
  const outcomes = await partitions.located(
    asked.map(({ topicId, partition }) => ({
      topicId,
      partition,
    })),
  );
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
function replicasOf(
  { image, nodeId }: LogDirsSource,
  { topics }: Pick<DescribeLogDirsRequest, "topics">,
): Replica[] {
  const now = image();
  const wanted =
    topics === null
      ? [...now.topicIds]
          .map(([topic]) => topic)
          .sort()
          .map((topic) => ({ topic, partitions: undefined }))
      : Array.from(
          Map.groupBy(
            topics.filter(({ topic }) => now.topicIds.has(topic)),
            ({ topic }) => topic,
          ),
          ([topic, same]) => ({
            topic,
            partitions: new Set(same.flatMap((one) => one.partitions)),
          }),
        );
  return wanted.flatMap(({ topic, partitions }) =>
    partitionsOf(now, topic)
      .filter(({ replicas }) => replicas.includes(nodeId))
      .filter(({ partition }) => partitions === undefined || partitions.has(partition))
      .map(({ topicId, partition }) => ({ topic, topicId, partition })),
  );
}

function partitionsOf(image: ClusterImage, name: string) {
  const topic = topicNamed(image, name);
  if (topic === undefined) return [];
  return topic.partitions.map(({ partition, replicas }) => ({
    topicId: topic.id,
    partition,
    replicas,
  }));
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
    })),
  }));
}

function bytesOf({ totalBytes, usableBytes }: DiskSpace) {
  return { totalBytes: BigInt(totalBytes), usableBytes: BigInt(usableBytes) };
}
