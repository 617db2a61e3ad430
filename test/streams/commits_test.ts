// The metadata of commits: its size, the copies that it reveals, and the changes that it allows.
// Runs in test:full.

import { type CommittedOffset, text, topic } from "@odradek/client";
import { restoreOffsets } from "@odradek/operations/restore/groups";
import { EndTxn } from "@odradek/protocol/messages/end_txn";
import { Metadata } from "@odradek/protocol/messages/metadata";
import { repartition, store, topology } from "@odradek/streams";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import {
  A,
  COUNT,
  counting,
  countsOf,
  D,
  INPUT,
  OUTPUT,
  rerouted,
  type StartOptions,
  StreamsFixture,
} from "./fixture.ts";

const test = suite("streams/commits");
const { run } = StreamsFixture;
const ignore = (): void => undefined;
const failing = (): never => assert.unreachable("down") as never;
const OTHER = topic("other", { value: text });
const REPARTITION = "app-again-repartition";

const offsetsOf = (f: StreamsFixture): Promise<CommittedOffset[]> =>
  f.admin.listGroupOffsets("app");

async function errorOf(f: StreamsFixture, options: StartOptions): Promise<string> {
  return `${await Promise.race([f.start(options).ended, f.scenario.sleep(8000)])}`;
}

test("a copy reveals a transaction that was open while a later one committed", () =>
  run(async (f) => {
    const options = { topology: rerouted({}, failing), transactionTimeoutMs: 20_000 };
    const both = [await f.running(options), await f.running(options)];
    await f.scenario.sleep(3000);
    const slow = both.find(({ instance }) => instance.tasks.some(({ id }) => id === "letters-0"));
    assert.ok(slow);
    slow.faultOf = (key) => (key === EndTxn.key ? 3000 : 0);
    for (const partition of [0, 1]) {
      await f.write([{ key: A, value: "", partition }]);
      await f.scenario.sleep(700);
    }
    const torn = await offsetsOf(f);
    assert.equal(
      torn.filter(({ offset }) => offset > 0).map(({ partition }) => partition),
      [1],
    );
    slow.faultOf = () => 0;
    await f.output(2, REPARTITION);
    await Promise.all(both.map(({ kafka }) => kafka.close()));
    const whole = await offsetsOf(f);
    await f.copy(torn);
    assert.match(await errorOf(f, { topology: rerouted() }), "is newer than the offsets");
    await f.copy(whole);
    assert.equal(await countsOf(f, await f.running({ topology: rerouted() })), { a: 2 });
  }));

test("a copy with aborted and purged records, and a writer of release 0.4.0, is accepted", () =>
  run(async (f) => {
    await f.write([A, D]);
    const first = await f.running({ topology: rerouted() });
    await f.scenario.sleep(31_000);
    assert.equal(await f.output(0, REPARTITION), []);
    first.faultOf = (key) => (key === EndTxn.key ? "request lost" : 0);
    await f.write([A, D]);
    await f.scenario.sleep(500);
    first.kill();
    const stuck = { topology: rerouted({}, failing) };
    const second = f.start(stuck);
    await f.output(2, REPARTITION);
    await second.kafka.close();
    await f.copy(await offsetsOf(f));
    await f.prepare([], stuck);
    const old = 'odradek-streams/1 {"stores":[],"inputs":["letters"],"repartitions":["again"]}';
    await f.copy(await offsetsOf(f), (one) => (one.includes('"inputs":["letters"]') ? old : one));
    const last = await f.running({ topology: rerouted() });
    assert.equal([await countsOf(f, last), last.warnings], [{ a: 2, d: 2 }, []]);
  }));

for (const [name, topology] of Object.entries({
  "shares state with another": counting().on(OTHER, { count: COUNT }, ignore),
  "is repartitioned": rerouted(),
})) {
  test(`the restore of a single input that ${name} is reported`, () =>
    run(async (f) => {
      await f.scenario.create(OTHER.name);
      const process = await f.running({ topology });
      await f.write([A]);
      await f.output(1);
      const backup = (await offsetsOf(f)).filter((one) => one.topic === INPUT.name);
      await f.write([A]);
      await f.output(2);
      await process.kafka.close();
      const offsets = backup.map((one) => ({ ...one, finished: [] }));
      const group = { groupId: "app", type: "classic", protocolType: "consumer", offsets };
      await restoreOffsets(f.scenario.operator, group);
      assert.match(await errorOf(f, { topology }), /offset of letters-0.*restore/);
      await f.admin.deleteTopics([INPUT.name]);
      await f.scenario.create(INPUT.name);
      await f.write([A, A]);
      await restoreOffsets(f.scenario.operator, group);
      assert.match(await errorOf(f, { topology }), /letters-\d.*restore.*count twice/);
      assert.equal(await f.output(2), ["a1", "a2"]);
      const accepting = f.start({ topology, acceptStateUntil: "9999-01-01" });
      await f.output(3);
      await accepting.kafka.close();
      assert.equal(await countsOf(f, await f.running({ topology })), { a: 3 });
    }));
}

