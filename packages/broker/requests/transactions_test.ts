// Requests of producers and leaders to the coordinators of transactions: who may ask, what reaches
// the coordinator, and which errors older versions know.

import type { NodeId } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { configOf } from "@odradek/metadata/configs/mod";
import { allowAll } from "@odradek/network";
import type { AuditEvent } from "@odradek/network/audit/event";
import { errorName } from "@odradek/protocol/errors";
import { AddOffsetsToTxn } from "@odradek/protocol/messages/add_offsets_to_txn";
import { AddPartitionsToTxn } from "@odradek/protocol/messages/add_partitions_to_txn";
import { EndTxn } from "@odradek/protocol/messages/end_txn";
import { FindCoordinator } from "@odradek/protocol/messages/find_coordinator";
import { InitProducerId } from "@odradek/protocol/messages/init_producer_id";
import { Refusal } from "@odradek/protocol/refusal";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { clusterImage, testUuid } from "../testing/images.ts";
import { answerOf, denying, versionsOf } from "../testing/requests.ts";
import type { TransactionCommand } from "../transactions/commands.ts";
import { addOffsetsToTxnEndpoint } from "./add_offsets_to_txn.ts";
import { addPartitionsToTxnEndpoint } from "./add_partitions_to_txn.ts";
import { endTxnEndpoint } from "./end_txn.ts";
import { findCoordinatorEndpoint } from "./find_coordinator.ts";
import { initProducerIdEndpoint } from "./init_producer_id.ts";
import type { Services } from "./services.ts";

const test = suite("requests/transactions");

const NAMES = ["t", "__consumer_offsets", "__transaction_state"];
const IMAGE = clusterImage({ topics: NAMES.map((name, i) => ({ name, id: testUuid(i + 1) })) });

/** `reply` answers the commands that reach the coordinator. */
function bench(reply: (command: TransactionCommand) => object, hooks = allowAll) {
  const clock = new SimulatedClock();
  const asked: TransactionCommand[] = [];
  const take = async (_: string, command: TransactionCommand): Promise<object> => {
    asked.push(command);
    return reply(command);
  };
  const events: AuditEvent[] = [];
  const audit = { hasFile: false, record: (event: AuditEvent) => void events.push(event) };
  const services = {
    nodeId: 1 as NodeId,
    bounds: { met: () => undefined },
    logger: { warn: () => undefined, audit },
    image: () => IMAGE,
    config: configOf({}),
    clock,
    hooks,
    transactions: { ask: take, query: take } as unknown as Services["transactions"],
    producerIds: { next: async () => 77 } as unknown as Services["producerIds"],
    creation: {} as never,
  };
  return { asked, services, clock, events };
}

const refuse = (error: ConstructorParameters<typeof Refusal>[0]) => (): never => {
  throw new Refusal(error);
};

const INIT = { transactionalId: "tx", transactionTimeoutMs: 1000 };

test("InitProducerId sends a fresh producer id if the coordinator needs one", async () => {
  const { asked, services } = bench((command) => {
    const producerId = command.type === "initProducerId" ? command.freshProducerId : undefined;
    return producerId === undefined
      ? { type: "needsProducerId" }
      : { type: "producer", producerId, epoch: 0 };
  });
  const endpoint = initProducerIdEndpoint(services);
  const asking = { version: 4, body: { ...INIT, producerId: 5n, producerEpoch: 3 } };
  const { errorCode, producerId } = await answerOf(InitProducerId, endpoint, asking);
  assert.equal([errorCode, producerId], [0, 77n]);
  assert.equal(
    asked.map((one) => "expected" in one && one.expected),
    [
      { producerId: 5, epoch: 3 },
      { producerId: 5, epoch: 3 },
    ],
  );
});

test("InitProducerId tells a producer to wait while an older transaction ends", async () => {
  const { services } = bench(() => ({ type: "busy" }));
  const asking = { version: 5, body: INIT };
  const { errorCode } = await answerOf(InitProducerId, initProducerIdEndpoint(services), asking);
  assert.is(errorName(errorCode), "CONCURRENT_TRANSACTIONS");
});

