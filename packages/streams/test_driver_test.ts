// The operators through the test driver. test/streams/oracle compares windows and joins with Kafka.

import { json, type Serde, text, topic } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import {
  aggregate,
  hopping,
  localTable,
  repartition,
  type StoreHandle,
  session,
  store,
  testDriver,
  timer,
  topology,
  tumbling,
} from "./mod.ts";

const test = suite("testDriver");

const input = topic("input", { value: text });
const output = topic("output", { value: text });
const last = store("last", { value: text });
const COUNTING = { value: json<number>(), initial: () => 0, add: (count: number) => count + 1 };
const counts = aggregate("counts", {
  ...COUNTING,
  window: tumbling({ sizeMs: 10, graceMs: 0 }),
  onClose: ({ key, start, value }, { send }) => send(output, { key, value: `${start}: ${value}` }),
  onLate: ({ key, start }, { send }) => send(output, { key, value: `late for ${start}` }),
});

function drive(built: ReturnType<typeof topology>) {
  const driver = testDriver(built);
  const read = async (): Promise<string[]> =>
    (await driver.read(output)).map((one) => `${one.key} ${one.value} @${one.timestamp}`);
  const send = (key: string | null, timestamp: number, value = "x"): Promise<string[]> =>
    driver.send(input, { key, value, timestamp }).then(read, (error: Error) => [error.message]);
  return { driver, read, send };
}

test("a record that fails leaves no state, timer, stream time or output", async () => {
  const alarm = timer("alarm", { onFire: () => assert.unreachable() });
  const { driver, send } = drive(
    topology("app").on(input, { last, counts, alarm }, async ({ value }, { state, send }) => {
      state.last.set(value ?? "");
      state.counts.add();
      if (value !== "bad") return;
      state.alarm.set(0);
      send(output, { value });
      await Promise.reject(new Error("failed"));
    }),
  );
  await send("é", 1, "žluť");
  assert.equal(await send("é", 99, "bad"), ["failed"]);
  assert.is(await driver.query(last, "é"), "žluť");
  assert.equal(await send("é", 2), []);
  assert.equal(await driver.query(counts, "é"), [{ start: 0, end: 10, value: 2, timestamp: 2 }]);
  assert.match(`${await send(null, 3)}`, "the record has no key");
});

test("a value expires in stream time, also without a record for its key", async () => {
  const seen = store("seen", { value: text, ttlMs: 10 });
  const { driver, send } = drive(
    topology("app").on(input, { seen }, ({ key }, { state, send }) => {
      if (state.seen.get() !== undefined) return;
      state.seen.set("");
      send(output, { key, value: "new" });
    }),
  );
  assert.equal(
    [await send("a", 0), await send("a", 9), await send("a", 10)],
    [["a new @0"], [], ["a new @10"]],
  );
  await send("b", 20);
  assert.is(await driver.query(seen, "a"), undefined);
});

for (const time of ["event", "wall"] as const) {
  test(`${time} timers fire by time and key, with their key's state`, async () => {
    const alarm = timer("alarm", {
      time,
      state: { last },
      onFire({ key, timestamp, reschedule }, { state, send }) {
        send(output, { key, value: state.last.get() ?? "" });
        if (timestamp === 5) reschedule(8);
      },
    });
    const { driver, send } = drive(
      topology("app").on(input, { alarm, last }, ({ value }, { state }) => {
        state.last.set(`for ${value}`);
        if (value === "x") state.alarm.delete();
        else state.alarm.set(Number(value));
      }),
    );
    for (const [key = "", value] of ["b3", "b7", "a7", "c5", "d6", "dx"])
      assert.equal(await send(key, 0, value), []);
    await driver.advance(time === "wall" ? 8 : 0);
    assert.equal(await send("e", time === "event" ? 8 : 0), [
      "c for 5 @5",
      "a for 7 @7",
      "b for 7 @7",
      "c for 5 @8",
    ]);
  });
}

test("a repartition keeps timestamps; idleMs and maxFutureMs control stream time", async () => {
  const byValue = repartition("by-value", { value: text });
  const { driver, send, read } = drive(
    topology("app", { idleMs: 50, maxFutureMs: 100 })
      .on(input, {}, ({ key, value }, { send }) => send(byValue, { key: value, value: key }))
      .on(byValue, { counts }, (_, { state }) => state.counts.add()),
  );
  await send("a", 3);
  assert.match(`${await send("a", 101)}`, "maxFutureMs");
  await driver.advance(49);
  assert.equal(await read(), []);
  await driver.advance(1);
  assert.equal(await read(), ["x 0: 1 @3"]);
  assert.equal(await send("a", 4), ["x late for 0 @4"]);
});

test("state is synchronous although its serdes wait, or use headers", async () => {
  let isReady = false;
  const warming: Serde<string> = {
    encode: (value) => (isReady ? value : Promise.resolve(value).finally(() => (isReady = true))),
    decode: (bytes, { headers }) => Promise.resolve(`${bytes}${headers[0]?.value ?? ""}`),
  };
  const names = topic("names", { value: { ...warming, encode: text.encode } });
  const [name, log] = [localTable(names), store("log", { value: warming })];
  const { driver, send } = drive(
    topology("app").on(input, { name, log }, ({ key }, { state, send }) => {
      send(output, { key, value: "once" });
      state.log.set(`${state.log.get() ?? ""}${state.name.get()}`);
    }),
  );
  await driver.send(names, { key: "a", value: "K", headers: [{ key: "é", value: "ř\n" }] });
  assert.equal([await send("a", 0), await send("a", 1)], [["a once @0"], ["a once @1"]]);
  assert.is(await driver.query(log, "a"), "Kř\nKř\n");
});

test("a promise or a missing result is never stored", async () => {
  const window = session({ gapMs: 5, graceMs: 0 });
  for (const name of ["initial", "add", "merge"]) {
    for (const wrong of [() => Promise.resolve(1), () => undefined]) {
      const sums = aggregate("sums", { ...COUNTING, window, merge: Math.max, [name]: wrong });
      const { send } = drive(
        topology("app").on(input, { sums }, (_, { state }) => state.sums.add()),
      );
      await send("a", 0);
      assert.match(`${await send("a", 1)}`, `Invalid result of ${name}()`);
    }
  }
});

test("state cannot be used after its handler has returned", async () => {
  let leaked: StoreHandle<string> | undefined;
  await drive(topology("app").on(input, { last }, (_, { state }) => (leaked = state.last))).send(
    "a",
    0,
  );
  assert.throws(() => leaked?.set("x"), /has already returned/);
});

test("an invalid declaration is reported with its remedy", () => {
  const twin = store("last", { value: text });
  const cases: [() => unknown, RegExp][] = [
    [() => store("a b", { value: text }), /ASCII letters/],
    [() => store("a", { value: text, ttl: 5 } as never), /"ttl" of store\(\): use ttlMs/],
    [() => tumbling({ sizeMs: 5 } as never), /graceMs undefined/],
    [() => hopping({ sizeMs: 5, advanceMs: 6, graceMs: 0 }), /1 to sizeMs/],
    // @ts-expect-error: sessions need merge
    [() => aggregate("a", { ...COUNTING, window: session({ gapMs: 1, graceMs: 0 }) }), /merge/],
    [() => topology("app").on(input, last as never, String), /such as \{ counts \}/],
    [() => testDriver(topology("app")), /no input/],
    [() => testDriver(topology("app").on(input, { last, twin }, String)), /declared twice/],
  ];
  for (const [declare, message] of cases) assert.throws(declare, message);
});

test.run();
