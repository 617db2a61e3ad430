// Transactions are committed as a whole or not at all, with the offsets of what they have read.

import { text, topic, TransactionError } from "@odradek/client";
import * as assert from "uvu/assert";
import { clientSuite, create, errorOf, firstRecords, newName, textOf } from "./client_suite.ts";

const test = clientSuite("transactions");

const COMMITTED = { isolationLevel: "read_committed" } as const;

test("only records of committed transactions are read as committed", async ({ kafka }) => {
  const [orders, invoices] = [await create(kafka), await create(kafka)];
  const producer = kafka.producer({ transactionalId: newName("shop") });
  const refused = new Error("on purpose");
  for (const value of ["first", "aborted", "last"]) {
    const work = producer.transaction(async (transaction) => {
      await transaction.send({ topic: orders, value });
      await transaction.send({ topic: invoices, value });
      if (value === "aborted") throw refused;
    });
    await work.catch((error: unknown) => assert.is(error, refused));
  }
  await producer.close();
  for (const name of [orders, invoices]) {
    const committed = await firstRecords(kafka, name, { count: 2 });
    assert.equal(
      committed.map(({ value }) => textOf(value)),
      ["first", "last"],
    );
    const all = await firstRecords(kafka, name, { count: 3, isolationLevel: "read_uncommitted" });
    assert.equal(
      all.map(({ value }) => textOf(value)),
      ["first", "aborted", "last"],
    );
  }
});

test("a batch comes again until the transaction that commits it succeeds", async ({ kafka }) => {
  const orders = topic(await create(kafka), { value: text });
  const deliveries = topic(await create(kafka), { value: text });
  const writer = kafka.producer();
  await writer.sendAll(orders, [{ value: "a table" }, { value: "a lamp" }]);
  await writer.close();

  const groupId = newName("shop");
  const producer = kafka.producer({ transactionalId: newName("shop") });
  const consumer = kafka.consumer(groupId, { ...COMMITTED, autoCommitMs: false });
  const refused = new Error("on purpose");
  let tries = 0;
  for await (const batch of consumer.batches(orders)) {
    tries++;
    const work = producer.transaction(async (transaction) => {
      transaction.commit(consumer);
      const records = Array.from(batch, ({ value }) => ({ value: `${value}, try ${tries}` }));
      await transaction.sendAll(deliveries, records);
      if (tries === 1) throw refused;
    });
    const outcome = await work.catch((error: unknown) => error);
    if (outcome === undefined) break;
    assert.is(outcome, refused);
  }
  await consumer.close();
  await producer.close();
  const found = await firstRecords(kafka, deliveries.name, { count: 2, ...COMMITTED });
  assert.equal(
    found.map(({ value }) => textOf(value)),
    ["a table, try 2", "a lamp, try 2"],
  );
  const offsets = await kafka.admin.listGroupOffsets(groupId);
  assert.equal(
    offsets.map(({ offset }) => offset),
    [2],
  );
});

test("a producer is fenced by the next one with its id", async ({ kafka }) => {
  const name = await create(kafka);
  const transactionalId = newName("shop");
  const write = async (producer = kafka.producer({ transactionalId })) => {
    await producer.transaction(({ send }) => send({ topic: name, value: "x" }));
    return producer;
  };
  const old = await write();
  const young = await write();
  const error = await errorOf(write(old));
  assert.instance(error, TransactionError);
  assert.is((error as TransactionError).kind, "fenced");
  await write(young);
  await Promise.all([old.close(), young.close()]);
});

test.run();
