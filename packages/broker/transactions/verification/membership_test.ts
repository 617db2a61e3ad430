// What coordinators are asked about transactions, and what leaders of partitions make of it.

import { Fault, type NodeId, nodeId, type PartitionRef } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { configOf } from "@odradek/metadata/configs/mod";
import { type ErrorName, errors } from "@odradek/protocol/errors";
import type { AddPartitionsToTxn } from "@odradek/protocol/messages/add_partitions_to_txn";
import type { RequestDraft } from "@odradek/protocol/schema/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ReactorStopped } from "../../calls/reactor_stopped.ts";
import type { BrokerLinks } from "../../cluster/broker_links.ts";
import { coordinatorPartition } from "../../coordinators/route.ts";
import type { MembershipQuestion } from "../../partitions/serving/transaction_entry.ts";
import { clusterImage, testUuid } from "../../testing/images.ts";
import { TransactionMembership } from "./membership.ts";

const test = suite("transactions/verification/membership");

type Body = RequestDraft<typeof AddPartitionsToTxn>;
type Say = (question: { readonly id: string; readonly partition: number }) => ErrorName;

/** Partition 0 is led by broker 1, partition 1 by broker 2, and no broker leads partition 2. */
const LEADERS = [1, 2, -1];
const STATE = {
  name: "__transaction_state",
  id: testUuid(1),
  partitions: LEADERS.map((leader) => ({ replicas: [1, 2], leader })),
};

/** A transactional id that belongs to a partition. */
function idIn(partition: number, from = 0): string {
  for (let i = from; ; i++) {
    if (coordinatorPartition(`id-${i}`, LEADERS.length) === partition) return `id-${i}`;
  }
}

function bench(say: Say = () => "NONE", topics = [STATE], own = 3) {
  const clock = new SimulatedClock();
  const asked: { readonly broker: number; readonly atMs: number; readonly body: Body }[] = [];
  const seen = { say, isAway: false, errorCode: 0 };
  const ask = async (broker: NodeId, _: unknown, { body }: { readonly body: Body }) => {
    asked.push({ broker: Number(broker), atMs: clock.monotonic(), body });
    await new Promise<void>((resolve) => clock.schedule(1, resolve));
    if (seen.isAway) throw new Fault("network", "It is away");
    const transactions = seen.errorCode === 0 ? (body.transactions ?? []) : [];
    return {
      errorCode: seen.errorCode,
      // In another order than it was asked.
      resultsByTransaction: transactions.toReversed().map(({ transactionalId, topics: all }) => ({
        transactionalId,
        topicResults: all.map(({ name, partitions }) => ({
          name,
          resultsByPartition: partitions.map((partitionIndex) => ({
            partitionIndex,
            partitionErrorCode:
              errors[seen.say({ id: transactionalId, partition: partitionIndex })].code,
          })),
        })),
      })),
    };
  };
  const links = { ask } as unknown as BrokerLinks;
  const image = clusterImage({ topics });
  const options = { config: () => configOf({}), image: () => image, clock, links };
  const local = { calls: [] as object[], replies: [] as object[] };
  const record =
    (method: string) =>
    async ({ partition }: PartitionRef, call: unknown) => {
      local.calls.push({ method, partition, ...(call as object) });
      const reply = local.replies.shift() ?? {};
      if (reply instanceof Error) throw reply;
      return reply;
    };
  const coordinators = () => ({ ask: record("ask"), query: record("query") });
  const membership = new TransactionMembership({ ...options, nodeId: nodeId(own), coordinators });
  const all = (...questions: MembershipQuestion[]) =>
    clock.runFor(Promise.all(questions.map((question) => membership.ask(question))));
  return { asked, seen, all, local };
}

function question(transactionalId: string, more: Partial<MembershipQuestion> = {}) {
  const producer = { producerId: 7, epoch: 3 };
  return { transactionalId, ...producer, topic: "t", partition: 0, adds: false, ...more };
}

