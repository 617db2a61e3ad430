// Restores handwritten logs into a simulated cluster, with interruptions and elections.
// Runs in test:full, for about 10 s.

import { loadCopyAppends } from "@odradek/broker/features/restore/load";
import { Consumer, unwrap } from "@odradek/client";
import { RESOURCE_TYPES } from "@odradek/client/admin/configs";
import { loadCopyDecisions } from "@odradek/controller/requests/copies";
import { buildMarker } from "@odradek/log/producers/markers";
import { textBatch } from "@odradek/log/testing/batches";
import { applyRecord, EMPTY_IMAGE } from "@odradek/metadata";
import { CONFIG_SOURCES } from "@odradek/metadata/configs/describe";
import { collectFacts } from "@odradek/operations/diagnosis/live";
import { doctorHops } from "@odradek/operations/doctor/hops";
import { rulesOf } from "@odradek/operations/health/rules";
import { executeRestore } from "@odradek/operations/restore/execute";
import { readIntents } from "@odradek/operations/intent";
import { planRestore } from "@odradek/operations/restore/plan";
import type { RestoreRequest } from "@odradek/operations/restore/source";
import { errorName } from "@odradek/protocol/errors";
import { Fetch } from "@odradek/protocol/messages/fetch";
import { InitProducerId } from "@odradek/protocol/messages/init_producer_id";
import { ListOffsets } from "@odradek/protocol/messages/list_offsets";
import { AppendCopy } from "@odradek/protocol/messages/odradek/copies";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { CONTROLLER } from "../scenarios/scripted_cluster.ts";
import { PARTITION, TieredCluster, TOPIC } from "../tiered/tiered_cluster.ts";
import { batchAt, MemorySource, placed } from "./memory_source.ts";

await loadCopyAppends();
await loadCopyDecisions();

const test = suite("restore");
const range = (from: number, to: number) => Array.from({ length: to - from }, (_, i) => from + i);
const logOf = (offsets: readonly number[]) => ({ batches: offsets.map((one) => batchAt(one)) });
const SMALL_SEGMENTS = ["internal.segment.bytes", "500"] as const;

class Target extends TieredCluster {
  readonly context = {
    cluster: this.connect("restore"),
    signal: new AbortController().signal,
    report: () => undefined,
  };

  static async empty(brokers: 1 | 3 = 1, overrides = {}): Promise<Target> {
    const settings = {
      "log.retention.check.interval.ms": 500,
      "log.initial.task.delay.ms": 500,
      "offsets.topic.replication.factor": brokers,
      "share.coordinator.state.topic.num.partitions": 1,
      ...overrides,
    };
    const target = new Target({ brokers, settings });
    for (const id of [CONTROLLER, ...target.brokers]) await target.start(id);
    return target;
  }

  restore(request: RestoreRequest) {
    return this.run(executeRestore(this.context, request));
  }

  failure(request: RestoreRequest): Promise<string> {
    return this.run(executeRestore(this.context, request).then(() => "no failure", String));
  }

  /** Appends a record, and returns the offsets of the committed records before it. */
  async offsets(): Promise<number[]> {
    const { cluster } = this.context;
    await this.run(cluster.producer().send({ topic: TOPIC, value: "new" }));
    const consumer = new Consumer(cluster, { isolationLevel: "read_committed" });
    const start = { ...PARTITION, offset: this.leader.log.logStartOffset };
    const offsets: number[] = [];
    const read = async (): Promise<void> => {
      for await (const { offset, value } of consumer.consume(start)) {
        const text = new TextDecoder().decode(value ?? undefined);
        if (text === "new") return;
        assert.is(text, String(offset));
        offsets.push(offset);
      }
    };
    await this.run(read());
    return offsets;
  }

  async appendCopy(records: Uint8Array): Promise<string> {
    const { topicId, log } = this.leader;
    const offsets = { offset: BigInt(log.endOffset), logStartOffset: -1n };
    const body = { topicId, partition: 0, ...offsets, records };
    return errorName((await this.send(1, AppendCopy, { version: 0, body })).errorCode);
  }
}

