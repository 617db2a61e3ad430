// The admin client against fake brokers in simulated time.

import { FakeCluster } from "@odradek/client/testing/fake_cluster";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type KafkaJSCreateTopicError, KafkaJSDeleteGroupsError } from "../errors/admin_errors.ts";
import {
  KafkaJSAggregateError,
  KafkaJSNonRetriableError,
  KafkaJSNumberOfRetriesExceeded,
  KafkaJSProtocolError,
} from "../errors/errors.ts";
import { fakeSession, type FakeSessionOptions } from "../testing/fake_session.ts";
import type { LogEntry } from "../types/logging.ts";
import { createAdmin } from "./admin.ts";

const test = suite("kafkajs/admin");

function bench(options: FakeSessionOptions = {}) {
  const fake = new FakeCluster({ nodes: 3 });
  const log: LogEntry[] = [];
  const admin = createAdmin(fakeSession(fake, { part: "admin", log, ...options }));
  const run = <T>(promise: Promise<T>): Promise<T> => fake.clock.runFor(promise);
  const failure = async (promise: Promise<unknown>): Promise<Error> => {
    try {
      await run(promise);
    } catch (error) {
      return error as Error;
    }
    throw new Error("It did not fail");
  };
  return { fake, log, admin, run, failure };
}

test("createTopics tells whether topics are new, and needs no connect", async () => {
  const { fake, admin, run } = bench();
  const { createTopics } = admin;
  const topics = [{ topic: "t", numPartitions: 3 }];
  assert.is(await run(createTopics({ topics })), true);
  assert.is(fake.topics.get("t")?.partitions.length, 3);
  assert.is(await run(createTopics({ topics })), false);
  assert.equal(await run(admin.listTopics()), ["t"]);
});

test("createTopics throws an error with one for each refused topic", async () => {
  const { fake, admin, failure } = bench();
  fake.addTopic("old", 1);
  fake.plan("CreateTopics", "POLICY_VIOLATION");
  const topics = [{ topic: "new" }, { topic: "old" }];
  const error = await failure(admin.createTopics({ topics }));
  assert.instance(error, KafkaJSAggregateError);
  const errors = (error as KafkaJSAggregateError).errors as KafkaJSCreateTopicError[];
  assert.equal(
    errors.map(({ topic, type }) => [topic, type]),
    [
      ["new", "POLICY_VIOLATION"],
      ["old", "TOPIC_ALREADY_EXISTS"],
    ],
  );
});

test("a change is made again when the controller has moved, and the log tells", async () => {
  const { fake, log, admin, run } = bench();
  fake.plan("CreateTopics", "NOT_CONTROLLER", 2);
  assert.is(await run(admin.createTopics({ topics: [{ topic: "t" }] })), true);
  const warned = log.filter(({ label }) => label === "WARN").map(({ log: { message } }) => message);
  assert.equal(warned, ["Could not create topics", "Could not create topics"]);
});

test("deleteTopics waits for topics that brokers do not know, then gives up", async () => {
  const { fake, admin, run, failure } = bench();
  fake.addTopic("a", 1);
  await run(admin.deleteTopics({ topics: ["a"] }));
  assert.is(fake.topics.size, 0);
  fake.addTopic("a", 1);
  const error = await failure(admin.deleteTopics({ topics: ["a", "none"] }));
  assert.instance(error, KafkaJSNumberOfRetriesExceeded);
  assert.is((error.cause as KafkaJSProtocolError).type, "UNKNOWN_TOPIC_OR_PARTITION");
  assert.is(fake.topics.size, 0);
});

test("metadata of one topic that does not exist are an error, without waiting", async () => {
  const { fake, admin, run, failure } = bench();
  fake.addTopic("t", 2);
  const { topics } = await run(admin.fetchTopicMetadata({ topics: ["t"] }));
  assert.equal(
    topics[0]?.partitions.map(({ partitionId, leader }) => [partitionId, leader]),
    [
      [0, 1],
      [1, 2],
    ],
  );
  const error = await failure(admin.fetchTopicMetadata({ topics: ["t", "none"] }));
  assert.instance(error, KafkaJSProtocolError);
  assert.is(error.message, "This server does not host this topic-partition");
});

