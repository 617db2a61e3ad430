// Mistakes in a deployment, records that fail, and the work that an instance does by the clock.
// Runs in test:full.

import { Rejected, text, topic } from "@odradek/client";
import { EndTxn } from "@odradek/protocol/messages/end_txn";
import {
  localTable,
  repartition,
  store,
  type StreamTopology,
  timer,
  topology,
} from "@odradek/streams";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { A, CHANGELOG, COUNT, D, INPUT, OUTPUT, StreamsFixture } from "./fixture.ts";

const test = suite("streams/failures");
const { run } = StreamsFixture;
const ignore = (): void => undefined;

test("a topology that does not fit the cluster is reported at the start", () =>
  run(async (f) => {
    await f.prepare([A]);
    await f.admin.createTopics([{ name: "three", partitions: 3 }]);
    assert.throws(() => f.start({ stateDir: "x" } as never), /expected stateDirectory/);
    const renamed = store("total", { value: text });
    const cases: [StreamTopology, RegExp][] = [
      [
        topology("x", { outputs: [topic("out")] }).on(topic("in"), {}, ignore),
        /exist: in, out. Create/,
      ],
      [
        topology("x").on(INPUT, {}, (_, { send }) => send({ topic: "typo" })),
        /exist: typo. Create/,
      ],
      [
        topology("x").on(INPUT, { table: localTable(topic("three")) }, ignore),
        /"three" has 3, "letters" has 2.*repartition/,
      ],
      [topology("app").on(INPUT, { renamed }, ignore), /renamed.*removed: \["count"\]/],
      [
        topology("app").on(INPUT, { count: timer("count", { onFire: ignore }) }, ignore),
        /was a store/,
      ],
      [topology("app").on(INPUT, { count: COUNT, table: localTable(INPUT) }, ignore), /new table/],
    ];
    for (const [topology, message] of cases)
      assert.match(`${await f.start({ topology }).ended}`, message);
    await f.running({
      topology: topology("app", { removed: ["count"] }).on(INPUT, { renamed }, ignore),
    });
    const other = f.start({
      topology: topology("app", { removed: ["count"] }).on(OUTPUT, {}, ignore),
    });
    assert.match(`${await other.ended}`, "have other inputs");
  }));

const CHANGES: Record<string, [(f: StreamsFixture) => Promise<unknown>, RegExp]> = {
  "a deleted changelog": [(f) => f.admin.deleteTopics([CHANGELOG]), /deleted.*application-reset/],
  "a recreated changelog": [
    async ({ admin }) => {
      await admin.deleteTopics([CHANGELOG]);
      await admin.createTopics([
        { name: CHANGELOG, partitions: 2, configs: { "cleanup.policy": "compact" } },
      ]);
    },
    /application-reset/,
  ],
  "a recreated input": [
    (f) => f.admin.deleteTopics([INPUT.name]).then(() => f.scenario.create(INPUT.name)),
    /application-reset/,
  ],
  "an added partition": [
    (f) => f.admin.createPartitions([{ name: INPUT.name, partitions: 3 }]),
    /2 .*partitions/,
  ],
  "a changelog with retention": [
    (f) =>
      f.admin.alterConfigs([
        { type: "topic", name: CHANGELOG, set: { "cleanup.policy": "delete" } },
      ]),
    /Set it to compact/,
  ],
};

for (const [name, [change, message]] of Object.entries(CHANGES)) {
  test(`${name} stops a running instance, and its successor`, () =>
    run(async (f) => {
      await f.write([A]);
      const first = await f.running();
      await f.output(1);
      await change(f);
      assert.match(`${await first.ended}`, message);
      assert.match(`${await f.start().ended}`, message);
    }));
}

test("a record whose handler, output or state fails leaves no trace", () =>
  run(async (f) => {
    const log = store("log", { value: text });
    const large = "x".repeat(2e6);
    const failing = topology("app").on(INPUT, { log }, ({ value }, { state, send, failures }) => {
      const next = `${state.log.get() ?? ""}${value}`;
      state.log.set(value === "state" ? large : next);
      send(OUTPUT, {
        value: value === "output" ? large : next,
        partition: value === "route" ? 9 : 0,
      });
      if (value === "handler") throw new Rejected("no");
      if (value === "2" && failures === 0) throw new Error("once");
    });
    const write = (...values: string[]) => f.write(values.map((value) => ({ key: A, value })));
    await write("1", "output", "2");
    assert.match(
      `${await f.start({ topology: failing }).ended}`,
      /RecordError.*letters-0 at offset 1/,
    );
    await write("handler", "3", "state", "route", "4");
    f.start({ topology: failing, run: { deadLetters: "dead" } });
    assert.equal(await f.output(4), ["1", "12", "123", "1234"]);
    assert.equal(await f.output(4, "dead"), ["handler", "output", "route", "state"]);
  }));