test("replicas keep gaps, a start beyond 2^32 and an empty log across restarts", async () => {
  const target = await Target.empty(3);
  const [first, last] = [5e9, 9e9];
  const log = { ...logOf([first - 1, first, first + 5, last]), endOffset: last + 9 };
  const source = new MemorySource({
    [TOPIC]: { ...log, startOffset: first },
    drained: { batches: [], startOffset: 77, endOffset: 77 },
    unused: { batches: [] },
  });
  await target.restore({ source, replicationFactor: 3 });
  assert.is(target.leader.topicId, source.point.topics[0]?.topicId);
  for (const id of target.brokers) {
    await target.stop(id);
    await target.start(id);
    await target.elect(id);
    const logs = [TOPIC, "drained", "unused"].map((name) => target.replica(id, name)?.log);
    const extents = logs.flatMap((one) => [one?.logStartOffset, one?.endOffset]);
    assert.equal(extents, [first, last + 9, 77, 77, 0, 0]);
  }
  assert.equal(await target.offsets(), [first, first + 5, last]);
  assert.equal((await target.run(planRestore(target.context, { source }))).steps, []);
});

test("a damaged object closes only its topic, which stays unchanged until it resumes", async () => {
  const target = await Target.empty();
  const open = { producerEpoch: 0, baseSequence: 0, isTransactional: true };
  const commit = { producerId: 1, epoch: 0, coordinatorEpoch: 3, isCommit: true, timestamp: 1 };
  const batches = [
    batchAt(0, { ...open, producerId: 1 }),
    ...logOf(range(1, 20)).batches,
    placed(buildMarker(commit), 20),
    ...[21, 22].map((offset) => batchAt(offset, { ...open, producerId: offset })),
  ];
  const inherited = { "cleanup.policy": "delete", "retention.ms": "1000" };
  const source = new MemorySource({ [TOPIC]: { batches }, other: logOf([0]) }, { inherited });
  assert.match(await target.failure({ source }), /retention may at once.*--allow-expiry/);
  const request = { source, topicConfigs: new Map([SMALL_SEGMENTS]), allowExpiry: true };
  const { warnings } = await target.run(planRestore(target.context, request));
  assert.match(warnings.join(), /retention may at once delete restored records of 2 topics/);
  source.damagedOffset = 15;
  assert.match(await target.failure(request), /x\.log is damaged.* 1 incomplete topic \(tiered\)/);
  await target.pass(40_000);
  assert.is(target.replica(1, "other")?.config.isCopying, false);
  assert.equal([target.leader.log.logStartOffset, target.leader.log.endOffset], [0, 15]);
  await assertClosed(target);
  assert.match(await target.failure({ source, topic: TOPIC }), /incomplete copy of point 1/);
  await target.alter({ "retention.ms": "-1" });
  source.damagedOffset = undefined;
  source.reads.length = 0;
  const { cutTransactions } = await target.restore(request);
  assert.equal(source.reads, range(15, 23));
  const cut = [21, 22].map((id) => ({ ...PARTITION, producerId: id, firstOffset: id }));
  assert.equal(cutTransactions, cut);
  assert.equal(await target.offsets(), range(0, 20));
  assert.is(await target.appendCopy(batchAt(99).bytes), "INVALID_REQUEST");
});

async function assertClosed(target: Target): Promise<void> {
  const wanted = { partition: 0, partitionIndex: 0, timestamp: -1n, fetchOffset: 0n };
  const partitions = [{ ...wanted, partitionMaxBytes: 999 }];
  const topics = [{ name: TOPIC, topic: TOPIC, partitions }];
  const body = { replicaId: -1, maxWaitMs: 0, minBytes: 0, topics };
  const { responses } = await target.send(1, Fetch, { version: 11, body });
  const listed = await target.send(1, ListOffsets, { version: 5, body });
  for (const result of [responses[0], listed.topics[0]]) {
    assert.is(errorName(result?.partitions[0]?.errorCode ?? 0), "NOT_LEADER_OR_FOLLOWER");
  }
  assert.is(await target.deleteRecords(3), "NOT_LEADER_OR_FOLLOWER");
  const produced = await target.append(textBatch(["x"]).bytes).catch(({ actual }) => actual);
  assert.is(produced, "NOT_LEADER_OR_FOLLOWER");
}

