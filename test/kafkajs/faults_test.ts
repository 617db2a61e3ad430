// Consumers whose brokers break connections and refuse requests while they read, and whose handlers
// fail now and then.

import { connect } from "@odradek/client";
import { Kafka, logLevel } from "@odradek/kafkajs";
import { startBroker, type TestBroker } from "@odradek/testing";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { GroupSeen } from "./group_seen.ts";

const test = suite("kafkajs/faults");
const PARTITIONS = 4;
const RETRY = { retries: 5, initialRetryTime: 20 };

const FAULTS: Readonly<Record<string, (broker: TestBroker) => void>> = {
  "the connections break": (broker) => broker.disconnect(),
  "a fetch gets no answer": (broker) => broker.disconnect("Fetch"),
  "a commit gets no answer": (broker) => broker.disconnect("OffsetCommit"),
  "the group forgets a member": (broker) => broker.refuse("Heartbeat", "UNKNOWN_MEMBER_ID"),
  "a commit is too late": (broker) => broker.refuse("OffsetCommit", "ILLEGAL_GENERATION"),
  "the coordinator moves": (broker) => broker.refuse("Heartbeat", "NOT_COORDINATOR", 2),
  "a rebalance begins anew": (broker) => {
    broker.refuse("Heartbeat", "REBALANCE_IN_PROGRESS");
    broker.refuse("SyncGroup", "REBALANCE_IN_PROGRESS");
    broker.refuse("OffsetFetch", "COORDINATOR_LOAD_IN_PROGRESS");
  },
};

test("a group loses nothing, and handles nothing again after its commit", async () => {
  await using broker = await startBroker({
    topics: [{ name: "t", partitions: PARTITIONS }],
    // A member that is told so, but is not forgotten, holds up the others until its session ends.
    config: { "group.min.session.timeout.ms": 100 },
  });
  await using cluster = connect(broker.address);
  await using producer = cluster.producer();
  const seen = new GroupSeen(PARTITIONS);
  const kafka = new Kafka({ brokers: [broker.address], logLevel: logLevel.NOTHING });
  let handled = 0;
  const join = async () => {
    const times = { sessionTimeout: 1000, rebalanceTimeout: 1000, heartbeatInterval: 20 };
    const terms = { ...times, maxWaitTimeInMs: 50, retry: RETRY };
    const consumer = kafka.consumer({ groupId: "g", ...terms });
    seen.watch(consumer);
    await consumer.connect();
    await consumer.subscribe({ topics: ["t"], fromBeginning: true });
    await consumer.run({
      partitionsConsumedConcurrently: 2,
      eachMessage({ partition, message }) {
        if (++handled % 50 === 0) throw new Error("once in a while");
        seen.handled(partition, Number(message.offset));
        return Promise.resolve();
      },
    });
    return consumer;
  };
  const members = [await join(), await join()];
  let written = 0;
  for (const [name, fail] of Object.entries(FAULTS)) {
    fail(broker);
    for (const end = written + 20; written < end; written++) {
      const values = Array.from({ length: PARTITIONS }, (_, partition) => ({
        ...{ topic: "t", partition, value: `${written}` },
      }));
      await Promise.all(values.map((record) => producer.send(record)));
    }
    await seen.until(written);
    assert.equal(seen.problems, [], name);
  }
  await Promise.all(members.map((member) => member.disconnect()));
});

test.run();
