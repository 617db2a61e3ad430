// Copies the partitions of a restore, a few at a time, and opens each topic as soon as all of its
// partitions are sealed. A damaged object keeps only its own topic closed.

import { Fault, sleep, type TopicPartition, type Uuid } from "@odradek/base";
import { BrokerRefused } from "@odradek/client/refused";
import { CompleteCopy } from "@odradek/protocol/messages/odradek/copies";
import { type OperationContext, OperationFailed } from "../operation.ts";
import { counted, placeName } from "../texts.ts";
import { type CutTransaction, PartitionCopy, type WorkerContext } from "./partition_copy.ts";
import { persist, send } from "./requests.ts";
import { isDamage, PointDeleted, type RestoreRequest, type SkippedRange } from "./source.ts";
import type { TopicRestore } from "./topics.ts";
import { cutTimesOf, hasWholeTransactions } from "./transactions.ts";

export interface CreatedCopy extends TopicRestore {
  readonly topicId: Uuid;
}

export interface RestoreResult {
  /** The topics that this run has completed. The other fields describe only these. */
  readonly topics: readonly string[];
  readonly bytes: number;
  readonly cutTransactions: readonly CutTransaction[];
  readonly skippedRanges: readonly (SkippedRange & TopicPartition)[];
}

interface TopicCopy extends CreatedCopy {
  readonly partitions: readonly PartitionCopy[];
  readonly hasWholeTransactions: boolean;
  unsealed: number;
}

const WORKERS = 4;
const RESEAL_BACKOFF_MS = 100;

export async function restoreRecords(
  context: OperationContext,
  { source, topic: single, allowIncomplete: skipsDamage = false }: RestoreRequest,
  created: readonly CreatedCopy[],
): Promise<RestoreResult> {
  const total = created.reduce((sum, one) => sum + one.sizeBytes, 0);
  let done = 0;
  const progress = (bytes: number): void =>
    context.report({ type: "progress", unit: "bytes", done: (done += bytes), total });
  const cutTimes = cutTimesOf(source);
  const shared = {
    source,
    cutTimes,
    progress,
    skipsDamage,
    retiresProducers: single !== undefined,
  };
  const topics = created.map((one): TopicCopy => {
    const ids = { topic: one.name, topicId: one.topicId, sourceTopicId: one.stored.topicId };
    const partitions = one.stored.partitions.map(
      (stored, partition) => new PartitionCopy({ ...shared, ...ids, partition, stored }),
    );
    const isWhole = hasWholeTransactions(source, one.stored.name);
    return { ...one, partitions, hasWholeTransactions: isWhole, unsealed: partitions.length };
  });
  const damaged = new Map<string, string>();
  const tasks = topics.flatMap((topic) =>
    topic.partitions.map((partition) => async (worker: WorkerContext) => {
      try {
        await partition.run(worker);
        if (--topic.unsealed === 0) await complete(worker, topic);
      } catch (error) {
        if (error instanceof PointDeleted) throw error;
        if (!(error instanceof Fault || error instanceof BrokerRefused)) throw error;
        const message = `Cannot restore ${placeName(partition.options)}: ${error.message}`;
        if (!isDamage(error)) throw new OperationFailed(message, { cause: error });
        context.report({ type: "warning", message });
        damaged.set(topic.name, message);
      }
    }),
  );
  await runWorkers(context, tasks);
  if (damaged.size > 0) throw damageFailure(damaged);
  const cutTransactions = topics.flatMap(cutTransactionsOf);
  const skippedRanges = topics
    .flatMap(({ partitions }) => partitions)
    .flatMap(({ options: { topic, partition }, skipped }) =>
      Array.from(skipped.values(), (range) => ({ topic, partition, ...range })),
    );
  return { topics: topics.map(({ name }) => name), bytes: total, cutTransactions, skippedRanges };
}

/** The first failure stops all workers. */
async function runWorkers(
  context: OperationContext,
  tasks: readonly ((worker: WorkerContext) => Promise<void>)[],
): Promise<void> {
  const { cluster } = context;
  const failure = new AbortController();
  const signal = AbortSignal.any([context.signal, failure.signal]);
  const queue = tasks.values();
  const work = async (): Promise<void> => {
    const lane = cluster.newLane("fetches");
    try {
      for (const task of queue) await task({ ...context, signal, lane });
    } catch (error) {
      failure.abort(error);
    }
    cluster.closeLane(lane);
  };
  await Promise.all(Array.from({ length: WORKERS }, work));
  signal.throwIfAborted();
}

async function complete(context: WorkerContext, topic: TopicCopy): Promise<void> {
  const { name, topicId, partitions } = topic;
  const attempt = async (): Promise<boolean> => {
    const leaderEpochs = partitions.map(({ sealedEpoch }) => sealedEpoch);
    try {
      await send(context, CompleteCopy, { topicId, leaderEpochs });
      return true;
    } catch (error) {
      if (error instanceof BrokerRefused && error.error === "FENCED_LEADER_EPOCH") return false;
      throw error;
    }
  };
  // They are reported first, because a completed topic no longer knows them.
  for (const cut of topic.hasWholeTransactions ? [] : cutTransactionsOf(topic)) {
    const message =
      `Aborted the transaction of producer ${cut.producerId} in ${placeName(cut)} from offset ` +
      `${cut.firstOffset}: the backup ends before its marker`;
    context.report({ type: "warning", message });
  }
  while (!(await persist(context, attempt))) {
    await sleep(context.cluster.clock, RESEAL_BACKOFF_MS, context.signal);
    context.cluster.invalidate();
    for (const partition of partitions) await partition.run(context);
  }
  context.report({ type: "step", message: `Restored topic ${name}` });
}

function cutTransactionsOf({ partitions }: TopicCopy): CutTransaction[] {
  return partitions.flatMap(({ cutTransactions }) => cutTransactions);
}

function damageFailure(damaged: ReadonlyMap<string, string>): OperationFailed {
  const [first] = damaged.values();
  return new OperationFailed(
    `${first}. Clients cannot use ${counted("incomplete topic", [...damaged.keys()])}. Repair ` +
      "the objects and resume, or resume with --allow-incomplete to skip the damaged records, or " +
      "delete each topic and restore it from another --point",
  );
}
