// Tables against fake brokers: loading, following, resets, and records that cannot be used.

import { sleep } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { RecordError } from "../record_error.ts";
import { RetriableSerdeError } from "../serdes/retriable_serde_error.ts";
import { json, text } from "../serdes/serde.ts";
import { topic } from "../serdes/topic.ts";
import { INPUT, ProcessingBench } from "../testing/processing_bench.ts";
import { FakeLog } from "../testing/fake_log.ts";
import type { TableChange } from "./table_state.ts";

const test = suite("table/table");

const NUMBERS = topic(INPUT.name, { value: json<number>() });

function records(entries: string): { key: string; value: string | null }[] {
  return entries.split(" ").map((entry) => {
    const [key = "", value = null] = entry.split("=");
    return { key, value };
  });
}

function changeLog(): { changes: string[]; onChange(change: TableChange<string, string>): void } {
  const changes: string[] = [];
  const onChange = ({ key, previous, value }: TableChange<string, string>): void =>
    void changes.push(`${key}:${previous ?? ""}>${value ?? ""}`);
  return { changes, onChange };
}

test("a table resolves with the latest values, and follows updates and tombstones", async () => {
  const bench = new ProcessingBench({ partitions: 5 });
  await bench.write(records("a=1 b=2 a=3 c=4 c"));
  const { changes, onChange } = changeLog();
  const table = await bench.settle(bench.connect().table(INPUT, { onChange }));
  assert.equal(Object.fromEntries(table), { a: "3", b: "2" });
  assert.equal([table.size, table.has("c"), table.health], [2, false, "reading"]);
  assert.equal(changes.splice(0).sort(), ["a:>3", "b:>2"]);
  await bench.write(records("a b=5 unknown"));
  await bench.pass(1000);
  assert.equal([[...table.keys()], [...table.values()]], [["b"], ["5"]]);
  assert.equal(changes.sort(), ["a:3>", "b:2>5"]);
});

test("a table of an empty or fully deleted topic resolves", async () => {
  const bench = new ProcessingBench();
  assert.is((await bench.settle(bench.connect().table(INPUT))).size, 0);
  await bench.write(records("a=1"));
  bench.fake.log(INPUT.name).cut(1);
  assert.is((await bench.settle(bench.connect().table(INPUT))).size, 0);
});

test("a table waits for an open transaction, and omits aborted records", async () => {
  const bench = new ProcessingBench();
  const producer = bench.connect().producer({ transactionalId: "id" });
  const aborting = producer.transaction(async ({ send }) => {
    await send(INPUT, { key: "aborted", value: "1" });
    await sleep(bench.fake.clock, 5000);
    throw new Error("own");
  });
  aborting.catch(() => undefined);
  await bench.pass(1000);
  await bench.write(records("a=1"));
  const stalled = await bench.failureOf(bench.connect().table(INPUT, { stallTimeoutMs: 1000 }));
  assert.match(stalled.message, /stallTimeoutMs \(1000 ms\): partition 0 is at offset 0 of 2/);
  assert.equal(Object.fromEntries(await bench.settle(bench.connect().table(INPUT))), { a: "1" });
});

test("sync finds added partitions, and a key that has moved keeps its newest value", async () => {
  const bench = new ProcessingBench();
  const table = await bench.settle(bench.connect().table(INPUT));
  const added = { preferred: 1, leader: 1, leaderEpoch: 0, log: new FakeLog() };
  bench.fake.topics.get(INPUT.name)?.partitions.push(added);
  await bench.write([
    { key: "a", value: "old", partition: 1, timestamp: 1 },
    { key: "a", value: "new", partition: 0, timestamp: 2 },
    { key: "b", value: "old", partition: 1, timestamp: 1 },
    { key: "b", value: "new", partition: 1, timestamp: 0 },
  ]);
  await bench.settle(table.sync());
  assert.equal(Object.fromEntries(table), { a: "new", b: "new" });
  await bench.write([{ key: "b", value: null, partition: 0, timestamp: 3 }]);
  assert.equal(Object.fromEntries(await bench.settle(bench.connect().table(INPUT))), { a: "new" });
});

