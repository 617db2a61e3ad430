// Lists, describes, creates, grows and deletes topics.

import { nameWords } from "@odradek/base/texts/shell_word";
import { type PartitionView, type TopicView, unwrap } from "@odradek/client";
import { HttpError } from "@odradek/http";
import { isStateTopic } from "@odradek/metadata/guards/state_topics";
import { ifAvailable } from "@odradek/operations/assessment/reads";
import { readTopicConfigs } from "@odradek/operations/assessment/records";
import { PartitionLookup } from "@odradek/operations/partition_lookup";
import { readBounds } from "@odradek/operations/records/browse";
import { type Unknown, unresponsiveIds } from "@odradek/operations/snapshot/unknown";
import * as deletion from "@odradek/operations/topic_deletion";
import { sumOfRates, type TrafficRates } from "@odradek/operations/traffic/rates";
import { reportJson } from "@odradek/operations/health/finding";
import { type TieredPartitionReport, tieringProblems } from "@odradek/operations/tiered/problems";
import { flag, integer, list, name, object, optional, type ParsedBy, text } from "../input.ts";
import { PAGING, pageOf } from "../paging.ts";
import type { PreparedTask } from "../plans.ts";
import type { PartitionSizes, TrafficReading } from "../readings/cluster_readings.ts";
import { memoized } from "../readings/memoized.ts";
import { commandLine, type RouteContext, route } from "../route.ts";
import { previewOf } from "./operations.ts";

export type PartitionHealth = "ok" | "under-replicated" | "offline" | "unknown";

/** One cell of a heat strip. On a large topic it stands for several partitions, by the worst. */
export interface HeatCell {
  readonly first: number;
  readonly last: number;
  readonly value: number;
  readonly health: PartitionHealth;
}

const IDLE: TrafficRates = { recordsInRate: 0, bytesInRate: 0, bytesOutRate: 0 };
const UNKNOWN: TrafficRates = { recordsInRate: null, bytesInRate: null, bytesOutRate: null };

/** Throws the broker's error if the topic does not exist or is hidden from the user. */
export async function topicNamed(
  { cluster, readings }: RouteContext,
  topic: string,
): Promise<TopicView> {
  const listed = (await readings.topics.get()).find((one) => one.name === topic);
  if (listed !== undefined) return listed;
  cluster.invalidate();
  return await cluster.topic(topic);
}

function healthOf(
  { leader, replicas, inSyncReplicas }: PartitionView,
  isInDoubt: (broker: number) => boolean,
): PartitionHealth {
  if (leader === undefined) return "offline";
  if (inSyncReplicas.some(isInDoubt)) return "unknown";
  return inSyncReplicas.length < replicas.length ? "under-replicated" : "ok";
}

type PartitionLoad = [
  sizes: PartitionSizes | undefined,
  traffic: TrafficReading | undefined,
  unreachable: readonly Unknown[],
];

function readLoad({ readings }: RouteContext): Promise<PartitionLoad> {
  const { sizes, traffic, unreachable } = readings;
  return Promise.all([sizes.within(100), traffic.within(0), unreachable.get()]);
}

const ratesOf = memoized(({ partitions }: TrafficReading) => PartitionLookup.of(partitions));

/** Returns a function that joins a topic's partitions with their sizes and rates. */
function partitionRows(...[sizes, traffic, unreachable]: PartitionLoad) {
  const silent = unresponsiveIds(unreachable);
  const isQuorumLost = unreachable.some(({ cause }) => cause === "quorum");
  const isInDoubt = (id: number): boolean => isQuorumLost || silent.includes(id);
  const rates = traffic && ratesOf(traffic);
  // Without the brokers' counters, only the growth of offsets is known.
  const idle = traffic?.notes.length ? { ...UNKNOWN, recordsInRate: 0 } : IDLE;
  const unlisted = traffic ? idle : UNKNOWN;
  return ({ name: topic, partitions }: TopicView) =>
    partitions.map((view) => {
      const { partition, leader = null, replicas, inSyncReplicas } = view;
      const key = { topic, partition };
      const { recordsInRate, bytesInRate, bytesOutRate } = rates?.get(key) ?? unlisted;
      const sizeBytes = sizes?.local.get(key) ?? null;
      const tiering = sizes?.tiered.get(key) ?? null;
      const load = { sizeBytes, recordsInRate, bytesInRate, bytesOutRate };
      return {
        partition,
        leader,
        replicas,
        inSyncReplicas,
        health: healthOf(view, isInDoubt),
        ...load,
        tiering,
        ...remoteTotals([tiering]),
      };
    });
}

