// What producers hear of transactions that coordinators do not confirm.

import type { ErrorName } from "@odradek/protocol/errors";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { producerRefusal } from "./producer_refusals.ts";

const test = suite("transactions/verification/producer_refusals");

test("producerRefusal tells errors that every producer knows", () => {
  const table: [found: ErrorName, asks: ErrorName, adds?: ErrorName][] = [
    ["NETWORK_EXCEPTION", "NOT_ENOUGH_REPLICAS"],
    ["COORDINATOR_LOAD_IN_PROGRESS", "NOT_ENOUGH_REPLICAS"],
    ["COORDINATOR_NOT_AVAILABLE", "NOT_ENOUGH_REPLICAS"],
    ["NOT_COORDINATOR", "NOT_ENOUGH_REPLICAS"],
    ["CONCURRENT_TRANSACTIONS", "NOT_ENOUGH_REPLICAS", "CONCURRENT_TRANSACTIONS"],
    ["PRODUCER_FENCED", "INVALID_PRODUCER_EPOCH"],
    ["CLUSTER_AUTHORIZATION_FAILED", "INVALID_TXN_STATE"],
    ["INVALID_TXN_STATE", "INVALID_TXN_STATE"],
    ["TRANSACTION_ABORTABLE", "TRANSACTION_ABORTABLE"],
    ["INVALID_PRODUCER_ID_MAPPING", "INVALID_PRODUCER_ID_MAPPING"],
  ];
  for (const [found, asks, adds = asks] of table) {
    assert.equal(
      [producerRefusal(found, false).error, producerRefusal(found, true).error],
      [asks, adds],
    );
  }
});

test.run();
