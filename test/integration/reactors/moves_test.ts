// Partitions move between the threads of a real node while a client writes and reads them.
// Runs in test:full.

import { singleRecords } from "@odradek/client/testing/single_records";
import { setTimeout as delay } from "node:timers/promises";
import { Admin, connect, GroupConsumer, Producer, unwrap } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startCluster } from "../../harness/cluster.ts";
import { recordsIn } from "../../harness/log_files.ts";
import { until } from "../../harness/wait.ts";

const test = suite("partitions that move between threads");

const TOPIC = "moving";
/** Each of three reactors is the home of eight. */
const PARTITIONS = 24;
/** Large enough to be sent from a mapped file. */
const PADDING = "x".repeat(4000);

test("records stay in order while partitions are gathered and return home", async () => {
  const config = ["odradek.reactors=3", "group.initial.rebalance.delay.ms=0"];
  await using node = await startCluster({ nodes: 1, config });
  await using cleanup = new AsyncDisposableStack();
  const cluster = cleanup.use(connect(node.addresses));
  const admin = new Admin(cluster);
  const topic = { name: TOPIC, partitions: PARTITIONS };
  unwrap((await admin.createTopics([topic])).get(topic));

  const producer = cleanup.use(new Producer(cluster));
  const consumer = cleanup.use(new GroupConsumer(cluster, { groupId: "readers" }));
  const stopping = new AbortController();
  const next = new Array<number>(PARTITIONS).fill(0);
  const reading = (async () => {
    const { signal } = stopping;
    for await (const { partition, offset, value } of singleRecords(consumer, TOPIC, signal)) {
      assert.is(offset, next[partition]);
      assert.is(Buffer.from(value ?? []).toString(), `${offset} ${PADDING}`);
      next[partition] = offset + 1;
    }
  })();
  let rounds = 0;
  const writeUntil = (isDone: () => boolean) =>
    until(async () => {
      const value = `${rounds++} ${PADDING}`;
      await Promise.all(
        next.map((_, partition) => producer.send({ topic: TOPIC, partition, value })),
      );
      await Promise.race([reading, delay(0)]);
      return isDone();
    });
  const hasLogged = (line: RegExp) => () => line.test(node.logOf(1));

  await writeUntil(hasLogged(/Moved \d+ partitions to reactor 0/));
  const set = { "odradek.reactor.balancing.enable": "false" };
  const change = { type: "broker", name: "", set } as const;
  unwrap((await admin.alterConfigs([change])).get(change));
  await writeUntil(hasLogged(/back to their home reactors: balancing is disabled/));
  await writeUntil(() => true);
  await until(() => next.every((offset) => offset === rounds));
  stopping.abort();
  await reading;
  await consumer.close();

  assert.is((await node.stop(1)).code, 0);
  assert.not.match(node.logOf(1), /"level":"error"/);
  for (let partition = 0; partition < PARTITIONS; partition++) {
    assert.is(await recordsIn(`${node.folderOf(1)}/${TOPIC}-${partition}`), rounds);
  }
});

test.run();
