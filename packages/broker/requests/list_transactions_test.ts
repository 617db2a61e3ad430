// ListTransactions and DescribeTransactions: what an operator is told of the coordinators' answers.

import type { Clock } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { allowAll, type Hooks } from "@odradek/network";
import { errorName } from "@odradek/protocol/errors";
import {
  DescribeTransactions,
  type DescribeTransactionsRequest,
} from "@odradek/protocol/messages/describe_transactions";
import { ListTransactions } from "@odradek/protocol/messages/list_transactions";
import type { RequestDraft } from "@odradek/protocol/schema/mod";
import { Refusal } from "@odradek/protocol/refusal";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { Coordinators } from "../coordinators/coordinators.ts";
import type { ListTransactionsQuery, TransactionQuery } from "../transactions/commands.ts";
import { answerTransactions } from "../transactions/decide.ts";
import { NO_TRANSACTIONS, type Transaction, withTransaction } from "../transactions/state.ts";
import type { TransactionTypes } from "../transactions/types.ts";
import { answerOf, denying, versionsOf } from "../testing/requests.ts";
import { describeTransactionsEndpoint } from "./describe_transactions.ts";
import { listTransactionsEndpoint } from "./list_transactions.ts";

const test = suite("requests/list_transactions");

const clock = new SimulatedClock();

function transaction(id: string, draft: Partial<Transaction>): Transaction {
  return {
    id,
    producerId: 1,
    previousProducerId: -1,
    nextProducerId: -1,
    epoch: 0,
    lastEpoch: -1,
    timeoutMs: 60_000,
    state: "Empty",
    partitions: new Map(),
    startedMs: -1,
    updatedMs: 0,
    clientVersion: 2,
    ...draft,
  };
}

/** "a-1" is open for ten seconds, "a-2" has just begun to end, "b" has never begun. */
const state = [
  transaction("a-1", {
    producerId: 7,
    epoch: 3,
    state: "Ongoing",
    startedMs: clock.now() - 10_000,
    partitions: new Map([
      ["t", new Set([1, 0])],
      ["secret", new Set([0])],
    ]),
  }),
  transaction("a-2", { producerId: 8, state: "PrepareCommit", startedMs: clock.now() }),
  transaction("b", { producerId: 9 }),
].reduce((all, one) => withTransaction(all, one), NO_TRANSACTIONS);

function servicesWith(hooks: Hooks) {
  const query = async (_: string, one: TransactionQuery) => answerTransactions(state, one);
  const queryAll = async (one: ListTransactionsQuery) => [answerTransactions(state, one)];
  const transactions = { query, queryAll } as unknown as Coordinators<TransactionTypes>;
  return { transactions, hooks, clock };
}

async function list(
  version: number,
  draft: Partial<RequestDraft<typeof ListTransactions>>,
  hooks = allowAll,
) {
  const body = { stateFilters: [], producerIdFilters: [], ...draft };
  const endpoint = listTransactionsEndpoint(servicesWith(hooks));
  const answer = await answerOf(ListTransactions, endpoint, { version, body });
  const { errorCode, unknownStateFilters, transactionStates } = answer;
  const ids = transactionStates
    .map(({ transactionalId }) => transactionalId)
    .sort()
    .join(" ");
  return errorCode === 0 ? [ids, ...unknownStateFilters] : [errorName(errorCode)];
}

test("ListTransactions lists what passes all filters", async () => {
  assert.equal(versionsOf(listTransactionsEndpoint(servicesWith(allowAll))), [0, 1, 2]);
  for (const version of [0, 1, 2]) assert.equal(await list(version, {}), ["a-1 a-2 b"]);
  assert.equal(await list(0, { stateFilters: ["Ongoing", "Empty"] }), ["a-1 b"]);
  assert.equal(await list(0, { stateFilters: ["Ongoing", "ongoing"] }), ["a-1", "ongoing"]);
  // If no state is known, none can match.
  assert.equal(await list(0, { stateFilters: ["Odd"] }), ["", "Odd"]);
  assert.equal(await list(0, { producerIdFilters: [8n, 2n ** 63n - 1n] }), ["a-2"]);
  // As in Kafka, an id without a transaction counts as open for ever.
  assert.equal(await list(1, { durationFilter: 9999n }), ["a-1 b"]);
  assert.equal(await list(1, { durationFilter: 10_000n }), ["b"]);
  assert.equal(await list(2, { transactionalIdPattern: "a-\\d" }), ["a-1 a-2"]);
  assert.equal(await list(2, { transactionalIdPattern: "a" }), [""]);
  assert.equal(await list(2, { transactionalIdPattern: "" }), ["a-1 a-2 b"]);
  assert.equal(await list(2, { transactionalIdPattern: "(" }), ["INVALID_REGULAR_EXPRESSION"]);
  assert.equal(await list(2, {}, denying("Describe TransactionalId b")), ["a-1 a-2"]);
});

test("DescribeTransactions describes each id, or says why it does not", async () => {
  const body: DescribeTransactionsRequest = { transactionalIds: ["a-1", "b", "", "none", "a-2"] };
  const hooks = denying("Describe TransactionalId a-2", "Describe Topic secret");
  const endpoint = describeTransactionsEndpoint(servicesWith(hooks));
  const answer = await answerOf(DescribeTransactions, endpoint, { version: 0, body });
  const [open, ...others] = answer.transactionStates;
  assert.equal(open, {
    errorCode: 0,
    transactionalId: "a-1",
    transactionState: "Ongoing",
    transactionTimeoutMs: 60_000,
    transactionStartTimeMs: BigInt(clock.now() - 10_000),
    producerId: 7n,
    producerEpoch: 3,
    topics: [{ topic: "t", partitions: [1, 0] }],
  });
  assert.equal(
    others.map((one) => [one.transactionalId, errorName(one.errorCode)]),
    [
      ["b", "NONE"],
      ["", "INVALID_REQUEST"],
      ["none", "TRANSACTIONAL_ID_NOT_FOUND"],
      ["a-2", "TRANSACTIONAL_ID_AUTHORIZATION_FAILED"],
    ],
  );
});

test("DescribeTransactions lets others go on while it describes very many ids", async () => {
  let pauses = 0;
  const pause = (resume: () => void): void => {
    pauses++;
    setImmediate(resume);
  };
  const slow = { soon: pause } as unknown as Clock;
  const endpoint = describeTransactionsEndpoint({ ...servicesWith(allowAll), clock: slow });
  const body = { transactionalIds: Array.from({ length: 5500 }, (_, i) => `id-${i}`) };
  const answer = await answerOf(DescribeTransactions, endpoint, { version: 0, body });
  assert.is(answer.transactionStates.length, 5500);
  assert.is(pauses, 10);
});

test("DescribeTransactions tells that a coordinator is loading", async () => {
  const query = () => Promise.reject(new Refusal("COORDINATOR_LOAD_IN_PROGRESS"));
  const transactions = { query } as unknown as Coordinators<TransactionTypes>;
  const endpoint = describeTransactionsEndpoint({ transactions, hooks: allowAll, clock });
  const asking = { version: 0, body: { transactionalIds: ["a"] } };
  const { transactionStates } = await answerOf(DescribeTransactions, endpoint, asking);
  const codes = transactionStates.map(({ errorCode }) => errorName(errorCode));
  assert.equal(codes, ["COORDINATOR_LOAD_IN_PROGRESS"]);
});

test.run();
