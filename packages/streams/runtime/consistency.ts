// Detects offsets that no longer belong to the state. Tools move or delete them, and a backup or
// mirror copies offsets and each partition at different times. restore.ts checks the changelogs.

import { isDeepStrictEqual } from "node:util";
import { keyOf, type TopicPartition } from "@odradek/base";
import { BrokerRefused, type CommittedOffset } from "@odradek/client";
import {
  type CommitId,
  type CommitMetadata,
  commitOf,
  commitsOf,
  dependenciesOf,
  resetRequired,
} from "../group/commit_metadata.ts";
import type { TaskSpec } from "../group/topics.ts";
import { highWatermarks, listOffsets } from "./log_reads.ts";
import type { InstanceContext } from "./options.ts";
import { readUnprocessed } from "./repartition_ends.ts";

const SUGGESTED_ACCEPTANCE_MS = 3_600_000;
/** A running mirror changes the offsets during every check. */
const ATTEMPTS_MAX = 10;
const AFTER_COPY = "After a restore or failover";

export function acceptsState({ cluster, settings }: InstanceContext): boolean {
  return cluster.clock.now() < Date.parse(settings.acceptStateUntil ?? "");
}

/** Whether the offset was committed in another cluster, or before its topic was restored. */
export function isCopied({ layout }: InstanceContext, offset: CommittedOffset): boolean {
  const origin = commitOf(offset)?.origin;
  return origin !== undefined && origin !== layout.topics.get(offset.topic)?.origin;
}

/** Throws Fault "configuration", or only warns if the options accept inconsistent state. */
export function reportInconsistency(context: InstanceContext, what: string): void {
  const { cluster, plan } = context;
  const nowMs = cluster.clock.now();
  if (acceptsState(context)) {
    return reportMismatch(context, "accepted", `${what}. Continuing, as acceptStateUntil allows`);
  }
  const until = `${new Date(nowMs + SUGGESTED_ACCEPTANCE_MS).toISOString().slice(0, 16)}Z`;
  const option = `{ acceptStateUntil: "${until}" }`;
  throw resetRequired(plan, `${what}. To keep the state as it is, pass ${option} to streams()`);
}

export function reportMismatch(
  { plan, meter, events }: InstanceContext,
  outcome:
    | "accepted"
    | "rolled_back"
    | "skipped_input"
    | "foreign_record"
    | "other_version"
    | "unverifiable",
  message: string,
): void {
  meter.count("state_mismatches_total", { group: plan.id, outcome });
  events.warn("ODRADEK_STATE_MISMATCH", message);
}

/** Whether one task may write the input of another one's state. */
export function hasDownstreamState({ plan }: InstanceContext): boolean {
  return plan.repartitions.length > 0 && plan.operators.length > 0;
}

/** Checks the offsets of a restored task. */
export function checkPositions(
  context: InstanceContext & { readonly spec: TaskSpec },
  offsets: readonly CommittedOffset[],
  hasState: boolean,
): void {
  const { spec } = context;
  const commits = commitsOf(offsets);
  if (!hasState && !hasDownstreamState(context)) return;
  for (const { topic, partition } of offsets.filter((one) => isOlder(context, one, offsets))) {
    const what = `The offset of ${topic}-${partition} is older than the rest of the application`;
    const cause = "as after a failover, or a restore of only that topic";
    reportInconsistency(context, `${what}, ${cause}, so records may count twice`);
  }
  for (const { topic, partition } of spec.inputs) {
    const own = offsets.find((offset) => offset.topic === topic);
    const commit = own && commitOf(own);
    if (commit === undefined && hasState && !isNewInput(topic, commits)) {
      reportInconsistency(context, `Task ${spec.id} has state, but ${lostText(topic, own)}`);
    }
    if (own === undefined || commit?.position === undefined) continue;
    const change = `from ${commit.position} to ${own.offset}`;
    const moved = `The offset of ${topic}-${partition} was moved ${change}`;
    if (own.offset > commit.position) {
      reportMismatch(context, "skipped_input", `${moved}: the state lacks the records in between`);
    } else if (own.offset < commit.position) {
      const effect = "but the state includes the records in between";
      const remedy = "If the topic still has them, move it back with odradek consumer-groups";
      reportInconsistency(
        context,
        `${moved} by a reset, restore or failover, ${effect}. ${remedy}`,
      );
    }
  }
}

/** Whether an input has returned to an earlier commit without its repartitions or its task. */
function isOlder(
  { plan, layout }: InstanceContext,
  offset: CommittedOffset,
  ofTask: readonly CommittedOffset[],
): boolean {
  const own = commitOf(offset);
  if (own === undefined) return false;
  const originOf = (topic: string) => layout.topics.get(topic)?.origin;
  const hasSameRepartitions = plan.repartitions.some(({ name }) => originOf(name) === own.sentTo);
  if (hasSameRepartitions && own.origin !== originOf(offset.topic)) return true;
  // A commit includes all inputs, so two that name each other are normally one.
  const others = commitsOf(ofTask.filter(({ topic }) => own.inputs.includes(topic))).filter(
    ({ inputs }) => inputs.includes(offset.topic),
  );
  if (others.some(({ serial = 0 }) => serial > (own.serial ?? serial))) return true;
  return others
    .flatMap(({ stores }) => stores)
    .some(([name, , end]) => own.stores.some((store) => store[0] === name && store[2] < end));
}

/** `commits` are those of the task that reads it. */
function isNewInput(topic: string, commits: readonly CommitMetadata[]): boolean {
  return commits.length > 0 && !commits.some(({ inputs }) => inputs.includes(topic));
}

