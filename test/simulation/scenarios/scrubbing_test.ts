// The scrubber in a cluster: damage is found, and repaired without losing a record.
// Runs in test:full.

import type { Replica } from "@odradek/broker/replica/replica";
import { Admin, Producer, topic as typedTopic, unwrap } from "@odradek/client";
import type { ClosedSegment } from "@odradek/log";
import { LAP_MS } from "@odradek/log/journal/journal";
import { type SegmentSuffix, segmentFileName } from "@odradek/log/segments/parts";
import type { FileNode } from "@odradek/log/testing/simulated_file";
import { errorName } from "@odradek/protocol/errors";
import { Fetch } from "@odradek/protocol/messages/fetch";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { BROKERS, CONTROLLER, ScriptedCluster } from "./scripted_cluster.ts";

const test = suite("scrubbing");

const TOPIC = "t";
const RECORDS = 60;

/** A topic with several closed segments on each replica, led by broker 1. */
async function filled({ replicas = [1, 2, 3], configs = {}, intervalMs = 4000 } = {}) {
  const nodes = new ScriptedCluster(1, { "odradek.scrub.interval.ms": intervalMs });
  for (const id of [CONTROLLER, ...BROKERS]) await nodes.start(id);
  const cluster = nodes.connect("client");
  const all = { "segment.index.bytes": "60", "index.interval.bytes": "100", ...configs };
  const topic = { name: TOPIC, replicas: [replicas], configs: all };
  unwrap((await nodes.within(new Admin(cluster).createTopics([topic])))?.get(topic));
  const producer = new Producer(cluster);
  let sent = 0;
  const send = async () => {
    const record = { topic: TOPIC, key: `key ${sent}`, value: `value ${sent}` };
    assert.is((await nodes.within(producer.send(record)))?.offset, sent++);
    await nodes.world.runUntil(nodes.world.clock.monotonic() + 10);
  };
  while (sent < RECORDS) await send();
  const replica = (id: number) => nodes.replica(id, TOPIC) as Replica;
  await nodes.until("all are synced", () =>
    replicas.every((id) => replica(id).log.recoveryPoint > 30),
  );
  const pathOf = (id: number, segment: number, suffix: SegmentSuffix = "log") =>
    `/data/t-0/${segmentFileName(replica(id).log.segments[segment]?.baseOffset ?? 0, suffix)}`;
  const contentOf = (id: number, path: string) => {
    const file = nodes.machine(id).disk.tree.find(path) as FileNode;
    return file.content.subarray(0, file.size);
  };
  const bytesOf = (id: number) =>
    Buffer.concat(replica(id).log.segments.map((_, i) => contentOf(id, pathOf(id, i))));
  const original = bytesOf(1);
  const repairs = () => nodes.details.filter((line) => line.startsWith("Repaired segment"));
  return {
    nodes,
    replica,
    pathOf,
    bytesOf,
    original,
    send,
    repairs,
    async setRate(bytesPerSecond: number) {
      const set = { "odradek.scrub.bytes.per.second": String(bytesPerSecond) };
      const change = { type: "broker", name: "", set } as const;
      unwrap((await nodes.within(new Admin(cluster).alterConfigs([change])))?.get(change));
    },
    logged: (pattern: RegExp) => nodes.lines.some((line) => pattern.test(line)),
    flip(id: number, path: string, position = 70) {
      const bytes = contentOf(id, path);
      bytes[position] = (bytes[position] ?? 0) ^ 4;
    },
    async healed(count: number) {
      await nodes.until(`${count} repairs`, () => repairs().length >= count, 120_000);
      const isBack = (id: number) =>
        !replica(id).isGone && replica(id).inSyncCount === replicas.length;
      await nodes.until("all are in sync", () => replicas.every(isBack));
      for (const id of replicas) assert.ok(bytesOf(id).equals(original), `broker ${id}`);
      await send();
    },
  };
}

for (const [role, id] of [
  ["leader", 1],
  ["follower", 2],
] as const) {
  test(`a ${role} with a flipped bit leaves the ISR, is patched and rejoins`, async () => {
    const { nodes, replica, pathOf, flip, healed, repairs, logged } = await filled();
    flip(id, pathOf(id, 1));
    await nodes.until(
      "it has left",
      () => replica(3).inSyncCount === 2 && replica(3).leaderId !== id,
    );
    await healed(1);
    assert.ok(logged(/Segment .* of t-0 is damaged: invalid batches at byte 0/));
    assert.match(repairs().join(), /replaced 1 batch/);
  });
}

test("replicas that are all damaged, each elsewhere, repair each other", async () => {
  const { pathOf, flip, healed } = await filled({ configs: { "min.insync.replicas": "2" } });
  for (const id of BROKERS) flip(id, pathOf(id, id));
  await healed(3);
});

test("an unreadable segment is replaced by replication", async () => {
  const { nodes, pathOf, healed, repairs } = await filled();
  const heal = nodes.machine(2).disk.faults.fail(pathOf(2, 2), ["read"]);
  await nodes.until("it is truncated", () => repairs().length > 0);
  heal();
  await healed(1);
  assert.match(repairs().join(), /truncated to offset [1-9]/);
});

test("a compacted replica whose batch cannot be identified is copied in full", async () => {
  const configs = { "cleanup.policy": "compact", "min.compaction.lag.ms": "86400000" };
  const { pathOf, flip, healed, repairs } = await filled({ configs });
  flip(2, pathOf(2, 2), 18);
  await healed(1);
  assert.match(repairs().join(), /truncated to offset 0/);
});

