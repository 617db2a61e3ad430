// transactions abort: ends a transaction in one partition, where its coordinator will not.

import { shellName } from "@odradek/base/texts/shell_word";
import {
  type Admin,
  BrokerRefused,
  type DescribedTransaction,
  type HangingTransaction,
  unwrap,
} from "@odradek/client";
import { Failure } from "../failure.ts";
import { type TransactionsContext, trying } from "./context.ts";

export async function abortTransaction(context: TransactionsContext): Promise<void> {
  const { admin, flags, terminal } = context;
  const { topic = "", partition = 0, startOffset } = flags;
  const aborted =
    startOffset === undefined ? named(context) : await startingAt(context, startOffset);
  const what = `Failed to abort the transaction of producer ${aborted.producerId}`;
  const where = `in partition ${topic}-${partition}`;
  const objection = flags.force === true ? undefined : await objectionTo(admin, aborted);
  if (objection !== undefined) {
    throw new Failure(`${what} ${where}: ${objection}. Use --force to abort it here anyway`);
  }
  await trying(`${what} ${where}`, () => admin.abortTransaction(aborted));
  if (flags.json === true) terminal.print(JSON.stringify({ aborted }));
}

/** Why the abort could tear a transaction apart; undefined if the coordinators show no reason. */
async function objectionTo(admin: Admin, open: HangingTransaction): Promise<string | undefined> {
  try {
    const listed = await admin.listTransactions({ producerIds: [open.producerId] });
    const described = await admin.describeTransactions(listed.map((one) => one.transactionalId));
    return [...described.values()]
      .filter((outcome) => !hasExpired(outcome))
      .map((outcome) => conflictWith(unwrap(outcome), open))
      .find((conflict) => conflict !== undefined);
  } catch (error) {
    if (!(error instanceof BrokerRefused)) throw error;
    return `cannot check its state at the coordinator (${error.message})`;
  }
}

function hasExpired(outcome: unknown): boolean {
  return outcome instanceof BrokerRefused && outcome.error === "TRANSACTIONAL_ID_NOT_FOUND";
}

function conflictWith(latest: DescribedTransaction, open: HangingTransaction): string | undefined {
  const { transactionalId: id, state, partitions } = latest;
  const epochsAhead = latest.producerEpoch - open.producerEpoch;
  if (latest.producerId !== open.producerId || epochsAhead < 0) return undefined;
  const isIncluded = partitions.some(
    ({ topic, partition }) => topic === open.topic && partition === open.partition,
  );
  if (state === "Ongoing" && isIncluded) {
    const remedy = `force-terminate ${shellName("--transactional-id", id)}`;
    return `it is live, and its producer can still commit; "${remedy}" aborts it everywhere`;
  }
  // A commit keeps the epoch, or raises it by one (KIP-890).
  const isCommit = state === "PrepareCommit" || state === "CompleteCommit";
  if (!isCommit || (epochsAhead > 1 && !isIncluded)) return undefined;
  return `transactional id ${id} is in state ${state}, so the records may be committed`;
}

/** As the flags say. Failure if one is missing. */
function named({ flags }: TransactionsContext): HangingTransaction {
  const { topic = "", partition = 0, producerId, producerEpoch, coordinatorEpoch } = flags;
  if (producerId === undefined) {
    throw new Failure(
      "The transaction to abort must be identified either with --start-offset (for brokers on " +
        "3.0 or above) or with --producer-id, --producer-epoch, and --coordinator-epoch (for " +
        "older brokers)",
    );
  }
  if (producerEpoch === undefined) {
    throw new Failure("Missing required argument --producer-epoch");
  }
  if (coordinatorEpoch === undefined) {
    throw new Failure("Missing required argument --coordinator-epoch");
  }
  return { topic, partition, producerId, producerEpoch, coordinatorEpoch };
}

/** As the leader knows it. Failure if there is none. */
async function startingAt(
  { admin, flags }: TransactionsContext,
  startOffset: number,
): Promise<HangingTransaction> {
  const { topic = "", partition = 0 } = flags;
  const place = { topic, partition };
  const name = `${topic}-${partition}`;
  const what = `Failed to validate producer state for partition ${name}`;
  const producers = await trying(what, async () =>
    unwrap((await admin.describeProducers([place])).get(place)),
  );
  const found = producers.find(({ transactionStart }) => transactionStart === startOffset);
  if (found === undefined) {
    const missing = `Could not find any open transactions starting at offset ${startOffset}`;
    throw new Failure(`${missing} on partition ${name}`);
  }
  const { producerId, producerEpoch, coordinatorEpoch } = found;
  return { ...place, producerId, producerEpoch, coordinatorEpoch };
}
