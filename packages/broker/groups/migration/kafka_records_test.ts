// The records of an upgrade and a downgrade, compared with those that Kafka 4.4 wrote for the last
// two cases of `test/compatibility/scenarios/groups/consumer_group_migration.scn`.

import { readFileSync } from "node:fs";
import { uuidFromBytes } from "@odradek/base";
import { decodeGroupRecord, type GroupRecord } from "@odradek/protocol/schemas/group/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { GroupBench } from "../../testing/group_bench.ts";
import { heartbeatCommand, JOIN } from "../../testing/groups/consumer_bench.ts";
import { kafkaReplayProblem, loadedFrom } from "../../testing/groups/kafka_replay.ts";
import { clusterImage } from "../../testing/images.ts";
import { encodeGroupRecord } from "../records.ts";
import { groupOf } from "../state.ts";

const test = suite("Kafka's records of a migration");

interface Recorded {
  readonly type: string;
  readonly key: string;
  readonly value: string | null;
}

const FILE = new URL("../../testing/groups/kafka_records.json", import.meta.url);
const [CLASSIC, ...WRITTEN] = JSON.parse(readFileSync(FILE, "utf8")) as [Recorded, ...Recorded[]];

// The values that were random in the recorded run.
const groupId = "static-migration-fcgpxd";
const TOPIC_ID = uuidFromBytes(Uint8Array.fromHex("367a2e7425a140509407a3f91f06b614"));
const LAST_MEMBER_ID = "qfpmT0deT2i6SY6PjZsiqQ";
const DOWNGRADED_MS = 0x1a2b0b95b3c;

function decoded({ key, value }: Recorded): GroupRecord {
  const bytes = value === null ? null : Uint8Array.fromHex(value);
  return decodeGroupRecord({ key: Uint8Array.fromHex(key), value: bytes }) as GroupRecord;
}

test("a static member that changes protocol twice produces the same bytes", () => {
  const bench = new GroupBench({}, loadedFrom([decoded(CLASSIC)]));
  const [old] = groupOf(bench.state, "classic", groupId)?.members.values() ?? [];
  const topic = { name: "cg-migration", id: TOPIC_ID, partitions: [{}, {}] };
  bench.image = clusterImage({ topics: [topic] });
  bench.nowMs = DOWNGRADED_MS;
  const client = { clientId: "compare", clientHost: "/127.0.0.1" };
  const ids = { groupId, instanceId: "one" };
  const joining = { ...JOIN, rebalanceTimeoutMs: 30_000, subscribedTopicNames: [topic.name] };
  bench.ask({ ...heartbeatCommand("a", 0, { ...joining, ...ids }), ...client });
  bench.ask({ ...heartbeatCommand("a", -2, ids), ...client });
  const join = bench.joinCommand({ instanceId: "one", sessionMs: 30_000, rebalanceMs: 30_000 });
  const request = { ...join.request, groupId, protocols: [...(old?.protocols ?? [])] };
  bench.ask({ ...join, ...client, uuid: LAST_MEMBER_ID, request });
  const written = bench.log.map((record): Recorded => {
    const { key, value } = encodeGroupRecord(record);
    return { type: record.type, key: key.toHex(), value: value?.toHex() ?? null };
  });
  assert.equal(written, WRITTEN);
});

test("Kafka's consumer group keeps its offsets, and a classic member joins it", () => {
  // Up to here, member "a" has joined with the consumer protocol and owns both partitions.
  const log = [CLASSIC, ...WRITTEN.slice(0, 14)].map(decoded);
  const protocols = [
    ...(groupOf(loadedFrom(log.slice(0, 1)), "classic", groupId)?.members.values() ?? []),
  ].flatMap((member) => member.protocols);
  const value = { offset: 5n, leaderEpoch: -1, metadata: "", commitTimestamp: 0n };
  const key = { group: groupId, topic: "cg-migration", partition: 0 };
  log.push({ type: "OffsetCommit", key, version: 4, value } as GroupRecord);
  const bench = new GroupBench({}, loadedFrom(log));
  bench.image = clusterImage({ topics: [{ name: key.topic, id: TOPIC_ID, partitions: [{}, {}] }] });
  bench.nowMs = DOWNGRADED_MS;
  bench.ask({ type: "expire", groupId });
  assert.equal([bench.log, bench.state.offsets.has(groupId)], [[], true]);

  const join = bench.joinCommand({ instanceId: "two" });
  const answer = bench.answer({ ...join, request: { ...join.request, groupId, protocols } });
  assert.is(answer?.error, "NONE");
  assert.is(groupOf(bench.state, "consumer", groupId)?.members.size, 2);
  assert.is(kafkaReplayProblem([...log, ...bench.log]), undefined);
});

test.run();
