// What a single broker reports about share groups, and what its logs contain.

import type { TopicPartition } from "@odradek/base";
import { type Cluster, OFFSET_TIMES, unwrap } from "@odradek/client";
import { DescribeShareGroupOffsets } from "@odradek/protocol/messages/describe_share_group_offsets";
import { ReadShareGroupState } from "@odradek/protocol/messages/read_share_group_state";
import { ShareGroupDescribe } from "@odradek/protocol/messages/share_group_describe";
import { decodeShareRecord } from "@odradek/protocol/schemas/share/mod";
import { until } from "../../harness/wait.ts";
import { fetchLog, recordsOf, type SeenRecord } from "../../harness/wire/partition_log.ts";

const STATE_TOPIC = "__share_group_state";

/** A group's members and epochs, and the lag and stored state of its partitions, as plain JSON. */
export function describeShareGroup(cluster: Cluster, groupId: string): Promise<unknown> {
  return whenLoaded(groupId, () => cluster.persist(() => describeOnce(cluster, groupId)));
}

/** Only the members and epochs. It does not race with a fetch that stores a new leader epoch. */
export function describeMembership(cluster: Cluster, groupId: string): Promise<unknown> {
  return whenLoaded(groupId, () => cluster.persist(() => membershipOnce(cluster, groupId)));
}

async function whenLoaded(groupId: string, describe: () => Promise<unknown>): Promise<unknown> {
  let text = "";
  await until(`the coordinators of ${groupId}`, async () => {
    const description = await describe();
    text = JSON.stringify(description, (_, value) =>
      typeof value === "bigint" ? Number(value) : value,
    );
    return !/"errorCode":1[456]\b/.test(text);
  });
  if (/"errorCode":[^0]/.test(text)) throw new Error(`Cannot describe ${groupId}: ${text}`);
  return JSON.parse(text, (key, value: unknown) => {
    if (key === "errorMessage") return undefined;
    // The defaults of Odradek's tagged fields, which are not on the wire.
    if (/^(version|acquiredRecords|firstWaitingOffset|finishedOffsets)$/.test(key) && value === -1)
      return undefined;
    // The brokers list partitions in different orders.
    const isUnordered = Array.isArray(value) && key !== "stateBatches";
    return isUnordered
      ? value.toSorted((a, b) => JSON.stringify(a).localeCompare(JSON.stringify(b)))
      : value;
  });
}

async function membershipOnce(cluster: Cluster, groupId: string): Promise<unknown> {
  const describe = { groupIds: [groupId], includeAuthorizedOperations: false };
  return (await cluster.ask("any", ShareGroupDescribe, describe)).groups[0];
}

async function describeOnce(cluster: Cluster, groupId: string): Promise<unknown> {
  const group = await membershipOnce(cluster, groupId);
  const list = { groups: [{ groupId, topics: null }] };
  const [offsets] = (await cluster.ask("any", DescribeShareGroupOffsets, list)).groups;
  // With the stored leader epoch, a read changes nothing.
  const topics = (offsets?.topics ?? []).map(({ topicId, partitions }) => ({
    topicId,
    partitions: partitions.map((one) => ({
      partition: one.partitionIndex,
      leaderEpoch: one.leaderEpoch,
    })),
  }));
  if (
    /"errorCode":[^0]/.test(
      JSON.stringify(offsets, (_, one) => (typeof one === "bigint" ? 0 : one)),
    )
  ) {
    return offsets;
  }
  const { results: states } = await cluster.ask("any", ReadShareGroupState, { groupId, topics });
  return { group, offsets, states };
}

/** Each as `PARTITION:OFFSET is VALUE after DELIVERY_COUNT`. */
export async function deadLettersOf(cluster: Cluster, topic: string): Promise<string[]> {
  const { records } = await readPartition(cluster, { topic, partition: 0 });
  const textOf = (bytes: Uint8Array | null | undefined): string =>
    Buffer.from(bytes ?? []).toString();
  return records.map(({ headers, value }) => {
    const [, partition, offset, , count] = headers.map((header) => textOf(header.value));
    return `${partition}:${offset} is ${textOf(value)} after ${count}`;
  });
}

export interface StateLogSummary {
  pruned: number;
  snapshots: number;
  updates: number;
  tombstones: number;
}

/** Counts the records of `__share_group_state`. */
export async function summarizeStateLog(cluster: Cluster): Promise<StateLogSummary> {
  const summary = { pruned: 0, snapshots: 0, updates: 0, tombstones: 0 };
  for (const partition of (await cluster.topic(STATE_TOPIC)).partitions.keys()) {
    const { from, records } = await readPartition(cluster, { topic: STATE_TOPIC, partition });
    summary.pruned += from;
    for (const { key, value } of records) {
      const type = key && decodeShareRecord({ key, value })?.type;
      if (value === null) summary.tombstones++;
      else summary[type === "ShareSnapshot" ? "snapshots" : "updates"]++;
    }
  }
  return summary;
}

async function readPartition(
  cluster: Cluster,
  partition: TopicPartition,
): Promise<{ readonly from: number; readonly records: SeenRecord[] }> {
  const offsetAt = async (timestamp: number): Promise<number> => {
    const query = { ...partition, timestamp };
    return unwrap((await cluster.admin.listOffsets([query])).get(query)).offset;
  };
  for (;;) {
    const [from, to] = [await offsetAt(OFFSET_TIMES.earliest), await offsetAt(OFFSET_TIMES.latest)];
    try {
      const request = {
        ...partition,
        from,
        to,
        isolationLevel: "read_uncommitted",
      } as const;
      const log = await cluster.persist(() => fetchLog(cluster, request));
      return { from, records: recordsOf(log, from) };
    } catch (error) {
      // Otherwise the log was pruned meanwhile.
      if ((await offsetAt(OFFSET_TIMES.earliest)) === from) throw error;
    }
  }
}