test("object and byte keys are compared by value", async () => {
  const bench = new ProcessingBench();
  await bench.write(records('{"a":1,"b":[2]}=x {"b":[2],"a":1}=y {"a":"1","b":[2]}=z'));
  const kafka = bench.connect();
  const objects = await bench.settle(kafka.table(topic("in", { key: json(), value: text })));
  assert.equal([objects.size, objects.get({ b: [2], a: 1, c: undefined })], [2, "y"]);
  const raw = await bench.settle(kafka.table(topic("in", { key: topic("in").value })));
  const value = raw.get(Buffer.from('{"a":1,"b":[2]}'));
  assert.equal([raw.size, value?.[0]], [3, "x".charCodeAt(0)]);
  assert.is(value?.buffer.byteLength, 1, "The value must not retain its fetch response");
});

for (const length of [1, 5]) {
  test(`a table reloads a topic that was recreated with ${length} records`, async () => {
    const bench = new ProcessingBench();
    await bench.write(records("a=1 b=2"));
    const { changes, onChange } = changeLog();
    const table = await bench.settle(bench.connect().table(INPUT, { onChange }));
    changes.length = 0;
    bench.fake.addTopic(INPUT.name, 1);
    await bench.write(Array.from({ length }, () => ({ key: "b", value: "3" })));
    await bench.settle(table.sync());
    assert.equal([Object.fromEntries(table), changes], [{ b: "3" }, ["a:1>", "b:2>3"]]);
    assert.is(bench.warned("ODRADEK_OFFSET_RESET").length, 1);
  });
}

test("a table serves its old entries while a reload stalls", async () => {
  const bench = new ProcessingBench();
  for (const one of records("a=1 b=2")) await bench.write([one]);
  const table = await bench.settle(bench.connect().table(INPUT, { stallTimeoutMs: 2000 }));
  bench.fake.log(INPUT.name).truncate(1);
  bench.fake.plan("ListOffsets", "LEADER_NOT_AVAILABLE", 1000);
  await bench.pass(10_000);
  assert.equal([table.size, table.health], [2, "loading"]);
  bench.fake.unplan();
  await bench.pass(5000);
  assert.equal([Object.fromEntries(table), table.health], [{ a: "1" }, "reading"]);
});

test("an undecodable record stops a table, and its reads throw", async () => {
  const bench = new ProcessingBench();
  const table = await bench.settle(bench.connect().table(NUMBERS));
  await bench.write(records("a=1 a=invalid"));
  assert.instance(await bench.failureOf(table.sync()), RecordError);
  assert.throws(() => table.get("a"), /Cannot deserialize the value of in-0 at offset 1/);
  assert.equal([table.health, bench.warned("ODRADEK_TABLE_FAILED").length], ["ended", 1]);
  assert.instance(await bench.failureOf(bench.connect().table(NUMBERS)), RecordError);
});

test("onUndecodable removes the key, and records without a key are skipped", async () => {
  const bench = new ProcessingBench();
  await bench.write([...records("a=1 a=invalid b=2"), "3"]);
  const offsets: number[] = [];
  const onUndecodable = ({ offset }: RecordError): void => void offsets.push(offset);
  const table = await bench.settle(bench.connect().table(NUMBERS, { onUndecodable }));
  assert.equal([Object.fromEntries(table), offsets], [{ b: 2 }, [1]]);
  assert.is(bench.warned("ODRADEK_SKIPPED").length, 2);
});

test("a table retries a serde that is unavailable", async () => {
  const bench = new ProcessingBench();
  await bench.write(records("a=1 b=2"));
  let failures = 3;
  const decode: typeof text.decode = async (bytes, about) => {
    if (failures-- > 0) throw new RetriableSerdeError("The registry is down");
    return await text.decode(bytes, about);
  };
  const table = await bench.settle(
    bench.connect().table(topic("in", { value: { ...text, decode } })),
  );
  assert.equal(Object.fromEntries(table), { a: "1", b: "2" });
  assert.is(bench.warned("ODRADEK_RETRY").length, 3);
});

