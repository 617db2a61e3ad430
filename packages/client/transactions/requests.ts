// The requests by which a producer takes part in transactions (KIP-98). Each is sent once, and
// throws as `Coordinator.ask`, and BrokerRefused for an error code in the answer.

import { safeInteger, type TopicPartition } from "@odradek/base";
import { errors } from "@odradek/protocol/errors";
import { AddOffsetsToTxn } from "@odradek/protocol/messages/add_offsets_to_txn";
import { AddPartitionsToTxn } from "@odradek/protocol/messages/add_partitions_to_txn";
import { EndTxn } from "@odradek/protocol/messages/end_txn";
import { InitProducerId } from "@odradek/protocol/messages/init_producer_id";
import { TxnOffsetCommit } from "@odradek/protocol/messages/txn_offset_commit";
import type { Coordinator } from "../cluster/coordinator.ts";
import {
  commitRefusalOf,
  type Committer,
  type GroupOffset,
  hasTopicIds,
  offsetsByTopic,
} from "../groups/offsets.ts";
import type { ProducerIdentity } from "../producer/identity.ts";
import { BrokerRefused, refusalOf, throwIfRefused } from "../refused.ts";

/**
 * With protocol 2, brokers add partitions and groups by themselves, and each transaction has an
 * epoch of its own (KIP-890).
 */
export type TransactionProtocol = 1 | 2;

/** The highest versions in which requests leave, by protocol. */
const VERSIONS_MAX = {
  Produce: { 1: 11, 2: Number.POSITIVE_INFINITY },
  // Later versions name topics by id.
  TxnOffsetCommit: { 1: 4, 2: 5 },
  EndTxn: { 1: 4, 2: 5 },
} as const;
/** The version of TxnOffsetCommit with topic ids (KIP-1319). It implies protocol 2. */
const OFFSETS_BY_ID_VERSION = 6;
/** Later versions are for brokers. */
const ADD_PARTITIONS_MAX = 3;
/** The first version that raises the epoch of the producer that asks (KIP-360). */
const OWN_EPOCH_SINCE = 3;
/** The first version that checks the member (KIP-447). */
const MEMBER_SINCE = 3;

export function produceVersionMax(protocol: TransactionProtocol): number {
  return VERSIONS_MAX.Produce[protocol];
}

/** The protocol that the coordinator's broker and the cluster's `transaction.version` allow. */
export async function protocolOf(coordinator: Coordinator): Promise<TransactionProtocol> {
  const link = await coordinator.link();
  const level = link.offer.finalizedFeatures.get("transaction.version") ?? 0;
  return level >= 2 && (link.versionOf(EndTxn) ?? 0) >= VERSIONS_MAX.EndTxn[2] ? 2 : 1;
}

/**
 * Gets an id and epoch, and ends what the transactional id has left open. `present`: those of the
 * producer, so that only the epoch is raised, unless another producer has taken over.
 */
export async function initTransactions(
  coordinator: Coordinator,
  transactionTimeoutMs: number,
  present: ProducerIdentity | undefined,
): Promise<ProducerIdentity> {
  const answer = await coordinator.ask(InitProducerId, (version) => ({
    transactionalId: coordinator.key,
    transactionTimeoutMs,
    ...(present === undefined || version < OWN_EPOCH_SINCE
      ? {}
      : { producerId: BigInt(present.producerId), producerEpoch: present.epoch }),
  }));
  throwIfRefused(answer.errorCode);
  return identityOf(answer);
}