test("an added input that has no commit yet does not prevent a restart", () =>
  run(async (f) => {
    const seen = store("seen");
    const version = () => rerouted().on(INPUT, { seen }, ignore);
    const extended = { topology: version().on(OTHER, { seen }, ignore) };
    await f.scenario.create(OTHER.name);
    await f.write([A]);
    const first = f.start({ topology: rerouted({}, failing).on(INPUT, { seen }, ignore) });
    await f.output(1, REPARTITION);
    await first.kafka.close();
    const upstream = (await offsetsOf(f)).filter((one) => one.topic === INPUT.name);
    const second = f.start(extended);
    await f.output(1);
    await second.kafka.close();
    // As if the instance had stopped while the tasks of the inputs were still restoring.
    await f.admin.alterGroupOffsets("app", upstream);
    await f.admin.deleteGroupOffsets(
      "app",
      upstream.map((one) => ({ ...one, topic: OTHER.name })),
    );
    assert.equal(await countsOf(f, await f.running(extended)), { a: 1 });
  }));

test("an added partition is read completely, although other tasks have committed first", () =>
  run(async (f) => {
    const copying = topology("app").on(INPUT, {}, ({ key }, { send }) =>
      send(OUTPUT, { value: key }),
    );
    const options = { topology: copying, reset: "latest" } as const;
    await f.prepare([], options);
    await f.write([A, D]);
    await f.admin.createPartitions([{ name: INPUT.name, partitions: 3 }]);
    await f.scenario.sleep(200);
    const second = f.start(options);
    await f.output(2);
    await second.kafka.close();
    await f.admin.deleteGroupOffsets("app", [{ topic: INPUT.name, partition: 2 }]);
    await f.write([{ key: "z", value: "", partition: 2 }]);
    f.start(options);
    await f.scenario.sleep(6000);
    assert.equal(await f.output(2), [A, D, "z"]);
  }));

test("a canary that replaces a store is rolled back", () =>
  run(async (f) => {
    const total = store<number>("total");
    const canary = topology("app", { removed: ["count"] }).on(INPUT, { total }, (_, { state }) =>
      state.total.set(1),
    );
    await f.prepare([A]);
    await f.write([A]);
    const newer = await f.running({ topology: canary });
    await f.scenario.sleep(2000);
    await newer.kafka.close();
    const older = await f.running();
    assert.equal(await countsOf(f, older), { a: 1 });
    assert.match(`${older.warned("ODRADEK_STATE_MISMATCH")}`, "changelog-0 lacks the records");
  }));

test("a low offset.metadata.max.bytes causes a warning, and stops no commit", () =>
  run(
    async (f) => {
      await f.write([A, D]);
      const first = f.start({ topology: rerouted() });
      assert.equal(await f.output(2), ["a1", "d1"]);
      assert.match(`${first.warned("ODRADEK_STATE_MISMATCH")}`, "offset.metadata.max.bytes");
      await first.kafka.close();
      await f.write([A]);
      f.start({ topology: rerouted() });
      assert.equal(await f.output(3), ["a1", "a2", "d1"]);
    },
    { "offset.metadata.max.bytes": 128 },
  ));

test("a transaction records each repartition partition once, and requests no metadata", () =>
  run(async (f) => {
    const again = repartition("again", { value: text, partitions: 6 });
    const spreading = topology("app")
      .on(INPUT, {}, (_, { send }) => {
        for (let key = 0; key < 30; key++) send(again, { key: `${key}`, value: "" });
      })
      .on(again, { count: COUNT }, ignore);
    await f.write([A, D]);
    const process = await f.running({ topology: spreading });
    await f.output(60, REPARTITION);
    let requests = 0;
    process.faultOf = (key) => ((requests += Number(key === Metadata.key)), 0);
    for (let round = 2; round < 7; round++) {
      await f.write([A, D]);
      await f.output(60 * round, REPARTITION);
    }
    const ends = (await offsetsOf(f)).flatMap(({ metadata }) =>
      Object.keys(JSON.parse(metadata.slice(metadata.indexOf("{"))).sent[REPARTITION] ?? {}),
    );
    assert.equal(ends.sort(), [..."012345"]);
    assert.ok(requests < 3, `${requests} requests`);
  }));

test.run();
