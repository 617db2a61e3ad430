// Stream time, as-of joins and the isolation of inputs, through the test driver.

import { seededRandom } from "@odradek/base";
import { json, type Serde, type Topic, text, topic } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import {
  aggregate,
  aggregates,
  localTable,
  repartition,
  type StreamTopology,
  session,
  store,
  type TestDriverOptions,
  testDriver,
  timer,
  topology,
  tumbling,
} from "../mod.ts";

const test = suite("stream time");

const input = topic("input", { value: text });
const other = topic("other", { value: text });
const output = topic("output", { value: text });
const counts = aggregate("counts", {
  ...aggregates.count,
  window: tumbling({ sizeMs: 10, graceMs: 0 }),
  onClose: ({ start, value }, { send }) => send(output, { value: `${start}: ${value}` }),
  onLate: (_, { send }) => send(output, { value: "late" }),
});

function counting(built = topology("app")): StreamTopology {
  return built.on(
    input,
    { counts },
    ({ value }, { state }) => value !== "skip" && state.counts.add(),
  );
}

function drive(built: StreamTopology, options?: TestDriverOptions) {
  const driver = testDriver(built, options);
  const read = async () => (await driver.read(output)).map(({ value }) => value).join();
  const send = (
    timestamp: number,
    value: string | null = "",
    to: Topic<string, string> = input,
  ): Promise<string> =>
    driver.send(to, { key: "k", value, timestamp }).then(read, (error: Error) => error.message);
  return { driver, read, send };
}

test("a filtered record closes a window, and a table's record does not", async () => {
  const { send } = drive(counting().on(input, { table: localTable(other) }, () => undefined));
  assert.equal([await send(1), await send(99, "", other), await send(2)], ["", "", ""]);
  assert.is(await send(10, "skip"), "0: 2");
});

test("the first addition to an aggregate can be late", async () => {
  const { send } = drive(counting());
  assert.equal([await send(10, "skip"), await send(9)], ["", "late"]);
});

test("an aggregate that is given timestamps keeps its own time", async () => {
  const { send } = drive(
    topology("app").on(input, { counts }, ({ value }, { state }) =>
      state.counts.add(undefined, Number(value)),
    ),
  );
  assert.equal(
    [await send(500, "1"), await send(600, "2"), await send(600, "10")],
    ["", "", "0: 2"],
  );
});

test("neither idle time nor a wrong date takes stream time into the future", async () => {
  const { driver, send, read } = drive(counting(topology("app", { idleMs: 1 })), { nowMs: 100 });
  await send(150);
  assert.is(await send(Date.UTC(2099)), "");
  await driver.advance(100);
  assert.equal([await read(), await send(200)], ["150: 1", ""]);
});

test("an extractor gives its time to windows, timers and output", async () => {
  const silence = timer("silence", {
    onFire: ({ timestamp, now }, { send }) => send(output, { value: `${timestamp} at ${now}` }),
  });
  const { driver, send } = drive(
    counting()
      .timestamps(input, ({ value }) => (value === "skip" ? undefined : Number(value)))
      .on(input, { silence }, ({ value, timestamp }, { state, send }) => {
        if (value !== "skip") state.silence.set(timestamp + 30);
        send(other, { value });
      }),
  );
  assert.equal([await send(900, "1"), await send(990, "2")], ["", ""]);
  assert.match(await send(0, "soon"), "Invalid timestamp NaN");
  assert.is(await send(40, "skip"), "0: 2,32 at 40");
  assert.equal(
    (await driver.read(other)).map(({ timestamp }) => timestamp),
    [1, 2, 40],
  );
  assert.throws(
    () => testDriver(counting().timestamps(other, () => 0)),
    /"other", which is no input/,
  );
});

test("a periodic timer replays a few missed intervals, and skips millions", async () => {
  const tick = timer("tick", {
    onFire({ timestamp, reschedule }, { send }) {
      send(output, { value: `${timestamp}` });
      reschedule(timestamp + 10);
    },
  });
  const { send } = drive(
    topology("app").on(input, { tick }, (_, { state }) => state.tick.get() ?? state.tick.set(3)),
  );
  assert.equal([await send(25), await send(1e9 + 5)], ["3,13,23", "33,1000000003"]);
});