function lostText(topic: string, offset: CommittedOffset | undefined): string {
  return offset === undefined
    ? `no offset of "${topic}": it has expired, or the topic or group was deleted`
    : `a tool or consumer has set the offset of "${topic}", so records may count twice`;
}

/** Checks what spans several tasks, before the first instance of an application starts any. */
export async function checkRepartitions(context: InstanceContext, attempt = 1): Promise<void> {
  const { cluster, plan } = context;
  if (!hasDownstreamState(context)) return;
  const all = await cluster.admin.listGroupOffsets(plan.id);
  // Those of a former input can be older than a reset.
  const offsets = all.filter(({ topic }) => plan.inputs.has(topic));
  const problem = lostCommit(context, offsets) ?? (await tornCopy(context, offsets));
  if (problem === undefined) return;
  // Members have passed this check, and their progress has changed what it has read.
  const [group] = (await cluster.admin.describeGroups([plan.id])).values();
  if (!(group instanceof BrokerRefused) && group?.members.length) return;
  // So has a former member whose last transaction has completed meanwhile.
  if (
    attempt === ATTEMPTS_MAX ||
    isDeepStrictEqual(all, await cluster.admin.listGroupOffsets(plan.id))
  ) {
    reportInconsistency(context, problem);
  } else await checkRepartitions(context, attempt + 1);
}

/** A stateless task cannot know that it has lost its commit, but the tasks after it can. */
function lostCommit(
  { plan }: InstanceContext,
  offsets: readonly CommittedOffset[],
): string | undefined {
  const byTopic = Map.groupBy(offsets, ({ topic }) => topic);
  const consumed = plan.repartitions.flatMap(({ name }) => byTopic.get(name) ?? []);
  const commits = commitsOf(consumed.filter(({ offset }) => offset > 0));
  const isNew = (topic: string): boolean => {
    const joined = plan.subtopologyOf(topic).inputs.flatMap(({ name }) => byTopic.get(name) ?? []);
    const byTask = Map.groupBy(joined, ({ partition }) => partition);
    return byTask.values().some((some) => isNewInput(topic, commitsOf(some)));
  };
  const known = plan.externalInputs.filter(
    (name) => commits.some((one) => one.sources?.[name]) && !isNew(name),
  );
  const all = [...known.flatMap((name) => byTopic.get(name) ?? []), ...consumed];
  const replaced = all.find((offset) => commitOf(offset) === undefined);
  const topic = replaced?.topic ?? known.find((name) => !byTopic.has(name));
  return topic && `"${plan.id}" has repartitioned records, but ${lostText(topic, replaced)}`;
}

/** After a restore or failover, compares the commits with each other and the repartition topics. */
async function tornCopy(
  context: InstanceContext,
  offsets: readonly CommittedOffset[],
): Promise<string | undefined> {
  const { plan, layout } = context;
  const origins = new Map(
    plan.repartitions.map(({ name }) => [name, layout.topics.get(name)?.origin]),
  );
  // A mirror may have copied no offset of the repartition topics, or none at all.
  const hasCopiedRepartitions = offsets.some((offset) => {
    const sentTo = commitOf(offset)?.sentTo;
    const isSentElsewhere = sentTo !== undefined && ![...origins.values()].includes(sentTo);
    return isCopied(context, offset) && (origins.has(offset.topic) || isSentElsewhere);
  });
  if (!hasCopiedRepartitions && offsets.length > 0) return undefined;
  const commits = commitsOf(offsets);
  // Release 0.4.0 records no ends.
  if (commits.some(({ origin }) => origin === undefined)) return undefined;
  if (commits.some(({ sent }) => sent === undefined)) {
    const why = "the commits have exceeded their size limit";
    return `${AFTER_COPY}, "${plan.id}" cannot be verified: ${why}`;
  }
  const byKey = new Map(offsets.map((one) => [keyOf(one), { ...one, commit: commitOf(one) }]));
  const isMissing = (id: CommitId): boolean => {
    const found = byKey.get(keyOf(id));
    return found ? (found.commit?.serial ?? id.serial) < id.serial : plan.inputs.has(id.topic);
  };
  const partitions = layout.tasks.flatMap(({ inputs }) =>
    inputs.filter(({ topic }) => origins.has(topic)),
  );
  const logStarts = await listOffsets(context, partitions, "earliest");
  for (const [input, end] of await highWatermarks(context, partitions)) {
    const own = byKey.get(keyOf(input));
    const start = own?.commit?.position ?? own?.offset ?? 0;
    const ends = commits.map(({ sent }) => sent?.[input.topic]?.[input.partition] ?? 0);
    const isPurged = Math.max(own?.offset ?? 0, logStarts.get(input) ?? 0) > start;
    const found = isPurged
      ? undefined
      : await readUnprocessed(context, { ...input, start, end }, ends);
    const writer = found?.writers.find(isMissing);
    if (found?.isComplete && writer === undefined) continue;
    if (offsets.length === 0) {
      const lost = lostText((writer ?? input).topic, undefined);
      return `"${plan.id}" has repartitioned records, but ${lost}`;
    }
    if (writer !== undefined) return newerText(input, writer);
    return `${AFTER_COPY}, ${input.topic}-${input.partition} lacks unprocessed records`;
  }
  for (const own of byKey.values()) {
    const missing = own.commit && dependenciesOf(own.commit).find(isMissing);
    if (missing !== undefined) return newerText(own, missing);
  }
  return undefined;
}

function newerText({ topic, partition }: TopicPartition, old: TopicPartition): string {
  const what = `${topic}-${partition} is newer than the offsets of ${old.topic}-${old.partition}`;
  return `${AFTER_COPY}, ${what}, so records would count twice or not at all`;
}
