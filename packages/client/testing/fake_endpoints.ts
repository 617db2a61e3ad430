// What a fake broker answers: just enough of each API for a client to be tried against.

import { ZERO_UUID } from "@odradek/base";
import { type Endpoint, endpoint } from "@odradek/network/endpoint";
import { SASL_ENDPOINTS } from "@odradek/network/security/sasl/endpoints";
import { errorCode } from "@odradek/protocol/errors";
import { ApiVersions } from "@odradek/protocol/messages/api_versions";
import { CreateTopics } from "@odradek/protocol/messages/create_topics";
import { DeleteTopics } from "@odradek/protocol/messages/delete_topics";
import { DescribeCluster } from "@odradek/protocol/messages/describe_cluster";
import { ElectLeaders } from "@odradek/protocol/messages/elect_leaders";
import {
  ListPartitionReassignments,
} from "@odradek/protocol/messages/list_partition_reassignments";
import { Metadata } from "@odradek/protocol/messages/metadata";
import { Vote } from "@odradek/protocol/messages/vote";
import { Refusal } from "@odradek/protocol/refusal";
import type { Request } from "@odradek/protocol/schema/mod";
import type { ApiName } from "@odradek/protocol/apis";
import {
  attempt,
  type FakeBroker,
  type Serve,
  type SharedState,
} from "./fake_broker.ts";
import { fakeDataEndpoints } from "./fake_data_endpoints.ts";
import { fakeGroupEndpoints } from "./fake_group_endpoints.ts";
import { fakeTransactionEndpoints } from "./fake_transaction_endpoints.ts";

export function fakeEndpoints(
  cluster: SharedState,
  node: number,
  apiVersionsMax: number,
): Endpoint[] {
  const broker: FakeBroker = { cluster, node };
  const serve: Serve = (api, handle) =>
    endpoint(api, {
      overlaps: api.name === "Produce",
      handle: async (request, context) => {
        cluster.asked.push(api.name as ApiName);
        cluster.askedNodes.push(node);
        if (cluster.frozen.has(node)) return await new Promise<never>(() => undefined);
        const answer = await handle(broker, request, context.version);
        if (!cluster.loses(api.name as ApiName)) return answer;
        cluster.cut();
        context.closeConnection();
        return undefined;
      },
      refuse: (_, { code }) => ({ errorCode: code }) as never,
    });
  const endpoints = [
    ...fakeDataEndpoints(serve),
    ...fakeGroupEndpoints(serve),
    ...fakeTransactionEndpoints(serve),
    ...SASL_ENDPOINTS,
    serve(Metadata, metadata),
    serve(CreateTopics, createTopics),
    serve(DeleteTopics, deleteTopics),
    serve(ElectLeaders, electLeaders),
    serve(DescribeCluster, describeCluster),
    serve(ListPartitionReassignments, listReassignments),
    ...cluster.options.more?.(serve) ?? [],
  ];
  return [...endpoints, versionsEndpoint(broker, endpoints, apiVersionsMax)];
}

function versionsEndpoint(
  { cluster, node }: FakeBroker,
  endpoints: readonly Endpoint[],
  apiVersionsMax: number,
): Endpoint {
  const apiKeys = endpoints.map(({ api, advertised: [minVersion, maxVersion] }) => {
    const bound = cluster.options.versionsMax?.[api.name as ApiName] ?? maxVersion;
    const withIds = Math.min(maxVersion, bound);
    const max = cluster.hasTopicIds ? withIds : Math.min(withIds, 9);
    return { apiKey: api.key, minVersion, maxVersion: max };
  });
  apiKeys.push({ apiKey: ApiVersions.key, minVersion: 0, maxVersion: apiVersionsMax });
  // A fake node is also a controller, which clients recognize by this API.
  apiKeys.push({ apiKey: Vote.key, minVersion: 0, maxVersion: 0 });
  const versions = {
    errorCode: 0,
    apiKeys: apiKeys.filter(({ minVersion, maxVersion }) => minVersion <= maxVersion),
    finalizedFeaturesEpoch: 1n,
    get finalizedFeatures() {
      const level = cluster.options.transactionVersion ?? 2;
      return [{ name: "transaction.version", minVersionLevel: level, maxVersionLevel: level }];
    },
  };
  return endpoint(ApiVersions, {
    versions: [0, apiVersionsMax],
    unknownVersion: () => ({ ...versions, errorCode: errorCode("UNSUPPORTED_VERSION") }),
    handle: ({ clusterId, nodeId }) => {
      const isMeant = clusterId === (cluster.clusterIds.get(node) ?? "fake") && nodeId === node;
      if (clusterId === null || isMeant) return versions;
      return { errorCode: errorCode("REBOOTSTRAP_REQUIRED"), apiKeys: [] };
    },
    refuse: (_, { code }) => ({ errorCode: code, apiKeys: [] }),
  });
}

