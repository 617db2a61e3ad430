// How transactions end that do not end by themselves: another producer takes over, the time is up,
// the coordinator does not answer, or the producer is closed.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { kindOf, record, committedBench } from "../testing/committed_bench.ts";

for (const version of [0, 2]) {
  const test = suite(`transactions/transaction_ends with transaction.version ${version}`);

  test("Producer.transaction is fenced by a producer that begins later", async () => {
    const { producer, run, committed } = committedBench(version);
    const [old, young] = [producer(), producer()];
    await run(old.transaction((tx) => tx.send(record("a"))));
    let taken: unknown;
    const thrown = await run(
      old.transaction(async (tx) => {
        await tx.send(record("b"));
        taken = await young.transaction((other) => other.send(record("c")));
        await tx.send(record("d"));
      }),
    );
    assert.ok(taken !== undefined);
    assert.is(kindOf(thrown), "fenced");
    assert.is(kindOf(await run(old.transaction((tx) => tx.send(record("e"))))), "fenced");
    await run(young.transaction((tx) => tx.send(record("f"))));
    assert.equal(await committed(), ["a", "c", "f"]);
  });

  test("Producer.transaction ends when its time is up, whatever the function does", async () => {
    const { producer, run, committed } = committedBench(version);
    const p = producer({ transactionTimeoutMs: 5000 });
    const thrown = await run(
      p.transaction(async (tx) => {
        await tx.send(record("a"));
        await new Promise(() => undefined);
      }),
    );
    assert.is(kindOf(thrown), "aborted");
    assert.match((thrown as Error).message, /longer than transactionTimeoutMs \(5000 ms\)/);
    await run(p.transaction((tx) => tx.send(record("c"))));
    assert.equal(await committed(), ["c"]);
  });

  test("Producer.transaction says so if it is unknown whether it is committed", async () => {
    const { fake, producer, run } = committedBench(version);
    const p = producer();
    await run(p.transaction((tx) => tx.send(record("a"))));
    fake.plan("EndTxn", "lose", 1000);
    const thrown = await run(p.transaction((tx) => tx.send(record("b"))));
    assert.is(kindOf(thrown), "fatal");
    assert.match((thrown as Error).message, /may or may not be committed.*create a new one/);
    assert.is(await run(p.transaction(() => 1)), thrown);
  });

  test("Producer.transaction aborts later what it could not abort at once", async () => {
    const { fake, producer, run, committed } = committedBench(version);
    const p = producer();
    await run(p.transaction((tx) => tx.send(record("a"))));
    fake.plan("EndTxn", "COORDINATOR_LOAD_IN_PROGRESS", 20);
    const own = new Error("own");
    const thrown = await run(
      p.transaction(async (tx) => {
        await tx.send(record("b"));
        throw own;
      }),
    );
    assert.is(thrown, own);
    for (let tries = 0; tries < 5; tries++) await run(p.transaction((tx) => tx.send(record("c"))));
    assert.ok(!(await committed()).includes("b"));
    assert.ok((await committed()).includes("c"));
  });

  test("Producer.transaction goes on when its id was not used for long", async () => {
    const { fake, producer, run, committed } = committedBench(version);
    const p = producer();
    const write = (value: string) => run(p.transaction((tx) => void tx.send(record(value))));
    await write("a");
    fake.transactions.byId.clear();
    await fake.clock.runUntil(fake.clock.monotonic() + 7_200_000);
    assert.is(await write("b"), undefined);
    // Some clusters forget earlier.
    fake.transactions.byId.clear();
    assert.is(kindOf(await write("c")), "aborted");
    assert.is(await write("d"), undefined);
    assert.equal(await committed(), ["a", "b", "d"]);
  });

  test("Producer.close aborts the open transaction", async () => {
    const { producer, run, committed } = committedBench(version);
    const p = producer();
    const running = p.transaction(async (tx) => {
      await tx.send(record("a"));
      await p.close();
    });
    assert.is(kindOf(await run(running)), "aborted");
    assert.equal(await committed(), []);
    assert.match(((await run(p.transaction(() => 1))) as Error).message, /closed/);
  });

  test.run();
}
