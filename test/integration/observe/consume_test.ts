// odradek consume with --tail, --since, --until and --key.

import { recordSource } from "@odradek/cli/console/record_source";
import { filterOf } from "@odradek/cli/console/selection";
import { startBroker, type TestBroker } from "@odradek/testing";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { textOf } from "../../harness/commands.ts";

const test = suite("odradek consume: selecting records");

const MINUTE_MS = 60_000;
/** Record n has the value n, and is written n minutes after this time. */
const START_MS = Date.now() - 100 * MINUTE_MS;
const minute = (n: number): string => new Date(START_MS + n * MINUTE_MS).toISOString();

let broker: TestBroker;

test.before(async () => {
  broker = await startBroker({ topics: [{ name: "t", partitions: 3 }, "txn", "empty"] });
  await using kafka = broker.connect();
  const producer = kafka.producer();
  const send = (n: number) =>
    producer.send({
      topic: "t",
      partition: n % 2,
      key: n === 3 || n === 4 || n === 60 ? "rare" : "common",
      value: `${n}`,
      timestamp: START_MS + n * MINUTE_MS,
    });
  await Promise.all(Array.from({ length: 100 }, (_, n) => send(n)));
  const transactional = kafka.producer({ transactionalId: "x" });
  for (const value of ["a", "b", "aborted"]) {
    const transaction = transactional.transaction(async ({ send }) => {
      await send({ topic: "txn", value });
      if (value === "aborted") throw new Error(value);
    });
    await transaction.catch((error: Error) => assert.is(error.message, "aborted"));
  }
});
test.after(() => broker.close());

function consume(line: string): Promise<string> {
  return textOf("consume", ...line.split(" "), "--bootstrap-server", broker.address);
}

/** The printed values, of a command that has succeeded. */
async function values(line: string): Promise<string[]> {
  const lines = (await consume(line)).trimEnd().split("\n");
  assert.match(lines.pop() ?? "", /^Processed a total of \d+ messages$/, lines.join("\n"));
  return lines;
}

test("--tail prints the last records of all partitions by time, and exits", async () => {
  assert.equal(await values("--topic t --tail 3"), ["97", "98", "99"]);
  assert.equal(await values("--topic t --partition 0 --tail 2"), ["96", "98"]);
  assert.is((await values("--topic t --tail 1000")).length, 100);
  assert.equal(await values("--topic empty --tail 3"), []);
  assert.equal(await values("--include t|empty --tail 1"), ["99"]);
});

test("--tail prints all its records if the timeout passes while the first is printed", async () => {
  await using cluster = broker.connect();
  const timeout = new AbortController();
  const flags = { topic: "t", tail: 3, formatter: "default" };
  await using source = recordSource(cluster, {
    flags,
    filter: filterOf(flags, Date.now()),
    readable: { areNew: false, topics: [await cluster.topic("t")] },
    properties: {},
    signal: timeout.signal,
    onRead() {},
  });
  const printed: string[] = [];
  for await (const batch of source.records) {
    for (const { value } of batch) {
      printed.push(new TextDecoder().decode(value ?? undefined));
      timeout.abort();
    }
  }
  assert.equal(printed, ["97", "98", "99"]);
});

test("--tail counts records, not offsets", async () => {
  assert.equal(await values("--topic txn --tail 2"), ["b", "aborted"]);
  assert.equal(await values("--topic txn --tail 2 --isolation-level read_committed"), ["a", "b"]);
  assert.equal(await values("--topic t --tail 2 --key rare"), ["4", "60"]);
  assert.equal(await values("--topic t --tail 9 --key rare"), ["3", "4", "60"]);
  assert.equal(await values(`--topic t --tail 2 --until ${minute(50)}`), ["48", "49"]);
});

test("--since is inclusive, and --until is exclusive and exits", async () => {
  const range = `--topic t --since ${minute(10)} --until ${minute(14)}`;
  assert.equal((await values(range)).sort(), ["10", "11", "12", "13"]);
  assert.equal((await values("--topic t --since 170s --until now")).sort(), ["98", "99"]);
  assert.equal((await values("--topic t --key rare --until now")).sort(), ["3", "4", "60"]);
  assert.equal(await values("--topic t --partition 1 --offset 49 --until now"), ["99"]);
  assert.equal(await values("--topic t --until 1970-01-01"), []);
});

test("without --until and --tail, it goes on with new records", async () => {
  const reading = values(`--topic t --since ${minute(50)} --key rare --max-messages 2`);
  await using kafka = broker.connect();
  await kafka.producer().send({ topic: "t", partition: 0, key: "rare", value: "new" });
  assert.equal(await reading, ["60", "new"]);
});

test("--tail and --until do not wait for a missing topic", async () => {
  for (const flag of ["--tail 2", "--until now"]) {
    assert.match(await consume(`--topic missing ${flag}`), /No topic is named "missing".*exit 1/s);
  }
});

test("contradicting flags are rejected", async () => {
  const errors = {
    "--tail 0": "Invalid --tail 0",
    "--tail 1 --from-beginning": "--tail and --from-beginning cannot",
    "--since 1h --until 2h": "--since 1h is not before --until 2h",
    "--since 10": 'Invalid --since "10": expected an age',
    "--since 2026-02-30": "that month has no such day",
    "--key k --group g": "--key cannot be used with a group",
    "--tail 1 --command-property group.id=g": "--tail cannot be used with a group",
  };
  for (const [flags, error] of Object.entries(errors)) {
    const text = await consume(`--topic t ${flags}`);
    assert.ok(text.includes(error) && text.endsWith("exit 1\n"), text);
  }
});

test.run();
