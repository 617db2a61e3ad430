// The steps of the scale benchmark, in their order. Each resolves when its work is committed.

import { once } from "node:events";
import { Worker } from "node:worker_threads";
import type { Link } from "@odradek/client/cluster/link";
import { throwIfRefused } from "@odradek/client/refused";
import { ACL_OPERATIONS, ACL_PERMISSIONS, ACL_RESOURCE_TYPES } from "@odradek/protocol/acls";
import { errors } from "@odradek/protocol/errors";
import { CreateAcls } from "@odradek/protocol/messages/create_acls";
import { CreateTopics } from "@odradek/protocol/messages/create_topics";
import { Metadata } from "@odradek/protocol/messages/metadata";
import { OffsetCommit } from "@odradek/protocol/messages/offset_commit";
import type { RequestDraft } from "@odradek/protocol/schema/mod";
import type { TestCluster } from "../../harness/cluster.ts";
import { LOOPBACK } from "../../harness/ports.ts";
import { eventually, until } from "../../harness/wait.ts";
import type { FakeBroker } from "./fake_broker.ts";
import type { Incidents } from "./incidents.ts";
import { type ActiveController, openLink } from "./quorum.ts";

export interface ScaleSizes {
  readonly topics: number;
  readonly acls: number;
  readonly groups: number;
}

export interface ScaleCluster {
  readonly nodes: TestCluster;
  readonly controller: ActiveController;
  /** At least two in each of `ZONES`. */
  readonly fakes: readonly FakeBroker[];
  readonly sizes: ScaleSizes;
  readonly metricsPort: number;
}

export interface ScaleStep {
  readonly name: string;
  readonly isOdradekOnly?: true;
  /** Returns the incidents that it has caused on purpose. */
  run(cluster: ScaleCluster): Promise<Partial<Incidents> | undefined>;
}

/** The node id of the real broker, which is in the first zone and has no replicas of the topics. */
export const BROKER = 4;
export const ZONES = ["zone-a", "zone-b", "zone-c"] as const;
export const PARTITIONS_PER_TOPIC = 10;

const TOPICS_PER_REQUEST = 100;
const ACLS_PER_REQUEST = 2000;
const TOPICS_PER_GROUP = 5;
const COMMITS_IN_FLIGHT = 20;
const METADATA_REQUESTS = 5;
/** The default of `offsets.topic.num.partitions`. */
const OFFSETS_PARTITIONS = 50;

export const STEPS: readonly ScaleStep[] = [
  { name: "create topics", run: createAllTopics },
  { name: "create ACLs", run: createAcls },
  { name: "fence a broker", run: fence },
  { name: "controlled shutdown", run: shutDown },
  { name: "controller failover", run: failOver },
  { name: "controller start", run: (cluster) => startNodes(cluster, cluster.nodes.controllers) },
  { name: "broker joins", run: (cluster) => startNodes(cluster, [BROKER]) },
  { name: "first Metadata", run: (cluster) => requestMetadata(cluster, 1) },
  {
    name: `${METADATA_REQUESTS} more Metadata`,
    run: (cluster) => requestMetadata(cluster, METADATA_REQUESTS),
  },
  { name: "commit offsets", run: commitOffsets },
  { name: "scrape", isOdradekOnly: true, run: scrape },
  { name: "zone loss", run: loseZone },
];

/** Undefined if the node is not running. */
export function pidOf(nodes: TestCluster, id: number): number | undefined {
  try {
    return nodes.pidOf(id);
  } catch {
    return undefined;
  }
}

/** Names with dots make the controller check for collisions with underscores. */
function topicName(index: number): string {
  return `prod.team${index % 200}.events${index}`;
}

function* batchesOf(count: number, size: number): Generator<number[]> {
  for (let from = 0; from < count; from += size) {
    yield Array.from({ length: Math.min(size, count - from) }, (_, i) => from + i);
  }
}

type NewTopic = RequestDraft<typeof CreateTopics>["topics"][number];

function newTopic(name: string): NewTopic {
  const layout = { numPartitions: PARTITIONS_PER_TOPIC, replicationFactor: ZONES.length };
  return { name, ...layout, assignments: [], configs: [] };
}

function createTopics({ controller }: ScaleCluster, topics: NewTopic[]): Promise<void> {
  return controller.persist(async (link) => {
    for (const { errorCode, errorMessage } of (await link.ask(CreateTopics, { topics })).topics) {
      // An earlier attempt may have succeeded.
      if (errorCode !== errors.TOPIC_ALREADY_EXISTS.code) throwIfRefused(errorCode, errorMessage);
    }
  });
}

async function createAllTopics(cluster: ScaleCluster): Promise<undefined> {
  for (const indexes of batchesOf(cluster.sizes.topics, TOPICS_PER_REQUEST)) {
    await createTopics(cluster, indexes.map(topicName).map(newTopic));
  }
}

