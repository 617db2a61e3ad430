// Operators find and end transactions as docs/operate/transactions.md says: those that are open,
// and those that will never end, as old brokers have left some.

import { Admin, connect, Producer, TransactionError, unwrap } from "@odradek/client";
import { Produce } from "@odradek/protocol/messages/produce";
import { buildBatch } from "@odradek/protocol/records/builder";
import { startBroker } from "@odradek/testing";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { textOf } from "../harness/commands.ts";

const test = suite("hanging transaction");

const TOPIC = "t";
const DEADLINE_MS = 120_000;
/** The last version in which leaders do not add partitions to transactions. */
const PRODUCE_VERSION = 11;

test("transactions find-hanging finds it, and abort lets readers go on", async () => {
  const config = { "transaction.partition.verification.enable": "false" };
  await using node = await startBroker({ config });
  await using cluster = connect(node.address, { callTimeoutMs: DEADLINE_MS });
  const admin = new Admin(cluster);
  const topic = { name: TOPIC, partitions: 1 };
  unwrap((await admin.createTopics([topic])).get(topic));
  const producer = new Producer(cluster, { transactionalId: "id" });
  await producer.transaction((transaction) => transaction.send({ topic: TOPIC, value: "x" }));
  // Commits are answered before their markers are written. This waits for the markers.
  await admin.terminateTransaction("id");
  const [transaction] = await admin.listTransactions();
  // A batch that was on its way while the transaction ended, and now opens another one.
  const batch = buildBatch([{ key: null, value: new Uint8Array(1), timestamp: Date.now() }], {
    producerId: transaction?.producerId ?? -1,
    producerEpoch: 9,
    baseSequence: 0,
    isTransactional: true,
  });
  const partitionData = [{ index: 0, records: batch }];
  const topicData = [{ name: TOPIC, partitionData }];
  const draft = { transactionalId: "id", acks: -1, timeoutMs: DEADLINE_MS, topicData };
  const link = await cluster.link({ leaderOf: { topic: TOPIC, partition: 0 } });
  const answer = await link.ask(Produce, draft, { versionMax: PRODUCE_VERSION });
  assert.is(answer.responses[0]?.partitionResponses[0]?.errorCode, 0);
  const ask = (...words: string[]) =>
    textOf("transactions", ...words, "--bootstrap-server", node.address);
  const find = ["find-hanging", "--topic", TOPIC, "--max-transaction-timeout", "0", "--json"];
  const { hanging } = JSON.parse(await ask(...find)) as { hanging: Record<string, number>[] };
  assert.equal(hanging.length, 1);
  const place = ["--topic", TOPIC, "--partition", "0"];
  const start = `${hanging[0]?.["transactionStart"]}`;
  assert.is(await ask("abort", ...place, "--start-offset", start), "");
  assert.is(await ask(...find), `{"hanging":[]}\n`);
  const query = { topic: TOPIC, partition: 0, timestamp: -1 };
  const ends = await admin.listOffsets([query], { isolationLevel: "read_committed" });
  assert.is(unwrap(ends.get(query)).offset, Number(start) + 2);
});

test("transactions force-terminate ends an open one, and fences its producer", async () => {
  await using node = await startBroker();
  await using cluster = connect(node.address, { callTimeoutMs: DEADLINE_MS });
  const topic = { name: TOPIC, partitions: 1 };
  unwrap((await new Admin(cluster).createTopics([topic])).get(topic));
  const ask = (...words: string[]) =>
    textOf("transactions", ...words, "--bootstrap-server", node.address);
  const id = ["--transactional-id", "billing-1"];
  const producer = new Producer(cluster, { transactionalId: "billing-1" });
  const ending = producer.transaction(async (transaction) => {
    await transaction.send({ topic: TOPIC, value: "x" });
    assert.match(await ask("list", "--duration-filter", "0"), /^billing-1 .*Ongoing/m);
    assert.match(await ask("describe", ...id), `${TOPIC}-0`);
    assert.is(await ask("force-terminate", ...id), "");
    assert.match(await ask("list"), /^billing-1 .*Empty/m);
  });
  const error = await ending.then(
    () => undefined,
    (thrown: unknown) => thrown,
  );
  assert.instance(error, TransactionError);
  assert.is((error as TransactionError).kind, "fenced");
  assert.match(await ask("force-terminate", "--transactional-id", "biling-1"), "not exist");
});

test.run();
