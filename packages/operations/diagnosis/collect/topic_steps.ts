// Section "topics": who leads and copies each partition, how far its log goes, how large it is, and
// what is being moved. What only a leader knows is asked of each broker, so that one may be silent.

import {
  BrokerRefused,
  type DescribedLogDir,
  type FoundOffset,
  OFFSET_TIMES,
  type TopicPartition,
  type TopicView,
} from "@odradek/client";
import { logDirsOf } from "@odradek/client/admin/log_dirs";
import { askLeaderForOffsets } from "@odradek/client/consumer/offsets";
import { DescribeLogDirs } from "@odradek/protocol/messages/describe_log_dirs";
import { accessAt } from "../../snapshot/access.ts";
import { isEnabledOn } from "../../snapshot/broker_switch.ts";
import { findHiddenConfigs, findHiddenTopics } from "../../snapshot/hidden_topics.ts";
import { staggered, staggerMsMax } from "../../snapshot/staggered.ts";
import { partitionsLedBy } from "../../topic_metadata.ts";
import type { ReportStep } from "./step.ts";
import { chunks, document, jsonLines } from "./lines.ts";
import { type LiveCluster, nodeName, nodeSource } from "./live_cluster.ts";

const LIMIT_MS = 20_000;
const TOPICS_LIMIT_MS = 30_000;
const TOPICS_PER_REQUEST = 500;
const PARTITIONS_PER_REQUEST = 2000;

export function topicSteps(live: LiveCluster): ReportStep[] {
  const { admin, servers, nodes } = live;
  const common = { section: "topics", folder: "topics/", source: servers, limitMs: LIMIT_MS };
  const brokers = nodes.filter(({ role }) => role === "broker");
  const gate = staggered(live.cluster.clock);
  const limitMs = LIMIT_MS + staggerMsMax(2 * brokers.length);
  return [
    {
      ...common,
      name: "partitions",
      state: { subjects: ["partitions"] },
      isOfBrokers: true,
      limitMs: TOPICS_LIMIT_MS,
      async collect(save) {
        const topics = await live.topics();
        const listed = live.isBrief ? briefTopics(live, topics) : topics;
        await save("topics/partitions.jsonl", partitionLines(live, listed));
        const unknown = [
          ...(await findHiddenTopics(live.cluster, topics, { isPolled: true })),
          ...(await findHiddenConfigs(live.cluster, topics)),
        ];
        if (unknown.length > 0) await save("topics/unknown.json", document(unknown));
      },
    },
    {
      ...common,
      name: "reassignments",
      state: { subjects: ["reassignments"], needs: ["Describe"], isForwarded: true },
      async collect(save) {
        await save("topics/reassignments.json", document(await admin.listReassignments("all")));
      },
    },
    ...brokers.flatMap((node): ReportStep[] => [
      {
        ...common,
        name: `offsets of ${nodeName(node)}`,
        limitMs,
        source: nodeSource(node),
        async collect(save) {
          if (node.trouble !== undefined) throw new Error(node.trouble);
          const topics = await live.topics();
          const rows = () => offsets(live, node.id, partitionsLedBy(node.id, topics));
          await gate(() => save(`topics/offsets-${node.id}.jsonl`, jsonLines(rows())));
        },
      },
      {
        ...common,
        name: `log directories of ${nodeName(node)}`,
        limitMs,
        state: { subjects: ["log directories", "tiered storage"], needs: ["Describe"] },
        source: nodeSource(node),
        async collect(save) {
          if (node.trouble !== undefined) throw new Error(node.trouble);
          const directories = await gate(() => logDirectories(live, node.id));
          await save(`topics/log-dirs-${node.id}.json`, document(directories));
        },
      },
    ]),
  ];
}

/** The partitions that a health rule can have a finding about. */
function briefTopics({ nodes }: LiveCluster, topics: readonly TopicView[]): TopicView[] {
  const reachable = new Set(nodes.filter(({ trouble }) => !trouble).map(({ id }) => id));
  const isTroubled = ({ partitions }: TopicView): boolean =>
    partitions.some(
      ({ leader = -1, replicas, inSyncReplicas }) =>
        !reachable.has(leader) || inSyncReplicas.length < replicas.length,
    );
  return topics.map((topic) => (isTroubled(topic) ? topic : withSamplePartitions(topic)));
}

