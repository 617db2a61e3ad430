// AddPartitionsToTxn: partitions become part of transactions, or are looked for there. Up to
// version 3 producers ask, for one transaction; from 4 on leaders of partitions, for several
// (KIP-890). A partition that cannot enter keeps the others of its transaction out.

import { safeInteger } from "@odradek/base";
import { CLUSTER, type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import { type ErrorName, errors } from "@odradek/protocol/errors";
import {
  AddPartitionsToTxn,
  type AddPartitionsToTxnRequest,
  type AddPartitionsToTxnResponse,
} from "@odradek/protocol/messages/add_partitions_to_txn";
import { Refusal } from "@odradek/protocol/refusal";
import { refusedBy } from "../calls/refused.ts";
import type { EnlistedPartitions } from "../transactions/commands.ts";
import type { CompletionOptions } from "../transactions/when_completed.ts";
import { mapInSlices } from "../calls/long_lists.ts";
import { perTopic } from "./per_partition.ts";
import type { Services } from "./services.ts";
import { isInternalTopic, PREAUTHORIZED, withPartition, resolveTopic } from "./topics.ts";
import {
  addForProducer,
  authorizeTransaction,
  checkTransactionalId,
  type TransactionServices,
  WITH_EPOCHS,
} from "./transaction_requests.ts";

type AddPartitionsToTxnServices = TransactionServices &
  CompletionOptions &
  Pick<Services, "clock" | "image">;
type AskedTransaction = AddPartitionsToTxnRequest["transactions"][number];
type TransactionResult = NonNullable<AddPartitionsToTxnResponse["resultsByTransaction"]>[number];

/** The first version that comes from brokers. */
const FROM_BROKERS_SINCE = 4;

export function addPartitionsToTxnEndpoint(services: AddPartitionsToTxnServices): Endpoint {
  return endpoint(AddPartitionsToTxn, {
    // A broker asks about many transactions over one connection, and each waits for its commit.
    overlaps: true,
    handle: (request, context) => handleAddPartitionsToTxn(services, request, context),
    refuse: (request, { code: errorCode, error }) => ({
      errorCode,
      resultsByTransaction: [],
      resultsByTopicV3AndBelow: resultOf(ofProducer(request), () => error).topicResults,
    }),
  });
}

async function handleAddPartitionsToTxn(
  services: AddPartitionsToTxnServices,
  request: AddPartitionsToTxnRequest,
  context: RequestContext,
): Promise<AddPartitionsToTxnResponse> {
  const errorCode = errors.NONE.code;
  if (context.version < FROM_BROKERS_SINCE) {
    const asked = ofProducer(request);
    const result = await answerFor(services, asked, context);
    return { errorCode, resultsByTopicV3AndBelow: result.topicResults };
  }
  if (!services.hooks.authorize(context, "ClusterAction", CLUSTER)) {
    throw new Refusal("CLUSTER_AUTHORIZATION_FAILED");
  }
  const resultsByTransaction = await mapInSlices(services.clock, request.transactions, (one) =>
    answerFor(services, one, context),
  );
  return { errorCode, resultsByTransaction };
}

/** The only transaction of a request up to version 3. */
function ofProducer(request: AddPartitionsToTxnRequest): AskedTransaction {
  return {
    transactionalId: request.v3AndBelowTransactionalId,
    producerId: request.v3AndBelowProducerId,
    producerEpoch: request.v3AndBelowProducerEpoch,
    verifyOnly: false,
    topics: request.v3AndBelowTopics,
  };
}

async function answerFor(
  services: AddPartitionsToTxnServices,
  asked: AskedTransaction,
  context: RequestContext,
): Promise<TransactionResult> {
  const { transactionalId } = asked;
  const isFromBroker = context.version >= FROM_BROKERS_SINCE;
  try {
    if (!isFromBroker)
      authorizeTransaction(services, context, { operation: "Write", transactionalId });
    const problems = partitionsOf(asked).map((one) => problemOf(services, one, context));
    if (problems.some((problem) => problem !== undefined)) {
      return resultOf(asked, (i) => problems[i] ?? "OPERATION_NOT_ATTEMPTED");
    }
    checkTransactionalId(transactionalId);
    const found = await enlist(services, asked, isFromBroker);
    return resultOf(asked, (i) => found[i] ?? "NONE");
  } catch (error) {
    const { refused } = refusedBy(error);
    return resultOf(asked, () => refused);
  }
}

function partitionsOf({ topics }: AskedTransaction): { name: string; partition: number }[] {
  return topics.flatMap(({ name, partitions }) =>
    partitions.map((partition) => ({ name, partition })),
  );
}

function problemOf(
  services: AddPartitionsToTxnServices,
  { name, partition }: { readonly name: string; readonly partition: number },
  context: RequestContext,
): ErrorName | undefined {
  const isFromBroker = context.version >= FROM_BROKERS_SINCE;
  if (!isFromBroker && isInternalTopic(name)) return "TOPIC_AUTHORIZATION_FAILED";
  const operation = isFromBroker ? PREAUTHORIZED : "Write";
  const topic = withPartition(resolveTopic(services, context, { operation, name }), partition);
  return typeof topic === "string" ? topic : undefined;
}

/** An error for each partition, as far as they differ. Refuses. */
async function enlist(
  services: AddPartitionsToTxnServices,
  { transactionalId, producerId, producerEpoch, verifyOnly, topics }: AskedTransaction,
  isFromBroker: boolean,
): Promise<readonly ErrorName[]> {
  const partitions: EnlistedPartitions[] = topics.map(({ name, partitions }) => ({
    topic: name,
    partitions,
  }));
  const producer = { producerId: safeInteger(producerId), epoch: producerEpoch };
  const asked = { transactionalId, ...producer, partitions };
  if (verifyOnly) {
    const query = { type: "verifyPartitions", ...asked } as const;
    return (await services.transactions.query(transactionalId, query)).errors;
  }
  const command = { type: "addPartitions", ...asked } as const;
  if (isFromBroker) {
    // The leader asks again by itself, so that no other transaction waits for this one.
    await services.transactions.ask(transactionalId, { ...command, clientVersion: WITH_EPOCHS });
  } else {
    await addForProducer(services, { ...command, clientVersion: 0 });
  }
  return [];
}

/** `errorOf` gets the number of a partition in the request. */
function resultOf(
  { transactionalId, topics }: AskedTransaction,
  errorOf: (index: number) => ErrorName,
): TransactionResult {
  const all = topics.flatMap(({ partitions }) => partitions);
  const results = all.map((partitionIndex, i) => ({
    partitionIndex,
    partitionErrorCode: errors[errorOf(i)].code,
  }));
  return {
    transactionalId,
    topicResults: perTopic(topics, ({ partitions }) => partitions.length, results).map(
      ([{ name }, resultsByPartition]) => ({ name, resultsByPartition }),
    ),
  };
}