/** A total is null unless it is known for every partition. */
function remoteTotals(reports: readonly (TieredPartitionReport | null)[]) {
  if (!reports.every((one): one is TieredPartitionReport => one?.isLeader === true)) {
    return { remoteBytes: null, uploadLagBytes: null, uploadLagSeconds: null };
  }
  const sum = (key: "remoteBytes" | "lagBytes") => reports.reduce((all, one) => all + one[key], 0);
  return {
    remoteBytes: reports.every(({ isConfirmed }) => isConfirmed) ? sum("remoteBytes") : null,
    uploadLagBytes: sum("lagBytes"),
    uploadLagSeconds: reports.reduce((max, { lagMs }) => Math.max(max, lagMs), 0) / 1000,
  };
}

type JoinedPartitions = ReturnType<ReturnType<typeof partitionRows>>;

function summaryOf({ name: topic, isInternal }: TopicView, partitions: JoinedPartitions) {
  const sizes = partitions.flatMap(({ sizeBytes }) => sizeBytes ?? []);
  const reports = partitions.map(({ tiering }) => tiering);
  const tiered = reports.filter((one) => one !== null);
  const count = (health: PartitionHealth) =>
    partitions.filter((one) => one.health === health).length;
  return {
    topic,
    isInternal,
    partitions: partitions.length,
    replicationFactor: partitions[0]?.replicas.length ?? 0,
    offline: count("offline"),
    unknownPartitions: count("unknown"),
    underReplicated: count("under-replicated"),
    sizeBytes: sizes.length === 0 ? null : sizes.reduce((sum, bytes) => sum + bytes, 0),
    ...sumOfRates(partitions),
    isTiered: tiered.length > 0,
    ...remoteTotals(reports),
    tieringProblems: tieringProblems(tiered).map(reportJson),
  };
}

/** Colors by records per second, or by size while the topic is idle. */
function heatOf(partitions: JoinedPartitions, cellsMax: number) {
  const measure = partitions.some((one) => one.recordsInRate) ? "recordsInRate" : "sizeBytes";
  const width = Math.ceil(partitions.length / cellsMax);
  const cells: HeatCell[] = [];
  for (let first = 0; first < partitions.length; first += width) {
    const some = partitions.slice(first, first + width);
    const has = (health: PartitionHealth) => some.find((one) => one.health === health)?.health;
    cells.push({
      first,
      last: first + some.length - 1,
      value: Math.max(...some.map((one) => one[measure] ?? 0)),
      health: has("offline") ?? has("unknown") ?? has("under-replicated") ?? "ok",
    });
  }
  return { measure, cells };
}

const summariesOf = memoized((topics: readonly TopicView[], ...load: PartitionLoad) => {
  const rowsOf = partitionRows(...load);
  return topics.map((view) => ({
    ...summaryOf(view, rowsOf(view)),
    view,
    internalRank: Number(view.isInternal),
  }));
});

const listTopics = route({
  input: object({ ...PAGING, withInternal: optional(flag), onlyUnhealthy: optional(flag) }),
  async run(input, context) {
    const [topics, load] = await Promise.all([context.readings.topics.get(), readLoad(context)]);
    const all = summariesOf(topics, ...load)
      .filter(({ isInternal }) => input.withInternal === true || !isInternal)
      .filter(
        (one) =>
          !input.onlyUnhealthy || one.offline + one.underReplicated + one.unknownPartitions > 0,
      );
    // Among unhealthy topics, the internal ones must not hide the user's.
    const order = input.onlyUnhealthy && input.sort === "topic" ? { sort: "internalRank" } : {};
    const page = pageOf(all, { ...input, ...order }, ({ topic }) => [topic]);
    const rowsOf = partitionRows(...load);
    const rows = page.rows.map(({ view, internalRank: _, ...row }) => ({
      ...row,
      heat: heatOf(rowsOf(view), 24),
    }));
    return { ...page, rows, unknown: await context.readings.unknown() };
  },
});

const describeTopic = route({
  input: object({ topic: name }),
  needs: ({ topic }) => [["Describe", "topic", topic]],
  async run({ topic }, context) {
    const [view, load] = await Promise.all([topicNamed(context, topic), readLoad(context)]);
    const rowsOf = partitionRows(...load);
    const partitions = rowsOf(view);
    return {
      ...summaryOf(view, partitions),
      heat: heatOf(partitions, 128),
      isReadOnly: isStateTopic(topic),
    };
  },
});

