// One transactional producer commits and aborts runs on two partitions at a time. At its full
// rate it exhausts its epochs, and gets a new producer id, after 44 minutes.

import { type NewTopic, type Producer, TransactionError } from "@odradek/client";
import { Abort, TransactionRecord } from "../../history/transaction_record.ts";
import type { RunState } from "../run_state.ts";
import { RunTopic, type VisibleRun } from "./runs/run_topic.ts";
import type { Load, Workload } from "./workload.ts";

export interface TransactionsOptions {
  /** It needs at least two partitions. */
  readonly topic: NewTopic;
  /** Between the starts of two transactions. Default: 80. */
  readonly intervalMs?: number;
}

const PARTITIONS = 12;
const ABORT_ONE_IN = 5;
const ACTIVITY = "committing transactions";

export const TRANSACTIONAL_ID = "soak";
export const TRANSACTIONS_TOPIC: NewTopic = { name: "transactions", partitions: PARTITIONS };
export const SMALL_TRANSACTIONS_TOPIC: NewTopic = { ...TRANSACTIONS_TOPIC, partitions: 3 };

export function transactions({ topic: created, intervalMs = 80 }: TransactionsOptions): Workload {
  return {
    name: created.name,
    topics: [created],
    async start(load) {
      // The first use of a coordinator creates its internal topic, which is not a stall under load.
      await using cluster = load.connect();
      await using producer = cluster.producer({ transactionalId: TRANSACTIONAL_ID });
      await producer.transaction(() => undefined);
      await producer.close();
      const topic = new RunTopic(load, created);
      return {
        finished: transactAll(load, topic, intervalMs),
        progress: () => topic.records,
        checkpoint: () => topic.checkpoint(),
      };
    },
  };
}

async function transactAll(load: Load, topic: RunTopic, intervalMs: number): Promise<void> {
  const { run } = load;
  await using cluster = load.connect();
  const settings = { transactionalId: TRANSACTIONAL_ID, replicationTimeoutMs: 5000 };
  let producer = cluster.producer(settings);
  let [incarnation, number] = [1, 0];
  await load.repeat("transaction", intervalMs, async () => {
    const names = { process: `transactions.${incarnation}`, transaction: `t${++number}` };
    try {
      await transact(run, { topic, producer, ...names });
    } catch (error) {
      if (error instanceof TransactionError && error.kind === "aborted") throw error;
      // No other producer has this transactional id, and no fault outlasts a timeout.
      run.fail(`the transactional producer cannot continue: ${error}`);
      await producer.close().catch((cause: Error) => run.timeline.failed("close", cause));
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

async function transact(run: RunState, { topic, producer, ...names }: Attempt): Promise<void> {
  const { random, stalls } = run;
  const record = new TransactionRecord(run.history, names);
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
    for (const visible of runs) topic.expect(visible);
  } catch (error) {
    record.ended(error);
    if (!(error instanceof Abort)) throw error;
    run.totals.aborts++;
  }
  stalls.progressed(ACTIVITY);
  run.totals.transactions++;
}