test("offsets of a group at rest are set, reset and resolved", async () => {
  const { fake, admin, run } = bench();
  fake.addTopic("t", 2);
  const place = { groupId: "g", topic: "t" };
  const partitions = [{ partition: 1, offset: "13" }];
  const offsetsOf = async (resolveOffsets = false): Promise<(string | null)[][]> => {
    const told = await run(admin.fetchOffsets({ ...place, topics: ["t"], resolveOffsets }));
    // The fake brokers name the topic for each partition.
    return told.flatMap(({ partitions: all }) => all.map((one) => [one.offset, one.metadata]));
  };
  await run(admin.setOffsets({ ...place, partitions }));
  assert.equal(await offsetsOf(), [
    ["-1", null],
    ["13", null],
  ]);
  await run(admin.resetOffsets({ ...place, earliest: true }));
  assert.equal(await offsetsOf(), [
    ["-2", null],
    ["-2", null],
  ]);
  assert.equal(await offsetsOf(true), [
    ["0", null],
    ["0", null],
  ]);
  assert.equal(await offsetsOf(), [
    ["0", null],
    ["0", null],
  ]);
});

test("deleteGroups says which groups are still there", async () => {
  const { fake, admin, failure } = bench();
  fake.plan("DeleteGroups", "NON_EMPTY_GROUP");
  const error = await failure(admin.deleteGroups(["busy"]));
  assert.instance(error, KafkaJSDeleteGroupsError);
  const { groups } = error as KafkaJSDeleteGroupsError;
  assert.equal(
    groups.map(({ groupId, errorCode }) => [groupId, errorCode]),
    [["busy", 68]],
  );
});

test("wrong arguments are refused in the words of kafkajs, before a broker is asked", async () => {
  const { fake, admin, failure } = bench();
  const wrong = (value: unknown): never => value as never;
  const cases: readonly [() => Promise<unknown>, string][] = [
    [() => admin.createTopics({ topics: wrong(null) }), "Invalid topics array null"],
    [
      () => admin.createTopics({ topics: [{ topic: "t", configEntries: wrong([{ name: "n" }]) }] }),
      'Invalid configEntries for topic "t". Entry 0 must have a valid "value" property',
    ],
    [
      () => admin.createPartitions({ topicPartitions: [{ topic: wrong(7), count: 1 }] }),
      "Invalid topic partitions array, the topic names have to be a valid string",
    ],
    [() => admin.fetchTopicOffsets(wrong(null)), "Invalid topic null"],
    [
      () => admin.alterConfigs({ validateOnly: false, resources: [wrong({ type: 2, name: "t" })] }),
      'Invalid resource configEntries undefined: {"type":2,"name":"t"}',
    ],
    [
      () =>
        admin.createAcls({ acl: [wrong({ principal: "User:a", host: "*", resourceName: "t" })] }),
      'Invalid operation type undefined: {"principal":"User:a","host":"*","resourceName":"t"}',
    ],
    [
      () =>
        admin.listPartitionReassignments({ topics: [{ topic: "t", partitions: [0, wrong("a")] }] }),
      "Invalid partition array: 0,a for topic: t. " +
        "The partition indices have to be a valid number greater than 0.",
    ],
  ];
  for (const [call, message] of cases) {
    const error = await failure(call());
    assert.instance(error, KafkaJSNonRetriableError);
    assert.is(error.message, message);
  }
  assert.equal(fake.asked, []);
});

test("events tell of connections and requests", async () => {
  const { admin, run } = bench();
  const seen: string[] = [];
  for (const name of Object.values(admin.events)) {
    admin.on(name, ({ type, payload }) => void seen.push(`${type} ${payload?.apiName ?? ""}`));
  }
  await run(admin.connect());
  await run(admin.describeCluster());
  await run(admin.disconnect());
  assert.equal(seen, [
    "admin.network.request ApiVersions",
    "admin.connect ",
    // The first one learns the cluster id.
    "admin.network.request Metadata",
    "admin.network.request Metadata",
    "admin.disconnect ",
  ]);
});

test.run();
