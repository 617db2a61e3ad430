// odradek dead-letters against a node: what a consumer gives up is counted, shown and resent, each
// record once, also when the command is killed.
// Runs in test:full.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { run } from "@odradek/cli/program";
import { MemoryTerminal } from "@odradek/cli/testing/memory_terminal";
import {
  type Cluster,
  connect,
  type ConsumerRecord,
  DEAD_LETTER_HEADERS,
  json,
  Rejected,
  text,
  topic,
} from "@odradek/client";
import { ShareConsumer } from "@odradek/client/queue/share_consumer";
import type { Letter } from "@odradek/operations/dead_letters/letter";
import { SourceRecords } from "@odradek/operations/dead_letters/source_records";
import { JOB_HEADERS, queueNames } from "@odradek/protocol/queues/names";
import { startBroker } from "@odradek/testing";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startCluster, type TestCluster } from "../harness/cluster.ts";
import { root } from "../harness/folders.ts";
import { until } from "../harness/wait.ts";

interface House {
  node: TestCluster;
  kafka: Cluster;
}

const test = suite<House>("odradek dead-letters");

test.before(async (house) => {
  // The records have a fixed timestamp, which retention would expire.
  const config = ["group.initial.rebalance.delay.ms=0", "log.retention.ms=-1"];
  house.node = await startCluster({ nodes: 1, config });
  house.kafka = connect(house.node.addresses);
  await house.kafka.admin.createTopics([
    { name: "orders", partitions: 2 },
    { name: "orders.dead" },
    { name: "many" },
    { name: "many.dead", partitions: 2 },
  ]);
});

test.after(async ({ node, kafka }) => {
  kafka.close();
  await node[Symbol.asyncDispose]();
});

interface Said {
  readonly code: number;
  readonly output: string;
  readonly remarks: string;
}

async function said({ node }: House, ...args: string[]): Promise<Said> {
  const terminal = new MemoryTerminal();
  const code = await run(["dead-letters", ...args, "--bootstrap-server", node.addresses], terminal);
  return { code, output: terminal.output, remarks: terminal.remarks.join("\n") };
}

/** All records of a topic from the offset on, until there are so many. */
async function recordsOf(
  { kafka }: House,
  name: string,
  count: number,
): Promise<ConsumerRecord<string>[]> {
  const records: ConsumerRecord<string>[] = [];
  for await (const batch of kafka.read(topic(name), { isolationLevel: "read_committed" })) {
    records.push(...batch);
    if (records.length >= count) break;
  }
  return records;
}

const orders = topic("orders", { value: json<{ readonly chairs: number }>() });
const TIME = Date.UTC(2026, 0, 31);

