// A compacted topic that ends with the marker of a transaction: records and markers before it go,
// and readers still get to the end of the log.
// Runs in test:full.

import { sleep, systemClock } from "@odradek/base";
import { Admin, type Cluster, connect, OFFSET_TIMES, Producer, unwrap } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { fetchLog, recordsOf } from "../../harness/wire/partition_log.ts";
import { waitForEnds } from "./written_transactions.ts";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { freePort } from "../../harness/ports.ts";
import { startProcess } from "../../harness/processes.ts";

const test = suite("a compacted topic with transactions");

const PLACE = { topic: "t", partition: 0 };
/** Every segment is compacted as soon as the cleaner looks, and nothing is kept for readers. */
const AT_ONCE = {
  "cleanup.policy": "compact",
  "delete.retention.ms": "0",
  "max.compaction.lag.ms": "1",
  "min.cleanable.dirty.ratio": "0",
};
/** One transaction for each; the last one is aborted. */
const VALUES = ["the first", "the last", "aborted"];
const ROUNDS = 5;
const PAUSE_MS = 100;
const DEADLINE_MS = 60_000;

test("readers get to the end of a compacted topic that ends with a marker", async () => {
  const dataDir = await temporaryFolder("compacted");
  const overrides = ["log.cleaner.backoff.ms=50"];
  const node = await startProcess({ port: await freePort(), dataDir, overrides });
  const cluster = connect(node.address);
  try {
    const topic = { name: PLACE.topic, partitions: 1, configs: AT_ONCE };
    unwrap((await new Admin(cluster).createTopics([topic])).get(topic));
    // The cleaner marks a marker that is obsolete, and removes it when it comes again.
    for (let round = 0; round < ROUNDS; round++) {
      await write(cluster);
      await waitForEnds(new Admin(cluster));
      const endOffset = await end(cluster);
      await waitForCleaner(cluster, endOffset);
      for (const isolationLevel of ["read_uncommitted", "read_committed"] as const) {
        for (let from = 0; from < endOffset; from++) {
          const log = await fetchLog(cluster, { ...PLACE, from, to: endOffset, isolationLevel });
          assert.is(log.batches.at(-1)?.nextOffset, endOffset, `from ${from}, ${isolationLevel}`);
        }
      }
    }
  } finally {
    cluster.close();
    assert.is(await node.stop(), 0);
    await removeFolder(dataDir);
  }
});

async function write(cluster: Cluster): Promise<void> {
  await using producer = new Producer(cluster, { transactionalId: "tx" });
  const abort = new Error("aborts it");
  for (const value of VALUES) {
    const work = producer.transaction(async (transaction) => {
      await transaction.send({ ...PLACE, key: "k", value });
      if (value === "aborted") throw abort;
    });
    await work.catch((error: unknown) => {
      if (error !== abort) throw error;
    });
  }
}

async function end(cluster: Cluster): Promise<number> {
  const query = { ...PLACE, timestamp: OFFSET_TIMES.latest };
  return unwrap((await new Admin(cluster).listOffsets([query])).get(query)).offset;
}

/**
 * Until one record is left, and the markers of at most two rounds. One more is that of the record
 * which the newest round has replaced: a marker stays for a round longer than its records.
 */
async function waitForCleaner(cluster: Cluster, to: number): Promise<void> {
  const deadline = Date.now() + DEADLINE_MS;
  for (;;) {
    const isolationLevel = "read_uncommitted";
    const log = await fetchLog(cluster, { ...PLACE, from: 0, to, isolationLevel });
    const values = recordsOf(log, 0).map(({ value }) => Buffer.from(value ?? []).toString());
    const markers = log.batches.filter(
      ({ isControl, recordCount }) => isControl && recordCount > 0,
    );
    if (values.join() === "the last" && markers.length <= 2 * VALUES.length + 1) return;
    if (Date.now() > deadline) throw new Error(`${markers.length} markers beside ${values.join()}`);
    await sleep(systemClock, PAUSE_MS);
  }
}

test.run();