test("nothing is truncated while the leader's copy is damaged too", async () => {
  const { nodes, pathOf, flip, bytesOf, replica, logged } = await filled({ replicas: [1, 2] });
  // An idle journal is removed. Otherwise its replay would repair both copies.
  await nodes.world.runUntil(nodes.world.clock.monotonic() + 3 * LAP_MS);
  flip(1, pathOf(1, 0));
  flip(2, pathOf(2, 0));
  const before = [bytesOf(1), bytesOf(2)];
  // A restart empties the caches, from which the leader could still serve the intact batch.
  for (const id of [1, 2]) nodes.machine(id).crash("kill");
  await nodes.until("a repair fails", () => logged(/Cannot repair .* leader's copy is damaged/));
  await nodes.until("both are back", () =>
    [1, 2].every((id) => !replica(id).isGone && replica(id).inSyncCount === 2),
  );
  assert.equal([bytesOf(1), bytesOf(2)], before);
});

test("a repair that waits for the leader does not delay the deletion of its topic", async () => {
  const { nodes, replica, pathOf, flip } = await filled();
  const { log } = replica(1);
  const read = log.read.bind(log);
  let isWaiting = false;
  log.read = (request) => {
    if (request.offset >= 30) return read(request);
    isWaiting = true;
    return new Promise(() => undefined);
  };
  flip(2, pathOf(2, 1));
  await nodes.until("the repair waits", () => isWaiting);
  await nodes.within(new Admin(nodes.connect("admin")).deleteTopics([TOPIC]));
  await nodes.until("it is deleted", () => nodes.replica(2, TOPIC) === undefined, 2000);
});

test("an unexpected error of a verification does not end the broker", async () => {
  const { nodes, replica, send, logged } = await filled({ replicas: [1] });
  const segment = replica(1).log.closedSegment(0) as ClosedSegment;
  segment.verify = () => Promise.reject(new Error("The worker thread has exited"));
  replica(1).log.closedSegment = () => segment;
  await nodes.until("it is logged", () => logged(/Cannot verify segment .* thread has exited/));
  await send();
});

test("the last copy is reported and keeps serving; its index is rebuilt", async () => {
  const { nodes, pathOf, flip, bytesOf, send, repairs, logged } = await filled({ replicas: [1] });
  flip(1, pathOf(1, 1));
  flip(1, pathOf(1, 2, "index"), 7);
  const before = bytesOf(1);
  await nodes.until("it is reported", () => logged(/Cannot repair .* No other replica is in sync/));
  await nodes.until("the index is rebuilt", () => repairs().length > 0);
  assert.match(repairs().join(), /rebuilt its indexes/);
  await nodes.world.runUntil(nodes.world.clock.monotonic() + 20_000);
  assert.ok(bytesOf(1).equals(before));
  assert.is(repairs().length, 1);
  await send();
});

test("a raised rate also applies to the segment that is being verified", async () => {
  const { nodes, pathOf, flip, setRate, logged } = await filled({ replicas: [1] });
  await setRate(1);
  await nodes.world.runUntil(nodes.world.clock.monotonic() + 10_000);
  flip(1, pathOf(1, 1));
  await setRate(1_000_000);
  await nodes.until("it is reported", () => logged(/Segment .* is damaged/), 20_000);
});

for (const kind of ["a closed", "the active"]) {
  test(`a fetch stops at damage in ${kind} segment, and starts its repair at once`, async () => {
    const parts = await filled({ intervalMs: 604_800_000 });
    const { nodes, replica, pathOf, flip, healed, logged } = parts;
    const index = kind === "a closed" ? 1 : replica(1).log.segments.length - 1;
    const { baseOffset = 0 } = replica(1).log.segments[index] ?? {};
    flip(1, pathOf(1, index));
    replica(1).log.segments[index]?.dropCachedBytes();
    const cluster = nodes.connect("consumer");
    const fetch = async (offset: number) => {
      const partitions = [{ partition: 0, fetchOffset: BigInt(offset), partitionMaxBytes: 9999 }];
      const topics = [{ topic: TOPIC, topicId: replica(1).topicId, partitions }];
      const request = { maxWaitMs: 0, minBytes: 0, topics };
      const response = await nodes.within(cluster.ask({ node: 1 }, Fetch, request));
      return errorName(response?.responses[0]?.partitions[0]?.errorCode ?? -1);
    };
    assert.is(await fetch(baseOffset - 1), "NONE");
    assert.is(await fetch(baseOffset), "CORRUPT_MESSAGE");
    assert.ok(logged(/Fetches of t-0 fail with CORRUPT_MESSAGE: .* at byte 0 is damaged/));
    await nodes.until("the scrubber has found it", () => logged(/Segment .* is damaged/), 2000);
    await healed(1);
  });

  test(`a share group gets all records after it meets damage in ${kind} segment`, async () => {
    const { nodes, replica, pathOf, flip, healed } = await filled({ intervalMs: 604_800_000 });
    flip(1, pathOf(1, kind === "a closed" ? 1 : replica(1).log.segments.length - 1));
    const cluster = nodes.connect("worker");
    const set = { "share.auto.offset.reset": "earliest" };
    const change = { type: "group", name: "workers", set } as const;
    unwrap((await nodes.within(new Admin(cluster).alterConfigs([change])))?.get(change));
    const received = new Set<number>();
    const work = () =>
      cluster.queue("workers").run(typedTopic(TOPIC), ({ offset }) => void received.add(offset));
    assert.match(String(await nodes.within(work().catch(String))), /Cannot read t-0/);
    await healed(1);
    void work();
    await nodes.until("the group has all records", () => received.size === RECORDS + 1);
  });
}

test.run();
