// Lists and describes transactions, and ends them from outside (KIP-664).

import { safeInteger, type TopicPartition } from "@odradek/base";
import { DescribeTransactions } from "@odradek/protocol/messages/describe_transactions";
import { InitProducerId } from "@odradek/protocol/messages/init_producer_id";
import { ListTransactions } from "@odradek/protocol/messages/list_transactions";
import type { Connections } from "../../cluster/connections.ts";
import { checkOptions, type OptionNames } from "../../options/check_options.ts";
import { BrokerRefused, noAnswer, throwIfRefused } from "../../refused.ts";
import { askCoordinators } from "../ask_coordinators.ts";
import { type Outcome, unwrap } from "../outcome.ts";

export interface ListedTransaction {
  readonly transactionalId: string;
  /** The id of the broker that coordinates it. */
  readonly coordinator: number;
  readonly producerId: number;
  /** `Ongoing`, `PrepareCommit`, `Empty`, … */
  readonly state: string;
}

/** Which transactional ids to list. Default: all. */
export interface TransactionFilter {
  readonly states?: readonly string[] | undefined;
  readonly producerIds?: readonly number[] | undefined;
  /**
   * Only ids whose latest transaction, open or completed, is older than this, or that have none.
   */
  readonly openForMs?: number | undefined;
  /** A regular expression (RE2) that the whole id matches. */
  readonly pattern?: string | undefined;
}

const LIST_TRANSACTIONS_NAMES: OptionNames<TransactionFilter> = {
  of: "listTransactions()",
  known: { states: true, producerIds: true, openForMs: true, pattern: true },
};

/** A transactional id with its latest transaction. */
export interface DescribedTransaction extends ListedTransaction {
  readonly producerEpoch: number;
  /** The transaction is aborted if it is open for longer. */
  readonly timeoutMs: number;
  /** Start time in epoch ms; undefined if no transaction has started. */
  readonly startedMs: number | undefined;
  /** The partitions that still need a commit or abort marker. */
  readonly partitions: readonly TopicPartition[];
}

const DURATION_SINCE = 1;
const PATTERN_SINCE = 2;

/** The transactional ids of all brokers. Throws BrokerRefused if one of the brokers refuses. */
export async function listTransactions(
  cluster: Connections,
  options: TransactionFilter = {},
): Promise<ListedTransaction[]> {
  checkOptions(options, LIST_TRANSACTIONS_NAMES);
  const { states = [], producerIds = [], openForMs, pattern } = options;
  const nodes = await cluster.persist(() => cluster.nodes());
  const draft = (version: number) => {
    checkVersion(version, DURATION_SINCE, openForMs);
    checkVersion(version, PATTERN_SINCE, pattern);
    return {
      stateFilters: [...states],
      producerIdFilters: producerIds.map(BigInt),
      ...(openForMs === undefined ? {} : { durationFilter: BigInt(openForMs) }),
      ...(pattern === undefined ? {} : { transactionalIdPattern: pattern }),
    };
  };
  const answers = await Promise.all(
    nodes.map(({ id: node }) =>
      cluster.persist(async () => {
        const answer = await cluster.ask({ node }, ListTransactions, draft);
        throwIfRefused(answer.errorCode);
        return answer.transactionStates.map((one) => ({ ...one, node }));
      }),
    ),
  );
  return answers.flat().map(({ transactionalId, producerId, transactionState, node }) => ({
    transactionalId,
    coordinator: node,
    producerId: safeInteger(producerId),
    state: transactionState,
  }));
}

function checkVersion(version: number, since: number, filter: unknown): void {
  if (filter === undefined || version >= since) return;
  throw new BrokerRefused(
    "UNSUPPORTED_VERSION",
    "The brokers do not support this transaction filter",
  );
}

/** An id that does not exist is refused with TRANSACTIONAL_ID_NOT_FOUND. */
export function describeTransactions(
  cluster: Connections,
  transactionalIds: readonly string[],
): Promise<Map<string, Outcome<DescribedTransaction>>> {
  const asked = { keys: transactionalIds, of: "transaction" } as const;
  return askCoordinators(cluster, asked, async (coordinator) => {
    const { key: transactionalId } = coordinator;
    const draft = { transactionalIds: [transactionalId] };
    const answer = await coordinator.ask(DescribeTransactions, draft);
    const told = answer.transactionStates[0];
    if (told === undefined) throw noAnswer();
    throwIfRefused(told.errorCode);
    const startedMs = safeInteger(told.transactionStartTimeMs);
    return {
      transactionalId,
      coordinator: await coordinator.node(),
      producerId: safeInteger(told.producerId),
      producerEpoch: told.producerEpoch,
      state: told.transactionState,
      timeoutMs: told.transactionTimeoutMs,
      startedMs: startedMs < 0 ? undefined : startedMs,
      partitions: told.topics.flatMap(({ topic, partitions }) =>
        partitions.map((partition) => ({ topic, partition })),
      ),
    };
  });
}

/**
 * Aborts the open transaction of a transactional id, and fences its producer, by taking the id over
 * for a moment. Resolves when the transaction has ended. Creates the id if there is none.
 */
export async function terminateTransaction(
  cluster: Connections,
  transactionalId: string,
): Promise<void> {
  const asked = { keys: [transactionalId], of: "transaction" } as const;
  const outcomes = await askCoordinators(cluster, asked, async (coordinator) => {
    const transactionTimeoutMs = cluster.settings.requestTimeoutMs;
    const draft = { transactionalId, transactionTimeoutMs };
    const { errorCode } = await coordinator.ask(InitProducerId, draft);
    throwIfRefused(errorCode);
    return true as const;
  });
  unwrap(outcomes.get(transactionalId));
}