test("TransactionMembership asks each coordinator once for what comes up in a turn", async () => {
  const [one, other, far] = [idIn(0), idIn(0, 100), idIn(1)];
  const { asked, all } = bench(({ id, partition }) =>
    id === other && partition === 1 ? "TRANSACTION_ABORTABLE" : "NONE",
  );
  const found = await all(
    question(one),
    question(one, { partition: 2 }),
    question(far),
    question(other, { partition: 1, adds: true }),
  );
  assert.equal(found, ["NONE", "NONE", "NONE", "TRANSACTION_ABORTABLE"]);
  assert.equal(
    asked.map(({ broker }) => broker),
    [1, 2],
  );
  const producer = { producerId: 7n, producerEpoch: 3 };
  assert.equal(asked[0]?.body.transactions, [
    {
      transactionalId: one,
      ...producer,
      verifyOnly: true,
      topics: [{ name: "t", partitions: [0, 2] }],
    },
    {
      transactionalId: other,
      ...producer,
      verifyOnly: false,
      topics: [{ name: "t", partitions: [1] }],
    },
  ]);
});

test("TransactionMembership names a transactional id once in a request", async () => {
  const id = idIn(0);
  const { asked, all } = bench();
  await all(question(id), question(id, { epoch: 4 }), question(id, { partition: 1 }));
  const epochs = asked.map(({ body }) => body.transactions?.map((one) => one.producerEpoch));
  assert.equal(epochs, [[3], [4]]);
});

test("TransactionMembership tells that no coordinator answers", async () => {
  const { asked, seen, all } = bench();
  assert.equal(await all(question(idIn(2))), ["COORDINATOR_NOT_AVAILABLE"]);
  assert.equal(await bench(() => "NONE", []).all(question("x")), ["COORDINATOR_NOT_AVAILABLE"]);
  assert.is(asked.length, 0);
  seen.isAway = true;
  assert.equal(await all(question(idIn(0))), ["NETWORK_EXCEPTION"]);
  seen.isAway = false;
  seen.errorCode = errors.CLUSTER_AUTHORIZATION_FAILED.code;
  assert.equal(await all(question(idIn(0))), ["CLUSTER_AUTHORIZATION_FAILED"]);
});

test("TransactionMembership adds a partition as soon as the last transaction is over", async () => {
  const { asked, seen, all } = bench(() => (asked.length < 3 ? "CONCURRENT_TRANSACTIONS" : "NONE"));
  assert.equal(await all(question(idIn(0), { adds: true })), ["NONE"]);
  assert.is(asked.length, 3);
  seen.say = () => "CONCURRENT_TRANSACTIONS";
  assert.equal(await all(question(idIn(0), { adds: true })), ["CONCURRENT_TRANSACTIONS"]);
  const tried = asked.slice(3).map(({ atMs }) => atMs);
  const pauses = tried.slice(1).map((atMs, i) => Math.round(atMs - (tried[i] ?? 0)));
  // The answer takes a millisecond.
  assert.equal(pauses, [2, 3, 5, 9, 17, 21, 21, 21]);
  const before = asked.length;
  await all(question(idIn(0)));
  assert.is(asked.length, before + 1, "those who only ask hear of it at once");
});

test("TransactionMembership calls a coordinator of its own broker without a request", async () => {
  const { asked, all, local } = bench(undefined, undefined, 2);
  const id = idIn(1);
  local.replies.push({ errors: ["NONE", "NONE", "TRANSACTION_ABORTABLE"] });
  const found = await all(
    question(id),
    question(id, { topic: "u" }),
    question(id, { partition: 1 }),
    question(id, { epoch: 4, adds: true }),
  );
  assert.equal(found, ["NONE", "TRANSACTION_ABORTABLE", "NONE", "NONE"]);
  assert.is(asked.length, 0);
  const common = { partition: 1, transactionalId: id, producerId: 7, clientVersion: 2 };
  const verified = [
    { topic: "t", partitions: [0, 1] },
    { topic: "u", partitions: [0] },
  ];
  const added = [{ topic: "t", partitions: [0] }];
  assert.equal(local.calls, [
    { ...common, method: "query", type: "verifyPartitions", epoch: 3, partitions: verified },
    { ...common, method: "ask", type: "addPartitions", epoch: 4, partitions: added },
  ]);
});

test("TransactionMembership returns the errors of a coordinator of its own broker", async () => {
  const { all, local } = bench(undefined, undefined, 1);
  const adding = question(idIn(0), { adds: true });
  local.replies.push({ refused: "CONCURRENT_TRANSACTIONS" }, { refused: "PRODUCER_FENCED" });
  assert.equal(await all(adding), ["CONCURRENT_TRANSACTIONS"], "the coordinator has waited");
  assert.equal(await all(adding), ["PRODUCER_FENCED"]);
  local.replies.push(new ReactorStopped());
  assert.equal(await all(adding), ["NOT_COORDINATOR"]);
  assert.equal(await all(question("")), ["INVALID_REQUEST"]);
});

test.run();
