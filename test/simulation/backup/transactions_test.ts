// A point that is taken under transactional load restores whole transactions, with their offsets.

import { loadCopyAppends } from "@odradek/broker/features/restore/load";
import { openBackup } from "@odradek/cli/restore/backup_source";
import { type Cluster, OFFSET_TIMES, Producer, unwrap } from "@odradek/client";
import { Coordinator } from "@odradek/client/cluster/coordinator";
import { type GroupReader, READING } from "@odradek/client/groups/group_reading";
import { loadCopyDecisions } from "@odradek/controller/requests/copies";
import { createBackup } from "@odradek/operations/backup/backups";
import { executeRestore } from "@odradek/operations/restore/execute";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { fetchLog, recordsOf } from "../../harness/wire/partition_log.ts";
import { TOPIC, type TieredOptions } from "../tiered/tiered_cluster.ts";
import { BackupCluster } from "./backup_cluster.ts";

await Promise.all([loadCopyAppends(), loadCopyDecisions()]);

const test = suite("backups of transactions");

const SETTINGS = {
  "offsets.topic.num.partitions": 1,
  "transaction.state.log.num.partitions": 1,
  "log.cleaner.backoff.ms": 100,
};
const COMPACTED = { "cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0" };
/** Each transaction writes its number to both topics, and commits it as the group's offset. */
const OTHER = "other";
/** A group without members, whose offsets any producer may commit. */
const groupOf = (client: Cluster): GroupReader => ({
  [READING]: {
    coordinator: new Coordinator(client, "counter"),
    isClosed: false,
    commitsItself: false,
    deliveries: 0,
    isProcessing: false,
    committer: () => ({ memberId: "", instanceId: null, generation: -1 }),
    positions: () => [],
    offsets: () => [],
    withEpoch: (offset) => offset,
    committed: () => undefined,
    refused: () => undefined,
    goBack: () => undefined,
  },
});

class Counter {
  /** The number of the last committed transaction. */
  count = 0;
  readonly backups: BackupCluster;
  readonly #producer: Producer;
  readonly #group: GroupReader;

  private constructor(backups: BackupCluster) {
    this.backups = backups;
    this.#group = groupOf(backups.client);
    this.#producer = new Producer(backups.client, { transactionalId: "counter", lingerMs: 0 });
  }

  static async start(options: TieredOptions = {}): Promise<Counter> {
    const settings = { ...SETTINGS, ...options.settings };
    const backups = await BackupCluster.start({ ...options, settings });
    const { cluster } = backups;
    const topic = { name: OTHER, replicas: [cluster.brokers.toReversed()] };
    (await cluster.run(cluster.admin.createTopics([topic]))).forEach(unwrap);
    return new Counter(backups);
  }

  async commit(times: number): Promise<void> {
    for (let i = 0; i < times; i++) await this.backups.cluster.run(this.#next());
  }

  /** Commits without a pause until the point is complete. */
  async duringPoint(): Promise<void> {
    let isComplete = false;
    const created = createBackup(this.backups.client).finally(() => (isComplete = true));
    while (!isComplete) await this.commit(1);
    await created;
  }

  async #next(): Promise<void> {
    const offset = this.count + 1;
    await this.#producer.transaction(async (open) => {
      open.commit(this.#group, [{ topic: OTHER, partition: 0, offset }]);
      const send = (topic: string) => open.send({ topic, key: "count", value: `${offset}` });
      await Promise.all([TOPIC, OTHER].map(send));
    });
    this.count = offset;
  }

  /** Asserts that both topics and the group are at the same transaction, and returns its number. */
  async restored(pointId: number): Promise<number> {
    const { cluster, location } = this.backups;
    const source = await cluster.run(openBackup(location, { pointId }));
    const warnings: string[] = [];
    const context: Parameters<typeof executeRestore>[0] = {
      cluster: this.backups.client,
      signal: new AbortController().signal,
      report: (event) => void (event.type === "warning" && warnings.push(event.message)),
    };
    const counts = [source.point.groups[0]?.offsets[0]?.offset];
    for (const topic of [TOPIC, OTHER]) {
      const as = `${topic}-of-${pointId}`;
      await cluster.run(executeRestore(context, { source, topic, as }));
      counts.push(await cluster.run(this.#lastValue(as)));
    }
    assert.is(new Set(counts).size, 1, `The offset and the topics are at ${counts.join(", ")}`);
    assert.equal(warnings, []);
    return Number(counts[0]);
  }

  async #lastValue(topic: string): Promise<number> {
    const { client } = this.backups;
    const query = { topic, partition: 0, timestamp: OFFSET_TIMES.latest };
    client.invalidate();
    const { offset: to } = unwrap((await client.admin.listOffsets([query])).get(query));
    const log = await fetchLog(client, { ...query, from: 0, to, isolationLevel: "read_committed" });
    return Number(`${Buffer.from(recordsOf(log, 0).at(-1)?.value ?? [])}`);
  }
}

