// A broker in a test: what it has when it has started, and what a test can make its clients meet.

import { Fault, systemClock } from "@odradek/base";
import { type RecordSender, unwrap } from "@odradek/client";
import type { BrokerRefused } from "@odradek/client/internal";
import { Peer, tcpTransport } from "@odradek/network";
import { FindCoordinator } from "@odradek/protocol/messages/find_coordinator";
import { JoinGroup } from "@odradek/protocol/messages/join_group";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { BrokerFailed, startBroker, type TestBroker, TestClock } from "./mod.ts";

const test = suite("startBroker");

const MINUTE = 60_000;

async function failureOf(doing: Promise<unknown>): Promise<Error> {
  const error: unknown = await doing.then(
    () => undefined,
    (thrown: unknown) => thrown,
  );
  assert.instance(error, Error);
  return error as Error;
}

/** A connection that sends what a test wants, and nothing else. */
async function peerOf(address: string): Promise<Peer> {
  const [host = "", port] = address.split(":");
  const socket = await tcpTransport().connect({ host, port: Number(port) });
  return new Peer(socket, { clock: systemClock, clientId: "peer" });
}

/** Joins with two requests, as clients of old do. Returns how both are answered. */
async function join(peer: Peer, groupId: string): Promise<readonly number[]> {
  const asked = { version: 3, body: { key: groupId, keyType: 0 } };
  const found = await peer.ask(FindCoordinator, asked, { timeoutMs: MINUTE });
  const body = {
    groupId,
    sessionTimeoutMs: 45_000,
    rebalanceTimeoutMs: 45_000,
    memberId: "",
    protocolType: "consumer",
    protocols: [{ name: "range", metadata: new Uint8Array(0) }],
  };
  const joined = await peer.ask(JoinGroup, { version: 3, body }, { timeoutMs: MINUTE });
  return [found.errorCode, joined.errorCode];
}

async function valuesIn(broker: TestBroker, topic: string): Promise<(string | null)[]> {
  return (await broker.records(topic)).map(({ value }) => value);
}

test("brokers in one process have topics of their own", async () => {
  const topics = [["a", { name: "b", partitions: 3, configs: { "retention.ms": 1000 } }], ["c"]];
  const brokers = await Promise.all(topics.map((own) => startBroker({ topics: own })));
  const found = await Promise.all(
    brokers.map(async (broker) => {
      const kafka = broker.connect();
      const listed = await kafka.admin.listTopics();
      kafka.close();
      return listed.map(({ name, partitions }) => `${name} ${partitions.length}`).sort();
    }),
  );
  assert.equal(found, [["a 1", "b 3"], ["c 1"]]);
  await Promise.all(brokers.map((broker) => broker.close()));
});

test("the first member joins its group at once", async () => {
  const broker = await startBroker();
  const peer = await peerOf(broker.address);
  assert.equal(await join(peer, "g"), [0, 0]);
  peer.close();
  await broker.close();
});

test("pass lets a member that is silent lose its place", async () => {
  const broker = await startBroker();
  const peer = await peerOf(broker.address);
  await join(peer, "g");
  const kafka = broker.connect();
  const members = async (): Promise<number> =>
    unwrap((await kafka.admin.describeGroups(["g"])).get("g")).members.length;
  assert.is(await members(), 1);
  await broker.clock.advance(46_000);
  assert.is(await members(), 0);
  peer.close();
  kafka.close();
  await broker.close();
});

test("refuse: so many requests of an API meet the error, and none of the others", async () => {
  const broker = await startBroker();
  const kafka = broker.connect();
  const create = async (name: string) =>
    [...(await kafka.admin.createTopics([{ name }])).values()][0];
  broker.refuse("CreateTopics", "POLICY_VIOLATION", 2);
  for (const name of ["a", "b"]) {
    const refused = await create(name);
    assert.is((refused as BrokerRefused).error, "POLICY_VIOLATION");
  }
  unwrap(await create("c"));
  assert.equal(
    (await kafka.admin.listTopics()).map(({ name }) => name),
    ["c"],
  );
  kafka.close();
  await broker.close();
});

test("cut: a client learns nothing of what was written, and writes it no second time", async () => {
  const broker = await startBroker({ topics: ["a"] });
  const kafka = broker.connect();
  const producer = kafka.producer();
  await producer.send({ topic: "a", value: "1" });
  broker.disconnect("Produce");
  await producer.send({ topic: "a", value: "2" });
  broker.disconnect();
  await producer.send({ topic: "a", value: "3" });
  assert.equal(await valuesIn(broker, "a"), ["1", "2", "3"]);
  await producer.close();
  kafka.close();
  await broker.close();
});

test("delay: the answer comes when its time has passed", async () => {
  const broker = await startBroker({ topics: ["a"] });
  const kafka = broker.connect();
  const producer = kafka.producer();
  broker.delay("Produce", MINUTE);
  let isAnswered = false;
  const sending = producer.send({ topic: "a", value: "1" }).then(() => (isAnswered = true));
  let written: readonly unknown[];
  do written = await valuesIn(broker, "a");
  while (written.length === 0);
  assert.is(isAnswered, false, "it is written, and the client does not know it");
  await broker.clock.advance(MINUTE);
  await sending;
  await producer.close();
  kafka.close();
  await broker.close();
});

