// Copies of an application with a repartition, in which some offsets or markers lag.
// Runs in test:full.

import { type CommittedOffset, text, topic } from "@odradek/client";
import { EndTxn } from "@odradek/protocol/messages/end_txn";
import { repartition, topology } from "@odradek/streams";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { A, COUNT, countsOf, D, INPUT, OUTPUT, rerouted, StreamsFixture } from "./fixture.ts";

const test = suite("streams/copies");
const { run } = StreamsFixture;
const REPARTITION = "app-again-repartition";
const WORKING = { topology: rerouted() };
const STUCK = { topology: rerouted({}, () => assert.unreachable("down")) };

const offsetsOf = (f: StreamsFixture): Promise<CommittedOffset[]> =>
  f.admin.listGroupOffsets("app");
const inputOf = (offsets: CommittedOffset[], partition: number): CommittedOffset[] =>
  offsets.filter((one) => one.topic === INPUT.name && one.partition === partition);

async function errorOf(f: StreamsFixture, options = WORKING): Promise<string> {
  return `${await Promise.race([f.start(options).ended, f.scenario.sleep(8000)])}`;
}

/** Writes one key to these input partitions, and returns the offsets after its commit. */
async function commit(f: StreamsFixture, ...partitions: number[]): Promise<CommittedOffset[]> {
  await f.write(partitions.map((partition) => ({ key: A, value: "", partition })));
  await f.scenario.sleep(1500);
  return await offsetsOf(f);
}

for (const records of ["unprocessed", "processed", "purged"]) {
  test(`an offset lags behind a whole later transaction, and its records are ${records}`, () =>
    run(async (f) => {
      const options = records === "unprocessed" ? STUCK : WORKING;
      const both = [await f.running(options), await f.running(options)];
      await f.scenario.sleep(3000);
      const earlier = await offsetsOf(f);
      await commit(f, 0);
      await commit(f, 1);
      if (records === "purged") await f.scenario.sleep(31_000);
      assert.is((await f.output(0, REPARTITION)).length, records === "purged" ? 0 : 2);
      await Promise.all(both.map(({ kafka }) => kafka.close()));
      const whole = await offsetsOf(f);
      await f.copy(whole);
      await f.copy(inputOf(earlier, 0));
      assert.match(await errorOf(f), /is newer than the offsets of letters-0/);
      await f.admin.deleteGroupOffsets("app", inputOf(whole, 0));
      assert.match(await errorOf(f), /is newer than the offsets of letters-0/);
      await f.copy(whole);
      assert.equal(await countsOf(f, await f.running(WORKING)), { a: 2 });
    }));
}

test("a mirror skips one offset of a transaction, which is accepted only once", () =>
  run(async (f) => {
    const first = await f.running(STUCK);
    const [earlier, later] = [await commit(f, 0, 1), await commit(f, 0, 1)];
    await first.kafka.close();
    for (const partition of [0, 1]) {
      await f.copy(later);
      await f.copy(inputOf(earlier, partition));
      assert.match(await errorOf(f), `is newer than the offsets of letters-${partition}`);
    }
    const accepting = await f.running({ ...WORKING, acceptStateUntil: "9999-01-01" });
    assert.equal(await countsOf(f, accepting), { a: 5 });
    await accepting.kafka.close();
    await f.copy(await offsetsOf(f));
    const last = await f.running(WORKING);
    assert.equal([await countsOf(f, last), last.warnings], [{ a: 5 }, []]);
  }));

test("a mirror skips one input of a task", () =>
  run(async (f) => {
    const [again, other] = [repartition("again", { value: text }), topic("other", { value: text })];
    const merging = topology("app")
      .on(INPUT, { count: COUNT }, () => undefined)
      .on(other, { count: COUNT }, (record, { send }) => send(again, record))
      .on(again, {}, () => undefined);
    await f.scenario.create(other.name);
    const first = await f.running({ topology: merging });
    const earlier = await commit(f, 0);
    await f.write([{ key: A, value: "", timestamp: 1 }], other.name);
    await f.output(1, REPARTITION);
    await first.kafka.close();
    await f.copy(await offsetsOf(f));
    await f.copy(earlier.filter((one) => one.topic === other.name));
    assert.match(await errorOf(f, { topology: merging }), "other-0 is older than the rest");
  }));

test("a mirror skips the offsets of a repartition topic, or all offsets", () =>
  run(async (f) => {
    const first = await f.running(STUCK);
    const [earlier, later] = [await commit(f, 0), await commit(f, 0)];
    await first.kafka.close();
    await f.admin.deleteGroupOffsets("app", later);
    assert.match(await errorOf(f), 'no offset of "letters"');
    await f.copy(earlier.filter((one) => one.topic === INPUT.name));
    assert.match(await errorOf(f), "is newer than the offsets of letters-0");
    await f.copy(later);
    await f.admin.deleteRecords([{ topic: REPARTITION, partition: 0, offset: 2 }]);
    assert.match(await errorOf(f), "repartition-0 lacks unprocessed records");
  }));

test("a copy has aborted a committed transaction, but has that of the task's next owner", () =>
  run(async (f) => {
    const first = await f.running(STUCK);
    await f.scenario.sleep(1000);
    first.faultOf = (key) => (key === EndTxn.key ? "request lost" : 0);
    const offsets = await commit(f, 0);
    first.kill();
    await f.scenario.sleep(8000);
    // The offsets claim the aborted record, as if only the partition had missed the commit marker.
    const sent = `"sent":{"${REPARTITION}":{"0":1}}`;
    await f.admin.alterGroupOffsets(
      "app",
      inputOf(offsets, 0).map((one) => ({
        ...one,
        metadata: one.metadata.replace('"sent":{}', sent),
      })),
    );
    const second = f.start(STUCK);
    await f.output(1, REPARTITION);
    await second.kafka.close();
    await f.copy(await offsetsOf(f));
    // Without that marker, the reader could not have advanced.
    await f.copy(offsets.filter((one) => one.topic === REPARTITION));
    assert.match(await errorOf(f), "repartition-0 lacks unprocessed records");
  }));

test("a copy with a resent record is accepted, and handlers see only their own headers", () =>
  run(async (f) => {
    const first = await f.running(STUCK);
    await f.write([{ key: A, value: "", headers: [{ key: "own", value: "" }] }, D]);
    await f.output(2, REPARTITION);
    await first.kafka.close();
    await f.write([A], REPARTITION);
    await f.copy(await offsetsOf(f));
    await f.running({
      topology: rerouted({}, ({ key, headers }, { send }) =>
        send(OUTPUT, { value: `${key}:${headers.map((one) => one.key)}` }),
      ),
    });
    assert.equal(await f.output(3), ["a:", "a:own", "d:"]);
  }));

test.run();
