// A long-lived consumer group whose members are replaced one by one while records arrive.

import { type Cluster, type NewTopic, OFFSET_TIMES, text, topic, unwrap } from "@odradek/client";
import { setTimeout as sleep } from "node:timers/promises";
import { startKeyedLoad } from "../../chaos/connection.ts";
import { APPLICATION_USER, connectClient, credentialsOf } from "../connection.ts";
import { GroupMember } from "../../chaos/group_member.ts";
import type { Checkpoint, Soak } from "../soak.ts";

const PARTITIONS = 6;
const MEMBERS = 2;
const REPLACE_MS = 20_000;
const RECORDS_PER_SECOND = 10;
const DRAIN_MS_MAX = 60_000;

export const GROUP_TOPIC: NewTopic = { name: "steady", partitions: PARTITIONS };

export async function runGroup(soak: Soak): Promise<void> {
  const { addresses, tlsAddresses = addresses, history, timeline } = soak;
  // With `--tls` alone this load stays on plaintext, to cover both.
  const access = soak.hasAllFeatures
    ? { addresses: tlsAddresses, connection: credentialsOf(APPLICATION_USER) }
    : { addresses };
  const shared = { ...access, history, timeline, topic: GROUP_TOPIC.name };
  const rate = { recordsPerSecond: RECORDS_PER_SECOND / soak.slowdown };
  soak.checkpointers.push(() => checkpoint(soak));
  const producer = startKeyedLoad({ ...shared, ...rate, name: "steady" });
  const members: GroupMember[] = [];
  /** By partition. */
  const readUpTo = Array<number>(PARTITIONS).fill(0);
  const collect = (member: GroupMember): void =>
    member.readUpTo.forEach((offset, p) => (readUpTo[p] = Math.max(readUpTo[p] ?? 0, offset)));
  let joined = 0;
  const join = (): void => {
    const member = new GroupMember({ ...shared, name: `member${++joined}`, group: "steady" });
    members.push(member);
    member.start();
  };
  while (members.length < MEMBERS) join();
  await soak.repeat("group", REPLACE_MS, async () => {
    const oldest = members.shift() as GroupMember;
    join();
    await oldest.stop();
    collect(oldest);
  });
  await producer.stop();
  const ends = await endOffsets(soak);
  // What is still unread after that is reported by the history checker.
  for (const untilMs = soak.elapsedMs + DRAIN_MS_MAX; soak.elapsedMs < untilMs; await sleep(200)) {
    members.forEach(collect);
    if (ends.every((end, partition) => (readUpTo[partition] ?? 0) >= end)) break;
  }
  await Promise.all(members.map((member) => member.stop()));
}

async function endOffsets(soak: Soak): Promise<number[]> {
  await using cluster = connectClient(soak);
  const queries = Array.from({ length: PARTITIONS }, (_, partition) => {
    return { topic: GROUP_TOPIC.name, partition, timestamp: OFFSET_TIMES.latest };
  });
  const offsets = await cluster.admin.listOffsets(queries);
  return queries.map((query) => unwrap(offsets.get(query)).offset);
}

async function checkpoint(soak: Soak): Promise<Checkpoint> {
  await using cluster = connectClient(soak);
  const { acknowledgedCount } = soak.timeline;
  const [records, before] = [await readRecords(cluster), await committedOffsets(cluster)];
  const { name } = GROUP_TOPIC;
  if (records.size < acknowledgedCount) {
    throw new Error(`${name} has ${records.size} of ${acknowledgedCount} acknowledged records`);
  }
  if (before.size === 0) throw new Error(`Group ${name} has committed no offset`);
  return async (copy) => {
    const missing = [...records.difference(await readRecords(copy))];
    if (missing.length > 0) {
      throw new Error(`${name} lacks ${missing.length} records, first: ${missing[0]}`);
    }
    await using source = connectClient(soak);
    const [copied, now] = [await committedOffsets(copy), await committedOffsets(source)];
    for (const [partition, min] of before) {
      const [offset = -1, max = -1] = [copied.get(partition), now.get(partition)];
      if (offset >= min && offset <= max) continue;
      throw new Error(`The group is at ${offset} in ${name}-${partition}, not at ${min} to ${max}`);
    }
    return records.size;
  };
}

async function readRecords(cluster: Cluster): Promise<Set<string>> {
  const records = new Set<string>();
  const options = { until: "end", signal: AbortSignal.timeout(DRAIN_MS_MAX) } as const;
  for await (const batch of cluster.read(topic(GROUP_TOPIC.name, { value: text }), options)) {
    for (const { offset, value } of batch) {
      records.add(`${value?.trimEnd()} at offset ${offset} of partition ${batch.partition}`);
    }
  }
  options.signal.throwIfAborted();
  return records;
}

/** By partition. */
export async function committedOffsets({ admin }: Cluster): Promise<Map<number, number>> {
  const offsets = await admin.listGroupOffsets(GROUP_TOPIC.name);
  return new Map(offsets.map(({ partition, offset }) => [partition, offset]));
}
