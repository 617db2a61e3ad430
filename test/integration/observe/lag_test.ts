// Lag in seconds, and `top` on a broker that has only Kafka's APIs.

import { randomBytes } from "node:crypto";
import { GroupLagMeter } from "@odradek/operations/groups/lag_meter";
import { type TopSample, TopSampler } from "@odradek/operations/top/sample";
import { startBroker } from "@odradek/testing";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { textOf } from "../../harness/commands.ts";
import { NumberedLoad } from "../../harness/load.ts";

const test = suite("lag in seconds");

const HOUR_MS = 3_600_000;

/** By group: the lag in records, and in whole hours. */
async function lagsOf(meter: GroupLagMeter): Promise<Record<string, unknown>> {
  const groups = await meter.read();
  assert.ok(groups.every(({ isComplete }) => isComplete));
  return Object.fromEntries(
    groups.map((one) => [one.groupId, [one.lag, Math.round((one.lagSeconds ?? NaN) / 3600)]]),
  );
}

test("the lag is the age of the record at the committed offset", async () => {
  const topics = ["plain", "gzip", { name: "large", partitions: 3 }, "deleted", "txn"];
  await using broker = await startBroker({ topics });
  await using kafka = broker.connect();
  const [plain, gzip] = [kafka.producer(), kafka.producer({ compression: "gzip" })];
  const commit = (groupId: string, topic: string, offsets: number[]) => {
    const all = offsets.map((offset, partition) => ({ topic, partition, offset }));
    return kafka.admin.alterGroupOffsets(groupId, all);
  };
  const aged = (hours: number) => ({ value: "x", timestamp: Date.now() - hours * HOUR_MS });
  await Promise.all([
    ...[9, 7, 5].flatMap((hours) => [
      plain.send({ topic: "plain", ...aged(hours) }),
      plain.send({ topic: "deleted", ...aged(hours) }),
      gzip.send({ topic: "gzip", ...aged(hours) }),
    ]),
    ...[0, 1, 2].map((partition) =>
      plain.send({ topic: "large", partition, ...aged(partition), value: randomBytes(300_000) }),
    ),
  ]);
  await kafka.admin.deleteRecords([{ topic: "deleted", partition: 0, offset: 2 }]);
  const transactional = kafka.producer({ transactionalId: "x" });
  await transactional.transaction(({ send }) => send({ topic: "txn", ...aged(4) }));
  // The committed record is readable once its marker is written.
  await broker.records("txn", { count: 1 });
  await commit("first", "plain", [0]);
  await commit("middle", "plain", [1]);
  await commit("done", "plain", [3]);
  await commit("compressed", "gzip", [1]);
  await commit("large", "large", [0, 0, 0]);
  await commit("expired", "deleted", [0]);
  await commit("marker", "txn", [1]);
  const meter = new GroupLagMeter(kafka);
  const expected = {
    first: [3, 9],
    middle: [2, 7],
    done: [0, 0],
    compressed: [2, 7],
    large: [3, 2],
    expired: [1, 5],
    marker: [0, 0],
  };
  assert.equal(await lagsOf(meter), expected);
  await transactional.transaction(({ send }) => send({ topic: "txn", ...aged(3) }));
  await broker.records("txn", { count: 2 });
  await commit("first", "plain", [2]);
  assert.equal(await lagsOf(meter), { ...expected, first: [1, 5], marker: [3, 3] });
});

test("without the broker's counters, top derives rates from offsets and log sizes", async () => {
  await using broker = await startBroker({ topics: [{ name: "t", partitions: 2 }] });
  const load = new NumberedLoad(broker.address, {
    topic: "t",
    partitions: 1,
    recordsPerSecond: 200,
  });
  await broker.records("t", { count: 1 });
  const flags = ["--json", "--interval", "0.3", "--bootstrap-server", broker.address];
  const sample = JSON.parse(await textOf("top", ...flags).finally(() => load.stop())) as TopSample;
  const [busy, idle] = sample.partitions;
  assert.equal([busy?.partition, busy?.share, busy?.bytesOutRate], [0, 1, null]);
  const recordBytes = (busy?.bytesInRate ?? 0) / (busy?.recordsInRate ?? 0);
  assert.ok(recordBytes > 800 && recordBytes < 1300, `${recordBytes}`);
  assert.equal([idle?.recordsInRate, idle?.bytesInRate, idle?.bytesOutRate], [0, 0, null]);
  assert.equal([sample.brokers[0]?.source, sample.clients], ["offsets", []]);
  assert.match(sample.notes.join(), "need Odradek's counters");
});

test("top shows what a user may describe, and names the missing permissions", async () => {
  await using broker = await startBroker({
    topics: ["open", "secret"],
    sasl: { users: { admin: "a", alice: "b" } },
    config: {
      "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "super.users": "User:ANONYMOUS;User:admin",
    },
  });
  await using kafka = broker.connect();
  const acl = { principal: "User:alice", operation: "describe", permission: "allow" } as const;
  await kafka.admin.createAcls([
    { ...acl, resourceType: "topic", resourceName: "open" },
    { ...acl, resourceType: "group", resourceName: "g" },
  ]);
  await kafka.producer().send({ topic: "open", value: "x" });
  await kafka.admin.alterGroupOffsets("g", [{ topic: "open", partition: 0, offset: 0 }]);
  const sasl = { mechanism: "PLAIN", username: "alice", password: "b" } as const;
  await using alice = broker.connect({ sasl });
  using sampler = new TopSampler(alice);
  const { signal } = new AbortController();
  const sample = await sampler.sample({ windowMs: 100, withGroups: true, signal });
  const rates = { recordsInRate: 0, bytesInRate: null, bytesOutRate: null };
  assert.equal(sample.topics, [{ topic: "open", partitions: 1, ...rates }]);
  assert.match(sample.notes.join(), "need Describe and DescribeConfigs on the cluster");
  const [group] = sample.groups ?? [];
  assert.equal([group?.lag, group?.lagSeconds, group?.isComplete], [1, null, false]);
});

test.run();
