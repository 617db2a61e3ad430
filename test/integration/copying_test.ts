// Programs that copy records in transactions while their node is killed and starts again: each
// record arrives once, with both protocols of transactions (KIP-890).
// Runs in test:full, for about 40 s.

import { seededRandom } from "@odradek/base";
import {
  Admin,
  type Cluster,
  connect,
  FETCH_DEFAULTS,
  Fetcher,
  GroupConsumer,
  OFFSET_TIMES,
  Producer,
  TransactionError,
  unwrap,
} from "@odradek/client";
import { singleRecords } from "@odradek/client/testing/single_records";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePort } from "../harness/ports.ts";
import { startProcess } from "../harness/processes.ts";
import { pause, until } from "../harness/wait.ts";

const COUNT = 400;
const PARTITIONS = 4;
/** The percentage of attempts in which the application itself fails. */
const FAILS_PERCENT = 2;

const random = seededRandom(31);

/** One run of a program that copies, until something ends its producer. */
async function copyOnce(cluster: Cluster, transactionalId: string, signal: AbortSignal) {
  const producer = new Producer(cluster, { transactionalId });
  const consumer = new GroupConsumer(cluster, {
    groupId: "copiers",
    autoCommitMs: false,
    isolationLevel: "read_committed",
    heartbeatMs: 500,
    sessionTimeoutMs: 10_000,
  });
  try {
    for await (const { key, value } of singleRecords(consumer, "in", signal)) {
      const copying = producer.transaction(async (transaction) => {
        transaction.commit(consumer);
        await transaction.send({ topic: "out", key, value });
        if (random.below(100) < FAILS_PERCENT)
          throw new RangeError("the program fails now and then");
      });
      await copying.catch((error: unknown) => {
        const goesOn = error instanceof TransactionError && error.kind === "aborted";
        if (!goesOn && !(error instanceof RangeError)) throw error;
      });
    }
  } finally {
    await consumer.close();
    await producer.close();
  }
}

/** As a supervisor does it: the program starts again under the same id. */
async function copy(cluster: Cluster, transactionalId: string, signal: AbortSignal) {
  const failures: string[] = [];
  while (!signal.aborted) {
    try {
      await copyOnce(cluster, transactionalId, signal);
    } catch (error) {
      failures.push(String(error));
      await pause(100);
    }
  }
  return failures;
}

/** The committed values, up to the end of the topic: behind the last record are markers. */
async function readAll(cluster: Cluster): Promise<string[]> {
  const isolationLevel = "read_committed";
  const places = [0, 1].map((partition) => ({
    topic: "out",
    partition,
    timestamp: OFFSET_TIMES.latest,
  }));
  const ends = await new Admin(cluster).listOffsets(places, { isolationLevel });
  const values: string[] = [];
  for (const [place, outcome] of ends) {
    const { offset: end } = unwrap(outcome);
    const fetcher = new Fetcher(cluster, { ...FETCH_DEFAULTS, isolationLevel });
    fetcher.assign(place, 0);
    for (let next = 0; next < end;) {
      const chunk = await fetcher.next();
      for await (const some of chunk.records()) {
        for (const { value } of some) values.push(new TextDecoder().decode(value ?? undefined));
      }
      next = chunk.nextOffset;
    }
    fetcher.close();
  }
  return values;
}

/** New clusters begin with level 2. */
async function downgrade(address: string): Promise<void> {
  const cluster = connect(address);
  const change = { feature: "transaction.version", level: 0, way: "safe downgrade" } as const;
  await new Admin(cluster).updateFeatures([change]);
  cluster.close();
}

for (const level of [0, 2]) {
  const test = suite(`copying with transaction.version ${level}`);

  test("records arrive once, although the node is killed", async () => {
    const dataDir = await temporaryFolder("copying");
    const port = await freePort();
    const overrides = [
      "offsets.topic.num.partitions=3",
      "transaction.state.log.num.partitions=3",
      "group.initial.rebalance.delay.ms=100",
    ];
    const start = () => startProcess({ port, dataDir, overrides });
    let node = await start();
    if (level === 0) await downgrade(node.address);
    const cluster = connect(node.address, { onWarning: () => undefined });
    const admin = new Admin(cluster);
    await admin.createTopics([
      { name: "in", partitions: PARTITIONS },
      { name: "out", partitions: 2 },
    ]);
    const plain = new Producer(cluster);
    const values = Array.from({ length: COUNT }, (_, i) => `${i}`);
    const sends = values.map((value, i) =>
      plain.send({ topic: "in", partition: i % PARTITIONS, key: value, value }),
    );
    await Promise.all(sends);
    await plain.close();
    const ending = new AbortController();
    const copiers = ["a", "b"].map((id) => copy(cluster, id, ending.signal));
    const copied = async (): Promise<number> => {
      const offsets = await admin.listGroupOffsets("copiers").catch(() => []);
      return offsets.reduce((sum, { offset }) => sum + offset, 0);
    };
    for (const share of [0.2, 0.5]) {
      await until("a share", async () => ((await copied()) >= COUNT * share ? true : undefined));
      await node.kill();
      node = await start();
    }
    await until("all", async () => ((await copied()) >= COUNT ? true : undefined));
    ending.abort();
    const failures = await Promise.all(copiers);
    const seen = await readAll(cluster);
    cluster.close();
    await node.stop();
    await removeFolder(dataDir);
    assert.equal([...seen].sort(), [...values].sort(), failures.flat().join("\n"));
  });

  test.run();
}