test("dead letters of a consumer are counted, shown, and resent as they were", async (house) => {
  const { kafka } = house;
  await using producer = kafka.producer();
  const headers = [{ key: "shop", value: "7" }];
  for (const chairs of [1, 0, 2, 0]) {
    const record = { partition: 1, key: `${chairs}`, value: { chairs }, headers, timestamp: TIME };
    await producer.send(orders, record);
  }
  await using consumer = kafka.consumer("billing");
  const done = new AbortController();
  let handled = 0;
  const running = consumer.run(
    orders,
    ({ value }) => {
      handled++;
      if (value?.chairs === 0) throw new Error("no chairs");
    },
    { deadLetters: "orders.dead", retry: { maxAttempts: 1 }, signal: done.signal },
  );
  await recordsOf(house, "orders.dead", 2);
  done.abort();
  await running;
  assert.is(handled, 4);

  const from = ["--topic", "orders.dead"];
  const listed = await said(house, "list", ...from);
  assert.match(listed.output, /^TOPIC .*\norders +1 +2 +0 +20\S+Z +no chairs\n$/);
  const shown = await said(house, "show", ...from, "--source-offset", "3");
  assert.match(
    shown.output,
    /^CreateTime:\d+\tPartition:0\tOffset:\d+\tshop:7,__dlq\S+ chairs\t0\t/,
  );
  assert.match(shown.output, /\{"chairs":0\}\n$/);
  const lines = (await said(house, "show", ...from, "--json")).output.trimEnd().split("\n");
  assert.match(lines[0] ?? "", DEAD_LETTER_HEADERS.stack);
  assert.equal(
    lines.map((line) => JSON.parse(line).value),
    ['{"chairs":0}', '{"chairs":0}'],
  );

  const tried = await said(house, "resend", ...from, "--source-offset", "1");
  assert.match(tried.output, /\norders +1 +1 +20/);
  assert.match(tried.remarks, /Dry run: use --execute to resend/);
  assert.match(tried.remarks, /appended to the end/);
  const resentMs = Date.now();
  const last = await said(house, "resend", ...from, "--source-offset", "3", "--execute");
  assert.is(last.code, 0, last.remarks);
  assert.match(last.remarks, /^1 record is resent$/m);
  const fresh = (await recordsOf(house, "orders", 5))[4];
  assert.ok((fresh?.timestamp ?? 0) >= resentMs, "retention counts from the resend");
  const rest = await said(house, "resend", ...from, "--execute", "--json", "--keep-timestamps");
  assert.is(JSON.parse(rest.output).records[0].count, 1);
  assert.match(rest.remarks, /1 record was already resent/);
  const again = await said(house, "resend", ...from, "--execute", "--json");
  assert.equal(JSON.parse(again.output), { isExecuted: true, records: [] });

  const all = await recordsOf(house, "orders", 6);
  assert.is(all.length, 6);
  assert.is(all[5]?.timestamp, TIME);
  for (const { key, partition, value, headers: own } of all.slice(4)) {
    assert.equal([key, partition], ["0", 1]);
    assert.is(new TextDecoder().decode(value as Uint8Array), '{"chairs":0}');
    assert.equal(
      own.map((one) => one.key),
      ["shop"],
    );
  }
  assert.match((await said(house, "list", ...from)).output, /\norders +1 +2 +2 /);
});

const MANY = 20_000;

test("resend writes each record once, also when it is killed and run again", async (house) => {
  const { kafka, node } = house;
  await using producer = kafka.producer();
  const letters = Array.from({ length: MANY }, (_, i) => ({
    key: `${i}`,
    value: "x",
    headers: [
      { key: DEAD_LETTER_HEADERS.topic, value: "many" },
      { key: DEAD_LETTER_HEADERS.partition, value: "0" },
      { key: DEAD_LETTER_HEADERS.offset, value: `${i}` },
      { key: DEAD_LETTER_HEADERS.message, value: i % 3 === 0 ? "timeout" : "refused" },
    ],
  }));
  await producer.sendAll(topic("many.dead", { value: text }), letters);
  const args = ["dead-letters", "resend", "--topic", "many.dead", "--execute"];
  const odradek = join(root, "bin", "odradek");
  const at = ["--bootstrap-server", node.addresses];
  const child = spawn(odradek, [...args, "--reason", "refused", ...at], { stdio: "ignore" });
  const ended = once(child, "exit");
  await Promise.race([recordsOf(house, "many", 1), ended]);
  child.kill("SIGKILL");
  const [, signal] = await ended;
  assert.is(signal, "SIGKILL", "it was done before it could be killed");
  const rest = await said(house, ...args.slice(1));
  assert.is(rest.code, 0, rest.remarks);
  assert.match(rest.remarks, /[1-9]\d* records were already resent/);

  const keys = (await recordsOf(house, "many", MANY)).map(({ key }) => Number(key));
  assert.equal(
    keys.sort((a, b) => a - b),
    Array.from({ length: MANY }, (_, i) => i),
  );
});

