// Producers of an aged cluster, which cross the limits of epochs and sequences again and again.

import { reason } from "@odradek/base";
import { BrokerRefused, type Cluster, type Producer } from "@odradek/client";
import { errorName } from "@odradek/protocol/errors";
import { Produce } from "@odradek/protocol/messages/produce";
import { buildBatch } from "@odradek/protocol/records/builder";
import { addToSequence } from "@odradek/protocol/records/record_batch";
import { TransactionRecord } from "../../../history/transaction_record.ts";
import { type Origin, originText, valueText } from "../../truth/stored.ts";
import { between } from "../../workload/chances.ts";
import { noteEnd, transactionalProducer } from "../clients/transactional.ts";
import { type ClientSurroundings, clusterOf, rest } from "../surroundings.ts";

const CHECKER = "age";
const PLACE = { topic: "topic-2", partition: 0 };
/** Enough to pass the last epoch from where `Aging` leaves a transactional id. */
const TRANSACTIONS = 5;
const BATCHES = 6;

/** The final checks read only the topics that the operator has listed. */
async function untilTopicIsChecked(surroundings: ClientSurroundings): Promise<void> {
  const isListed = (): boolean => surroundings.topics.some(({ name }) => name === PLACE.topic);
  while (!isListed() && (await rest(surroundings, 500)));
}

/** Uses each id for a few transactions without a pause, so that they race with the markers. */
export async function exhaustEpochs(
  transactionalIds: readonly string[],
  surroundings: ClientSurroundings,
): Promise<void> {
  const random = surroundings.world.chance();
  await untilTopicIsChecked(surroundings);
  for (const transactionalId of transactionalIds) {
    if (!(await rest(surroundings, between(random, 1000, 20_000)))) return;
    const cluster = clusterOf(surroundings.world, transactionalId);
    const producer = transactionalProducer(cluster, { random, transactionalId });
    for (let number = 0; number < TRANSACTIONS && !surroundings.stopping.aborted; number++) {
      if (await transact(producer, { producer: transactionalId, number }, surroundings)) break;
    }
    await producer.close();
    cluster.close();
  }
}

/** Returns whether the producer cannot continue. */
async function transact(producer: Producer, origin: Origin, surroundings: ClientSurroundings) {
  const { world, history } = surroundings;
  const [name, value] = [origin.producer, originText(origin)];
  const names = { process: name, transaction: value };
  const record = new TransactionRecord(history, names);
  const operation = { ...names, op: "produce", topic: PLACE.topic, value } as const;
  try {
    await producer.transaction(async (open) => {
      history.add({ ...operation, type: "invoke" });
      const { partition, offset } = await open.send({ ...PLACE, value: valueText(origin, 20) });
      history.add({ ...operation, type: "ok", partition, offset });
      record.ends("commit");
    });
    return noteEnd(surroundings, { record, name });
  } catch (error) {
    const message = (): string => `The coordinator does not know the producer id of ${name}`;
    world.expect(!isUnknownProducerId(error), CHECKER, message);
    return noteEnd(surroundings, { record, name }, error);
  }
}

function isUnknownProducerId(error: unknown): boolean {
  if (error instanceof BrokerRefused) return error.error === "INVALID_PRODUCER_ID_MAPPING";
  return error instanceof Error && isUnknownProducerId(error.cause);
}

/** Each producer id starts just below the largest sequence, which no client library would do. */
export async function wrapSequences(
  firstProducerId: number,
  surroundings: ClientSurroundings,
): Promise<void> {
  const { world, history, witness } = surroundings;
  const random = world.chance();
  await untilTopicIsChecked(surroundings);
  await using cluster = clusterOf(world, "wrapper");
  for (let producerId = firstProducerId; ; producerId++) {
    const name = `wrapper.${producerId}`;
    let [baseSequence, number] = [2 ** 31 - between(random, 1, BATCHES), 0];
    for (let i = 0; i < BATCHES; i++) {
      if (!(await rest(surroundings, between(random, 100, 4000)))) return;
      const length = between(random, 2, 4);
      const origins = Array.from({ length }, () => ({ producer: name, number: number++ }));
      const operation = { process: name, op: "produce", topic: PLACE.topic } as const;
      const values = origins.map(originText);
      for (const value of values) history.add({ ...operation, type: "invoke", value });
      const batch = buildBatch(
        origins.map((origin) => ({ value: new TextEncoder().encode(valueText(origin, 20)) })),
        { producerId, producerEpoch: 0, baseSequence, timestamp: world.clock.now() },
      );
      const baseOffset = await sendUntilAcknowledged(cluster, batch, surroundings);
      if (baseOffset === undefined) return;
      for (const [at, value] of values.entries()) {
        const placed = { ...PLACE, offset: baseOffset + at };
        history.add({ ...operation, ...placed, type: "ok", value });
        witness.acknowledged(placed, value);
      }
      baseSequence = addToSequence(baseSequence, length);
      world.transcript.note(name, "acknowledged", `${baseOffset}, next sequence ${baseSequence}`);
    }
  }
}

/** Returns the base offset; undefined if the simulation stops first. */
async function sendUntilAcknowledged(
  cluster: Cluster,
  records: Uint8Array,
  surroundings: ClientSurroundings,
): Promise<number | undefined> {
  const { world } = surroundings;
  const topicData = [{ name: PLACE.topic, partitionData: [{ index: PLACE.partition, records }] }];
  do {
    try {
      cluster.use(PLACE.topic);
      await cluster.refresh();
      const link = await cluster.link({ leaderOf: PLACE });
      const draft = { acks: -1, timeoutMs: 3000, topicData };
      const { responses } = await link.ask(Produce, draft, { versionMax: 12 });
      const { errorCode = -1, baseOffset } = responses[0]?.partitionResponses[0] ?? {};
      if (errorCode === 0) return Number(baseOffset);
      const isRejected = errorName(errorCode) === "OUT_OF_ORDER_SEQUENCE_NUMBER";
      world.expect(!isRejected, CHECKER, () => "The leader rejects a sequence that is in order");
    } catch (error) {
      world.transcript.note("wrapper", "failed", reason(error));
    }
    // The leader may have changed.
    cluster.invalidate();
  } while (await rest(surroundings, 500));
  return undefined;
}
