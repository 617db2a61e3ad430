// A transaction that a producer has left open in Kafka's data directory, ended by it on a node.
// Runs in test:full.

import { Admin, type Cluster, connect, OFFSET_TIMES, unwrap } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { openArchive } from "../archives.ts";
import { nameOf } from "../partition_contents.ts";
import { fetchLog, recordsOf } from "../../harness/wire/partition_log.ts";
import { endLeftOpen } from "./written_transactions.ts";

const ID = "od-tx-open";
const GROUP = "od-g-txn";
/** It has records of the open transaction, and behind them some of others that have ended. */
const PLACE = { topic: "od-txn", partition: 1 };
const FIRST_OFFSET = 45;
const BEHIND = ["after open, committed 0", "after open, committed 1"];

const test = suite("Kafka's open transactions");

for (const { isCommit, seen, offsets } of [
  {
    isCommit: true,
    seen: ["open 0", "open 1", ...BEHIND],
    offsets: { "od-keys-0": 11, "od-keys-1": 55 },
  },
  { isCommit: false, seen: BEHIND, offsets: { "od-keys-0": 11 } },
]) {
  test(`its producer ${isCommit ? "commits" : "aborts"} it`, async () => {
    await using node = await openArchive("kafka/directories/clean");
    await using cluster = connect(node.addresses);
    assert.is(await stableEnd(cluster), FIRST_OFFSET);
    await endLeftOpen(cluster, ID, isCommit);
    assert.equal(await committedValues(cluster), seen);
    const committed = await new Admin(cluster).listGroupOffsets(GROUP);
    const found = committed.map((one) => [nameOf(one), one.offset] as const);
    assert.equal(Object.fromEntries(found.sort()), offsets);
  });
}

async function stableEnd(cluster: Cluster): Promise<number> {
  const query = { ...PLACE, timestamp: OFFSET_TIMES.latest };
  const found = await new Admin(cluster).listOffsets([query], { isolationLevel: "read_committed" });
  return unwrap(found.get(query)).offset;
}

/** From where the transaction begins. */
async function committedValues(cluster: Cluster): Promise<string[]> {
  const to = await stableEnd(cluster);
  const isolationLevel = "read_committed";
  const log = await fetchLog(cluster, { ...PLACE, from: FIRST_OFFSET, to, isolationLevel });
  return recordsOf(log, FIRST_OFFSET).map(({ value }) => Buffer.from(value ?? []).toString());
}

test.run();
