// What a transaction waits for at its end.

import { Fault } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { Delivery } from "../producer/record.ts";
import { ProducerConsumers } from "./consumer_guard.ts";
import { OpenTransaction } from "./transaction.ts";

const test = suite("transactions/transaction");

const nothing = () => Promise.reject(new Error("nothing is written"));

test("OpenTransaction.over resolves for all who wait, once each record is settled", async () => {
  const written: ((delivery: Delivery) => void)[] = [];
  const transaction = new OpenTransaction({
    transactionalId: "id",
    clock: new SimulatedClock(),
    timeoutMs: 1000,
    consumers: new ProducerConsumers(new SimulatedClock()),
    records: {
      send: () => new Promise((resolve) => void written.push(resolve)),
      sendAll: () => Promise.resolve([]),
    },
  });
  void transaction.scope.sendAll([{ topic: "t" }, { topic: "t" }]);
  const over: string[] = [];
  void transaction.over().then(() => over.push("aborted"));
  void transaction.over().then(() => over.push("returned"));
  const turn = () => new Promise((resolve) => setImmediate(resolve));
  written[0]?.({} as Delivery);
  await turn();
  assert.equal(over, []);
  written[1]?.({} as Delivery);
  await turn();
  assert.equal(over, ["aborted", "returned"]);
});

test("OpenTransaction.commit says what it takes, also to those who want to end it", () => {
  const commit = (...passed: unknown[]) => {
    const { scope } = new OpenTransaction({
      transactionalId: "id",
      clock: new SimulatedClock(),
      timeoutMs: 1000,
      consumers: new ProducerConsumers(new SimulatedClock()),
      records: { send: nothing, sendAll: nothing },
    });
    Reflect.apply(scope.commit, scope, passed);
  };
  const message =
    "Cannot commit without a group. Pass a GroupConsumer. " +
    "The transaction itself commits when its function returns";
  for (const passed of [[], [null], [{}]]) {
    assert.throws(
      () => commit(...passed),
      (error: unknown) => error instanceof Fault && error.message === message,
    );
  }
});

test.run();
