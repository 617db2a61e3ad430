// Mistakes that the type checker catches, but that JavaScript applications can make.

import { Fault } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { json } from "../serdes/serde.ts";
import { topic } from "../serdes/topic.ts";
import { topicPattern } from "../serdes/topic_pattern.ts";
import { ConsumerBench, letters } from "../testing/consumer_bench.ts";

const test = suite("options/mistakes");

const loose = (value: unknown): never => value as never;

async function assertRejected(bench: ConsumerBench, call: () => unknown, message: RegExp) {
  const outcome = (async () => await call())().catch((error: unknown) => error);
  const error = await bench.fake.clock.runFor(outcome, 600_000);
  assert.ok(error instanceof Fault && error.kind === "configuration", `${call}: ${error}`);
  assert.match(error.message, message);
}

test("an unknown name that would widen an admin call is rejected", async () => {
  const bench = new ConsumerBench();
  const { admin } = bench.cluster;
  const acl = { resourceType: "topic", resourceName: "t", principal: "User:a" };
  const allow = { ...acl, operation: "read", permission: "allow" };
  const cases: [() => unknown, RegExp][] = [
    [() => admin.deleteAcls([loose({ topic: "t" })]), /"topic" of an ACL: expected resourceType, /],
    [() => admin.deleteAcls([loose({ ...acl, permissionType: "deny" })]), /"permissionType"/],
    [() => admin.createAcls([loose({ ...allow, hosts: "10.0.0.1" })]), /use host$/],
    [() => admin.createTopics([{ name: "a" }], loose({ dryRun: true })), /use validateOnly$/],
    [() => admin.alterQuotas([loose({ entity: {}, unsett: [] })]), /use unset$/],
    [() => admin.alterScramUser(loose({ user: "a", sett: [] })), /use set$/],
    [() => admin.createDelegationToken(loose({ renewer: [] })), /use renewers$/],
  ];
  for (const [call, message] of cases) await assertRejected(bench, call, message);
  assert.equal(bench.fake.asked, []);
});

test("seek and pause reject an unknown field, unless they name one partition", async () => {
  const bench = new ConsumerBench(2);
  const consumer = bench.consumer();
  bench.watch(consumer.run(letters, () => undefined));
  await bench.pass(10_000);
  const seek = () => consumer.seek(loose({ partiton: 0, offset: 2 }));
  await assertRejected(bench, seek, /"partiton" of seek\(\): use partition$/);
  const pause = () => consumer.pause(loose([{ topic: "t", partitions: [0] }]));
  await assertRejected(bench, pause, /"partitions" of pause\(\)/);
  const record = { topic: "t", partition: 0, offset: 0, value: "a" };
  consumer.seek(record);
  consumer.pause(record);
});

test("an argument of the wrong form is rejected by name", async () => {
  const bench = new ConsumerBench();
  const kafka = bench.cluster;
  const consumer = bench.consumer({ autoCommitMs: false });
  const producer = kafka.producer({ transactionalId: "x" });
  const negative = { topic: "t", partition: 0, offset: -3 };
  const signal = loose(new AbortController());
  const cases: [() => unknown, RegExp][] = [
    [() => consumer.commit([negative]), /Invalid offset .*-3/],
    [() => consumer.commit([{ ...negative, offset: loose("3") }]), /Invalid offset .*"3"/],
    [() => consumer.commit(loose(negative)), /expected an array/],
    [() => consumer.run(letters, () => undefined, { signal }), /Invalid signal/],
    [() => consumer.run(loose(/^a/), () => undefined), /topicPattern\(\/\^a\/\)/],
    [() => consumer.seek(loose({ topic: letters, offset: 0 })), /a topic name/],
    [() => kafka.read(letters, { from: loose(2n) }).next(), /Invalid offset 2n/],
    [() => kafka.table(loose(topicPattern(/t/))), /expected topic\(name\)/],
    [() => kafka.admin.createTopics(loose(["x"])), /Invalid topic "x"/],
    [() => kafka.admin.createTopics(loose({ topics: [] })), /expected an array/],
    [() => kafka.admin.deleteTopics(loose("x")), /expected an array/],
    [() => producer.transaction(loose(undefined)), /Invalid callback/],
    [() => topic("t", loose({ vlaue: json() })), /use value$/],
    [() => bench.fake.cluster({ tls: loose("true") }), /Invalid tls/],
  ];
  for (const [call, message] of cases) await assertRejected(bench, call, message);
  const committing = producer.transaction((tx) => tx.commit(consumer, [negative]));
  assert.match(await bench.fake.clock.runFor(committing.catch(String).then(String)), /offset .*-3/);
});

test("a misspelled field of any record is rejected, and other fields are not", async () => {
  const bench = new ConsumerBench();
  const producer = bench.cluster.producer();
  await bench.time(producer.send(letters, loose({ value: "a", id: 1 })));
  const record = loose({ kye: "a", value: "b" });
  const message = /^Unknown field "kye" of a record: use key$/;
  await assertRejected(bench, () => producer.send(letters, record), message);
  const sending = producer.sendAll(letters, [{ value: "c" }, record]).catch(String);
  assert.match(String(await bench.fake.clock.runFor(sending)), "use key");
  assert.not(bench.fake.log("t").values().includes("b"));
});

