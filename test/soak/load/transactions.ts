// One transactional producer commits and aborts runs on two partitions at a time. At its full
// rate it exhausts its epochs, and gets a new producer id, after 44 minutes.

import { type NewTopic, type Producer, TransactionError } from "@odradek/client";
import { connectClient } from "../connection.ts";
import { Abort, TransactionRecord } from "../../history/transaction_record.ts";
import type { Soak } from "../soak.ts";
import { RunTopic, type VisibleRun } from "./run_topic.ts";

const PARTITIONS = 12;
const INTERVAL_MS = 80;
const ABORT_ONE_IN = 5;
const ACTIVITY = "committing transactions";

export const TRANSACTIONAL_ID = "soak";
export const TRANSACTIONS_TOPIC: NewTopic = { name: "transactions", partitions: PARTITIONS };
export const SMALL_TRANSACTIONS_TOPIC: NewTopic = { ...TRANSACTIONS_TOPIC, partitions: 3 };

export async function runTransactions(soak: Soak, intervalMs: number = INTERVAL_MS): Promise<void> {
  const topic = new RunTopic(
    soak,
    soak.hasAllFeatures ? SMALL_TRANSACTIONS_TOPIC : TRANSACTIONS_TOPIC,
  );
  await using cluster = connectClient(soak);
  const settings = { transactionalId: TRANSACTIONAL_ID, replicationTimeoutMs: 5000 };
  let producer = cluster.producer(settings);
  let [incarnation, number] = [1, 0];
  await soak.repeat("transaction", intervalMs * soak.slowdown, async () => {
    const names = { process: `transactions.${incarnation}`, transaction: `t${++number}` };
    try {
      await transact(soak, { topic, producer, ...names });
    } catch (error) {
      if (error instanceof TransactionError && error.kind === "aborted") throw error;
      // No other producer has this transactional id, and no fault outlasts a timeout.
      soak.fail(`the transactional producer cannot continue: ${error}`);
      await producer.close().catch((cause: Error) => soak.timeline.failed("close", cause));
      producer = cluster.producer(settings);
      incarnation++;
    }
  });
  await producer.close();
  await topic.finish();
}

interface Attempt {
  readonly topic: RunTopic;
  readonly producer: Producer;
  readonly process: string;
  readonly transaction: string;
}

async function transact(soak: Soak, { topic, producer, ...names }: Attempt): Promise<void> {
  const { random, stalls } = soak;
  const record = new TransactionRecord(soak.history, names);
  const count = topic.partitionCount;
  const first = random.below(count);
  const partitions = [first, (first + 1 + random.below(count - 1)) % count];
  const isAborted = random.below(ABORT_ONE_IN) === 0;
  stalls.waiting(ACTIVITY);
  try {
    const runs = await producer.transaction(async (transaction): Promise<VisibleRun[]> => {
      const written = await Promise.all(
        partitions.map((partition) => {
          const lengths = Array.from({ length: 1 + random.below(5) }, () => 1 + random.below(500));
          return topic.write(transaction, { ...names, partition, lengths });
        }),
      );
      record.ends(isAborted ? "abort" : "commit");
      if (isAborted) throw new Abort();
      return written;
    });
    record.ended();
    for (const run of runs) topic.expect(run);
  } catch (error) {
    record.ended(error);
    if (!(error instanceof Abort)) throw error;
    soak.totals.aborts++;
  }
  stalls.progressed(ACTIVITY);
  soak.totals.transactions++;
}