export async function addPartitions(
  coordinator: Coordinator,
  { producerId, epoch }: ProducerIdentity,
  partitions: readonly TopicPartition[],
): Promise<void> {
  const topics = [...Map.groupBy(partitions, ({ topic }) => topic)].map(([name, some]) => ({
    name,
    partitions: some.map(({ partition }) => partition),
  }));
  const answer = await coordinator.ask(
    AddPartitionsToTxn,
    {
      v3AndBelowTransactionalId: coordinator.key,
      v3AndBelowProducerId: BigInt(producerId),
      v3AndBelowProducerEpoch: epoch,
      v3AndBelowTopics: topics,
    },
    { versionMax: ADD_PARTITIONS_MAX },
  );
  const refusals = answer.resultsByTopicV3AndBelow.flatMap(({ name, resultsByPartition }) =>
    resultsByPartition.flatMap(({ partitionIndex, partitionErrorCode }) => {
      const refusal = refusalOf(partitionErrorCode);
      if (refusal === undefined) return [];
      const where = `Cannot write to ${name}-${partitionIndex} in a transaction`;
      return [new BrokerRefused(refusal.error, `${where}: ${refusal.message}`)];
    }),
  );
  // One that is refused has the others not attempted.
  const first = refusals.find(({ error }) => error !== "OPERATION_NOT_ATTEMPTED") ?? refusals[0];
  if (first !== undefined) throw first;
}

export async function addGroup(
  coordinator: Coordinator,
  { producerId, epoch }: ProducerIdentity,
  groupId: string,
): Promise<void> {
  const { errorCode } = await coordinator.ask(AddOffsetsToTxn, {
    transactionalId: coordinator.key,
    producerId: BigInt(producerId),
    producerEpoch: epoch,
    groupId,
  });
  throwIfRefused(errorCode);
}

export interface TransactionOffsets {
  readonly transactionalId: string;
  readonly identity: ProducerIdentity;
  readonly protocol: TransactionProtocol;
  readonly committer: Committer;
  readonly offsets: readonly GroupOffset[];
}

/** `group`: the group's coordinator. */
export async function commitInTransaction(
  group: Coordinator,
  { transactionalId, identity, protocol, committer, offsets }: TransactionOffsets,
): Promise<void> {
  const isById = protocol === 2 && hasTopicIds(offsets, committer);
  const answer = await group.ask(
    TxnOffsetCommit,
    (version) => ({
      transactionalId,
      groupId: group.key,
      producerId: BigInt(identity.producerId),
      producerEpoch: identity.epoch,
      ...(version < MEMBER_SINCE
        ? {}
        : {
            generationIdOrMemberEpoch: committer.generation,
            memberId: committer.memberId,
            groupInstanceId: committer.instanceId,
          }),
      topics: offsetsByTopic(offsets, committer),
    }),
    { versionMax: isById ? OFFSETS_BY_ID_VERSION : VERSIONS_MAX.TxnOffsetCommit[protocol] },
  );
  for (const { errorCode } of answer.topics.flatMap(({ partitions }) => partitions)) {
    const refusal = commitRefusalOf(errorCode);
    if (refusal !== undefined) throw refusal;
  }
}

/** Commits or aborts. The identity for the next transaction; undefined: the same. */
export async function endTransaction(
  coordinator: Coordinator,
  { producerId, epoch }: ProducerIdentity,
  { protocol, isCommit }: { readonly protocol: TransactionProtocol; readonly isCommit: boolean },
): Promise<ProducerIdentity | undefined> {
  const answer = await coordinator.ask(
    EndTxn,
    {
      transactionalId: coordinator.key,
      producerId: BigInt(producerId),
      producerEpoch: epoch,
      committed: isCommit,
    },
    { versionMax: VERSIONS_MAX.EndTxn[protocol] },
  );
  // transaction.version was downgraded. Only a new connection reports that to the next producer.
  if (answer.errorCode === errors.UNSUPPORTED_VERSION.code) (await coordinator.link()).close();
  throwIfRefused(answer.errorCode);
  return answer.producerId < 0n ? undefined : identityOf(answer);
}

function identityOf(answer: {
  readonly producerId: bigint;
  readonly producerEpoch: number;
}): ProducerIdentity {
  const { producerId, producerEpoch: epoch } = answer;
  return { producerId: safeInteger(producerId), epoch, isTransactional: true };
}
