// Transactions for a directory that changes hands: one that is committed, one that is aborted, and
// one that its producer leaves open, for the next broker on the directory.

import { Admin, type Cluster, connect, Producer, unwrap } from "@odradek/client";
import { throwIfRefused } from "@odradek/client/refused";
import { EndTxn } from "@odradek/protocol/messages/end_txn";
import { until } from "../../harness/wait.ts";

const TOPIC = "transactions";
const ROUNDS = 20;
/** The longest that a broker allows by default: no broker may abort it before it changes hands. */
const TIMEOUT_MS = 900_000;

/** The transactional ids begin with `who`. */
export async function writeTransactions(cluster: Cluster, who: string): Promise<void> {
  await using producer = new Producer(cluster, { transactionalId: `${who} ended` });
  await using plain = new Producer(cluster);
  const abort = new Error("aborts it");
  for (let round = 0; round < ROUNDS; round++) {
    const isCommit = round % 2 === 0;
    const work = producer.transaction(async (transaction) => {
      for (const partition of [0, 1]) {
        await transaction.send({ topic: TOPIC, partition, value: `${who} ${round} ${isCommit}` });
      }
      if (!isCommit) throw abort;
    });
    await work.catch((error: unknown) => {
      if (error !== abort) throw error;
    });
    await plain.send({ topic: TOPIC, partition: round % 2, value: `${who} beside ${round}` });
  }
}

/** The producer has a connection of its own, which ends before the transaction does. */
export async function leaveOpen(address: string, transactionalId: string): Promise<void> {
  const cluster = connect(address);
  const settings = { transactionalId, transactionTimeoutMs: TIMEOUT_MS };
  const producer = new Producer(cluster, settings);
  const { promise: isWritten, resolve: written } = Promise.withResolvers<void>();
  const { promise: never } = Promise.withResolvers<never>();
  const work = producer.transaction(async (transaction) => {
    await transaction.send({ topic: TOPIC, partition: 0, value: `${transactionalId}, left open` });
    written();
    return await never;
  });
  try {
    await Promise.race([isWritten, work]);
  } finally {
    cluster.close();
  }
}

/** As the producer would that has left it open: by the id and epoch that it has. */
export async function endLeftOpen(
  cluster: Cluster,
  transactionalId: string,
  committed: boolean,
): Promise<void> {
  const admin = new Admin(cluster);
  const described = await admin.describeTransactions([transactionalId]);
  const { state, coordinator, producerId, producerEpoch } = unwrap(described.get(transactionalId));
  if (state !== "Ongoing") throw new Error(`The transaction of ${transactionalId} is ${state}`);
  const answer = await cluster.ask({ node: coordinator }, EndTxn, {
    transactionalId,
    producerId: BigInt(producerId),
    producerEpoch,
    committed,
  });
  throwIfRefused(answer.errorCode);
  await waitForEnds(admin);
}

/** Waits until the markers of all committed and aborted transactions are written. */
export async function waitForEnds(admin: Admin): Promise<void> {
  const states = ["PrepareCommit", "PrepareAbort"];
  await until(async () => (await admin.listTransactions({ states })).length === 0);
}
