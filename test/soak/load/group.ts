// A long-lived consumer group whose members are replaced one by one while records arrive.

import { type NewTopic, OFFSET_TIMES, unwrap } from "@odradek/client";
import { setTimeout as sleep } from "node:timers/promises";
import { startKeyedLoad } from "../../chaos/connection.ts";
import { connectClient } from "../connection.ts";
import { GroupMember } from "../../chaos/group_member.ts";
import type { Soak } from "../soak.ts";

const PARTITIONS = 6;
const MEMBERS = 2;
const REPLACE_MS = 20_000;
const RECORDS_PER_SECOND = 10;
const DRAIN_MS_MAX = 60_000;

export const GROUP_TOPIC: NewTopic = { name: "steady", partitions: PARTITIONS };

export async function runGroup(soak: Soak): Promise<void> {
  const { addresses, history, timeline } = soak;
  const shared = { addresses, history, timeline, topic: GROUP_TOPIC.name };
  const rate = { recordsPerSecond: RECORDS_PER_SECOND };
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