for (const order of ["partition", "key"] as const) {
  test(`one hung handler is reported at timeoutMs, in ${order} order`, () =>
    run(async (f) => {
      const lookup = Promise.withResolvers<void>();
      const { instance } = await f.running({
        topology: topology("app").on(INPUT, {}, async ({ key }) => {
          if (key === A) await lookup.promise;
        }),
        run: { order, concurrency: 100, timeoutMs: 10_000 },
      });
      await f.write([A, D, { key: "other", value: "", partition: 0 }]);
      await f.scenario.sleep(9000);
      assert.is(instance.health, "reading");
      await f.write([D]);
      await f.scenario.sleep(2000);
      assert.is(instance.health, "stuck");
      lookup.resolve();
      await f.scenario.until(async () => instance.health === "reading");
    }));
}

test("a rejected output is found while another task stays busy", () =>
  run(async (f) => {
    const busy = topology("app").on(INPUT, {}, async ({ key, offset }, { send }) => {
      if (key === D) await f.scenario.sleep(50);
      else send(OUTPUT, { value: "", partition: offset === 5 ? 9 : 0 });
    });
    await f.write(A.repeat(20) + D.repeat(1000));
    const { instance } = f.start({ topology: busy, run: { deadLetters: "dead", concurrency: 2 } });
    assert.is((await f.output(19)).length, 19);
    assert.ok(instance.tasks.some(({ lag = 0 }) => lag > 500));
  }));

test("idleMs waits for the tasks before a repartition, whose deletion is reported", () =>
  run(async (f) => {
    const outage = Promise.withResolvers<void>();
    const again = repartition("again", { value: text });
    const alarm = timer("alarm", { onFire: ({ key }, { send }) => send(OUTPUT, { value: key }) });
    const timing = topology("app", { idleMs: 1000 })
      .on(INPUT, {}, (record, { send }) =>
        record.key === D ? outage.promise : send(again, record),
      )
      .on(again, { alarm }, ({ timestamp }, { state }) => state.alarm.set(timestamp + 1000));
    await f.write([A, D]);
    const first = f.start({ topology: timing, run: { concurrency: 2 } });
    await f.scenario.sleep(7000);
    assert.equal(await f.output(0), []);
    outage.resolve();
    assert.equal(await f.output(1), [A]);
    await first.kafka.close();
    await f.admin.deleteTopics(["app-again-repartition"]);
    assert.match(`${await f.start({ topology: timing }).ended}`, 'repartition" was deleted');
  }));

for (const time of ["wall", "event"] as const) {
  test(`a stored ${time} timer fires once without input, although its commit is unconfirmed`, () =>
    run(async (f) => {
      const alarm = timer("alarm", {
        time,
        onFire({ key }, { send }) {
          send(OUTPUT, { value: key });
          if (key === D) throw new Rejected("no");
        },
      });
      const timing = topology("app", { idleMs: 1000 }).on(
        INPUT,
        { alarm },
        ({ timestamp }, { state }) => state.alarm.set(timestamp + 5000),
      );
      await f.prepare([A, D], { topology: timing });
      const next = await f.running({ topology: timing, run: { deadLetters: "dead" } });
      assert.equal(await f.output(0), []);
      next.faultOf = (key) => (key === EndTxn.key ? "response lost" : 0);
      await f.scenario.until(() => next.warned("ODRADEK_COMMIT_FAILED").length > 0);
      next.faultOf = () => 0;
      await f.scenario.sleep(8000);
      assert.equal(
        [await f.output(1), await f.output(1, "dead"), next.instance.health],
        [[A], [""], "reading"],
      );
    }));
}

test("the guide's ACLs suffice, and repartitions are trimmed", () =>
  run(
    async (f) => {
      const allow = {
        principal: "User:*",
        permission: "allow",
        patternType: "prefixed",
        resourceName: "app-",
      } as const;
      const operations = ["create", "read", "write", "delete", "describe-configs"] as const;
      await f.admin.createAcls([
        ...operations.map((operation) => ({ ...allow, resourceType: "topic", operation }) as const),
        { ...allow, resourceType: "transactional-id", operation: "write" },
        { ...allow, resourceType: "group", resourceName: "app", operation: "read" },
      ]);
      const again = repartition("again", { value: text });
      const copying = topology("app", { partitioners: { letters: "manual" } })
        .on(INPUT, { count: COUNT }, (record, { send }) => send(again, record))
        .on(again, {}, ({ partition }, { send }) => send(OUTPUT, { value: `${partition}` }));
      await f.write([{ key: A, value: "", partition: 1 }]);
      const process = await f.running({ topology: copying });
      assert.equal(await f.output(1), ["0"]);
      await f.scenario.sleep(31_000);
      assert.equal(await f.output(0, "app-again-repartition"), []);
      assert.equal(process.warnings, []);
    },
    {
      "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "allow.everyone.if.no.acl.found": "true",
    },
  ));

test.run();
