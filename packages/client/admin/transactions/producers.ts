// Shows the producers that partitions know of, and ends transactions that hang in a partition
// (KIP-664).

import { safeInteger, type TopicPartition } from "@odradek/base";
import { DescribeProducers } from "@odradek/protocol/messages/describe_producers";
import { WriteTxnMarkers } from "@odradek/protocol/messages/write_txn_markers";
import type { Response } from "@odradek/protocol/schema/mod";
import type { Connections } from "../../cluster/connections.ts";
import { findIn } from "../../cluster/answered.ts";
import { askLeaders } from "../../cluster/ask_leaders.ts";
import { checkOptions, type OptionNames } from "../../options/check_options.ts";
import { type BrokerRefused, noAnswer, refusalOf } from "../../refused.ts";
import { type Outcome, settle, unwrap } from "../outcome.ts";

/** An idempotent producer that has written to a partition. */
export interface DescribedProducer {
  readonly producerId: number;
  readonly producerEpoch: number;
  /** The sequence number of its last record; -1 if unknown. */
  readonly lastSequence: number;
  /** The timestamp of its last record, in epoch ms; -1 if unknown. */
  readonly lastTimestamp: number;
  /** The coordinator epoch of its last commit or abort marker; -1 if there is none. */
  readonly coordinatorEpoch: number;
  /** The first offset of its open transaction; undefined: it has none. */
  readonly transactionStart: number | undefined;
}

export interface DescribeProducersOptions {
  /** The broker to query. Default: each partition's leader. */
  readonly node?: number | undefined;
}

const DESCRIBE_PRODUCERS_NAMES: OptionNames<DescribeProducersOptions> = {
  of: "describeProducers()",
  known: { node: true },
  foreign: { brokerId: "node" },
};

export function describeProducers<P extends TopicPartition>(
  cluster: Connections,
  partitions: readonly P[],
  options: DescribeProducersOptions = {},
): Promise<Map<P, Outcome<DescribedProducer[]>>> {
  const { node } = checkOptions(options, DESCRIBE_PRODUCERS_NAMES);
  const askNode = (id: number, some: readonly P[]) => askProducers(cluster, some, id);
  const ask = (items: readonly P[]) =>
    node === undefined ? askLeaders(cluster, items, askNode) : askNode(node, items);
  // A replica that was chosen is not replaced by another one.
  const passes = ({ error, isRetriable }: BrokerRefused): boolean =>
    isRetriable && (node === undefined || error !== "NOT_LEADER_OR_FOLLOWER");
  return settle(cluster, { items: partitions, ask, passes });
}

async function askProducers<P extends TopicPartition>(
  cluster: Connections,
  partitions: readonly P[],
  node: number,
): Promise<Map<P, Outcome<DescribedProducer[]>>> {
  const topics = [...Map.groupBy(partitions, ({ topic }) => topic)].map(([name, some]) => ({
    name,
    partitionIndexes: some.map(({ partition }) => partition),
  }));
  const answer = await cluster.ask({ node }, DescribeProducers, { topics });
  const find = findIn(
    answer.topics.map(({ name, partitions: parts }) => ({ name, parts })),
    ({ partitionIndex }) => partitionIndex,
  );
  return new Map(
    partitions.map((place) => {
      const told = find(place);
      if (told === undefined) return [place, noAnswer()];
      const { errorCode, errorMessage, activeProducers } = told;
      return [place, refusalOf(errorCode, errorMessage) ?? activeProducers.map(producerOf)];
    }),
  );
}

type ActiveProducer = Response<
  typeof DescribeProducers
>["topics"][number]["partitions"][number]["activeProducers"][number];

function producerOf(told: ActiveProducer): DescribedProducer {
  const transactionStart = safeInteger(told.currentTxnStartOffset);
  return {
    producerId: safeInteger(told.producerId),
    producerEpoch: told.producerEpoch,
    lastSequence: told.lastSequence,
    lastTimestamp: safeInteger(told.lastTimestamp),
    coordinatorEpoch: told.coordinatorEpoch,
    transactionStart: transactionStart < 0 ? undefined : transactionStart,
  };
}

/** A transaction that is open in a partition, as `describeProducers` reports it. */
export interface HangingTransaction extends TopicPartition {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly coordinatorEpoch: number;
}

/**
 * Aborts a transaction in one partition, whatever its coordinator thinks of it. It is meant for
 * transactions that their coordinators do not know any more.
 */
export async function abortTransaction(
  cluster: Connections,
  hanging: HangingTransaction,
): Promise<void> {
  const { topic, partition, producerId, producerEpoch, coordinatorEpoch } = hanging;
  const marker = {
    producerId: BigInt(producerId),
    producerEpoch,
    transactionResult: false,
    topics: [{ name: topic, partitionIndexes: [partition] }],
    // No coordinator is older than 0.
    coordinatorEpoch: Math.max(coordinatorEpoch, 0),
  };
  const ask = async () => {
    const answer = await cluster.ask({ leaderOf: hanging }, WriteTxnMarkers, { markers: [marker] });
    const told = answer.markers[0]?.topics[0]?.partitions[0];
    const refusal = told === undefined ? noAnswer() : refusalOf(told.errorCode);
    return new Map([[hanging, refusal ?? (true as const)]]);
  };
  unwrap((await settle(cluster, { items: [hanging], ask })).get(hanging));
}
