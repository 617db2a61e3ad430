// Deletes a topic by its id, so that a new topic of the same name is never deleted in its place.

import { keyOf, type Uuid } from "@odradek/base";
import { BrokerRefused, type Cluster, type TopicView, unwrap } from "@odradek/client";
import { isNotYetDone, settle } from "@odradek/client/admin/outcome";
import { refusalOf } from "@odradek/client/refused";
import { DeleteTopics } from "@odradek/protocol/messages/delete_topics";
import { previewChange } from "./assessment/assess.ts";
import type { ChangeFindings } from "./assessment/change.ts";
import { recordsText } from "./assessment/expiry.ts";
import { countRecords } from "./assessment/record_counts.ts";
import { assessUnconsumed } from "./assessment/records.ts";
import { ClusterChanged, readTopicIds, topicIdAssumption } from "./assumptions.ts";
import { sampleLogRanges } from "./groups/log_offsets.ts";
import { type OperationContext, type OperationPlan, waitUntil } from "./operation.ts";

export interface TopicDeletionPlan extends OperationPlan {
  readonly topic: string;
  readonly topicId: Uuid;
  /** The groups with unread records, and what could not be checked. */
  readonly risks: readonly string[];
  /** The end offsets of an idle topic, by partition. Empty if the plan warns of writes. */
  readonly idleEnds: Readonly<Record<number, number>>;
}

const READ_BACK_MS = 30_000;
/** A topic without a record of this age or less is idle. */
const IDLE_MS = 60_000;

/**
 * The topic whose growth has last rejected a client's plan. Its records may have old timestamps,
 * and it could never be deleted if every new plan took it for idle.
 */
const grownTopics = new WeakMap<Cluster, Uuid>();

async function describe({ admin }: Cluster, topic: string): Promise<TopicView> {
  return unwrap((await admin.describeTopics([topic])).get(topic));
}

async function assess(cluster: Cluster, view: TopicView) {
  const { name: topic } = view;
  const { warnings, obstacles, risks } = await previewChange(cluster, { deleteTopic: [topic] });
  const partitions = view.partitions.map(({ partition }) => ({ topic, partition }));
  const ranges = await sampleLogRanges(cluster, partitions, { topics: [view] });
  const ends = partitions.flatMap((one) => {
    const { start = 0, end = 0 } = ranges.get(keyOf(one)) ?? {};
    return start < end ? { ...one, offset: end } : [];
  });
  const unread: ChangeFindings = { consequences: [], inherited: [], unknown: [] };
  if (ends.length > 0) await assessUnconsumed(cluster, ends, unread);
  const unknown = unread.unknown.map(({ message }) => message);
  const endOffsets = partitions.flatMap((one) => {
    const range = ranges.get(keyOf(one));
    return range ? [[one.partition, range.end] as const] : [];
  });
  return {
    endOffsets,
    obstacles,
    warnings: [...warnings, ...unread.consequences.map(({ message }) => message), ...unknown],
    risks: [...risks, ...unread.consequences.flatMap((one) => one.risks ?? []), ...unknown],
  };
}

async function isWrittenTo(cluster: Cluster, { name, topicId }: TopicView): Promise<boolean> {
  if (grownTopics.get(cluster) === topicId) return true;
  const limits = new Map([[name, { ms: IDLE_MS, bytes: Infinity }]]);
  const { total = 0, expired = 0 } = (await countRecords(cluster, limits)).get(name) ?? {};
  return total > expired;
}

/** Throws BrokerRefused if the topic does not exist. */
export async function planTopicDeletion(
  cluster: Cluster,
  topic: string,
): Promise<TopicDeletionPlan> {
  const view = await describe(cluster, topic);
  const { topicId, partitions } = view;
  const count = `${partitions.length} partition${partitions.length === 1 ? "" : "s"}`;
  const { endOffsets, warnings, ...checks } = await assess(cluster, view);
  const isBusy = await isWrittenTo(cluster, view);
  const writes =
    `Topic ${topic} was written to recently. The records that arrive until you confirm are ` +
    "deleted too, and its producers then fail or create it again";
  return {
    topic,
    topicId,
    steps: [`Delete topic ${topic}, which has ${count}, with all records that it has by then`],
    ...checks,
    warnings: isBusy ? [...warnings, writes] : warnings,
    idleEnds: isBusy ? {} : Object.fromEntries(endOffsets),
    assumptions: topicIdAssumption(topic, topicId),
  };
}

/** The current values of what the deletion relies on. The warnings are the new risks. */
export async function recheckTopicDeletion(cluster: Cluster, plan: TopicDeletionPlan) {
  const assumptions = await readTopicIds(cluster, [plan.topic]);
  if (!Object.values(assumptions).includes(plan.topicId)) return { assumptions };
  const view = await describe(cluster, plan.topic);
  const { obstacles, risks, endOffsets } = await assess(cluster, view);
  const warnings = risks.filter((one) => !plan.risks.includes(one));
  let added = 0;
  for (const [partition, end] of endOffsets) added += end - (plan.idleEnds[partition] ?? end);
  if (added > 0) {
    grownTopics.set(cluster, plan.topicId);
    warnings.push(`topic ${plan.topic} was idle, and has received about ${recordsText(added)}`);
  }
  return { assumptions, obstacles, warnings };
}

export async function executeTopicDeletion(
  context: OperationContext,
  { topic, topicId }: TopicDeletionPlan,
): Promise<void> {
  const { cluster } = context;
  const request = { topics: [{ topicId }], timeoutMs: cluster.settings.requestTimeoutMs };
  const ask = async () => {
    const [result] = (await cluster.ask("any", DeleteTopics, request)).responses;
    const outcome = result && (refusalOf(result.errorCode, result.errorMessage) ?? true);
    return new Map(outcome === undefined ? [] : [[topic, outcome] as const]);
  };
  const outcome = (await settle(cluster, { items: [topic], ask, passes: isNotYetDone })).get(topic);
  if (outcome instanceof BrokerRefused && outcome.error === "UNKNOWN_TOPIC_ID") {
    throw new ClusterChanged(`topic ${topic} with the id ${topicId} has already been deleted`);
  }
  unwrap(outcome);
  const isGone = async () =>
    !Object.values(await readTopicIds(cluster, [topic])).includes(topicId) || undefined;
  const timeoutMessage = `The controller has deleted topic ${topic}, but a broker still lists it`;
  await waitUntil(context, isGone, { timeoutMs: READ_BACK_MS, timeoutMessage });
}