for (const version of [1, 2]) {
  test(`a point has whole transactions of version ${version}, despite skewed clocks`, async () => {
    const counter = await Counter.start({ brokers: 3 });
    const { cluster } = counter.backups;
    const feature = {
      feature: "transaction.version",
      level: version,
      way: "safe downgrade",
    } as const;
    if (version === 1) await cluster.run(cluster.admin.updateFeatures([feature]));
    cluster.machine(1).jump(20_000);
    cluster.machine(3).jump(-20_000);
    for (let pointId = 1; pointId <= 3; pointId++) {
      await counter.commit(1);
      const before = counter.count;
      await counter.duringPoint();
      const restored = await counter.restored(pointId);
      assert.ok(before < restored && restored < counter.count, `${restored} of ${counter.count}`);
    }
  });
}

test("commits that a fast clock has dated are restored", async () => {
  const counter = await Counter.start();
  const { cluster } = counter.backups;
  cluster.machine(1).jump(600_000);
  await counter.commit(2);
  cluster.machine(1).jump(-600_000);
  assert.is(await counter.restored((await counter.backups.create()).id), 2);
});

test("a clock that steps back during the cut makes the point start again", async () => {
  const counter = await Counter.start();
  const { cluster } = counter.backups;
  await counter.commit(1);
  for (let ms = 10; ms <= 100; ms += 10) {
    cluster.world.clock.schedule(ms, () => cluster.machine(1).jump(-500));
  }
  await counter.duringPoint();
  await counter.restored(1);
  assert.ok(cluster.logged(/starts again.*its clock has stepped/).length > 0);
});

test("compaction waits for the upload, and later commits are left to the next point", async () => {
  const counter = await Counter.start({ configs: COMPACTED });
  const { backups } = counter;
  const { cluster } = backups;
  await counter.commit(10);
  const { created, release } = await backups.createUntilPut(new RegExp(cluster.leader.topicId));
  const { highWatermark, log } = cluster.leader;
  await counter.commit(30);
  await cluster.pass(1000);
  assert.ok(Number(log.compactedTo) <= highWatermark);
  release();
  await cluster.run(created);
  assert.is(await counter.restored(1), 10);
  await cluster.until("compaction continues", () => Number(log.compactedTo) > highWatermark);
  assert.is(await counter.restored((await backups.create()).id), 40);
});

test("a new leader that has compacted past the cut makes the point start again", async () => {
  const counter = await Counter.start({ brokers: 3, configs: COMPACTED });
  const { backups } = counter;
  const { cluster } = backups;
  await counter.commit(10);
  const { created, release } = await backups.createUntilPut(new RegExp(cluster.leader.topicId));
  await counter.commit(30);
  await cluster.pass(1000);
  await cluster.elect(2);
  release();
  await cluster.run(created);
  assert.is(await counter.restored(1), 40);
});

test("a former leader compacts again once the next point begins", async () => {
  const counter = await Counter.start({ brokers: 3, configs: COMPACTED });
  const { backups } = counter;
  const { cluster } = backups;
  await counter.commit(10);
  const { created, release } = await backups.createUntilPut(new RegExp(cluster.leader.topicId));
  const { highWatermark, log } = cluster.leader;
  await cluster.elect(2);
  release();
  await cluster.run(created);
  await counter.commit(30);
  await backups.create();
  await cluster.pass(2000);
  assert.ok(Number(log.compactedTo) > highWatermark);
});

test.run();