test("a missing topic or an aborted signal rejects the load", async () => {
  const bench = new ProcessingBench();
  const kafka = bench.connect();
  const missing = await bench.failureOf(kafka.table(topic("missing"), { stallTimeoutMs: 3000 }));
  assert.match(missing.message, "missing");
  const abort = new AbortController();
  const loading = kafka.table(INPUT, { signal: abort.signal });
  abort.abort(new RangeError("own"));
  assert.instance(await bench.failureOf(loading), RangeError);
  assert.match((await bench.failureOf(kafka.table("in" as never))).message, "topic(name)");
});

for (const how of ["close", "kafka.close", "kafka.destroy"]) {
  test(`after ${how} a table keeps its entries and sends no requests`, async () => {
    const bench = new ProcessingBench();
    await bench.write(records("a=1"));
    const kafka = bench.connect();
    const table = await bench.settle(kafka.table(INPUT));
    if (how === "kafka.destroy") kafka.destroy();
    else await bench.settle((how === "close" ? table : kafka).close());
    await bench.pass(1000);
    const requests = bench.fake.asked.length;
    await bench.pass(600_000);
    assert.equal([table.get("a"), table.health, bench.fake.asked.length], ["1", "ended", requests]);
    assert.match((await bench.failureOf(table.sync())).message, "closed");
    assert.equal(bench.warnings, []);
  });
}

test("a rejection of onChange or onUndecodable fails the table", async () => {
  const bench = new ProcessingBench();
  const reject = (): Promise<void> => Promise.reject(new Error("own"));
  const tables = [
    await bench.settle(bench.connect().table(INPUT, { onChange: reject })),
    await bench.settle(bench.connect().table(NUMBERS, { onUndecodable: reject })),
  ];
  await bench.write(records("a=invalid"));
  await bench.pass(2000);
  for (const table of tables) assert.throws(() => table.size, /own/);
  assert.is(bench.warned("ODRADEK_TABLE_FAILED").length, 2);
});

test("a timeout signal limits only the load, and another signal warns of stale reads", async () => {
  const bench = new ProcessingBench();
  const [timeout, other] = [new AbortController(), new AbortController()];
  const following = await bench.settle(bench.connect().table(INPUT, { signal: timeout.signal }));
  const closed = await bench.settle(bench.connect().table(INPUT, { signal: other.signal }));
  timeout.abort(new DOMException("late", "TimeoutError"));
  other.abort();
  await bench.write(records("a=1"));
  await bench.pass(1000);
  assert.equal([following.get("a"), bench.warnings], ["1", []]);
  assert.equal([closed.get("a"), closed.size, closed.health], [undefined, 0, "ended"]);
  assert.is(bench.warned("ODRADEK_TABLE_FAILED").length, 1);
});

test("loadTimeoutMs fails a slow load, and leaves a loaded table alone", async () => {
  const bench = new ProcessingBench();
  await bench.write(records("a=1"));
  const options = { loadTimeoutMs: 2000 };
  const table = await bench.settle(bench.connect().table(INPUT, options));
  bench.fake.plan("ListOffsets", "NOT_LEADER_OR_FOLLOWER", 1000);
  const error = await bench.failureOf(bench.connect().table(INPUT, options));
  assert.match(error.message, "did not load within loadTimeoutMs (2000 ms)");
  assert.is(table.health, "reading");
});

test("a table reports a failing leader and a deleted topic", async () => {
  const bench = new ProcessingBench();
  const table = await bench.settle(bench.connect().table(INPUT));
  const steps = [
    [() => bench.fake.plan("Fetch", "lose", 1000), "unreachable"],
    [() => bench.fake.unplan(), "reading"],
    [() => bench.fake.topics.delete(INPUT.name), "unreachable"],
  ] as const;
  for (const [change, health] of steps) {
    change();
    await bench.pass(10_000);
    assert.is(table.health, health);
  }
});

test.run();
