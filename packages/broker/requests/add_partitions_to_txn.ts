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
import { WITH_EPOCHS } from "../transactions/epochs.ts";
import { mapInSlices } from "../calls/long_lists.ts";
import type { Services } from "./services.ts";
import { isInternalTopic, PREAUTHORIZED, withPartition, resolveTopic } from "./topics.ts";
import {
  authorizeTransaction,
  checkTransactionalId,
  type TransactionServices,
} from "./transaction_requests.ts";

type AddPartitionsToTxnServices = TransactionServices & Pick<Services, "clock" | "image">;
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
    const problems = problemsOf(services, asked, context);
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

/** For each partition in the order of the request, why it cannot enter the transaction. */
function problemsOf(
  services: AddPartitionsToTxnServices,
  { topics }: AskedTransaction,
  context: RequestContext,
): (ErrorName | undefined)[] {
  const isFromBroker = context.version >= FROM_BROKERS_SINCE;
  const operation = isFromBroker ? PREAUTHORIZED : "Write";
  const problems: (ErrorName | undefined)[] = [];
  for (const { name, partitions } of topics) {
    if (partitions.length === 0) continue;
    const topic =
      !isFromBroker && isInternalTopic(name)
        ? "TOPIC_AUTHORIZATION_FAILED"
        : resolveTopic(services, context, { operation, name });
    for (const partition of partitions) {
      const found = withPartition(topic, partition);
      problems.push(typeof found === "string" ? found : undefined);
    }
  }
  return problems;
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
  const command = {
    type: "addPartitions",
    transactionalId,
    producerId: safeInteger(producerId),
    epoch: producerEpoch,
    partitions,
    clientVersion: isFromBroker ? WITH_EPOCHS : 0,
  } as const;
  if (verifyOnly) {
    const query = { ...command, type: "verifyPartitions" } as const;
    return (await services.transactions.query(transactionalId, query)).errors;
  }
  const added = isFromBroker ? ({ ...command, wait: "decision" } as const) : command;
  await services.transactions.ask(transactionalId, added);
  return [];
}

/** `errorOf` gets the number of a partition in the request. */
function resultOf(
  { transactionalId, topics }: AskedTransaction,
  errorOf: (index: number) => ErrorName,
): TransactionResult {
  let next = 0;
  const topicResults = topics.map(({ name, partitions }) => ({
    name,
    resultsByPartition: partitions.map((partitionIndex) => ({
      partitionIndex,
      partitionErrorCode: errors[errorOf(next++)].code,
    })),
  }));
  return { transactionalId, topicResults };
}
