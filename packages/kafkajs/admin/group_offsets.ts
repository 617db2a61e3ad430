// The offsets that groups have committed: reads them, and sets them for groups without members.

import {
  BrokerRefused,
  type Cluster,
  commitOffsets,
  Coordinator,
  OFFSET_TIMES,
  throwIfRefused,
} from "@odradek/client/internal";
import { OffsetFetch } from "@odradek/protocol/messages/offset_fetch";
import { soughtOffset } from "../consumer/checked_offsets.ts";
import { describeGroup } from "../consumer/describe_group.ts";
import type { Admin, FetchOffsetsPartition } from "../types/admin/admin.ts";
import { type AdminCalls, type AdminOptions, isPassing } from "./admin_calls.ts";
import { check } from "./checks.ts";
import { fetchTopicOffsets } from "./topic_offsets.ts";

type CommittedOffsets = Awaited<ReturnType<Admin["fetchOffsets"]>>;

/** The last version that names topics by name instead of id. */
const BY_NAME_MAX = 9;
/** The first version for several groups at once. */
const GROUPS_SINCE = 8;

export async function fetchOffsets(
  calls: AdminCalls,
  { groupId, topics = [], resolveOffsets = false }: AdminOptions<"fetchOffsets">,
): Promise<CommittedOffsets> {
  check(groupId, `Invalid groupId ${groupId}`);
  check(topics === null || Array.isArray(topics), "Expected topics array to be set");
  await calls.session.groupCommits.settled(groupId);
  const ask = (cluster: Cluster) => committedOffsets(cluster, groupId, topics ?? []);
  const committed = await calls.call("fetch offsets", ask, isPassing);
  if (!resolveOffsets) return committed;
  return await Promise.all(
    committed.map(async ({ topic, partitions: some }) => {
      const partitions = await resolved(calls, topic, some);
      await setOffsets(calls, { groupId, topic, partitions });
      return { topic, partitions };
    }),
  );
}

/** Committed offsets for these topics, or for all topics if none is given. */
async function committedOffsets(
  cluster: Cluster,
  groupId: string,
  names: readonly string[],
): Promise<CommittedOffsets> {
  const asked = await Promise.all(
    names.map(async (name) => {
      const { partitions } = await cluster.topic(name);
      return { name, partitionIndexes: partitions.map(({ partition }) => partition) };
    }),
  );
  const topics = asked.length === 0 ? null : asked;
  const answer = await new Coordinator(cluster, groupId).ask(
    OffsetFetch,
    (version) => (version < GROUPS_SINCE ? { groupId, topics } : { groups: [{ groupId, topics }] }),
    { versionMax: BY_NAME_MAX },
  );
  const group = answer.groups[0] ?? answer;
  throwIfRefused(group.errorCode);
  return group.topics.map(({ name, partitions }) => ({
    topic: name,
    partitions: partitions
      .map(({ partitionIndex, committedOffset, metadata, errorCode }) => {
        throwIfRefused(errorCode);
        const offset = String(committedOffset);
        return { partition: partitionIndex, offset, metadata: metadata || null };
      })
      .sort((a, b) => a.partition - b.partition),
  }));
}

/** With the present offsets in place of "begin" and "end". */
async function resolved(
  calls: AdminCalls,
  topic: string,
  partitions: readonly FetchOffsetsPartition[],
): Promise<FetchOffsetsPartition[]> {
  const all = await fetchTopicOffsets(calls, topic);
  const bounds = new Map(all.map((one) => [one.partition, one]));
  return partitions.map((one) => {
    const bound = bounds.get(one.partition);
    const special = Number(one.offset);
    if (special === OFFSET_TIMES.earliest) return { ...one, offset: bound?.low ?? one.offset };
    if (special === OFFSET_TIMES.latest) return { ...one, offset: bound?.high ?? one.offset };
    return one;
  });
}

/** Commits "begin" or "end": consumers look for the offset when they start. */
export async function resetOffsets(
  calls: AdminCalls,
  { groupId, topic, earliest = false }: AdminOptions<"resetOffsets">,
): Promise<void> {
  checkPlace(groupId, topic);
  const ask = async (cluster: Cluster) => (await cluster.topic(topic)).partitions;
  const found = await calls.call("find partitions", ask, isPassing);
  const offset = String(earliest ? OFFSET_TIMES.earliest : OFFSET_TIMES.latest);
  const partitions = found.map(({ partition }) => ({ partition, offset }));
  await setOffsets(calls, { groupId, topic, partitions });
}

export async function setOffsets(
  calls: AdminCalls,
  { groupId, topic, partitions }: AdminOptions<"setOffsets">,
): Promise<void> {
  checkPlace(groupId, topic);
  check(partitions?.length, "Invalid partitions");
  const offsets = partitions.map(({ partition, offset }) => ({
    topic,
    partition: Number(partition),
    offset: soughtOffset({ topic, partition, offset }),
  }));
  await calls.call(
    "set offsets",
    async (cluster) => {
      const { state } = await describeGroup(cluster, groupId);
      const isAtRest = state === "Empty" || state === "Dead";
      const wanted = "The consumer group must have no running instances";
      check(isAtRest, `${wanted}, current state: ${state}`);
      const outcomes = await commitOffsets(new Coordinator(cluster, groupId), offsets);
      for (const outcome of outcomes.values()) if (outcome instanceof BrokerRefused) throw outcome;
    },
    isPassing,
  );
}

function checkPlace(groupId: unknown, topic: unknown): void {
  check(groupId, `Invalid groupId ${groupId}`);
  check(topic, `Invalid topic ${topic}`);
}
