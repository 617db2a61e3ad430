// The first batch of a transaction at the leader of a partition: how long it waits for the
// coordinator, and who else waits.

import { type ErrorName, errors } from "@odradek/protocol/errors";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { testTopic, testUuid } from "../../testing/images.ts";
import { ownedPartitions } from "../../testing/owned.ts";
import { batchOf } from "../../testing/world.ts";
import { isRefused } from "../../calls/refused.ts";
import type { AppendAnswer, AppendCall, Outcomes } from "../service.ts";
import type { MembershipQuestion } from "./transaction_entry.ts";

const test = suite("serving/transaction_entry");

const AT = { topicId: testUuid(1), partition: 0 };

async function bench(isEnabled = true) {
  const questions: (MembershipQuestion & { answer(error: ErrorName): void })[] = [];
  const ask = (question: MembershipQuestion): Promise<ErrorName> =>
    new Promise((answer) => questions.push({ ...question, answer }));
  const owned = ownedPartitions({ transactions: { ask, isEnabled: () => isEnabled } });
  await owned.apply({ topics: [testTopic({})] });
  const { service } = owned;
  const append = async (call: AppendCall): Promise<string | number> =>
    told(await service.append([call], { timeoutMs: 1000 }));
  const end = (isCommit = true) => {
    const marker = { producerId: 7, epoch: 3, coordinatorEpoch: 1, isCommit, raisesEpoch: false };
    return service.endTransactions([{ ...AT, markers: [marker] }], { timeoutMs: 1000 });
  };
  return { ...owned, questions, append, end, log: owned.find(AT.topicId).log };
}

function told([outcome]: Outcomes<AppendAnswer>): string | number {
  if (outcome === undefined) return errors.NONE.code;
  return isRefused(outcome) ? outcome.refused : outcome.baseOffset;
}

function inTransaction(baseSequence: number, adds = false): AppendCall {
  const producer = { producerId: 7, producerEpoch: 3, baseSequence, isTransactional: true };
  const { bytes: batch } = batchOf(["x"], producer);
  return { ...AT, batch, acks: 1, transaction: { transactionalId: "id", adds } };
}

test("A transaction's first batches wait for one answer, and others do not", async () => {
  const { questions, append } = await bench();
  const first = inTransaction(0);
  const waiting = [append(first), append(inTransaction(1))];
  // The memory of a request is used again.
  first.batch.fill(0);
  assert.is(await append({ ...AT, batch: batchOf(["plain"]).bytes, acks: 1 }), 0);
  assert.equal(
    questions.map(({ answer: _, ...question }) => question),
    [{ transactionalId: "id", producerId: 7, epoch: 3, topic: "t", partition: 0, adds: false }],
  );
  questions[0]?.answer("NONE");
  assert.equal(await Promise.all(waiting), [1, 2]);
  assert.is(await append(inTransaction(2)), 3);
  assert.is(questions.length, 1);
});

test("An answer that comes after the marker lets nothing in", async () => {
  const { world, questions, append, end, log } = await bench();
  const waiting = append(inTransaction(0));
  await world.settle(end(false));
  questions[0]?.answer("NONE");
  assert.is(await waiting, "INVALID_TXN_STATE");
  assert.equal([log.endOffset, log.producers.oldestOpenOffset], [1, undefined]);
});

test("Each transaction is confirmed anew, and again after a refusal", async () => {
  const { world, questions, append, end } = await bench();
  const one = append(inTransaction(0));
  questions[0]?.answer("NONE");
  await one;
  await world.settle(end());
  const two = append(inTransaction(1));
  questions[1]?.answer("COORDINATOR_LOAD_IN_PROGRESS");
  assert.is(await two, "NOT_ENOUGH_REPLICAS");
  const again = append(inTransaction(1));
  questions[2]?.answer("NONE");
  assert.is(await again, 2);
});

test("Partitions are added to transactions also without verification", async () => {
  const { questions, append } = await bench(false);
  assert.is(await append(inTransaction(0)), 0);
  assert.is(questions.length, 0);
  const { questions: asked, append: add } = await bench(false);
  const adding = add(inTransaction(0, true));
  asked[0]?.answer("NONE");
  assert.equal([await adding, asked[0]?.adds], [0, true]);
});

test.run();
