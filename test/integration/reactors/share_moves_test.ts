// Share consumers on real nodes: while connections and partitions move between threads, and with
// sessions on several brokers.
// Runs in test:full.

import type { Address } from "@odradek/base";
import { Admin, connect, type NewTopic, parseAddresses, Producer, unwrap } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startCluster } from "../../harness/cluster.ts";
import { until } from "../../harness/wait.ts";
import { ACCEPT, ShareConsumer } from "../../harness/wire/share_consumers.ts";

const test = suite("share consumers across threads and brokers");

const TOPIC = "jobs";
const GROUP = "workers";
/** Large enough to be sent from a mapped file. */
const VALUE = "x".repeat(2000);

/** Creates the topic and the group, whose locks outlast the test. */
async function prepare(cleanup: AsyncDisposableStack, addresses: string, topic: NewTopic) {
  const cluster = cleanup.use(connect(addresses));
  const admin = new Admin(cluster);
  const { topicId } = unwrap((await admin.createTopics([topic])).get(topic));
  const set = { "share.record.lock.duration.ms": "600000" };
  const change = { type: "group", name: GROUP, set } as const;
  unwrap((await admin.alterConfigs([change])).get(change));
  const all = [...Array(topic.partitions ?? topic.replicas?.length).keys()];
  const producer = cleanup.use(new Producer(cluster));
  const produce = (partitions = all) =>
    Promise.all(
      partitions.map((partition) => producer.send({ topic: TOPIC, partition, value: VALUE })),
    );
  await produce();
  const offsets = all.map((partition) => ({ topic: TOPIC, partition, offset: 0 }));
  for (const [, outcome] of await admin.alterShareGroupOffsets(GROUP, offsets)) unwrap(outcome);
  const consumer = async (address: string, partitions = all, memberId?: string) => {
    const queue = { address: parseAddresses(address)[0] as Address, topicId, partitions };
    const connected = await ShareConsumer.connect(queue, GROUP, memberId);
    return cleanup.adopt(connected, () => connected.close());
  };
  return { admin, all, produce, consumer };
}

const LONG_LOCKS = "group.share.max.record.lock.duration.ms=600000";

async function takeOne(consumer: ShareConsumer): Promise<string[]> {
  await until(() => consumer.fetch(1, 500).then(() => consumer.heldCount > 0));
  return consumer.held;
}

test("sessions and locks survive while partitions are gathered and return home", async () => {
  const config = ["odradek.reactors=3", "odradek.reactor.balancing.enable=false", LONG_LOCKS];
  await using node = await startCluster({ nodes: 1, config });
  await using cleanup = new AsyncDisposableStack();
  // Each of the three reactors is the home of eight partitions.
  const topic = { name: TOPIC, partitions: 24 };
  const { admin, all, produce, consumer } = await prepare(cleanup, node.addresses, topic);
  const holders = await Promise.all(
    [0, 8, 16, 1, 9, 17].map((one) => consumer(node.addresses, [one])),
  );
  const held = (await Promise.all(holders.map(takeOne))).flat();

  const delivered: string[] = [];
  let isStopped = false;
  const work = async (maxRecords: number): Promise<void> => {
    const worker = await consumer(node.addresses);
    while (!isStopped || worker.heldCount > 0) {
      await worker.fetch(maxRecords, 100);
      assert.ok(worker.heldCount <= maxRecords);
      delivered.push(...worker.held);
    }
  };
  const working = Promise.all([1, 5, 20].map(work));
  let rounds = 1;
  for (const [isEnabled, line] of [
    [true, /Moved \d+ partitions to reactor 0/],
    [false, /back to their home reactors: balancing is disabled/],
  ] as const) {
    const set = { "odradek.reactor.balancing.enable": `${isEnabled}` };
    const change = { type: "broker", name: "", set } as const;
    unwrap((await admin.alterConfigs([change])).get(change));
    await until(async () => {
      rounds++;
      await produce();
      return line.test(node.logOf(1));
    });
  }
  for (const holder of holders.slice(0, 3)) await holder.acknowledge(ACCEPT);
  // These connections have moved to their partitions' homes, and have sent nothing since.
  for (const holder of holders.slice(3)) holder.close();
  const expected = all
    .flatMap((partition) => Array.from({ length: rounds }, (_, i) => `${partition}:${i}x1`))
    .filter((one) => !held.includes(one))
    .concat("1:0x2", "9:0x2", "17:0x2");
  await until(() => Promise.race([working.then(() => true), delivered.length >= expected.length]));
  isStopped = true;
  await working;
  assert.equal(delivered.sort(), expected.sort());
  assert.is((await node.stop(1)).code, 0);
  assert.not.match(node.logOf(1), /"level":"error"/);
});

test("closing a member's session on one broker leaves its locks on the others", async () => {
  await using cleanup = new AsyncDisposableStack();
  const nodes = cleanup.use(await startCluster({ config: [LONG_LOCKS] }));
  const topic = { name: TOPIC, replicas: [[1], [2]] };
  const { consumer } = await prepare(cleanup, nodes.addresses, topic);
  const onFirst = await consumer(nodes.addressOf(1), [0], "a");
  const onSecond = await consumer(nodes.addressOf(2), [1], "a");
  assert.equal([await takeOne(onFirst), await takeOne(onSecond)], [["0:0x1"], ["1:0x1"]]);
  onFirst.close();
  assert.equal(await takeOne(await consumer(nodes.addressOf(1), [0])), ["0:0x2"]);
  const other = await consumer(nodes.addressOf(2), [1]);
  await other.fetch(1, 0);
  assert.equal(other.held, []);
  await onSecond.acknowledge(ACCEPT);
});

test.run();