test("InitProducerId is audited only if it aborts another producer's transaction", async () => {
  const auditedIds = async (reply: () => object, body = {}) => {
    const { services, events } = bench(reply);
    const request = { version: 5, body: { ...INIT, ...body } };
    await answerOf(InitProducerId, initProducerIdEndpoint(services), request);
    return events.map(({ resources }) => resources?.[0]?.name);
  };
  const abort = () => ({ type: "busy" });
  assert.equal(await auditedIds(abort), ["tx"]);
  assert.equal(await auditedIds(abort, { producerId: 5n, producerEpoch: 3 }), []);
  assert.equal(await auditedIds(refuse("CONCURRENT_TRANSACTIONS")), []);
  assert.equal(await auditedIds(() => ({ type: "producer", producerId: 5, epoch: 0 })), []);
});

test("InitProducerId refuses what no coordinator needs to see", async () => {
  const hooks = denying("Write TransactionalId secret");
  const { asked, services } = bench(refuse("UNKNOWN_SERVER_ERROR"), hooks);
  const told = async (body: object): Promise<string> => {
    const asking = { version: 5, body: { ...INIT, ...body } };
    const endpoint = initProducerIdEndpoint(services);
    return errorName((await answerOf(InitProducerId, endpoint, asking)).errorCode);
  };
  assert.is(await told({ transactionalId: "secret" }), "TRANSACTIONAL_ID_AUTHORIZATION_FAILED");
  assert.is(await told({ transactionalId: "" }), "INVALID_REQUEST");
  assert.is(await told({ producerId: 5n }), "INVALID_REQUEST");
  assert.is(await told({ transactionTimeoutMs: 0 }), "INVALID_TRANSACTION_TIMEOUT");
  assert.is(await told({ transactionTimeoutMs: 900_001 }), "INVALID_TRANSACTION_TIMEOUT");
  assert.equal(asked, []);
});

test("EndTxn gives the next epoch from version 5 on, and older errors below 2", async () => {
  const body = { transactionalId: "tx", producerId: 7n, producerEpoch: 1, committed: true };
  const { asked, services } = bench(() => ({ type: "producer", producerId: 7, epoch: 2 }));
  const fenced = bench(refuse("PRODUCER_FENCED"));
  for (const version of versionsOf(endTxnEndpoint(services))) {
    const answer = await answerOf(EndTxn, endTxnEndpoint(services), { version, body });
    assert.is(answer.producerEpoch, version < 5 ? -1 : 2);
    const command = asked.at(-1);
    assert.is(command?.type === "endTransaction" && command.clientVersion, version < 5 ? 0 : 2);
    const refused = await answerOf(EndTxn, endTxnEndpoint(fenced.services), { version, body });
    const expected = version < 2 ? "INVALID_PRODUCER_EPOCH" : "PRODUCER_FENCED";
    assert.is(errorName(refused.errorCode), expected);
  }
});

test("AddPartitionsToTxn of a producer fails as a whole, and tells why", async () => {
  const { asked, services } = bench(() => ({}), denying("Write Topic secret"));
  const told = async (topics: Record<string, number[]>): Promise<string[]> => {
    const body = {
      v3AndBelowTransactionalId: "tx",
      v3AndBelowProducerId: 7n,
      v3AndBelowProducerEpoch: 1,
      v3AndBelowTopics: Object.entries(topics).map(([name, partitions]) => ({ name, partitions })),
    };
    const endpoint = addPartitionsToTxnEndpoint(services);
    const answer = await answerOf(AddPartitionsToTxn, endpoint, { version: 3, body });
    return answer.resultsByTopicV3AndBelow.flatMap(({ name, resultsByPartition }) =>
      resultsByPartition.map(
        ({ partitionIndex, partitionErrorCode }) =>
          `${name}-${partitionIndex} ${errorName(partitionErrorCode)}`,
      ),
    );
  };
  assert.equal(await told({ t: [0, 9], secret: [0], __consumer_offsets: [0] }), [
    "t-0 OPERATION_NOT_ATTEMPTED",
    "t-9 UNKNOWN_TOPIC_OR_PARTITION",
    "secret-0 TOPIC_AUTHORIZATION_FAILED",
    "__consumer_offsets-0 TOPIC_AUTHORIZATION_FAILED",
  ]);
  assert.equal(asked, []);
  assert.equal(await told({ t: [0] }), ["t-0 NONE"]);
  assert.equal(asked, [
    {
      type: "addPartitions",
      transactionalId: "tx",
      producerId: 7,
      epoch: 1,
      partitions: [{ topic: "t", partitions: [0] }],
      clientVersion: 0,
    },
  ]);
});