for (const route of ["state", "a repartition"]) {
  test(`a window waits for the results that reach it through ${route}`, async () => {
    const closed = repartition("closed", { value: text, from: ["long"] });
    const options = { ...aggregates.count, window: tumbling({ sizeMs: 100, graceMs: 0 }) };
    const long =
      route === "state"
        ? aggregate("long", {
            ...options,
            state: { counts },
            onClose: (_, { state }) => state.counts.add(),
          })
        : aggregate("long", {
            ...options,
            onClose: ({ key }, { send }) => send(closed, { key, value: "" }),
          });
    const built = topology("app").on(input, { long }, (_, { state }) => state.long.add());
    if (route !== "state") built.on(closed, { counts }, (_, { state }) => state.counts.add());
    const { driver, read } = drive(built);
    for (const [key, timestamp] of Object.entries({ b: 5, a: 95, d: 105, c: 195, e: 200 })) {
      await driver.send(input, { key, value: "", timestamp });
    }
    assert.is(await read(), `0: 1,90: 1,100: 1${route === "state" ? ",190: 1" : ""}`);
    assert.throws(() => testDriver(topology("app").on(closed, {}, String)), /from names "long"/);
  });
}

function joiningAsOf(historyMs: number): StreamTopology {
  return topology("app").joinAsOf(
    "join",
    {
      left: input,
      right: other,
      type: "left",
      graceMs: 10,
      historyMs,
      onLate: (_, { send }) => send(output, { value: "late" }),
    },
    ({ left, right }, { send }) => send(output, { value: `${left}=${right}` }),
  );
}

test("an as-of join equals a search of the table's whole history", async () => {
  const { below } = seededRandom(1);
  const { driver, send } = drive(joiningAsOf(0));
  const records = Array.from({ length: 400 }, (_, i) => {
    const to = below(2) === 0 ? input : other;
    return {
      to,
      key: `${below(3)}`,
      value: to === other && below(3) === 0 ? null : `${i}`,
      timestamp: i + below(11),
    };
  });
  for (const { to, ...record } of records) await driver.send(to, record);
  const versions = records
    .filter(({ to }) => to === other)
    .sort((a, b) => a.timestamp - b.timestamp);
  const expected = records
    .filter(({ to }) => to === input)
    .map(({ key, value, timestamp }) => {
      const version = versions.findLast((one) => one.key === key && one.timestamp <= timestamp);
      return `${value}=${version?.value ?? null}`;
    });
  assert.equal((await send(999)).split(",").sort(), expected.sort());
});

test("an as-of join reports a record whose version is no longer kept", async () => {
  for (const [historyMs, result] of [
    [0, "late"],
    [100, "x=v0"],
  ] as const) {
    const { send } = drive(joiningAsOf(historyMs));
    for (const time of [0, 20, 100]) await send(time, `v${time}`, other);
    assert.equal([await send(19, "x"), await send(20, "y")], [result, "y=v20"]);
  }
});

test("the common aggregates merge sessions, and reject what is not a number", async () => {
  const summary = { count: 3, sum: 75, min: 20, max: 30, mean: 25 };
  for (const name of ["count", "sum", "min", "max", "summary"] as const) {
    const all = aggregate("all", {
      ...(aggregates[name] as typeof aggregates.sum),
      window: session({ gapMs: 5, graceMs: 10 }),
    });
    const { driver, send } = drive(
      topology("app").on(input, { all }, ({ value }, { state }) => state.all.add(Number(value))),
    );
    for (const time of [20, 30, 25]) await send(time, `${time}`);
    if (name !== "count") assert.match(await send(25, "x"), "NaN: expected a finite number");
    assert.equal((await driver.query(all, "k"))[0]?.value, { ...summary, summary }[name]);
  }
});

test("no handler sees what an earlier call has changed in its input", async () => {
  for (const value of [json<number[]>(), undefined]) {
    let isReady = false;
    const warming: Serde<string> = {
      ...text,
      encode: (one) => (isReady ? one : Promise.resolve(one).finally(() => (isReady = true))),
    };
    const numbers = topic("numbers", value ? { value } : {});
    const seen: unknown[] = [];
    const change = (array: unknown): void => {
      seen.push((array as number[])[0]);
      (array as number[]).fill(9);
    };
    const { driver, send } = drive(
      topology("app")
        .on(numbers, { last: store("last", { value: warming }) }, (record, { state }) => {
          change(record.value);
          state.last.set("");
        })
        .join(
          "join",
          { left: numbers, right: input, beforeMs: 0, afterMs: 0, graceMs: 0 },
          ({ left }) => change(left),
        ),
    );
    await Promise.all([send(0), send(0)]);
    await driver.send(numbers, { key: "k", value: (value ? [1] : Uint8Array.of(1)) as never });
    await send(0);
    assert.equal(seen, [1, 1, 1, 1, 1]);
  }
});

test.run();
