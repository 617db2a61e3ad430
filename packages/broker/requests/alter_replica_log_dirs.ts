// AlterReplicaLogDirs: starts moves of replicas between the log directories of this broker
// (KIP-113). Naming the directory that a replica is in cancels its move. A replica that does not
// exist yet gets an error, but is later created in the requested directory.

import { hasFutureName, partitionDirectoryName } from "@odradek/log";
import { CLUSTER, type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import {
  AlterReplicaLogDirs,
  type AlterReplicaLogDirsRequest,
  type AlterReplicaLogDirsResponse,
} from "@odradek/protocol/messages/alter_replica_log_dirs";
import { Refusal } from "@odradek/protocol/refusal";
import {
  type DirectoryPreference,
  isOffline,
  PREFERENCES_MAX,
} from "../directories/log_directories.ts";
import { codeOf, isRefused } from "../calls/refused.ts";
import { callPartitions } from "./per_partition.ts";
import type { Services } from "./services.ts";
import { PREAUTHORIZED, withPartition, resolveTopic } from "./topics.ts";

type AlterReplicaLogDirsServices = Pick<
  Services,
  "clock" | "image" | "partitions" | "hooks" | "logDirs" | "nodeId"
>;

interface Move {
  readonly path: string;
  readonly topic: string;
  readonly partition: number;
}

export function alterReplicaLogDirsEndpoint(services: AlterReplicaLogDirsServices): Endpoint {
  return endpoint(AlterReplicaLogDirs, {
    async handle(request, context) {
      if (!services.hooks.authorize(context, "Alter", CLUSTER)) {
        throw new Refusal("CLUSTER_AUTHORIZATION_FAILED");
      }
      return await answerAll(services, movesOf(request), context);
    },
    refuse: (request, { code }) => answersOf(movesOf(request), () => code),
  });
}

function movesOf({ dirs }: AlterReplicaLogDirsRequest): Move[] {
  return dirs.flatMap(({ path, topics }) =>
    topics.flatMap(({ name, partitions }) =>
      partitions.map((partition) => ({ path, topic: name, partition })),
    ),
  );
}

async function answerAll(
  services: AlterReplicaLogDirsServices,
  moves: readonly Move[],
  context: RequestContext,
) {
  const { partitions, logDirs, image, nodeId } = services;
  const cordoned = image().brokers.get(nodeId)?.cordonedDirectories ?? [];
  const preferences: DirectoryPreference[] = [];
  const outcomes = await callPartitions(services.clock, moves, {
    resolve: ({ path, topic, partition }) => {
      if (!hasFutureName(partitionDirectoryName({ topic, partition }))) {
        return "INVALID_TOPIC_EXCEPTION";
      }
      const directory = logDirs.all.find((one) => one.path === path);
      if (directory === undefined) return "LOG_DIR_NOT_FOUND";
      if (isOffline(directory)) return "KAFKA_STORAGE_ERROR";
      const resolved = resolveTopic(services, context, { operation: PREAUTHORIZED, name: topic });
      const found = withPartition(resolved, partition);
      const isCordoned = cordoned.includes(directory.id);
      const target = { topic, partition, directoryId: directory.id };
      if (typeof found !== "string") return { ...target, topicId: found.id, isCordoned };
      if (isCordoned) return "INVALID_REPLICA_ASSIGNMENT";
      preferences.push(target);
      return found;
    },
    perform: (calls) => partitions.moveToDirectory(calls),
  });
  if (preferences.length > 0) {
    await partitions.preferDirectories(preferences.slice(-PREFERENCES_MAX));
  }
  return answersOf(moves, (_, i) => {
    const outcome = outcomes[i];
    if (outcome === undefined) return errors.UNKNOWN_SERVER_ERROR.code;
    if (!isRefused(outcome)) return errors.NONE.code;
    // Kafka's tool retries on this error until a reassignment has created the replica.
    const isAbsent = outcome.refused === "NOT_LEADER_OR_FOLLOWER";
    return isAbsent ? errors.REPLICA_NOT_AVAILABLE.code : codeOf(outcome);
  });
}

function answersOf(
  moves: readonly Move[],
  codeAt: (move: Move, index: number) => number,
): AlterReplicaLogDirsResponse {
  const answers = moves.map((move, i) => ({ move, errorCode: codeAt(move, i) }));
  return {
    results: [...Map.groupBy(answers, ({ move }) => move.topic)].map(([topicName, some]) => ({
      topicName,
      partitions: some.map(({ move, errorCode }) => ({
        partitionIndex: move.partition,
        errorCode,
      })),
    })),
  };
}
