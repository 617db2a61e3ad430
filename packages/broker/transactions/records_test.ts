// The records of a coordinator, byte for byte as Kafka 4.4 wrote them.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { transactionsFold } from "./fold.ts";
import { partitionSet } from "./partitions.ts";
import { transactionRecord, transactionTombstone } from "./records.ts";
import { NO_TRANSACTIONS, type Transaction } from "./state.ts";

const test = suite("transactions/records");

const bytes = (base64: string): Uint8Array => Uint8Array.fromBase64(base64);

const ID = "d204-1797977591";
const KEY = new Uint8Array([0, 0, 0, 15, ...new TextEncoder().encode(ID)]);

const INITIALIZED: Transaction = {
  id: ID,
  producerId: 36,
  previousProducerId: 36,
  nextProducerId: -1,
  epoch: 0,
  lastEpoch: -1,
  timeoutMs: 50_000,
  state: "Empty",
  partitions: partitionSet([]),
  startedMs: -1,
  updatedMs: 1_797_977_591_568,
  clientVersion: 0,
};
const OPEN: Transaction = {
  ...INITIALIZED,
  state: "Ongoing",
  partitions: partitionSet([{ topic: "t", partitions: [1] }]),
  startedMs: 1_797_977_591_588,
  updatedMs: 1_797_977_591_588,
};
const COMMITTED: Transaction = {
  ...OPEN,
  state: "PrepareCommit",
  partitions: partitionSet([{ topic: "t", partitions: [2, 1] }]),
  updatedMs: 1_797_977_591_650,
};

const OLDER: readonly (readonly [Transaction, string])[] = [
  [INITIALIZED, "AAAAAAAAAAAAJAAAAADDUAD/////AAABop/QzxD//////////w=="],
  [OPEN, "AAAAAAAAAAAAJAAAAADDUAEAAAABAAF0AAAAAQAAAAEAAAGin9DPJAAAAaKf0M8k"],
  [COMMITTED, "AAAAAAAAAAAAJAAAAADDUAIAAAABAAF0AAAAAgAAAAIAAAABAAABop/Qz2IAAAGin9DPJA=="],
];

for (const [transaction, value] of OLDER) {
  test(`transactionRecord writes ${transaction.state} at transaction.version 0`, () => {
    const written = transactionsFold.encode(transactionRecord(transaction, 0));
    assert.equal(written, { key: KEY, value: bytes(value) });
  });
}

/** A record of another producer, with a new epoch for each transaction. */
const NEWER =
  "0001000000000000000600000000ea600102076f642d74786e0400000002000000000000000100000001a2" +
  "02a67eb3000001a202a67eb3020008000000000000000602020002";

test("a record that Kafka wrote at transaction.version 2 is read and written again", () => {
  const stored = { key: KEY, value: Uint8Array.fromHex(NEWER) };
  const record = transactionsFold.decode(stored);
  assert.ok(record);
  const state = transactionsFold.apply(NO_TRANSACTIONS, record, { offset: 0, producerId: -1 });
  const transaction = state.transactions.get(ID);
  assert.equal(transaction, {
    ...OPEN,
    producerId: 6,
    previousProducerId: 6,
    timeoutMs: 60_000,
    partitions: partitionSet([{ topic: "od-txn", partitions: [2, 0, 1] }]),
    startedMs: 1_795_340_795_571,
    updatedMs: 1_795_340_795_571,
    clientVersion: 2,
  });
  assert.equal(transactionsFold.encode(transactionRecord(transaction as Transaction, 1)), stored);
});

test("a tombstone removes a transactional id", () => {
  const place = { offset: 0, producerId: -1 };
  const state = transactionsFold.apply(NO_TRANSACTIONS, transactionRecord(OPEN, 1), place);
  assert.is(state.transactions.size, 1);
  const read = transactionsFold.decode(transactionsFold.encode(transactionTombstone(ID)));
  assert.ok(read);
  assert.is(transactionsFold.apply(state, read, place).transactions.size, 0);
});

test.run();