async function createAcls({ controller, sizes }: ScaleCluster): Promise<undefined> {
  for (const indexes of batchesOf(sizes.acls, ACLS_PER_REQUEST)) {
    const creations = indexes.map((index) => ({
      resourceType: ACL_RESOURCE_TYPES.Topic,
      resourceName: topicName(Math.floor(index / 5)),
      principal: `User:service${index % 5000}`,
      host: "*",
      operation: ACL_OPERATIONS.Read,
      permissionType: ACL_PERMISSIONS.Allow,
    }));
    await controller.persist(async (link) => {
      const { results } = await link.ask(CreateAcls, { creations });
      for (const { errorCode, errorMessage } of results) throwIfRefused(errorCode, errorMessage);
    });
  }
}

/** The fake brokers that steps take out of service one at a time. All are in the first zone. */
function victim({ fakes }: ScaleCluster, index: 0 | 1): FakeBroker {
  return fakes.filter(({ rack }) => rack === ZONES[0])[index] as FakeBroker;
}

async function fence(cluster: ScaleCluster): Promise<Partial<Incidents>> {
  const broker = victim(cluster, 0);
  await broker.become("fenced");
  await broker.become("unfenced");
  return { fenced: [broker.id] };
}

async function shutDown(cluster: ScaleCluster): Promise<Partial<Incidents>> {
  const broker = victim(cluster, 1);
  await broker.become("shut down");
  return { fenced: [broker.id] };
}

async function failOver(cluster: ScaleCluster): Promise<Partial<Incidents>> {
  await cluster.nodes.kill((await cluster.controller.describe()).leaderId);
  await createTopics(cluster, [newTopic("after.failover")]);
  return { elections: 1 };
}

async function startNodes({ nodes }: ScaleCluster, ids: readonly number[]): Promise<undefined> {
  for (const id of ids) if (pidOf(nodes, id) === undefined) await nodes.start(id);
}

async function onBroker<T>({ nodes }: ScaleCluster, use: (link: Link) => Promise<T>): Promise<T> {
  const link = await openLink(nodes.addressOf(BROKER));
  try {
    return await use(link);
  } finally {
    link.close();
  }
}

async function requestMetadata({ nodes, sizes }: ScaleCluster, times: number): Promise<undefined> {
  const workerData = { address: nodes.addressOf(BROKER), times, topics: sizes.topics };
  await once(new Worker(new URL("./metadata_client.ts", import.meta.url), { workerData }), "exit");
}

/** The real broker coordinates all groups. */
async function commitOffsets(cluster: ScaleCluster): Promise<undefined> {
  const assignments = Array.from({ length: OFFSETS_PARTITIONS }, (_, partitionIndex) => {
    return { partitionIndex, brokerIds: [BROKER] };
  });
  const configs = [{ name: "cleanup.policy", value: "compact" }];
  const layout = { numPartitions: -1, replicationFactor: -1, assignments };
  await createTopics(cluster, [{ name: "__consumer_offsets", ...layout, configs }]);
  const groups = Array.from({ length: cluster.sizes.groups }, (_, i) => i).values();
  const commitSome = async (link: Link): Promise<void> => {
    for (const group of groups) await eventually(() => commit(link, group, cluster.sizes));
  };
  await Promise.all(Array.from({ length: COMMITS_IN_FLIGHT }, () => onBroker(cluster, commitSome)));
}

async function commit(link: Link, group: number, sizes: ScaleSizes): Promise<void> {
  const partitions = Array.from({ length: PARTITIONS_PER_TOPIC }, (_, partitionIndex) => {
    return { partitionIndex, committedOffset: 0n, committedMetadata: "" };
  });
  const topics = Array.from({ length: Math.min(TOPICS_PER_GROUP, sizes.topics) }, (_, i) => {
    return { name: topicName((group * TOPICS_PER_GROUP + i) % sizes.topics), partitions };
  });
  const request = { groupId: `group-${group}`, memberId: "", topics };
  // Later versions name topics by id.
  const response = await link.ask(OffsetCommit, request, { versionMax: 9 });
  for (const one of response.topics.flatMap((topic) => topic.partitions)) {
    throwIfRefused(one.errorCode);
  }
}

async function scrape({ metricsPort }: ScaleCluster): Promise<undefined> {
  const { ok, status, body } = await fetch(`http://${LOOPBACK}:${metricsPort}/metrics`);
  if (!ok) throw new Error(`The scrape failed with status ${status}`);
  await body?.pipeTo(new WritableStream());
}

/** The sessions of a third of the brokers expire at nearly the same time. */
async function loseZone(cluster: ScaleCluster): Promise<Partial<Incidents>> {
  const lost = cluster.fakes.filter(({ rack }) => rack === ZONES[2]);
  for (const broker of lost) broker.silence();
  await onBroker(cluster, (link) =>
    until("the real broker lists no broker of the lost zone", async () => {
      const { brokers } = await link.ask(Metadata, { topics: [] });
      return brokers.every(({ rack }) => rack !== ZONES[2]);
    }),
  );
  return { fenced: lost.map(({ id }) => id) };
}
