// Transactions against fake brokers on a simulated network, with both protocols: what consumers of
// committed records see, and what the program is told.

import { Fault } from "@odradek/base";
import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Producer } from "../producer/producer.ts";
import type { BrokerRefused } from "../refused.ts";
import { FakeCluster } from "../testing/fake_cluster.ts";
import { kindOf, record, committedBench } from "../testing/committed_bench.ts";
import type { TransactionScope } from "./transaction.ts";

for (const version of [0, 2]) {
  const test = suite(`transactions/transactions with transaction.version ${version}`);

  test("Producer.transaction commits, and returns the function's value", async () => {
    const { fake, producer, run, committed } = committedBench(version);
    const p = producer();
    const told = await run(
      p.transaction(async (tx) => {
        void tx.send(record("a"));
        const places = await tx.sendAll([record("b"), record("c", 1)]);
        return places.map(({ partition, offset }) => `${partition}@${offset}`);
      }),
    );
    assert.equal(told, ["0@1", "1@0"]);
    assert.equal([await committed(0), await committed(1)], [["a", "b"], ["c"]]);
    await run(p.transaction((tx) => void tx.send(record("d"))));
    assert.equal(await committed(), ["a", "b", "d"]);
    const added = fake.asked.filter((api) => api === "AddPartitionsToTxn").length;
    assert.is(added, version === 2 ? 0 : 2);
    assert.is(fake.asked.filter((api) => api === "InitProducerId").length, 1);
  });

  test("Producer.transaction aborts when the function throws, and throws the same", async () => {
    const { producer, run, committed } = committedBench(version);
    const p = producer();
    const own = new RangeError("own");
    const thrown = await run(
      p.transaction(async (tx) => {
        await tx.send(record("a"));
        void tx.send(record("b"));
        throw own;
      }),
    );
    assert.is(thrown, own);
    assert.is(await run(p.transaction(() => 1)), 1);
    await run(p.transaction((tx) => tx.send(record("c"))));
    assert.equal(await committed(), ["c"]);
  });

  test("Producer.transaction commits nothing if one record cannot be written", async () => {
    const { fake, producer, run, committed } = committedBench(version);
    const p = producer();
    fake.log("t", 1).batchBytesMax = 500;
    const thrown = await run(
      p.transaction(async (tx) => {
        await tx.send(record("a"));
        void tx.send(record("b".repeat(1000), 1));
      }),
    );
    assert.is(kindOf(thrown), "aborted");
    assert.is(((thrown as Error).cause as BrokerRefused).error, "MESSAGE_TOO_LARGE");
    assert.match(
      (thrown as Error).message,
      /^Transaction "id" was aborted: .*t-1.*max\.message\.bytes/,
    );
    // A function that notices it cannot commit the rest.
    const caught = await run(
      p.transaction(async (tx) => {
        await tx.send(record("c".repeat(1000), 1)).catch(() => undefined);
        await tx.send(record("d")).catch(() => undefined);
      }),
    );
    assert.is(kindOf(caught), "aborted");
    await run(p.transaction((tx) => tx.send(record("e"))));
    assert.equal([await committed(0), await committed(1)], [["e"], []]);
  });

  test("Producer.transaction speaks for records that are not awaited", async () => {
    const { fake, producer, run } = committedBench(version);
    const unhandled: unknown[] = [];
    const note = (error: unknown): void => void unhandled.push(error);
    process.on("unhandledRejection", note);
    fake.log("t").batchBytesMax = 500;
    const thrown = await run(
      producer().transaction(async ({ send, sendAll }) => {
        await send(record("a".repeat(1000))).catch(() => undefined);
        void send(record("b"));
        void sendAll([record("c")]);
      }),
    );
    await new Promise((resolve) => setImmediate(resolve));
    process.off("unhandledRejection", note);
    assert.equal([kindOf(thrown), unhandled], ["aborted", []]);
  });

  test("Producer.transaction refuses a record that no broker could take", async () => {
    const { producer, run, committed } = committedBench(version);
    const p = producer();
    const thrown = await run(
      p.transaction((tx) => {
        void tx.send(record("a"));
        void tx.send({ topic: "" });
      }),
    );
    assert.ok(thrown instanceof Fault && thrown.kind === "configuration");
    assert.equal(await committed(), []);
  });

  test("Producer.transaction does not keep what a broker took after the abort", async () => {
    const { fake, producer, run, committed } = committedBench(version);
    const p = producer({ batchBytesMax: 1 });
    await run(p.transaction((tx) => tx.send(record("a"))));
    // The first batch comes back and goes again, while the program gives up.
    fake.plan("Produce", "NOT_ENOUGH_REPLICAS", 3);
    const failing = p.transaction(async (tx) => {
      for (const value of ["b", "c", "d"]) void tx.send(record(value));
      await new Promise<void>((resolve) => fake.clock.schedule(50, resolve));
      throw new Error("own");
    });
    await run(failing);
    await run(p.transaction((tx) => void tx.sendAll([record("e"), record("f")])));
    assert.equal(await committed(), ["a", "e", "f"]);
  });

  test("Producer.transaction runs one after the other", async () => {
    const { producer, run, committed } = committedBench(version);
    const p = producer();
    let open = 0;
    const one = (value: string) =>
      p
        .transaction(async (tx) => {
          assert.is(++open, 1);
          await tx.send(record(value));
          open--;
          if (value === "b") throw new Error("own");
        })
        .catch(() => undefined);
    await run(Promise.all(["a", "b", "c"].map(one)));
    assert.equal(await committed(), ["a", "c"]);
  });

  test("Producer.transaction takes no record after its function has returned", async () => {
    const { producer, run, committed } = committedBench(version);
    let send: TransactionScope["send"] = () => Promise.reject();
    const p = producer();
    await run(p.transaction((tx) => void ({ send } = tx)));
    const thrown = await run(send(record("a")));
    assert.match((thrown as Error).message, /has ended: await every use/);
    assert.equal(await committed(), []);
  });

  test("Producer.transaction writes all or nothing, in order, whatever goes wrong", async () => {
    const misfortune = fc.record({
      api: fc.constantFrom(
        "Produce",
        "EndTxn",
        "InitProducerId",
        "AddPartitionsToTxn",
        "FindCoordinator",
      ),
      what: fc.constantFrom(
        "lose",
        "CONCURRENT_TRANSACTIONS",
        "COORDINATOR_LOAD_IN_PROGRESS",
        "NOT_ENOUGH_REPLICAS",
        "TRANSACTION_ABORTABLE",
      ),
      times: fc.integer({ min: 1, max: 3 }),
      moves: fc.boolean(),
    });
    const rounds = fc.array(fc.option(misfortune), { minLength: 3, maxLength: 8 });
    await fc.assert(
      fc.asyncProperty(rounds, async (all) => {
        const { fake, producer, run, committed } = committedBench(version, 3);
        const p = producer({ batchBytesMax: 1 });
        const expected: string[] = [];
        for (const [round, bad] of all.entries()) {
          if (bad !== null) {
            fake.plan(bad.api as "Produce", bad.what as "lose", bad.times);
            if (bad.moves) fake.coordinator = (fake.coordinator % 3) + 1;
          }
          const values = ["a", "b", "c"].map((letter) => `${round}${letter}`);
          const told = await run(
            p.transaction((tx) => {
              for (const value of values) void tx.send(record(value));
            }),
          );
          if (told === undefined) expected.push(...values);
          else assert.is(typeof (told as Error).message, "string");
          if (kindOf(told) !== "fatal" && kindOf(told) !== "fenced") continue;
          assert.equal(await committed(), expected);
          return;
        }
        // Whatever is left of the misfortunes, the producer gets over it.
        for (let tries = 0; ; tries++) {
          assert.ok(tries < 30);
          const told = await run(p.transaction((tx) => void tx.send(record("last"))));
          if (kindOf(told) === "fatal") return;
          if (told === undefined) break;
        }
        expected.push("last");
        assert.equal(await committed(), expected);
      }),
      { seed: 31, numRuns: 40 },
    );
  });

  test.run();
}

