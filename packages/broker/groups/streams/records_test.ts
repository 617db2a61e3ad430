// The records of streams groups against those that Kafka 4.4.0 wrote for the same requests.

import { readFileSync } from "node:fs";
import type { Uuid } from "@odradek/base";
import { decodeGroupRecord, type GroupRecord } from "@odradek/protocol/schemas/group/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { loadedFrom } from "../../testing/groups/kafka_replay.ts";
import {
  holding,
  StreamsBench,
  type StreamsFields,
  streamsTopic,
  topologyOf,
} from "../../testing/groups/streams_bench.ts";
import { clusterImage } from "../../testing/images.ts";
import { encodeGroupRecord } from "../records.ts";

const test = suite("records of streams groups");

const image = clusterImage({
  topics: Object.entries({
    "sk-zq": "tbo0tizTSq6WPuZTy3vvFQ",
    "sk-log-zq": "Zoej5YIaTAS0KsLO_tpZSg",
    "ss-zq": "K1Ev8IfHTQOr8P8heDkNAg",
  }).map(([name, id]) => ({ name, id: id as Uuid, partitions: [{}, {}, {}, {}] })),
});

function linesOf(name: string): string[] {
  const text = readFileSync(new URL(`testdata/${name}.txt`, import.meta.url), "utf8");
  return text.trim().split("\n").slice(1);
}

function parse(line: string): GroupRecord {
  const [key = "", value = ""] = line.split(" ");
  const stored = {
    key: Uint8Array.fromHex(key),
    value: value === "-" ? null : Uint8Array.fromHex(value),
  };
  return decodeGroupRecord(stored) as GroupRecord;
}

function print(record: GroupRecord): string {
  const { key, value } = encodeGroupRecord(record);
  return `${key.toHex()} ${value?.toHex() ?? "-"}`;
}

/** Sends heartbeats at the times of Kafka's assignments, and compares the bytes written. */
function compare(bench: StreamsBench, name: string, requests: readonly StreamsFields[]): void {
  const lines = linesOf(name);
  const records = lines.map(parse);
  const { groupId } = records[0]?.key as { groupId: string };
  bench.image = image;
  for (const request of requests) {
    const next = records
      .slice(bench.log.length)
      .find((record) => record.type === "StreamsGroupTargetAssignmentMetadata");
    bench.nowMs = Number(next?.value?.assignmentTimestamp);
    assert.is(bench.beat(request.memberId ?? "", { groupId, ...request }).error, "NONE");
  }
  assert.equal(bench.log, records);
  assert.equal(bench.log.map(print), lines);
}

const standbyTopology = topologyOf({
  s: { sourceTopics: ["sk-zq"], stateChangelogTopics: [streamsTopic("sk-log-zq")] },
});

test("a group with standby tasks writes Kafka's records", () => {
  const join = { memberEpoch: 0, topology: standbyTopology };
  compare(new StreamsBench({ "group.streams.num.standby.replicas": "1" }), "standbys", [
    { memberId: "a", ...join },
    { memberId: "b", ...join },
    { memberId: "a" },
    { memberId: "b" },
    { memberId: "a", ...holding([0, 1], [2, 3]) },
    { memberId: "b" },
    { memberId: "a", memberEpoch: -1 },
    { memberId: "b" },
    { memberId: "c", ...join, processId: "p-b" },
    { memberId: "b" },
    { memberId: "b", ...holding([0, 1]) },
    { memberId: "c" },
    { memberId: "b", memberEpoch: -1 },
    { memberId: "c", memberEpoch: -1 },
  ]);
});

test("a group with a static member writes Kafka's records", () => {
  const join = { memberEpoch: 0, topology: topologyOf({ s: { sourceTopics: ["ss-zq"] } }) };
  const at = (processId: string, port: number): StreamsFields => {
    return { ...join, instanceId: "one", processId, userEndpoint: { host: "a", port } };
  };
  const away = { memberEpoch: -2, instanceId: "one" };
  compare(new StreamsBench(), "static_members", [
    { memberId: "a", ...at("p", 1) },
    { memberId: "a", ...away },
    { memberId: "b", ...at("p", 2), rebalanceTimeoutMs: 20_000 },
    { memberId: "b", ...away },
    { memberId: "c", ...at("q", 2) },
    { memberId: "c", ...away },
    { memberId: "c", ...at("q", 2) },
    { memberId: "d", ...join },
    { memberId: "c" },
    { memberId: "c", ...away },
    { memberId: "d" },
    { memberId: "e", ...at("q", 2), userEndpoint: null },
    { memberId: "e", memberEpoch: -1, instanceId: "one" },
    { memberId: "d", memberEpoch: -1 },
  ]);
});

test("a group that Kafka wrote continues without a rebalance", () => {
  const bench = new StreamsBench({ "group.streams.num.standby.replicas": "1" });
  bench.image = image;
  bench.state = loadedFrom(linesOf("standbys").slice(0, 16).map(parse));
  const request = { groupId: "sk-standby-zq", memberEpoch: 3, ...holding([2, 3], [0, 1]) };
  const { error, epoch, tasks } = bench.beat("b", request);
  assert.equal([error, epoch, tasks, bench.log], ["NONE", 3, null, []]);
});

test.run();
