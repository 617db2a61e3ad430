// A replica of a compacted topic returns after more than `delete.retention.ms`.
// Runs in test:full, for about 3 s.

import { Producer } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { TieredCluster, TOPIC } from "../tiered/tiered_cluster.ts";

const test = suite("expiry that a replica misses");

const SETTINGS = { "log.cleaner.backoff.ms": 1000, "transaction.state.log.num.partitions": 1 };
const CONFIGS = {
  "remote.storage.enable": "false",
  "cleanup.policy": "compact",
  "min.cleanable.dirty.ratio": "0.01",
  "delete.retention.ms": "1000",
};
/** Two of them do not fit into one segment. */
const FILLER = ".".repeat(600);

/** Returns the values that broker 3 serves after it has missed a tombstone and an abort marker. */
async function valuesAfterAbsence(): Promise<string[]> {
  const options = { settings: SETTINGS, configs: CONFIGS };
  const cluster = await TieredCluster.start({ brokers: 3, ...options });
  const client = cluster.connect("producer");
  const [plain, writer] = [new Producer(client), new Producer(client, { transactionalId: "w" })];
  const put = (key: string, value: string | null) =>
    cluster.run(plain.send({ topic: TOPIC, key, value }));
  await put("deleted", "deleted");
  const outcome = Promise.withResolvers<void>();
  const aborted = writer.transaction(async (transaction) => {
    await transaction.send({ topic: TOPIC, key: "aborted", value: "aborted" });
    await outcome.promise;
  });
  await cluster.until("both are replicated", () => cluster.on(3).highWatermark === 2);
  await cluster.stop(3);
  outcome.reject(new Error("The test aborts the transaction"));
  await cluster.run(aborted.catch(() => undefined));
  await put("deleted", null);
  await cluster.run(writer.transaction((one) => one.send({ topic: TOPIC, key: "k", value: "v" })));
  for (let round = 0; round < 4; round++) {
    await put("filler", FILLER);
    await cluster.pass(1500);
  }
  // A former follower must have kept them too.
  await cluster.elect(2);
  await cluster.start(3);
  await cluster.elect(3);
  await cluster.pass(4000);
  const values = await cluster.consume();
  await cluster.elect(1);
  assert.not((await cluster.consume()).includes(""), "The idle log's tombstone has expired since");
  return values.filter((value) => value !== FILLER);
}

test("it serves neither a deleted key nor an aborted record", async () => {
  assert.equal(await valuesAfterAbsence(), ["v"]);
});

test.run();
