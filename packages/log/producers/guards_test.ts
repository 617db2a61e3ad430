// The first batch of a transaction in a partition: which one may open it, and when.

import type { Batch } from "@odradek/protocol/records/batch";
import { Refusal } from "@odradek/protocol/refusal";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { textBatch } from "../testing/batches.ts";
import { ProducerStates } from "./producers.ts";

const test = suite("producers/guards");

const ID = 7;
const V1 = { raisesEpoch: false, sinceMs: 100 };
const V2 = { raisesEpoch: true, sinceMs: 100 };

function batch(baseSequence: number, producerEpoch = 3): Batch {
  const producer = { producerId: ID, producerEpoch, baseSequence, isTransactional: true };
  return textBatch(["x"], { ...producer, baseOffset: baseSequence });
}

function end(states: ProducerStates, epoch: number): void {
  states.end({ producerId: ID, epoch, coordinatorEpoch: 1, offset: 50, timestamp: 1 });
}

function told(work: () => unknown): string {
  try {
    work();
    return "taken";
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    return error.error;
  }
}

function confirmed(states: ProducerStates, first: Batch, terms = V1): void {
  const guard = states.guard(first, terms);
  if (guard !== undefined) guard.isConfirmed = true;
}

test("ProducerStates.checkGuard takes a batch once its transaction is confirmed", () => {
  const states = new ProducerStates();
  assert.is(
    told(() => states.checkGuard(batch(0))),
    "INVALID_TXN_STATE",
  );
  const guard = states.guard(batch(0), V1);
  assert.is(
    told(() => states.checkGuard(batch(0))),
    "INVALID_TXN_STATE",
  );
  assert.is(states.guard(batch(1), V1), guard, "the next batch waits for the same answer");
  confirmed(states, batch(0));
  assert.is(
    told(() => states.checkGuard(batch(0))),
    "taken",
  );
  states.update(batch(0));
  assert.is(states.guard(batch(1), V1), undefined);
  assert.is(
    told(() => states.checkGuard(batch(1))),
    "taken",
  );
});

test("ProducerStates.checkGuard refuses what was confirmed before the marker", () => {
  const states = new ProducerStates();
  const guard = states.guard(batch(0), V1);
  end(states, 3);
  if (guard !== undefined) guard.isConfirmed = true;
  assert.is(
    told(() => states.checkGuard(batch(0))),
    "INVALID_TXN_STATE",
  );
  const next = states.guard(batch(0), V1);
  assert.is.not(next, guard);
  assert.is(
    told(() => states.checkGuard(batch(0))),
    "INVALID_TXN_STATE",
  );
});

test("The marker of a raised epoch keeps the guard of the transaction after it", () => {
  const states = new ProducerStates();
  states.update(batch(0));
  confirmed(states, batch(0, 4), V2);
  end(states, 4);
  assert.is(
    told(() => states.checkGuard(batch(0, 4))),
    "taken",
  );
  end(states, 5);
  assert.is(
    told(() => states.checkGuard(batch(0, 4))),
    "INVALID_PRODUCER_EPOCH",
  );
});

test("ProducerStates.guard refuses who was replaced", () => {
  const states = new ProducerStates();
  confirmed(states, batch(0, 5));
  assert.is(
    told(() => states.guard(batch(0, 4), V1)),
    "INVALID_PRODUCER_EPOCH",
  );
  states.update(batch(0, 5));
  assert.is(
    told(() => states.guard(batch(0, 4), V1)),
    "INVALID_PRODUCER_EPOCH",
  );
  assert.is(
    told(() => states.guard(batch(0, 6), V1)),
    "taken",
  );
});

test("ProducerStates.guard of a new producer stays while the one before comes again", () => {
  const states = new ProducerStates();
  const guard = states.guard(batch(0, 5), V1);
  states.guard(batch(7, 4), V1);
  if (guard !== undefined) guard.isConfirmed = true;
  assert.equal(
    [5, 4].map((epoch) => told(() => states.checkGuard(batch(0, epoch)))),
    ["taken", "INVALID_TXN_STATE"],
  );
});

test("ProducerStates.check keeps later batches out while an earlier one has to come again", () => {
  const states = new ProducerStates();
  states.guard(batch(3), V1);
  // The answer to that one is lost, and the next batch is confirmed.
  confirmed(states, batch(5));
  assert.is(
    told(() => states.check(batch(5))),
    "OUT_OF_ORDER_SEQUENCE_NUMBER",
  );
  assert.is(
    told(() => states.check(batch(3))),
    "taken",
  );
  states.update(batch(3));
  assert.is(
    told(() => states.check(batch(4))),
    "taken",
  );
});

test("ProducerStates.check has transactions of raised epochs begin with sequence 0", () => {
  const states = new ProducerStates();
  confirmed(states, batch(3), V2);
  assert.is(
    told(() => states.check(batch(3))),
    "OUT_OF_ORDER_SEQUENCE_NUMBER",
  );
  const older = new ProducerStates();
  confirmed(older, batch(3), V1);
  assert.is(
    told(() => older.check(batch(3))),
    "taken",
  );
});

test("ProducerStates.expire forgets guards whose producers did not come again", () => {
  const states = new ProducerStates();
  const guard = states.guard(batch(0), V1);
  states.expire({ now: 1099 }, 1000);
  assert.is(states.guard(batch(0), V1), guard);
  states.expire({ now: 1100 }, 1000);
  assert.is.not(states.guard(batch(0), V1), guard);
});

test.run();
