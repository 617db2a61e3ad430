// Transactions as operators ask for them, against fake brokers.

import { InitProducerId } from "@odradek/protocol/messages/init_producer_id";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { BrokerRefused } from "../../refused.ts";
import type { FakeClusterOptions } from "../../testing/fake_broker.ts";
import { fakeTransactionLists } from "../../testing/fake_transaction_lists.ts";
import { Admin } from "../admin.ts";
import { type Outcome, unwrap } from "../outcome.ts";

const test = suite("admin/transactions");

const errorOf = (outcome: Outcome<unknown> | undefined) =>
  outcome instanceof BrokerRefused ? outcome.error : "done";

function bench(options: FakeClusterOptions = {}) {
  const { fake, filters, markers } = fakeTransactionLists(options);
  const admin = new Admin(fake.cluster({ callTimeoutMs: 5000 }));
  const run = <T>(promise: Promise<T>): Promise<T> => fake.clock.runFor(promise);
  return { fake, admin, filters, markers, run };
}

test("Admin.listTransactions asks every node, and passes its filters on", async () => {
  const { admin, run, filters } = bench();
  const pay = { transactionalId: "pay", coordinator: 2, producerId: 7, state: "Ongoing" };
  assert.equal(await run(admin.listTransactions()), [pay]);
  const filter = { states: ["Ongoing"], producerIds: [7], openForMs: 5, pattern: "p.*" };
  await run(admin.listTransactions(filter));
  assert.equal(filters.at(-1), {
    stateFilters: ["Ongoing"],
    producerIdFilters: [7n],
    durationFilter: 5n,
    transactionalIdPattern: "p.*",
  });
});

test("Admin.listTransactions refuses a filter that brokers would leave out", async () => {
  const { admin, run } = bench({ versionsMax: { ListTransactions: 1 } });
  assert.is((await run(admin.listTransactions({ openForMs: 5 }))).length, 1);
  try {
    await run(admin.listTransactions({ pattern: "p" }));
    assert.unreachable();
  } catch (error) {
    assert.is((error as BrokerRefused).error, "UNSUPPORTED_VERSION");
  }
});

test("Admin.describeTransactions asks the coordinator of each id", async () => {
  const { admin, run, fake } = bench();
  fake.plan("FindCoordinator", "COORDINATOR_NOT_AVAILABLE");
  const described = await run(admin.describeTransactions(["pay", "none", "pay"]));
  assert.equal(unwrap(described.get("pay")), {
    transactionalId: "pay",
    coordinator: 2,
    producerId: 7,
    producerEpoch: 3,
    state: "Ongoing",
    timeoutMs: 60_000,
    startedMs: 5,
    partitions: [{ topic: "t", partition: 1 }],
  });
  assert.is(errorOf(described.get("none")), "TRANSACTIONAL_ID_NOT_FOUND");
});

test("Admin.describeProducers asks the leaders, or one replica", async () => {
  const { admin, run } = bench();
  const partitions = [0, 1, 5].map((partition) => ({ topic: "t", partition }));
  const producers = await run(admin.describeProducers(partitions));
  assert.equal(
    partitions.map((place) => errorOf(producers.get(place))),
    ["done", "done", "UNKNOWN_TOPIC_OR_PARTITION"],
  );
  assert.equal(producers.get(partitions[1] as (typeof partitions)[0]), [
    {
      producerId: 7,
      producerEpoch: 3,
      lastSequence: 4,
      lastTimestamp: -1,
      coordinatorEpoch: -1,
      transactionStart: 9,
    },
  ]);
  const ofReplica = await run(admin.describeProducers(partitions.slice(0, 1), { node: 2 }));
  assert.equal([...ofReplica.values()].map(errorOf), ["NOT_LEADER_OR_FOLLOWER"]);
});

test("Admin.abortTransaction has the partition's leader write the end", async () => {
  const { admin, run, markers } = bench();
  const hanging = { topic: "t", partition: 1, producerEpoch: 3, coordinatorEpoch: -1 };
  await run(admin.abortTransaction({ ...hanging, producerId: 7 }));
  assert.equal(markers, [
    {
      producerId: 7n,
      producerEpoch: 3,
      transactionResult: false,
      topics: [{ name: "t", partitionIndexes: [1] }],
      coordinatorEpoch: 0,
      transactionVersion: 0,
      timestamp: -1n,
    },
  ]);
  const refused = run(admin.abortTransaction({ ...hanging, producerId: 9 }));
  assert.is(await refused.then(String, errorOf), "INVALID_PRODUCER_EPOCH");
});

test("Admin.terminateTransaction takes the id over when its transaction has ended", async () => {
  const { admin, run, fake } = bench();
  fake.plan("InitProducerId", "CONCURRENT_TRANSACTIONS", 2);
  await run(admin.terminateTransaction("pay"));
  const nodes = fake.askedNodes.filter((_, i) => fake.asked[i] === InitProducerId.name);
  assert.equal(nodes, [2, 2, 2]);
});

test.run();
