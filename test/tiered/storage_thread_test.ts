// Tests the storage thread in real nodes: spare reactors, permissions, metrics and shutdown.
// Runs in test:full.

import { Consumer, connect, unwrap } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startCluster } from "../harness/cluster.ts";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { s3Config } from "../harness/minio.ts";
import { freePort } from "../harness/ports.ts";
import { LAZY_REACTORS } from "../harness/processes.ts";
import { until } from "../harness/wait.ts";

const test = suite("storage thread");

const TOPICS = "kafka_server_brokertopicmetrics";
/** Each record fills a segment. */
const VALUE = "x".repeat(600_000);
const TOPIC = {
  name: "t",
  partitions: 9,
  configs: {
    "remote.storage.enable": "true",
    "segment.bytes": "1048576",
    "local.retention.bytes": "1",
  },
};

async function tieredNode(cleanup: AsyncDisposableStack, store: readonly string[]) {
  const listener = `127.0.0.1:${await freePort()}`;
  const config = [
    `odradek.metrics.listener=${listener}`,
    "remote.log.manager.task.interval.ms=100",
  ];
  const nodes = cleanup.use(await startCluster({ nodes: 1, config: [...config, ...store] }));
  const cluster = cleanup.use(connect(nodes.addresses));
  unwrap((await cluster.admin.createTopics([TOPIC])).get(TOPIC));
  const producer = cluster.producer();
  return {
    nodes,
    cluster,
    produce: async (partition: number, count: number): Promise<void> => {
      for (let i = 0; i < count; i++) await producer.send({ topic: "t", partition, value: VALUE });
    },
    sample: async (series: string): Promise<number> => {
      const lines = (await (await fetch(`http://${listener}/metrics`)).text()).split("\n");
      return Number(lines.find((line) => line.startsWith(`${series} `))?.slice(series.length));
    },
  };
}

test("a reactor that starts later uploads to a folder, from which clients read", async () => {
  await using cleanup = new AsyncDisposableStack();
  const folder = cleanup.adopt(await temporaryFolder("store"), removeFolder);
  const { nodes, cluster, produce, sample } = await tieredNode(cleanup, [
    "remote.log.storage.system.enable=true",
    `rsm.config.storage.root=${folder}/new`,
    `rsm.config.fetch.chunk.cache.size=${2 ** 50}`,
    "odradek.reactors=2",
    LAZY_REACTORS,
  ]);
  const set = { "odradek.reactor.balancing.enable": "false" };
  const change = { type: "broker", name: "", set } as const;
  unwrap((await cluster.admin.alterConfigs([change])).get(change));
  await until(async () => (await sample("odradek_reactor_partition_moves_total")) > 0);
  // Each reactor is the home of one of these.
  const partitions = [0, 8];
  for (const partition of partitions) await produce(partition, 3);
  await until(async () => (await sample(`${TOPICS}_remotelogmetadatacount`)) >= 4);
  for (const partition of partitions) {
    const size = `kafka_log_log_size{topic="t",partition="${partition}"}`;
    await until(async () => Math.round((await sample(size)) / VALUE.length) === 1);
    const records = new Consumer(cluster).consume({ topic: "t", partition, offset: 0 });
    for (const offset of [0, 1, 2]) assert.is((await records.next()).value?.offset, offset);
    await records.return();
  }
  await until(async () => (await sample(`${TOPICS}_remotefetchbytes_total`)) > 4 * VALUE.length);
  assert.is((await nodes.stop(1)).code, 0);
  assert.not.match(nodes.logOf(1), /"level":"error"|Tiered storage failed/);
  assert.match(nodes.logOf(1), "is too large for the node's memory");
});

test("the upload lag grows if the store was never reachable, and producers continue", async () => {
  await using cleanup = new AsyncDisposableStack();
  const store = s3Config(`http://127.0.0.1:${await freePort()}`);
  const { nodes, produce, sample } = await tieredNode(cleanup, store);
  await produce(0, 3);
  await until(async () => (await sample(`${TOPICS}_remotecopylagsegments{topic="t"}`)) >= 2);
  const lag = () => sample('odradek_tiered_upload_lag_seconds{topic="t"}');
  const before = await lag();
  await until(async () => (await lag()) > before);
  await until(async () => (await sample('odradek_tiered_store_errors_total{operation="put"}')) > 0);
  assert.is((await nodes.stop(1)).code, 0);
  assert.match(nodes.logOf(1), /ECONNREFUSED.*rsm.config.storage.s3.endpoint.url/);
  assert.not.match(nodes.logOf(1), "odradek-secret");
});

test.run();