/** Makes an endpoint of what answers. */
function metadata({ cluster, node }: FakeBroker, request: Request<typeof Metadata>) {
  const names = request.topics?.map(({ name }) => name ?? "") ?? [...cluster.topics.keys()];
  if (cluster.options.makesTopics === true && request.allowAutoTopicCreation) {
    for (const name of names) if (!cluster.topics.has(name)) cluster.addTopic(name, 1);
  }
  return {
    errorCode: cluster.outdated.has(node) ? errorCode("REBOOTSTRAP_REQUIRED") : 0,
    brokers: [...cluster.addresses].map(([nodeId, address]) => ({ nodeId, ...address })),
    clusterId: cluster.clusterIds.get(node) ?? "fake",
    topics: names.map((name) => {
      const topic = cluster.topics.get(name);
      return {
        name,
        errorCode: topic === undefined ? errorCode("UNKNOWN_TOPIC_OR_PARTITION") : 0,
        topicId: topic?.topicId ?? ZERO_UUID,
        partitions: (topic?.partitions ?? []).map((one, partitionIndex) => ({
          errorCode: 0,
          partitionIndex,
          leaderId: one.leader,
          leaderEpoch: one.leaderEpoch,
          replicaNodes: one.replicas ?? [one.leader],
          isrNodes: one.inSync ?? [one.leader],
          offlineReplicas: one.offline ?? [],
        })),
      };
    }),
  };
}

function createTopics({ cluster }: FakeBroker, { topics }: Request<typeof CreateTopics>) {
  return {
    topics: topics.map(({ name, numPartitions }) => {
      const [code, topic] = attempt(() => {
        cluster.meet("CreateTopics");
        if (cluster.topics.has(name)) throw new Refusal("TOPIC_ALREADY_EXISTS");
        return cluster.addTopic(name, Math.max(1, numPartitions));
      });
      const errorMessage = code === 0 ? null : `Topic '${name}' already exists.`;
      const topicId = topic?.topicId ?? ZERO_UUID;
      return { name, topicId, errorCode: code, errorMessage, numPartitions, configs: null };
    }),
  };
}

function deleteTopics({ cluster }: FakeBroker, request: Request<typeof DeleteTopics>) {
  const names = request.topics.length > 0
    ? request.topics.map(({ name }) => name ?? "")
    : request.topicNames;
  return {
    responses: names.map((name) => {
      const isGone = cluster.topics.delete(name);
      return { name, errorCode: isGone ? 0 : errorCode("UNKNOWN_TOPIC_OR_PARTITION") };
    }),
  };
}

/** All nodes are controllers as well. */
function describeCluster(
  { cluster }: FakeBroker,
  { endpointType }: Request<typeof DescribeCluster>,
) {
  const [code] = attempt(() => cluster.meet("DescribeCluster"));
  return {
    errorCode: code,
    endpointType,
    clusterId: "fake",
    controllerId: cluster.activeController,
    brokers: [...cluster.addresses].map(([brokerId, address]) => ({ brokerId, ...address })),
  };
}

function listReassignments(
  { cluster }: FakeBroker,
  { topics }: Request<typeof ListPartitionReassignments>,
) {
  const [code] = attempt(() => cluster.meet("ListPartitionReassignments"));
  const isAsked = (topic: string, index: number): boolean =>
    topics?.some(({ name, partitionIndexes }) =>
      name === topic && partitionIndexes.includes(index)
    ) ?? true;
  const moving = [...cluster.topics].map(([name, { partitions }]) => ({
    name,
    partitions: partitions.flatMap(({ replicas = [], move }, partitionIndex) =>
      move === undefined || !isAsked(name, partitionIndex)
        ? []
        : [{
          partitionIndex,
          replicas,
          addingReplicas: move.adding,
          removingReplicas: move.removing,
        }]
    ),
  }));
  return {
    errorCode: code,
    errorMessage: null,
    topics: code === 0 ? moving.filter(({ partitions }) => partitions.length > 0) : [],
  };
}

/** The preferred ones lead again, whatever the type. */
function electLeaders({ cluster }: FakeBroker, { topicPartitions }: Request<typeof ElectLeaders>) {
  const [code] = attempt(() => cluster.meet("ElectLeaders"));
  if (code !== 0) return { errorCode: code, replicaElectionResults: [] };
  const wanted = topicPartitions ??
    [...cluster.topics].map(([topic, { partitions }]) => ({
      topic,
      partitions: [...partitions.keys()],
    }));
  const electOne = (topic: string, partitionId: number) => {
    const found = cluster.topics.get(topic)?.partitions[partitionId];
    const [refused] = attempt(() => {
      if (found === undefined) throw new Refusal("UNKNOWN_TOPIC_OR_PARTITION");
      if (found.leader === found.preferred) throw new Refusal("ELECTION_NOT_NEEDED");
      cluster.moveLeader(topic, partitionId, found.preferred);
    });
    const errorMessage = found === undefined ? `No such topic as ${topic}` : null;
    return { partitionId, errorCode: refused, errorMessage };
  };
  const isTold = (one: { errorCode: number }): boolean =>
    topicPartitions !== null || one.errorCode === 0;
  return {
    errorCode: 0,
    replicaElectionResults: wanted.map(({ topic, partitions }) => ({
      topic,
      partitionResult: partitions.map((one) => electOne(topic, one)).filter(isTold),
    })),
  };
}