/** Separate from `topics.describe`, because it waits for every leader. Null is unknown. */
const describeRetention = route({
  input: object({ topic: name }),
  needs: ({ topic }) => [["Describe", "topic", topic]],
  async run({ topic }, context) {
    const { cluster, readings } = context;
    const { partitions } = await topicNamed(context, topic);
    const silent = unresponsiveIds(await readings.unreachable.get());
    const isReadable = partitions.every(
      ({ leader }) => leader !== undefined && !silent.includes(leader),
    );
    const scope = { topic, partitions: partitions.map(({ partition }) => partition) };
    const [bounds, configs] = await Promise.all([
      isReadable ? ifAvailable(cluster, readBounds(cluster, scope)) : undefined,
      readTopicConfigs(cluster, topic),
    ]);
    return {
      offsets: bounds?.reduce((sum, { start, end }) => sum + end - start, 0) ?? null,
      cleanupPolicy: configs?.get("cleanup.policy") ?? null,
      retentionMs: configs ? Number(configs.get("retention.ms")) : null,
      retentionBytes: configs ? Number(configs.get("retention.bytes")) : null,
    };
  },
});

const listPartitions = route({
  input: object({ ...PAGING, topic: name }),
  needs: ({ topic }) => [["Describe", "topic", topic]],
  async run({ topic, ...paging }, context) {
    const [view, load] = await Promise.all([topicNamed(context, topic), readLoad(context)]);
    const rowsOf = partitionRows(...load);
    const page = pageOf(rowsOf(view), paging, ({ partition, health }) => [`${partition}`, health]);
    const silent = unresponsiveIds(await context.readings.unreachable.get());
    const partitions = page.rows.flatMap(({ leader, partition }) =>
      leader === null || silent.includes(leader) ? [] : partition,
    );
    const bounds = await readBounds(context.cluster, { topic, partitions });
    const rows = page.rows.map((row) => {
      const { start = null, end = null } =
        bounds.find((one) => one.partition === row.partition) ?? {};
      return { ...row, startOffset: start, endOffset: end };
    });
    return { ...page, rows };
  },
});

const PARTITION_COUNT = integer(1, 100_000);

export const NEW_TOPIC = object({
  topic: name,
  partitions: optional(PARTITION_COUNT),
  replicationFactor: optional(integer(1, 2 ** 15 - 1)),
  configs: list(object({ key: text(250, 1), value: text(10_000) }), 100),
});

export function newTopicOf({ topic, configs, ...layout }: ParsedBy<typeof NEW_TOPIC>) {
  const entries = configs.map(({ key, value }) => [key, value] as const);
  return { name: topic, ...layout, configs: Object.fromEntries(entries) };
}

const createTopic = route({
  input: NEW_TOPIC,
  needs: ({ topic }) => [["Create", "topic", topic]],
  change: ({ topic }) => `create topic ${topic}`,
  async run(input, { cluster }) {
    const { topic } = input;
    const request = newTopicOf(input);
    unwrap((await cluster.admin.createTopics([request])).get(request));
    // The page opens the topic next. This fails harmlessly for a user who may only create it.
    await cluster.persist(() => cluster.topic(topic), { timeoutMs: 2000 }).catch(() => undefined);
  },
});

/** The controller's guard may be turned off, and a Kafka controller has none. */
export function rejectStateTopic(topic: string): void {
  if (!isStateTopic(topic)) return;
  throw new HttpError(422, `Topic ${topic} is internal, and read-only here; use the command line`);
}

const addPartitions = route({
  input: object({ topic: name, partitions: PARTITION_COUNT }),
  needs: ({ topic }) => [["Alter", "topic", topic]],
  change: ({ topic, partitions }) => `grow topic ${topic} to ${partitions} partitions`,
  async run({ topic, partitions }, { cluster }) {
    rejectStateTopic(topic);
    const request = { name: topic, partitions };
    unwrap((await cluster.admin.createPartitions([request])).get(request));
  },
});

const planDeletion = route({
  input: object({ topic: name }),
  needs: ({ topic }) => [["Delete", "topic", topic]],
  async run({ topic }, context) {
    rejectStateTopic(topic);
    const plan = await deletion.planTopicDeletion(context.cluster, topic);
    const words = [
      "topics",
      "delete",
      ...nameWords("--topic", topic, topic.replaceAll(".", "\\.")),
    ];
    const task: PreparedTask = {
      title: `Delete topic ${topic}`,
      command: commandLine(context.options, words),
      resources: [{ type: "Topic", name: topic }],
      replan: () => deletion.recheckTopicDeletion(context.cluster, plan),
      run: (running) => deletion.executeTopicDeletion(running, plan),
    };
    return previewOf(plan, task, context);
  },
});

export const TOPIC_ROUTES = {
  "topics.list": listTopics,
  "topics.describe": describeTopic,
  "topics.retention": describeRetention,
  "topics.partitions": listPartitions,
  "topics.create": createTopic,
  "topics.addPartitions": addPartitions,
  "topics.planDeletion": planDeletion,
};