test("a resumed restore checks the topic's actual retention, and applies overrides", async () => {
  const target = await Target.empty();
  const inherited = { "cleanup.policy": "delete", "retention.ms": "1000" };
  const source = new MemorySource({ [TOPIC]: logOf(range(0, 9)) }, { inherited });
  const keeping = { source, topicConfigs: new Map([["retention.ms", "-1"]]) };
  source.damagedOffset = 5;
  assert.match(await target.failure({ source, allowExpiry: true }), "is damaged");
  assert.match(await target.failure({ source }), /retention may at once.*--allow-expiry/);
  assert.match(await target.failure(keeping), "is damaged");
  source.damagedOffset = undefined;
  await target.restore({ source });
  await target.pass(5000);
  assert.equal(await target.offsets(), range(0, 9));
});

test("an override that keeps fewer records than the original needs consent", async () => {
  const target = await Target.empty();
  const inherited = { "cleanup.policy": "delete", "retention.ms": "-1" };
  const source = new MemorySource({ [TOPIC]: logOf([0]) }, { inherited });
  const stricter = { "retention.ms": "9999", "retention.bytes": "1", "cleanup.policy": "compact" };
  for (const config of Object.entries(stricter)) {
    const request = { source, topicConfigs: new Map([config]) };
    assert.match(await target.failure(request), /stricter than in the backup.*--allow-expiry/);
    const plan = await target.run(planRestore(target.context, { ...request, allowExpiry: true }));
    assert.equal(plan.obstacles, []);
  }
});

test("a broker with an old id gets its configs, except for those that delete records", async () => {
  const target = await Target.empty();
  const set = { "max.connections.per.ip": "777", "log.retention.ms": "1" };
  let image = EMPTY_IMAGE;
  for (const resourceName of ["1", "9"]) {
    for (const [name, value] of Object.entries(set)) {
      const resource = { resourceType: RESOURCE_TYPES.broker, resourceName };
      image = applyRecord(image, { type: "ConfigRecord", version: 0, ...resource, name, value });
    }
  }
  const source = new MemorySource({ [TOPIC]: logOf([0]) }, { image });
  const { warnings } = await target.run(planRestore(target.context, { source }));
  assert.match(warnings.join(), /Not restored: 3 configs .*log\.retention\.ms of broker 1/);
  assert.match(warnings.join(), /keeps its feature levels: .*group\.version is 1 \(was 0\)/);
  await target.restore({ source });
  await target.pass(500);
  const broker = { type: "broker", name: "1" } as const;
  const entries = unwrap((await target.run(target.admin.describeConfigs([broker]))).get(broker));
  const own = entries.filter((one) => one.source === CONFIG_SOURCES.broker);
  assert.is(own.map(({ name, value }) => `${name}=${value}`).join(), "max.connections.per.ip=777");
});

test("the unfinished operations of the old cluster are not restored", async () => {
  const target = await Target.empty();
  const image = applyRecord(EMPTY_IMAGE, {
    type: "ConfigRecord",
    version: 0,
    resourceType: RESOURCE_TYPES.broker,
    resourceName: "",
    name: "odradek.operations",
    value: "kind=decommission&target=1&run=AAAAAAAQ",
  });
  await target.restore({ source: new MemorySource({ [TOPIC]: logOf([0]) }, { image }) });
  await target.pass(500);
  assert.equal(await target.run(readIntents(target.context.cluster)), []);
});

test("AppendCopy rejects batches that would break the log", async () => {
  const target = await Target.empty();
  const source = new MemorySource({ [TOPIC]: logOf(range(0, 9)) });
  source.damagedOffset = 5;
  await target.failure({ source });
  const [late, good] = [batchAt(5), batchAt(5).bytes];
  late.setLeaderEpoch(2 ** 30);
  const marker = textBatch(["x"], { producerId: 1, isControl: true }).withUncompressed([], 1);
  const invalid = [late, batchAt(4), batchAt(2 ** 40), placed(marker, 5)].map(({ bytes }) => bytes);
  for (const records of [...invalid, good.subarray(0, -1), good.with(-1, 9), new Uint8Array(99)]) {
    assert.is(await target.appendCopy(records), "INVALID_RECORD");
  }
  assert.is(target.leader.log.endOffset, 5);
});