const test = suite("transactions/transactions");

test("Producer writes in transactions only with a transactional id, and then only so", async () => {
  const fake = new FakeCluster();
  const cluster = fake.cluster();
  const isWrong = (error: Error): boolean =>
    error instanceof Fault && error.kind === "configuration";
  const inside = new Producer(cluster, { transactionalId: "id" }).send({ topic: "t" });
  assert.ok(await inside.then(() => false, isWrong));
  assert.ok(await new Producer(cluster).transaction(() => 1).then(() => false, isWrong));
  for (const settings of [{ acks: 1 }, { idempotent: false }, { transactionalId: "" }] as const) {
    assert.throws(() => new Producer(cluster, { transactionalId: "id", ...settings }), isWrong);
  }
});

test("Producer.transaction begins a new epoch when the cluster's protocol changes", async () => {
  const { fake, producer, run, committed } = committedBench(0);
  const p = producer();
  await run(p.transaction((tx) => tx.send(record("a"))));
  Object.assign(fake.options, { transactionVersion: 2 });
  fake.cut();
  await run(p.transaction((tx) => tx.send(record("b"))));
  await run(p.transaction((tx) => tx.send(record("c"))));
  assert.equal(await committed(), ["a", "b", "c"]);
});

test("a new producer on the same connections follows a downgrade of the protocol", async () => {
  const { fake, run, committed } = committedBench(2);
  const cluster = fake.cluster();
  const old = new Producer(cluster, { transactionalId: "id" });
  await run(old.transaction((tx) => tx.send(record("a"))));
  Object.assign(fake.options, { transactionVersion: 0 });
  fake.plan("EndTxn", "UNSUPPORTED_VERSION");
  assert.match(String(await run(old.transaction((tx) => tx.send(record("b"))))), /a new one/);
  const next = new Producer(cluster, { transactionalId: "id" });
  await run(next.transaction((tx) => tx.send(record("c"))));
  assert.equal(await committed(), ["a", "c"]);
  assert.ok(fake.asked.includes("AddPartitionsToTxn"), "only protocol 1 sends it");
});

test("Producer.transaction names the remedy for a timeout that brokers refuse", async () => {
  const { fake, producer, run } = committedBench(2);
  fake.plan("InitProducerId", "INVALID_TRANSACTION_TIMEOUT");
  const p = producer();
  const thrown = await run(p.transaction(() => 1));
  assert.match((thrown as Error).message, /transaction "id".*transaction\.max\.timeout\.ms/);
  assert.is(await run(p.transaction(() => 1)), 1);
});

test.run();
