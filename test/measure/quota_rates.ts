// The rates that clients with quotas get from two brokers under the same load, at the same time.

import { parseArgs } from "node:util";
import { Admin, type Cluster, connect, Consumer, Producer, unwrap } from "@odradek/client";
import { forPrecision, IS_PUBLISHING, reportRows, Verdicts } from "../harness/verdicts.ts";
import { ensureTopics } from "../harness/topics.ts";
import { startCluster } from "../harness/cluster.ts";
import { kafkaVersion } from "../harness/java/kafka.ts";
import { softwareOf } from "../harness/software.ts";
import { rangeText } from "./bench/table.ts";

/** The rates may differ by this part. */
const DIFFERENCE_MAX = 0.1;
/** A quota lets ten seconds' worth through at once. It takes some more until the rate is steady. */
const WARM_UP_S = forPrecision(15);
const PARTITIONS = 4;
const S = 1000;

interface Load {
  readonly clientId: string;
  readonly key: "producer_byte_rate" | "consumer_byte_rate";
  /** Bytes per second. */
  readonly quota: number;
  /** They share the quota. */
  readonly connections: number;
  /** Bytes of each record that is produced, or about those of each fetch. */
  readonly bytes: number;
}

const LOADS: readonly Load[] = [
  { clientId: "small", key: "producer_byte_rate", quota: 100_000, connections: 1, bytes: 2000 },
  { clientId: "large", key: "producer_byte_rate", quota: 100_000, connections: 1, bytes: 100_000 },
  { clientId: "many", key: "producer_byte_rate", quota: 400_000, connections: 6, bytes: 20_000 },
  { clientId: "reader", key: "consumer_byte_rate", quota: 400_000, connections: 1, bytes: 50_000 },
  { clientId: "readers", key: "consumer_byte_rate", quota: 400_000, connections: 4, bytes: 50_000 },
];

/** Resolves with the bytes per second that each load got, after the warm-up. */
async function rates(address: string, seconds: number): Promise<number[]> {
  const topic = `quota-rates-${Date.now()}`;
  const cluster = connect(address);
  try {
    await prepare(cluster, topic);
    return await Promise.all(LOADS.map((load) => rateOf(load, { address, topic, seconds })));
  } finally {
    const admin = new Admin(cluster);
    await admin.deleteTopics([topic]);
    await admin.alterQuotas(
      LOADS.map(({ clientId, key }) => ({ entity: { "client-id": clientId }, unset: [key] })),
    );
    cluster.close();
  }
}

async function prepare(cluster: Cluster, name: string): Promise<void> {
  const admin = new Admin(cluster);
  const topic = { name, partitions: PARTITIONS };
  await ensureTopics(admin, [topic]);
  await using producer = new Producer(cluster);
  const value = new Uint8Array(10_000);
  for (let i = 0; i < 4000; i += PARTITIONS) {
    const each = Array.from({ length: PARTITIONS }, (_, partition) => partition);
    await Promise.all(each.map((partition) => producer.send({ topic: name, partition, value })));
  }
  const changes = LOADS.map(({ clientId, key, quota }) => ({
    entity: { "client-id": clientId },
    set: { [key]: quota },
  }));
  const outcomes = await admin.alterQuotas(changes);
  for (const change of changes) unwrap(outcomes.get(change));
}

interface Run {
  readonly address: string;
  readonly topic: string;
  readonly seconds: number;
}

async function rateOf(load: Load, { address, topic, seconds }: Run): Promise<number> {
  const fromMs = performance.now() + WARM_UP_S * S;
  const ending = new AbortController();
  let bytes = 0;
  const count = (more: number): void => {
    if (performance.now() >= fromMs && !ending.signal.aborted) bytes += more;
  };
  const { clientId } = load;
  const clusters = Array.from({ length: load.connections }, () => connect(address, { clientId }));
  const work = load.key === "producer_byte_rate" ? produce : consume;
  const working = clusters.map((cluster, i) =>
    work(cluster, { load, topic, count, partition: i % PARTITIONS, signal: ending.signal }),
  );
  await new Promise((resolve) => setTimeout(resolve, (WARM_UP_S + seconds) * S));
  ending.abort();
  for (const cluster of clusters) cluster.close();
  await Promise.allSettled(working);
  return bytes / seconds;
}

interface Work {
  readonly load: Load;
  readonly topic: string;
  readonly partition: number;
  readonly count: (bytes: number) => void;
  readonly signal: AbortSignal;
}

async function produce(cluster: Cluster, work: Work): Promise<void> {
  const { load, topic, partition, count, signal } = work;
  const producer = new Producer(cluster);
  const value = new Uint8Array(load.bytes);
  while (!signal.aborted) {
    await producer.send({ topic, partition, value });
    count(load.bytes);
  }
}

async function consume(cluster: Cluster, work: Work): Promise<void> {
  const { load, topic, partition, count, signal } = work;
  const consumer = new Consumer(cluster, { maxBytes: load.bytes, partitionBytesMax: load.bytes });
  for await (const { value } of consumer.consume({ topic, partition, offset: 0, signal })) {
    count(value?.length ?? 0);
  }
}

async function main(ours: string, theirs: string, seconds: number): Promise<number> {
  const verdicts = new Verdicts();
  const [own, others] = await Promise.all([rates(ours, seconds), rates(theirs, seconds)]);
  const ratios: number[] = [];
  for (const [i, { clientId, key, quota }] of LOADS.entries()) {
    const [one, other] = [own[i] ?? 0, others[i] ?? 0];
    const ratio = one / other;
    ratios.push(ratio);
    verdicts.addUnlessSmoke(`${clientId} is served`, one > 0, `${one.toFixed(0)} bytes/s`);
    const figures = `${one.toFixed(0)} and ${other.toFixed(0)} bytes/s, ratio ${ratio.toFixed(2)}`;
    const name = `${clientId}, ${key}=${quota}: within ${DIFFERENCE_MAX * 100} %`;
    verdicts.target(name, Math.abs(ratio - 1) <= DIFFERENCE_MAX, figures);
  }
  if (IS_PUBLISHING) {
    const scenario = `${LOADS.length} kinds of producers and consumers run into byte-rate quotas`;
    const result = `They get ${rangeText(ratios)} of the rate that Kafka allows them.`;
    reportRows({ table: "scale", rows: [{ scenario, result }], kafka: await kafkaVersion() });
  }
  return verdicts.end();
}

const {
  values: { ours, theirs, of, seconds },
} = parseArgs({
  options: {
    ours: { type: "string" },
    theirs: { type: "string" },
    of: { type: "string", default: "kafka" },
    seconds: { type: "string", default: "60" },
  },
});
await using started = new AsyncDisposableStack();
const start = async (software: string): Promise<string> =>
  started.use(await startCluster({ nodes: 1, software: softwareOf(software) })).addresses;
const addresses = [ours ?? (await start("ours")), theirs ?? (await start(of))] as const;
const status = await main(...addresses, Number(seconds));
await started.disposeAsync();
process.exit(status);