/** Keeps enough partitions to show which brokers have those of each replica count. */
function withSamplePartitions(topic: TopicView): TopicView {
  const seen = new Map<number, Set<number>>();
  const partitions = topic.partitions.filter(({ replicas }) => {
    const brokers = seen.getOrInsertComputed(replicas.length, () => new Set());
    const before = brokers.size;
    for (const id of replicas) brokers.add(id);
    return brokers.size > before;
  });
  return { ...topic, partitions };
}

/** Only DescribeTopicPartitions has the eligible leaders, which matter for offline partitions. */
async function* partitionLines({ admin, isBrief }: LiveCluster, topics: readonly TopicView[]) {
  const needsDetails = ({ partitions }: TopicView): boolean =>
    !isBrief || partitions.some(({ leader }) => leader === undefined);
  for (const some of chunks(topics, TOPICS_PER_REQUEST)) {
    const names = some.filter(needsDetails).map(({ name }) => name);
    const described = names.length === 0 ? undefined : await admin.describeTopics(names);
    let lines = "";
    for (const known of some) {
      const told = described?.get(known.name) ?? known;
      // It may have been deleted since.
      if (told instanceof BrokerRefused) continue;
      for (const one of told.partitions) {
        // These values are plain, so they skip the slow replacer of `jsonLines`.
        lines += `${JSON.stringify({ topic: known.name, topicId: told.topicId, ...one })}\n`;
      }
    }
    yield Buffer.from(lines);
  }
}

/** The health rules need only the tiered replicas. */
async function logDirectories(live: LiveCluster, node: number): Promise<DescribedLogDir[]> {
  const { cluster, admin, isBrief } = live;
  if (!isBrief) return await admin.describeLogDirs(node);
  const mayBeTiered = async (): Promise<boolean> =>
    !(await accessAt(await cluster.link({ node })))("DescribeConfigs") ||
    (await isEnabledOn(cluster, node, "remote.log.storage.system.enable"));
  const response = await cluster.persist(async () => {
    const topics = (await mayBeTiered()) ? null : [];
    return await cluster.ask({ node }, DescribeLogDirs, { topics, includeTiering: true });
  });
  return logDirsOf(response).map((directory) => ({
    ...directory,
    replicas: directory.replicas.filter(({ tiering }) => tiering),
  }));
}

/**
 * Reads the log start offsets, high watermarks and last stable offsets from one leader. No health
 * rule needs the first.
 */
async function* offsets(
  { cluster, admin, isBrief }: LiveCluster,
  leader: number,
  led: readonly TopicPartition[],
) {
  for (const some of chunks(led, PARTITIONS_PER_REQUEST)) {
    const at = (timestamp: number) => some.map((one) => ({ ...one, timestamp }));
    const [first, end, stable] = await Promise.all([
      isBrief ? new Map() : askLeaderForOffsets(cluster, at(OFFSET_TIMES.earliest), { leader }),
      askLeaderForOffsets(cluster, at(OFFSET_TIMES.latest), { leader }),
      askLeaderForOffsets(cluster, at(OFFSET_TIMES.latest), {
        leader,
        isolationLevel: "read_committed",
      }),
    ]);
    const columns = [first, end, stable].map((answers) => [...answers.values()].map(offsetOf));
    const rows = some.map((one, i) => ({
      ...one,
      start: columns[0]?.[i],
      highWatermark: columns[1]?.[i],
      lastStable: columns[2]?.[i],
    }));
    const open = rows.filter(({ highWatermark, lastStable }) => highWatermark !== lastStable);
    const producers = open.length === 0 ? undefined : await admin.describeProducers(open);
    for (const row of rows) {
      const told = producers?.get(row);
      const writing = told === undefined || told instanceof BrokerRefused ? [] : told;
      const transactions = writing.filter(({ transactionStart }) => transactionStart !== undefined);
      yield transactions.length === 0 ? row : { ...row, transactions };
    }
  }
}

function offsetOf(found: FoundOffset | BrokerRefused): number | null {
  return found instanceof BrokerRefused ? null : found.offset;
}