test("a tiered copy waits for its uploads, and survives the loss of two leaders", async () => {
  const target = await Target.empty(3);
  const source = new MemorySource({ [TOPIC]: { ...logOf(range(30, 300)), startOffset: 30 } });
  const tiering = { "remote.storage.enable": "true", "local.retention.bytes": "1" };
  const topicConfigs = new Map([SMALL_SEGMENTS, ...Object.entries(tiering)]);
  const request = { source, topicConfigs, replicationFactor: 3 };
  source.damagedOffset = 100;
  await target.failure(request);
  await target.wipe(target.leader.leaderId);
  source.damagedOffset = undefined;
  target.bucket.faults.isDown = true;
  const restoring = executeRestore(target.context, request);
  await target.pass(5000);
  assert.ok(target.leader.log.endOffset < 140);
  await target.stop(target.leader.leaderId);
  target.bucket.faults.isDown = false;
  await target.run(restoring);
  assert.equal(await target.offsets(), range(30, 300));
  assert.ok(target.leader.log.localStartOffset > 250);
  assert.equal(target.logged(/halted/), []);
});

test("a repeated seal reports a cut transaction whose marker is only in the store", async () => {
  const target = await Target.empty();
  const open = { isTransactional: true, producerId: 5, producerEpoch: 0, baseSequence: 0 };
  const source = new MemorySource({ [TOPIC]: { batches: [batchAt(0, open), batchAt(1)] } });
  const tiering = { "remote.storage.enable": "true", "local.retention.ms": "1" };
  source.damagedOffset = 1;
  await target.failure({ source, topicConfigs: new Map(Object.entries(tiering)) });
  const { topicId, log } = target.leader;
  const body = { topicId, partition: 0, offset: 1n, logStartOffset: 0n, records: null };
  const seal = async () => (await target.send(1, AppendCopy, { version: 0, body })).aborted.length;
  assert.is(await seal(), 1);
  await target.until("the marker has left the disk", () => log.localStartOffset === 2);
  assert.is(await seal(), 1);
});

test("a topic does not open if an unclean election has shortened a sealed partition", async () => {
  const target = await Target.empty();
  const source = new MemorySource({ [TOPIC]: logOf(range(0, 9)) });
  const { cluster } = target.context;
  const link = cluster.link.bind(cluster);
  const held = Promise.withResolvers<void>();
  // CompleteCopy is the first request after the appends that is not for a leader.
  cluster.link = async (to) => {
    if (to === "any" && source.reads.length > 0) await held.promise;
    return await link(to);
  };
  const topicConfigs = new Map([["unclean.leader.election.enable", "true"]]);
  const restoring = executeRestore(target.context, { source, topicConfigs });
  await target.pass(3000);
  await target.wipe(1);
  held.resolve();
  await target.run(restoring);
  assert.equal(await target.offsets(), range(0, 9));
});