test("unknown options of send, close, consumer and admin calls are rejected", async () => {
  const bench = new ConsumerBench();
  const kafka = bench.cluster;
  const { admin } = kafka;
  const producer = kafka.producer();
  const timeout = loose({ timeout: 5000 });
  const record = { value: "a" };
  const transactional = kafka.producer({ transactionalId: "x" });
  const valid = { timeoutMs: 5000, signal: new AbortController().signal };
  await bench.time(transactional.transaction(({ send }) => send(letters, record, valid)));
  const requestCount = bench.fake.asked.length;
  const run = (options: object) => bench.consumer().run(letters, () => undefined, options);
  const cases: [() => unknown, string][] = [
    [() => producer.send(letters, record, timeout), "timeoutMs"],
    [() => producer.sendAll(letters, [record], loose({ acks: 0 })), "acks in producer()"],
    [() => producer.send(loose({ topic: "t" }), timeout), "send(topic(name), record, options)"],
    [() => bench.consumer(loose({ autoCommit: false })), "autoCommitMs: false"],
    [() => run({ deadLetter: "other" }), "deadLetters"],
    [() => run({ retry: { maxAttempt: 1 } }), "maxAttempts"],
    [
      () =>
        bench
          .consumer()
          .batches(letters, loose({ batchSize: 1 }))
          .next(),
      "maxRecords",
    ],
    [() => kafka.read(letters, loose({ offset: 0 })).next(), "from"],
    [() => kafka.table(letters, loose({ onchange: 1 })), "onChange"],
    [() => kafka.queue("q", loose({ concurrency: 1 })), "concurrency in run()"],
    [() => bench.consumer(loose({ fromBeginning: false })), 'reset: "earliest" or "latest"'],
    [
      () => admin.alterReassignments([], loose({ allowReplicationFactorChange: false })),
      "mayChangeCount",
    ],
    [() => admin.describeCluster(loose({ includeFencedBrokers: true })), "includeFenced"],
    [() => admin.describeConfigs([], loose({ configNames: [] })), "keys"],
    [() => admin.describeProducers([], loose({ brokerId: 1 })), "node"],
    [() => admin.describeTopics([], loose({ pagesize: 1 })), "pageSize"],
    [() => admin.listGroups(loose({ state: [] })), "states"],
    [() => admin.listOffsets([], loose({ readUncommitted: false })), "isolationLevel"],
    [() => admin.listTransactions(loose({ producerId: 1 })), "producerIds"],
    [() => producer.close(timeout), "timeoutMs"],
    [() => kafka.close(loose({ drainTimeoutMs: 1 })), "timeoutMs"],
  ];
  for (const [call, name] of cases) {
    const outcome = (async () => await call())().catch((error: Fault) => error.message);
    assert.is(String(await outcome).split(": use ")[1], name, String(call));
  }
  await bench.pass(1000);
  assert.is(bench.fake.asked.length, requestCount);
});

test("close works as a signal listener or promise callback", async () => {
  for (const argument of ["SIGTERM", null]) {
    const bench = new ConsumerBench();
    bench.write("a");
    const consumer = bench.consumer({ autoCommitMs: 60_000 });
    bench.watch(consumer.run(letters, () => undefined));
    await bench.pass(5000);
    for (const one of [consumer, bench.cluster.producer(), bench.cluster]) {
      await bench.time(one.close(loose(argument)));
    }
    assert.equal([bench.committed(), bench.warnings], [1, []]);
  }
});

test("an asynchronous shouldRetry fails the run", async () => {
  const bench = new ConsumerBench();
  bench.write("a");
  const retry = { maxAttempts: 2, shouldRetry: loose(() => Promise.resolve(false)) };
  bench.watch(bench.consumer().run(letters, () => Promise.reject(new Error("own")), { retry }));
  await bench.pass(10_000);
  assert.match(String(bench.failures), /shouldRetry returned a promise/);
});

for (const isAsync of [false, true]) {
  test(`a record is not committed if onUndecodable rejects; for await: ${isAsync}`, async () => {
    const bench = new ConsumerBench();
    bench.write("1a2");
    const consumer = bench.consumer();
    const onUndecodable = async (): Promise<void> => {
      await bench.sleep(3000);
      throw new Error("Cannot save it");
    };
    const values: unknown[] = [];
    const consume = async (): Promise<void> => {
      for await (const batch of consumer.batches(topic("t", { value: json() }), {
        onUndecodable,
      })) {
        if (isAsync) for await (const { value } of batch) values.push(value);
        else for (const { value } of batch) values.push(value);
      }
    };
    bench.watch(consume());
    await bench.pass(20_000);
    await bench.time(consumer.close());
    assert.equal(values, isAsync ? [1] : [1, 2]);
    assert.equal([String(bench.failures), bench.committed() ?? 0], ["Error: Cannot save it", 0]);
  });
}

test.run();
