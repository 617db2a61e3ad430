// Compares local topics with their source. Each partition's leader reads both logs, so no record
// passes through the client.

import { type PartitionRef, reason, type TopicPartition } from "@odradek/base";
import { VerifyMirror } from "@odradek/protocol/messages/odradek/mirrors";
import { type OperationContext, OperationFailed } from "../operation.ts";
import { placeName } from "../texts.ts";
import { describeLink, send } from "./requests.ts";

export interface PartitionVerification extends TopicPartition {
  readonly equalRecords: number;
  /** Records of a compacted topic that only one side still has. */
  readonly compactedRecords: number;
  /** Local offsets that the source no longer retains. */
  readonly skippedOffsets: number;
  /** Offsets of the source that are not copied yet, or have expired here. */
  readonly uncopiedOffsets: number;
  /** The first difference. The comparison ends there. */
  readonly difference: { readonly offset: number; readonly description: string } | null;
}

export interface LinkVerification {
  readonly partitions: PartitionVerification[];
  /** The partitions that could not be compared. */
  readonly failures: (TopicPartition & { readonly message: string })[];
}

/** Each may have lasted until the call's timeout, as when the source is down. */
const SLOW_FAILURES_MAX = 3;
const SLOW_MS = 10_000;

/** As `verifyPartitions`, but throws OperationFailed if a partition cannot be compared. */
export async function verifyLink(
  context: OperationContext,
  link: string,
  topics?: readonly string[],
): Promise<PartitionVerification[]> {
  const { partitions, failures } = await verifyPartitions(context, link, topics);
  const [failure] = failures;
  if (failure === undefined) return partitions;
  throw new OperationFailed(`Cannot verify ${placeName(failure)}: ${failure.message}`);
}

/** Compares the offsets that both sides retain. Without `topics`, those of all mirrors. */
export async function verifyPartitions(
  context: OperationContext,
  link: string,
  topics?: readonly string[],
): Promise<LinkVerification> {
  const status = await describeLink(context, link);
  const partitions = topics ? await partitionsOf(context, topics) : status.partitions;
  if (partitions.length === 0) {
    throw new OperationFailed(`Link ${link} mirrors no topic: name one with --topic`);
  }
  const { clock } = context.cluster;
  const result: LinkVerification = { partitions: [], failures: [] };
  let slowFailures = 0;
  for (const [done, one] of partitions.entries()) {
    context.report({ type: "progress", unit: "partitions", done, total: partitions.length });
    const [{ topic, partition }, startMs] = [one, clock.monotonic()];
    if (slowFailures >= SLOW_FAILURES_MAX) {
      const message = "Skipped after repeated timeouts: select topics with --topic";
      result.failures.push({ topic, partition, message });
      continue;
    }
    try {
      result.partitions.push(await verifyPartition(context, link, one));
    } catch (error) {
      context.signal.throwIfAborted();
      if (clock.monotonic() - startMs > SLOW_MS) slowFailures++;
      result.failures.push({ topic, partition, message: reason(error) });
    }
  }
  return result;
}

async function partitionsOf({ cluster }: OperationContext, names: readonly string[]) {
  const topics = [...(await cluster.admin.describeTopics(names))].map(([name, outcome]) => {
    if (outcome instanceof Error)
      throw new OperationFailed(`Cannot verify topic ${name}: ${reason(outcome)}`);
    return outcome;
  });
  return topics.flatMap(({ name: topic, topicId, partitions }) =>
    partitions.map(({ partition }) => ({ topic, topicId, partition })),
  );
}

/** It ends at the first high watermark, so that it also ends while producers are running. */
async function verifyPartition(
  context: OperationContext,
  link: string,
  { topic, topicId, partition }: TopicPartition & PartitionRef,
): Promise<PartitionVerification> {
  const leader = { ...context, target: { leaderOf: { topic, partition } } };
  const result = {
    topic,
    partition,
    equalRecords: 0,
    compactedRecords: 0,
    skippedOffsets: 0,
    uncopiedOffsets: 0,
  };
  for (let [offset, end] = [0, Infinity]; offset < end;) {
    const slice = await send(leader, VerifyMirror, { link, topicId, partition, offset });
    if (offset === 0) result.uncopiedOffsets = slice.uncopiedOffsets;
    [offset, end] = [slice.nextOffset, Math.min(end, slice.highWatermark)];
    result.equalRecords += slice.equalRecords;
    result.compactedRecords += slice.compactedRecords;
    result.skippedOffsets += slice.skippedOffsets;
    const { difference: description } = slice;
    if (description !== null) return { ...result, difference: { offset, description } };
  }
  return { ...result, difference: null };
}