test("a cluster gets clamped offsets, its schemas, and new producer ids", async () => {
  const target = await Target.empty();
  const { admin } = target;
  const body = { transactionalId: null, transactionTimeoutMs: 1000 };
  const newId = async () => (await target.send(1, InitProducerId, { version: 1, body })).producerId;
  assert.is(await newId(), 0n);
  const topics = ["_schemas", "stray"].map((name) => ({ name, replicas: [[1]] }));
  (await target.run(admin.createTopics(topics))).forEach(unwrap);
  const groups = Object.entries({ behind: 2, within: 7, ahead: 50, share: 6 }).map(
    ([id, offset]) => {
      const finished = id === "share" ? [{ firstOffset: 7, lastOffset: 20 }] : [];
      const offsets = [{ ...PARTITION, offset, leaderEpoch: 0, metadata: id, finished }];
      return { groupId: id, type: id === "share" ? id : "classic", protocolType: "", offsets };
    },
  );
  const logs = { [TOPIC]: { ...logOf(range(5, 9)), startOffset: 5 }, _schemas: logOf([0]) };
  const source = new MemorySource(logs, { groups });
  assert.match(await target.failure({ source }), /This cluster has 1 topic \(stray\)/);
  await target.run(admin.deleteTopics(["stray"]));
  await target.restore({ source });
  assert.is(await newId(), 2n ** 33n);
  assert.is(target.replica(1, "_schemas")?.log.endOffset, 1);
  for (const [id, expected] of Object.entries({
    behind: [5, -1],
    within: [7, 0],
    ahead: [9, -1],
  })) {
    const [found] = await target.run(admin.listGroupOffsets(id));
    assert.equal([found?.offset, found?.leaderEpoch, found?.metadata], [...expected, id]);
  }
  const [share] = await target.run(admin.listShareGroupOffsets("share"));
  assert.equal([share?.startOffset, share?.lag], [6, 1]);
  assert.match(await target.failure({ source, topic: "_schemas" }), /never overwrites a topic/);
});

test("an empty _schemas that the registry creates after the plan is replaced", async () => {
  const target = await Target.empty();
  const { admin } = target.context.cluster;
  const listTopics = admin.listTopics.bind(admin);
  // The plan lists the topics after it has validated its own.
  admin.listTopics = async () => {
    (await admin.createTopics([{ name: "_schemas", replicas: [[1]] }])).forEach(unwrap);
    return await listTopics();
  };
  await target.restore({ source: new MemorySource({ _schemas: logOf([0]) }) });
  assert.is(target.replica(1, "_schemas")?.log.endOffset, 1);
});

test("a producer whose id is in a restored topic does not lose its first batch", async () => {
  const target = await Target.empty();
  const producer = { producerId: 500, producerEpoch: 0, baseSequence: 0 };
  const timestamp = Math.floor(target.world.clock.now());
  const source = new MemorySource({ old: { batches: [batchAt(0, { ...producer, timestamp })] } });
  const request = { source, topic: "old", as: TOPIC };
  await target.restore(request);
  await target.pass(500);
  assert.is.not(target.leader.topicId, source.point.topics[0]?.topicId);
  assert.is(await target.append(textBatch(["1"], producer).bytes), 1);
  assert.match(await target.failure(request), /never overwrites a topic/);
  assert.equal(await target.offsets(), [0, 1]);
});

test("the plan checks the permission to commit offsets under a new name", async () => {
  const target = await Target.empty(1, {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "allow.everyone.if.no.acl.found": true,
  });
  const grant = { principal: "User:*", permission: "allow", operation: "write" } as const;
  const acl = { ...grant, resourceType: "topic", resourceName: "copy" } as const;
  (await target.run(target.admin.createAcls([acl]))).forEach(unwrap);
  await target.pass(500);
  const source = new MemorySource({ old: logOf([0, 1]) });
  const request = { source, topic: "old", as: "copy" };
  assert.match(await target.failure({ ...request, withOffsets: true }), "Read on topic copy");
  source.damagedOffset = 1;
  assert.match(await target.failure(request), "is damaged");
  source.damagedOffset = undefined;
  const topicConfigs = new Map([SMALL_SEGMENTS]);
  assert.match(await target.failure({ ...request, topicConfigs }), "needs AlterConfigs");
  await target.restore(request);
});

test("doctor reports a topic until its restore is complete", async () => {
  const target = await Target.empty();
  const { cluster } = target.context;
  const source = new MemorySource({ [TOPIC]: logOf(range(0, 9)), other: logOf([0]) });
  source.damagedOffset = 5;
  await target.failure({ source });
  const faults = async () => {
    await target.pass(500);
    const facts = await target.run(collectFacts(cluster));
    return doctorHops(facts, rulesOf("state")).flatMap(({ fault }) => fault ?? []);
  };
  assert.match((await faults()).join(), /1 topic \(tiered\).* point 1 of cluster source/);
  source.damagedOffset = undefined;
  await target.restore({ source });
  assert.equal(await faults(), []);
});

test.run();