test("records are those that are committed, as text", async () => {
  const broker = await startBroker({ topics: [{ name: "a", partitions: 2 }] });
  const kafka = broker.connect();
  const producer = kafka.producer({ transactionalId: "t" });
  const headers = [{ key: "h", value: "1" }];
  const send = (partition: number, value: string | null) => async (to: RecordSender) => {
    await to.send({ topic: "a", partition, key: "k", value, headers });
  };
  await producer.transaction(send(1, "é"));
  await producer.transaction(send(0, null));
  const failing = producer.transaction(async (transaction) => {
    await send(0, "aborted")(transaction);
    throw new RangeError("Changed my mind");
  });
  assert.instance(await failureOf(failing), RangeError);
  const records = (await broker.records("a")).map(({ timestamp: _, ...record }) => record);
  const common = { offset: 0, key: "k", headers: { h: "1" } };
  assert.equal(records, [
    { partition: 0, ...common, value: null },
    { partition: 1, ...common, value: "é" },
  ]);
  assert.match((await failureOf(broker.records("b"))).message, /^Cannot read topic "b": UNKNOWN_/);
  await producer.close();
  kafka.close();
  await broker.close();
});

test("what cannot be done is refused in words that name it", async () => {
  const broker = await startBroker();
  const port = Number(broker.address.split(":")[1]);
  const cases = [
    [{ port }, /^Cannot listen on port \d+: it is in use; stop the process that listens on/],
    [{ config: { "num.partitons": 3 } }, /num\.partitons/],
    [{ config: { "num.partitions": 0 } }, /num\.partitions="0" \(config\)/],
    [{ config: { "log.dirs": "/tmp" } }, /^Cannot set log\.dirs: the test broker manages/],
    [{ topics: ["a b"] }, /^Cannot create topic "a b": /],
    [{ topics: [{ name: "a", configs: { "retention": 1 } }] }, /^Cannot create topic "a": /],
  ] as const;
  for (const [options, message] of cases) {
    const error = await failureOf(startBroker(options));
    assert.instance(error, Fault);
    assert.match(error.message, message);
  }
  const misspelt = "NOT_ENOUGH" as "NOT_ENOUGH_REPLICAS";
  assert.throws(() => broker.refuse("Produce", misspelt), /^Cannot refuse Produce with NOT_EN/);
  assert.throws(() => broker.delay("Produce", Number.NaN), /^Cannot delay Produce by NaN ms/);
  assert.throws(
    () => broker.refuse("Vote", "NONE"),
    /^Cannot refuse Vote: the broker supports Add/,
  );
  assert.throws(() => broker.disconnect("Fetch", 0), /^Cannot disconnect Fetch 0 times/);
  await broker.close();
});

test("a mistake of the broker fails the test that closes it", async () => {
  class BrokenClock extends TestClock {
    isBroken = false;
    override now(): number {
      if (this.isBroken) throw new TypeError("The clock is broken");
      return super.now();
    }
  }
  const clock = new BrokenClock();
  const reported: string[] = [];
  const onFailure = ({ message }: Error) => reported.push(message);
  const broker = await startBroker({ clock, topics: ["a"], onFailure });
  const kafka = broker.connect();
  const producer = kafka.producer({ deliveryTimeoutMs: 500 });
  clock.isBroken = true;
  await failureOf(producer.send({ topic: "a", value: "1" }));
  clock.isBroken = false;
  assert.equal(reported, ["The test broker failed: The clock is broken"]);
  await producer.close();
  kafka.close();
  const error = await failureOf(broker.close());
  assert.instance(error, BrokerFailed);
  assert.is(error.message, "The test broker failed: The clock is broken");
});

test("an idle broker sets at most three timers a second, so that time skips quickly", async () => {
  const clock = new TestClock();
  await using _ = await startBroker({ clock });
  const schedule = clock.schedule.bind(clock);
  let timers = 0;
  clock.schedule = (ms, run) => {
    timers++;
    return schedule(ms, run);
  };
  await clock.advance(60 * MINUTE);
  // About two a second; the watchdog would double that.
  assert.ok(timers < 3 * 3600, `${timers} timers in an hour`);
});

test("records waits for a topic and its records, until its timeout", async () => {
  await using broker = await startBroker();
  const missing = await failureOf(broker.records("t", { count: 1, timeoutMs: 0 }));
  assert.is(missing.message, 'Waited 0 ms for 1 records in topic "t": it does not exist');
  const waiting = broker.records("t", { count: 2, timeoutMs: MINUTE });
  await using kafka = broker.connect({ autoCreateTopics: true });
  const producer = kafka.producer();
  for (const value of ["a", "b"]) await producer.send({ topic: "t", value });
  assert.is((await waiting).length, 2);
  const few = await failureOf(broker.records("t", { count: 3, timeoutMs: 20 }));
  assert.match(few.message, /it has 2$/);
});

test("topics that are not names are rejected", async () => {
  assert.match((await failureOf(startBroker({ topics: "a" as never }))).message, /an array/);
  const broker = await startBroker();
  assert.match((await failureOf(broker.records({ name: "a" } as never))).message, /its name/);
  await broker.close();
});

test("an unknown option is rejected before the broker starts", async () => {
  for (const [options, message] of [
    [{ topic: ["a"] }, '"topic" of startBroker(): use topics'],
    [{ topics: [{ name: "a", numPartitions: 2 }] }, "in startBroker(): use partitions"],
    [{ sasl: { user: { a: "b" } } }, '"user" of sasl: use users'],
  ] as const) {
    assert.match(await startBroker(options as never).then(String, String), message);
  }
});

test.run();
