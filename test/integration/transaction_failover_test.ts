// Transactions whose leaders and coordinators are killed while they are open: readers of committed
// records see all of a transaction or nothing, and nothing stays open.
// Runs in test:full.

import {
  Admin,
  type Cluster,
  connect,
  FETCH_DEFAULTS,
  Fetcher,
  OFFSET_TIMES,
  Producer,
  unwrap,
} from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { NODES, startCluster } from "../harness/cluster.ts";
import { until } from "../harness/wait.ts";
import { ensureTopics } from "../harness/topics.ts";

const TOPIC = "paid";
/** Each node leads some of them. */
const PARTITIONS = [0, 1, 2];
const DEADLINE_MS = 240_000;

const test = suite("transactions through a failover");

/** Writes to all partitions before and after `between`, and commits; again until that succeeds. */
async function commitThrough(
  cluster: Cluster,
  name: string,
  between: () => Promise<void>,
): Promise<string[]> {
  const deadline = performance.now() + DEADLINE_MS;
  for (let attempt = 0; ; attempt++) {
    const producer = new Producer(cluster, { transactionalId: "through" });
    const values = [0, 1].map((half) => PARTITIONS.map((p) => `${name}.${attempt}.${half}.${p}`));
    try {
      await producer.transaction(async (transaction) => {
        for (const [half, texts] of values.entries()) {
          const sends = texts.map((value, partition) =>
            transaction.send({ topic: TOPIC, partition, value }),
          );
          await Promise.all(sends);
          if (half === 0 && attempt === 0) await between();
        }
      });
      return values.flat();
    } catch (error) {
      if (performance.now() > deadline) throw error;
    } finally {
      await producer.close().catch(() => undefined);
    }
  }
}

async function abort(cluster: Cluster, name: string): Promise<void> {
  const producer = new Producer(cluster, { transactionalId: "aborted" });
  const failure = new RangeError("the program has changed its mind");
  const aborting = producer.transaction(async (transaction) => {
    for (const partition of PARTITIONS) {
      await transaction.send({ topic: TOPIC, partition, value: `aborted ${name}` });
    }
    throw failure;
  });
  await aborting.catch((error: unknown) => {
    if (error !== failure) throw error;
  });
  await producer.close();
}

/** The ends of all partitions, as soon as no transaction is open: markers follow the decision. */
async function settledEnds(cluster: Cluster): Promise<number[]> {
  const admin = new Admin(cluster);
  const places = PARTITIONS.map((partition) => {
    return { topic: TOPIC, partition, timestamp: OFFSET_TIMES.latest };
  });
  const endsFor = async (isolationLevel: "read_committed" | "read_uncommitted") => {
    const found = await admin.listOffsets(places, { isolationLevel });
    return places.map((place) => unwrap(found.get(place)).offset);
  };
  return await until("no transaction is open", async () => {
    const stable = await endsFor("read_committed");
    const ends = await endsFor("read_uncommitted");
    return stable.every((offset, i) => offset === ends[i]) && ends;
  });
}

async function readAll(cluster: Cluster): Promise<string[]> {
  const ends = await settledEnds(cluster);
  const values: string[] = [];
  for (const partition of PARTITIONS) {
    const fetcher = new Fetcher(cluster, { ...FETCH_DEFAULTS, isolationLevel: "read_committed" });
    fetcher.assign({ topic: TOPIC, partition }, 0);
    for (let next = 0; next < (ends[partition] ?? 0);) {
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

test("a committed transaction is whole, whichever node is killed while it is open", async () => {
  await using nodes = await startCluster({
    config: ["transaction.state.log.num.partitions=3", "broker.session.timeout.ms=3000"],
  });
  const cluster = connect(nodes.addresses, { onWarning: () => undefined });
  const topic = { name: TOPIC, partitions: PARTITIONS.length, replicationFactor: 3 };
  await ensureTopics(new Admin(cluster), [topic]);
  const committed: string[] = [];
  for (const id of NODES) {
    committed.push(...(await commitThrough(cluster, `${id}`, () => nodes.kill(id))));
    await nodes.start(id);
    await abort(cluster, `${id}`);
  }
  committed.push(...(await commitThrough(cluster, "last", () => Promise.resolve())));
  assert.equal((await readAll(cluster)).sort(), committed.sort());
  cluster.close();
});

test.run();
