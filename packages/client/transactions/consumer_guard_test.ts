// Hand-written loops whose transaction fails before it has named their consumer, and nested
// transactions.

import { Fault } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { Cluster } from "../cluster.ts";
import type { GroupConsumer } from "../groups/group_consumer.ts";
import type { Producer } from "../producer/producer.ts";
import { committedBench, record } from "../testing/committed_bench.ts";
import { INPUT, OUTPUT, ProcessingBench } from "../testing/processing_bench.ts";
import { TransactionError } from "./transaction_error.ts";

const test = suite("transactions/consumer_guard");

const VALUES = ["0", "1", "2", "3", "4", "5"];

async function start(): Promise<{ bench: ProcessingBench; kafka: Cluster; reader: GroupConsumer }> {
  const bench = new ProcessingBench();
  await bench.write(VALUES);
  const kafka = bench.connect({ callTimeoutMs: 1000 });
  return { bench, kafka, reader: kafka.consumer("g", { autoCommitMs: false }) };
}

function copy(producer: Producer, reader: GroupConsumer, values: readonly (string | null)[]) {
  return producer.transaction(async (transaction) => {
    transaction.commit(reader);
    await transaction.sendAll(
      OUTPUT,
      values.map((value) => ({ value })),
    );
  });
}

for (const maxRecords of [2, 500]) {
  test(`a batch of at most ${maxRecords} comes again if its transaction cannot begin`, async () => {
    const { bench, kafka, reader } = await start();
    const producer = kafka.producer({ transactionalId: "id" });
    bench.fake.plan("InitProducerId", "COORDINATOR_LOAD_IN_PROGRESS", 10);
    let failures = 0;
    void (async () => {
      for await (const batch of reader.batches(INPUT, { maxRecords })) {
        const values = Array.from(batch, ({ value }) => value);
        await copy(producer, reader, values).catch(() => failures++);
      }
    })();
    await bench.pass(20_000);
    assert.ok(failures > 1);
    assert.equal(await bench.committed(), VALUES);
  });
}

test("a batch comes again if the first transaction of a replacement producer fails", async () => {
  const { bench, kafka, reader } = await start();
  void (async () => {
    let count = 0;
    for await (const batch of reader.batches(INPUT, { maxRecords: 2 })) {
      const producer = kafka.producer({ transactionalId: "id" });
      if (++count === 2) bench.fake.plan("InitProducerId", "CLUSTER_AUTHORIZATION_FAILED");
      const values = Array.from(batch, ({ value }) => value);
      await copy(producer, reader, values).catch(() => undefined);
      await producer.close();
    }
  })();
  await bench.pass(20_000);
  assert.equal(await bench.committed(), VALUES);
});

test("a transaction is aborted if it would skip several batches of a failed one", async () => {
  const { bench, kafka, reader } = await start();
  const producer = kafka.producer({ transactionalId: "id" });
  bench.fake.plan("InitProducerId", "CLUSTER_AUTHORIZATION_FAILED");
  const errors: unknown[] = [];
  void (async () => {
    const pending: (string | null)[] = [];
    for await (const batch of reader.batches(INPUT, { maxRecords: 1 })) {
      pending.push(...Array.from(batch, ({ value }) => value));
      if (pending.length < 2) continue;
      await copy(producer, reader, pending.splice(0)).catch((error) => errors.push(error));
    }
  })();
  await bench.pass(20_000);
  assert.equal(await bench.committed(), VALUES);
  assert.is(errors.length, 2);
  assert.ok(errors[1] instanceof TransactionError && errors[1].kind === "aborted");
  assert.match(errors[1].message, "would skip the records of an earlier transaction");
});

test("a batch whose transaction is retried is copied once", async () => {
  const { bench, kafka, reader } = await start();
  const producer = kafka.producer({ transactionalId: "id" });
  bench.fake.plan("InitProducerId", "CLUSTER_AUTHORIZATION_FAILED");
  void (async () => {
    for await (const batch of reader.batches(INPUT, { maxRecords: 2 })) {
      const values = Array.from(batch, ({ value }) => value);
      await copy(producer, reader, values).catch(() => copy(producer, reader, values));
    }
  })();
  await bench.pass(20_000);
  assert.equal(await bench.committed(), VALUES);
});

test("a failed transaction does not rewind an unrelated consumer", async () => {
  const { bench, kafka, reader } = await start();
  const producer = kafka.producer({ transactionalId: "id" });
  const seen: (string | null)[] = [];
  void (async () => {
    for await (const batch of reader.batches(INPUT, { maxRecords: 2 })) {
      seen.push(...Array.from(batch, ({ value }) => value));
      if (seen.length === 4) await producer.transaction(() => Promise.reject()).catch(() => 0);
    }
  })();
  await bench.pass(20_000);
  assert.equal(seen, VALUES);
});

test("a consumer that the group removes during a rewind warns of its lost partitions", async () => {
  const { bench, kafka } = await start();
  const reader = kafka.consumer("g", { autoCommitMs: false, heartbeatMs: 200 });
  const producer = kafka.producer({ transactionalId: "id" });
  bench.fake.plan("InitProducerId", "CLUSTER_AUTHORIZATION_FAILED");
  void (async () => {
    for await (const batch of reader.batches(INPUT)) {
      const values = Array.from(batch, ({ value }) => value);
      await copy(producer, reader, values).catch(() => {
        bench.fake.plan("OffsetFetch", "COORDINATOR_LOAD_IN_PROGRESS", 1000);
      });
    }
  })();
  await bench.pass(2000);
  const group = bench.fake.group("g");
  assert.equal([group.members.size, reader.assigned], [1, []]);
  for (const id of group.members.keys()) group.leave(id);
  await bench.pass(2000);
  assert.is(bench.warned("ODRADEK_PARTITIONS_LOST").length, 1);
});

test("a nested transaction is rejected immediately", async () => {
  const { fake, producer, run, committed } = committedBench(2);
  const p = producer();
  const thrown = await run(
    p.transaction(async ({ send }) => {
      await send(record("outer"));
      await p.transaction((inner) => inner.send(record("inner")));
    }),
  );
  assert.ok(thrown instanceof Fault && thrown.kind === "configuration");
  assert.match(thrown.message, "inside another transaction");
  assert.ok(fake.clock.monotonic() < 1000);
  assert.equal(await committed(), []);
});

test("concurrent, later and other producers' transactions are not nested", async () => {
  const { producer, run, committed } = committedBench(2);
  const [p, other] = [producer(), producer({ transactionalId: "other" })];
  const { promise: isOpen, resolve: opened } = Promise.withResolvers<void>();
  let later: Promise<unknown> | undefined;
  const first: Promise<void> = p.transaction(async ({ send }) => {
    opened();
    later = first.then(() => p.transaction((next) => next.send(record("d"))));
    await send(record("a"));
    await other.transaction((next) => next.send(record("b")));
  });
  const queued = isOpen.then(() => p.transaction(({ send }) => send(record("c"))));
  assert.not.instance(await run(Promise.all([first, queued]).then(() => later)), Error);
  assert.equal(await committed(), ["a", "b", "c", "d"]);
});

test.run();
