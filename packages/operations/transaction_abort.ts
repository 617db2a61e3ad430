// Aborts one open transaction. Taking over a transactional id aborts whatever is open at that time,
// so the plan identifies the transaction, and the coordinator's state gives the result.

import { type Cluster, type DescribedTransaction, unwrap } from "@odradek/client";
import { askCoordinators } from "@odradek/client/admin/ask_coordinators";
import { throwIfRefused } from "@odradek/client/refused";
import { errors } from "@odradek/protocol/errors";
import { InitProducerId } from "@odradek/protocol/messages/init_producer_id";
import { COMMANDS, quoted } from "./commands.ts";
import { checkPlan } from "./assumptions.ts";
import {
  type OperationContext,
  OperationFailed,
  type OperationPlan,
  waitUntil,
} from "./operation.ts";
import { counted, durationText, placeName } from "./texts.ts";

export interface TransactionAbortPlan extends OperationPlan {
  readonly transaction: DescribedTransaction;
}

const END_TIMEOUT_MS = 60_000;

async function describe({ admin }: Cluster, id: string): Promise<DescribedTransaction> {
  return unwrap((await admin.describeTransactions([id])).get(id));
}

function stateText({ state }: DescribedTransaction): string {
  if (state.endsWith("Commit")) return "committed";
  if (state.endsWith("Abort") || state === "PrepareEpochFence") return "aborted";
  return state === "Ongoing" ? "open" : "over";
}

export async function planTransactionAbort(
  cluster: Cluster,
  id: string,
): Promise<TransactionAbortPlan> {
  const transaction = await describe(cluster, id);
  const { producerId, producerEpoch, startedMs = 0, partitions } = transaction;
  const state = stateText(transaction);
  const age = durationText(cluster.clock.now() - startedMs);
  const written = counted("partition", partitions.map(placeName));
  const steps = [
    `Abort the transaction that began ${age} ago in ${written}`,
    `Fence producer ${producerId} with epoch ${producerEpoch}`,
  ];
  return {
    transaction,
    steps: state === "open" ? steps : [],
    warnings: [],
    obstacles: state === "open" ? [] : [`The transaction of ${id} is already ${state}`],
    assumptions: {
      [`the transaction of ${id}`]: state,
      // Before transaction.version 2, successive transactions have the same epoch.
      [`the start of the open transaction of ${id}`]: new Date(startedMs).toISOString(),
      [`the producer of ${id}`]: `${producerId} with epoch ${producerEpoch}`,
    },
  };
}

/** Throws ClusterChanged, and OperationFailed unless the planned transaction ends as aborted. */
export async function executeTransactionAbort(
  context: OperationContext,
  plan: TransactionAbortPlan,
): Promise<void> {
  const { cluster } = context;
  const { transactionalId: id, startedMs } = plan.transaction;
  checkPlan(plan, await planTransactionAbort(cluster, id));
  await requestAbort(cluster, id);
  const readEnd = async (): Promise<DescribedTransaction | undefined> => {
    const current = await describe(cluster, id);
    if (current.startedMs !== startedMs || current.state.startsWith("Complete")) return current;
    // The coordinator was busy with another change, such as a new partition.
    if (current.state === "Ongoing") await requestAbort(cluster, id);
    return undefined;
  };
  const timeoutMessage = `The transaction of ${id} has not ended: see ${quoted(COMMANDS.health())}`;
  const ended = await waitUntil(context, readEnd, { timeoutMs: END_TIMEOUT_MS, timeoutMessage });
  if (ended.startedMs !== startedMs) {
    throw new OperationFailed(
      `The transaction of ${id} has ended, but its producer was active at the same moment, so it ` +
        "may have been committed, and the producer may be fenced. Check its records",
    );
  }
  if (stateText(ended) !== "aborted") {
    throw new OperationFailed(`The transaction of ${id} was committed before the abort arrived`);
  }
  // The producer could otherwise recover with the epoch of the abort.
  await cluster.admin.terminateTransaction(id);
}

/** Unlike `terminateTransaction`, it does not repeat the request, which would erase the result. */
async function requestAbort(cluster: Cluster, transactionalId: string): Promise<void> {
  const keys = [transactionalId];
  const request = { transactionalId, transactionTimeoutMs: cluster.settings.requestTimeoutMs };
  const outcomes = await askCoordinators(cluster, { keys, of: "transaction" }, async (to) => {
    const { errorCode } = await to.ask(InitProducerId, request);
    if (errorCode !== errors.CONCURRENT_TRANSACTIONS.code) throwIfRefused(errorCode);
    return true;
  });
  unwrap(outcomes.get(transactionalId));
}
