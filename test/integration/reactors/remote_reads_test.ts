// Remote records from the storage thread's shared memory, through three reactors, to real sockets.
// Runs in test:full, for about 6 s.

import { Consumer, connect, Producer, unwrap } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startCluster } from "../../harness/cluster.ts";
import { textOf } from "../../harness/commands.ts";
import { until } from "../../harness/wait.ts";

const test = suite("remote reads on threads");

const [PARTITIONS, RECORDS] = [24, 12];
const valueAt = (partition: number, offset: number) => `${partition}:${offset} `.repeat(20_000);

test("a backlog larger than the cache is read, and replicas verify skips it", async () => {
  await using nodes = await startCluster({
    nodes: 1,
    configOf: (_, folder) => [
      "odradek.reactors=3",
      "odradek.reactor.balancing.enable=false",
      "remote.log.storage.system.enable=true",
      `rsm.config.storage.root=${folder}-bucket`,
      `rsm.config.fetch.chunk.cache.size=${16 << 20}`,
      "remote.log.manager.task.interval.ms=100",
    ],
  });
  await using cluster = connect(nodes.addresses);
  const { admin } = cluster;
  const configs = { "remote.storage.enable": "true", "local.retention.ms": "500" };
  (await admin.createTopics([{ name: "t", partitions: PARTITIONS, configs }])).forEach(unwrap);
  const all = Array.from({ length: PARTITIONS }, (_, partition) => ({ topic: "t", partition }));
  await using producer = new Producer(cluster, { compression: "none" });
  for (let i = 0; i < RECORDS; i++) {
    await Promise.all(all.map((to) => producer.send({ ...to, value: valueAt(to.partition, i) })));
  }
  await until(async () => {
    const starts = await admin.listOffsets(all.map((one) => ({ ...one, timestamp: -4 })));
    return starts.values().every((start) => unwrap(start).offset === RECORDS);
  });
  const next = all.map(() => 0);
  const records = new Consumer(cluster).consume({ topic: "t", offset: "earliest" });
  for await (const { partition, offset, value } of records) {
    assert.is(offset, next[partition]);
    assert.ok(new TextDecoder().decode(value ?? undefined) === valueAt(partition, offset));
    next[partition] = offset + 1;
    if (next.every((count) => count === RECORDS)) break;
  }
  const verified = await textOf("replicas", "verify", "--bootstrap-server", nodes.addresses);
  const range = `with no local records; offsets 0 to ${RECORDS - 1} are in tiered storage`;
  assert.match(verified, `t-0: replicas 1 are the same, ${range}`);
});

test.run();
