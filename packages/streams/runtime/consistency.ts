// Detects offsets that no longer belong to the state. Tools move or delete them, and a backup or
// mirror copies offsets and each partition at different times. restore.ts checks the changelogs.

import { keyOf, type TopicPartition } from "@odradek/base";
import { BrokerRefused, type CommittedOffset } from "@odradek/client";
import { commitOf, commitsOf, resetRequired } from "../group/commit_metadata.ts";
import type { TaskSpec } from "../group/topics.ts";
import { highWatermarks, readRange } from "./log_reads.ts";
import type { InstanceContext } from "./options.ts";

const SUGGESTED_ACCEPTANCE_MS = 3_600_000;

/** Throws Fault "configuration", or only warns if the options accept inconsistent state. */
export function reportInconsistency(context: InstanceContext, what: string): void {
  const { cluster, plan, settings } = context;
  const nowMs = cluster.clock.now();
  if (nowMs < Date.parse(settings.acceptStateUntil ?? "")) {
    return reportMismatch(context, "accepted", `${what}. Continuing, as acceptStateUntil allows`);
  }
  const until = `${new Date(nowMs + SUGGESTED_ACCEPTANCE_MS).toISOString().slice(0, 16)}Z`;
  const option = `{ acceptStateUntil: "${until}" }`;
  throw resetRequired(plan, `${what}. To keep the state as it is, pass ${option} to streams()`);
}

export function reportMismatch(
  { plan, meter, events }: InstanceContext,
  outcome: "accepted" | "rolled_back" | "skipped_input" | "foreign_record" | "other_version",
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
  for (const { topic, partition } of spec.inputs) {
    const own = offsets.find((offset) => offset.topic === topic);
    const commit = own && commitOf(own);
    const isNew = commits.length > 0 && !commits.some(({ inputs }) => inputs.includes(topic));
    if (commit === undefined && hasState && !isNew) {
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

function lostText(topic: string, offset: CommittedOffset | undefined): string {
  return offset === undefined
    ? `no offset of "${topic}": it has expired, or the topic or group was deleted`
    : `a tool or consumer has set the offset of "${topic}", so records may count twice`;
}

/** Checks what spans several tasks, before the first instance of an application starts any. */
export async function checkRepartitions(context: InstanceContext): Promise<void> {
  const { cluster, plan } = context;
  if (!hasDownstreamState(context)) return;
  const offsets = await cluster.admin.listGroupOffsets(plan.id);
  const problem = lostCommit(context, offsets) ?? (await tornCopy(context, offsets));
  if (problem === undefined) return;
  // Members have passed this check, and their progress has changed what it has read.
  const [group] = (await cluster.admin.describeGroups([plan.id])).values();
  if (group instanceof BrokerRefused || !group?.members.length) {
    reportInconsistency(context, problem);
  }
}

/** A stateless task cannot know that it has lost its commit, but the tasks after it can. */
function lostCommit(
  { plan }: InstanceContext,
  offsets: readonly CommittedOffset[],
): string | undefined {
  const byTopic = Map.groupBy(offsets, ({ topic }) => topic);
  const consumed = plan.repartitions.flatMap(({ name }) => byTopic.get(name) ?? []);
  const commits = commitsOf(consumed.filter(({ offset }) => offset > 0));
  const known = plan.externalInputs.filter((name) => commits.some((one) => one.sources?.[name]));
  const all = [...known.flatMap((name) => byTopic.get(name) ?? []), ...consumed];
  const replaced = all.find((offset) => commitOf(offset) === undefined);
  const topic = replaced?.topic ?? known.find((name) => !byTopic.has(name));
  return topic && `"${plan.id}" has repartitioned records, but ${lostText(topic, replaced)}`;
}

/** After a restore or failover, compares the repartition topics with their writers' commits. */
async function tornCopy(
  context: InstanceContext,
  offsets: readonly CommittedOffset[],
): Promise<string | undefined> {
  const { plan, layout } = context;
  const isInternal = ({ topic }: TopicPartition): boolean =>
    plan.repartitions.some(({ name }) => name === topic);
  const consumed = new Map(offsets.filter(isInternal).map((offset) => [keyOf(offset), offset]));
  const isCopied = consumed.values().some((offset) => {
    const origin = commitOf(offset)?.origin;
    return origin !== undefined && origin !== layout.topics.get(offset.topic)?.origin;
  });
  if (!isCopied) return undefined;
  const commits = commitsOf(offsets);
  const partitions = layout.tasks.flatMap(({ inputs }) => inputs.filter(isInternal));
  for (const [input, end] of await highWatermarks(context, partitions)) {
    const what = `After a restore or failover, ${input.topic}-${input.partition}`;
    if (commits.some(({ origin, sent }) => origin && !sent)) {
      return `${what} cannot be verified: the repartition topics have too many partitions`;
    }
    const own = consumed.get(keyOf(input));
    const start = (own && commitOf(own)?.position) ?? own?.offset ?? 0;
    const ends = commits.map(({ sent }) => sent?.[input.topic]?.[input.partition] ?? 0);
    const unseen = new Set(ends.filter((offset) => offset > start));
    const last = Math.max(start, ...unseen);
    const first = Math.max(start, Math.min(last, ...unseen) - 1);
    for await (const { offset } of readRange(context, input, [first, end])) {
      if (offset >= last) return `${what} is newer than the offsets, so records would count twice`;
      unseen.delete(offset + 1);
    }
    if (unseen.size > 0 || (own?.offset ?? 0) > start) return `${what} lacks unprocessed records`;
  }
  return undefined;
}
