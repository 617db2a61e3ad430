// Brokers join one by one while a group is at work: what it commits is on three of them soon, and
// outlives the first, which had it alone.
// Runs in test:full.

import { Admin, GroupConsumer, Producer, unwrap } from "@odradek/client";
import { singleRecords } from "@odradek/client/testing/single_records";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { CONTROLLER, ScriptedCluster } from "../scenarios/scripted_cluster.ts";

const test = suite("a cluster that grows");

const PARTITIONS = 13;
const GROUP = "readers";
const TOPIC = "letters";
const OFFSETS_TOPIC = "__consumer_offsets";
const SETTINGS = {
  "offsets.topic.num.partitions": PARTITIONS,
  "group.initial.rebalance.delay.ms": 0,
};

class GrowingCluster extends ScriptedCluster {
  /** The highest offset that the group has committed. */
  committed = 0;
  readonly #stopping = new AbortController();

  /** Reads what it writes, and commits each record. */
  async work(): Promise<void> {
    const { signal } = this.#stopping;
    const cluster = this.connect("member");
    const producer = new Producer(cluster);
    await using consumer = new GroupConsumer(cluster, { groupId: GROUP, autoCommitMs: false });
    const write = () =>
      producer.send({ topic: TOPIC, value: "a letter" }).catch((error: unknown) => {
        if (!signal.aborted) throw error;
      });
    await write();
    for await (const { offset } of singleRecords(consumer, TOPIC, signal)) {
      await consumer.commit();
      this.committed = offset + 1;
      await write();
    }
  }

  stop(): void {
    this.#stopping.abort();
  }
}

const CASES = [{}, { "min.insync.replicas": 2 }];

for (const [i, settings] of CASES.entries()) {
  test(`keeps all offsets with ${JSON.stringify(settings)}`, async () => {
    const nodes = new GrowingCluster(i + 1, { ...SETTINGS, ...settings });
    await nodes.start(CONTROLLER);
    await nodes.start(1);
    const admin = new Admin(nodes.connect("admin"));
    const topic = { name: TOPIC, partitions: 1, replicationFactor: 1 };
    unwrap((await nodes.within(admin.createTopics([topic])))?.get(topic));
    const working = nodes.work();
    const goesOn = async (): Promise<void> => {
      const before = nodes.committed;
      const hasMore = () => Promise.resolve(nodes.committed > before + 10);
      await nodes.until("the group goes on", hasMore, 10_000);
    };
    await goesOn();

    const replicas = async () => {
      const found = await admin.describeTopics([OFFSETS_TOPIC]);
      return unwrap(found.get(OFFSETS_TOPIC)).partitions;
    };
    for (const id of [2, 3]) {
      await nodes.start(id);
      await goesOn();
      await nodes.until(`${id} replicas are in sync`, async () =>
        (await replicas()).every(({ inSyncReplicas: all }) => all.length === id));
    }
    const leaders = (await nodes.within(replicas()))?.map((one) => one.replicas[0]);
    assert.is(new Set(leaders).size, 3, "each broker is to lead some");
    const reassigning = /^Reassigning (\d+) partitions of __consumer_offsets/;
    const asked = nodes.details.map((line) => reassigning.exec(line));
    const count = asked.reduce((sum, found) => sum + Number(found?.[1] ?? 0), 0);
    assert.is(count, 2 * PARTITIONS, "each partition is asked for once as each broker joins");

    nodes.crash(2);
    await goesOn();
    await nodes.until("all are in sync again", async () =>
      (await replicas()).every(({ inSyncReplicas: all }) => all.length === 3));
    nodes.stop();
    await nodes.within(working);
    nodes.crash(1, { isLost: true });
    const offsets = await nodes.within(admin.listGroupOffsets(GROUP));
    assert.is(offsets?.[0]?.offset, nodes.committed);
    const next = { topic: TOPIC, partition: 0, offset: nodes.committed + 1 };
    unwrap((await nodes.within(admin.alterGroupOffsets(GROUP, [next])))?.get(next));
  });
}

test.run();