test("dead-letters says what is wrong", async (house) => {
  const { kafka } = house;
  const cases: [string[], RegExp][] = [
    [["list", "--topic", "nowhere"], /nowhere/],
    [["list", "--topic", "many.dead", "--source-offset", "9-7"], /must be comma-separated/],
    [["show", "--topic", "many.dead", "--since", "noon"], /"noon" is not a time/],
    [["resend", "--topic", "many.dead", "--execute", "--dry-run"], /only one of --execute/],
  ];
  for (const [args, message] of cases) {
    const { code, remarks } = await said(house, ...args);
    assert.is(code, 1);
    assert.match(remarks, message);
  }
  await kafka.admin.createTopics([{ name: "old.dead" }]);
  await using producer = kafka.producer();
  const headers = [
    { key: DEAD_LETTER_HEADERS.topic, value: "gone" },
    { key: DEAD_LETTER_HEADERS.partition, value: "0" },
  ];
  await producer.send({ topic: "old.dead", key: "1", value: "1", headers });
  await producer.send({ topic: "old.dead", key: "1", value: "no letter" });
  const gone = await said(house, "resend", "--topic", "old.dead");
  assert.is(gone.code, 1);
  assert.match(gone.remarks, /Cannot resend to topic "gone"/);
  const listed = await said(house, "list", "--topic", "old.dead");
  assert.match(listed.remarks, /1 records of old.dead that are not dead letters/);
});

test("a broker's dead letter gets its headers back, or a warning", async (house) => {
  const { kafka } = house;
  await kafka.admin.createTopics([{ name: "jobs" }, { name: "dlq.jobs" }]);
  await using producer = kafka.producer();
  const job = { key: "k", value: "v" };
  await producer.send({
    topic: "jobs",
    ...job,
    headers: [{ key: "tenant", value: "a" }],
    timestamp: TIME,
  });
  // The original, another record at its offset, the end of the log, and an offset beyond it.
  for (const [offset, value] of [
    [0, "v"],
    [0, "other"],
    [1, "v"],
    [9, "v"],
  ] as const) {
    const fields = Object.entries({ topic: "jobs", partition: 0, offset, deliveryCount: 5 });
    const headers = fields.map(([name, one]) => ({
      key: DEAD_LETTER_HEADERS[name as "topic"],
      value: `${one}`,
    }));
    await producer.send({ topic: "dlq.jobs", ...job, value, headers });
  }
  const { remarks } = await said(house, "resend", "dlq.jobs", "--execute", "--keep-timestamps");
  assert.match(remarks, "jobs-0 at offset 0 and 2 more without headers");
  const [original, restored, ...others] = await recordsOf(house, "jobs", 5);
  assert.equal([restored?.headers, restored?.timestamp], [original?.headers, TIME]);
  assert.equal(
    others.map(({ headers }) => headers.length),
    [0, 0, 0],
  );
});

test("a broker's dead letter of a delayed job keeps its headers", async (house) => {
  const { kafka } = house;
  const { due, deadLetters } = queueNames("mailers");
  await using scheduler = kafka.queue("mailers");
  void scheduler.schedule();
  await until(() => scheduler.health === "reading");
  const kept = [
    { key: "tenant", value: "a" },
    { key: JOB_HEADERS.topic, value: "orders" },
  ];
  const headers = [...kept, { key: JOB_HEADERS.failures, value: "9" }];
  await kafka.producer().send({ topic: due, value: "job", headers });
  const stop = new AbortController();
  const reject = (): never => {
    stop.abort();
    throw new Rejected("on purpose");
  };
  await new ShareConsumer(kafka, "mailers").run(topic(due), reject, { signal: stop.signal });
  await recordsOf(house, deadLetters, 1);
  // The scheduler does this within 30 s.
  await kafka.admin.deleteRecords([{ topic: due, partition: 0, offset: 1 }]);
  const { remarks } = await said(house, "resend", "--topic", deadLetters, "--execute");
  assert.not.match(remarks, "without headers");
  const [resent] = await recordsOf(house, due, 1);
  assert.equal(
    resent?.headers.map(({ key, value }) => ({ key, value: Buffer.from(value ?? []).toString() })),
    kept,
  );
});

test("a missing permission does not cost a dead letter its headers", async () => {
  await using broker = await startBroker({ topics: ["jobs"] });
  using sources = new SourceRecords(broker.connect());
  broker.refuse("ListOffsets", "TOPIC_AUTHORIZATION_FAILED");
  const letter = { topic: "jobs", partition: 0, offset: 0 } as Letter;
  const outcome = await sources.restore(letter, new AbortController().signal).catch(String);
  assert.match(String(outcome), "jobs-0 at offset 0: its headers need the Read permission");
});

test.run();