test("AddPartitionsToTxn of a leader has each transaction looked at for itself", async () => {
  const { services, asked: commands } = bench((command) => {
    if (command.transactionalId === "gone") throw new Refusal("INVALID_PRODUCER_ID_MAPPING");
    return { errors: ["TRANSACTION_ABORTABLE"] };
  });
  const asked = { producerId: 7n, producerEpoch: 1, topics: [{ name: "t", partitions: [0] }] };
  const transactions = [
    { ...asked, transactionalId: "gone", verifyOnly: true },
    { ...asked, transactionalId: "tx", verifyOnly: true },
    { ...asked, transactionalId: "tx", verifyOnly: false },
  ];
  const endpoint = addPartitionsToTxnEndpoint(services);
  const asking = { version: 5, body: { transactions } };
  const { resultsByTransaction } = await answerOf(AddPartitionsToTxn, endpoint, asking);
  const told = resultsByTransaction.map(({ topicResults }) =>
    errorName(topicResults[0]?.resultsByPartition[0]?.partitionErrorCode ?? -1),
  );
  assert.equal(told, ["INVALID_PRODUCER_ID_MAPPING", "TRANSACTION_ABORTABLE", "NONE"]);
  assert.equal(commands.at(-1), { ...commands.at(-1), type: "addPartitions", wait: "decision" });
});

test("AddPartitionsToTxn refuses newer versions of those who are no broker", async () => {
  const { services } = bench(() => ({}), denying("ClusterAction Cluster kafka-cluster"));
  const asking = { version: 4, body: { transactions: [] } };
  const endpoint = addPartitionsToTxnEndpoint(services);
  const { errorCode } = await answerOf(AddPartitionsToTxn, endpoint, asking);
  assert.is(errorName(errorCode), "CLUSTER_AUTHORIZATION_FAILED");
});

test("AddOffsetsToTxn adds the partition that keeps the group", async () => {
  const { asked, services } = bench(() => ({}), denying("Read Group secret"));
  const told = async (groupId: string): Promise<string> => {
    const body = { transactionalId: "tx", producerId: 7n, producerEpoch: 1, groupId };
    const endpoint = addOffsetsToTxnEndpoint(services);
    return errorName((await answerOf(AddOffsetsToTxn, endpoint, { version: 3, body })).errorCode);
  };
  assert.is(await told("secret"), "GROUP_AUTHORIZATION_FAILED");
  assert.is(await told("g"), "NONE");
  assert.equal(
    asked.map((one) => "partitions" in one && one.partitions),
    [[{ topic: "__consumer_offsets", partitions: [0] }]],
  );
});

test("FindCoordinator finds the coordinator of a transactional id", async () => {
  const { services } = bench(() => ({}), denying("Describe TransactionalId secret"));
  const asking = { version: 4, body: { keyType: 1, coordinatorKeys: ["tx", "secret"] } };
  const endpoint = findCoordinatorEndpoint(services);
  const { coordinators } = await answerOf(FindCoordinator, endpoint, asking);
  assert.equal(
    coordinators.map(({ nodeId, errorCode }) => [nodeId, errorName(errorCode)]),
    [
      [1, "NONE"],
      [-1, "TRANSACTIONAL_ID_AUTHORIZATION_FAILED"],
    ],
  );
});

test.run();
