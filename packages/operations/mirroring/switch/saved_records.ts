// Saves the committed records that only an old primary has in a topic of the new one. Each keeps
// its partition, key, value, timestamp and headers, and gets a last header with its origin.

import { keyOf, unlessAborted } from "@odradek/base";
import { BrokerRefused, type ProducerRecord, unwrap } from "@odradek/client";
import type { LogComparison } from "@odradek/protocol/messages/odradek/switches";
import type { Batch } from "@odradek/protocol/records/batch";
import { type LogRecord, readRecords } from "@odradek/protocol/records/record";
import { readLogOffsets } from "../../groups/log_offsets.ts";
import { type OperationContext, OperationFailed } from "../../operation.ts";
import { committedBatches, firstAbortedOffset } from "./committed_batches.ts";
import { mayBeCompacted, type RecordSpan } from "./difference.ts";
import type { ComparedTopic, Reversal } from "./state.ts";

export interface SavedRecords {
  readonly topic: string;
  readonly savedTopic: string;
  readonly records: number;
}

/** Its value is `TOPIC:OFFSET:LEADER_EPOCH`. */
export const ORIGIN_HEADER = "odradek.diverged";

/** A record may have fitted its topic only because it was compressed. */
const RECORD_BYTES_MAX = 64 * 2 ** 20;
export const PRODUCER_OPTIONS = {
  compression: "lz4",
  requestBytesMax: RECORD_BYTES_MAX,
  bufferBytesMax: 2 * RECORD_BYTES_MAX,
} as const;

const CHUNK = { records: 5000, bytes: 4 * 2 ** 20 };
const LONG_MAX = String(2n ** 63n - 1n);
const CONFIGS = {
  "cleanup.policy": "delete",
  "retention.ms": "-1",
  "retention.bytes": "-1",
  "flush.messages": "1",
  "unclean.leader.election.enable": "false",
  "max.message.bytes": String(RECORD_BYTES_MAX),
  "message.timestamp.type": "CreateTime",
  "message.timestamp.before.max.ms": LONG_MAX,
  "message.timestamp.after.max.ms": LONG_MAX,
};

export function savedTopicName(topic: string, fenceId: string): string {
  return `${topic.slice(0, 230)}.diverged-${fenceId}`;
}

export function originOf({ headers }: Pick<LogRecord, "headers">): string | undefined {
  const { key, value } = headers.at(-1) ?? {};
  return key === ORIGIN_HEADER && value ? new TextDecoder().decode(value) : undefined;
}

/** A repeated call skips what is saved. Without any committed record, it creates no topic. */
export async function saveRecords(reversal: Reversal, topic: ComparedTopic): Promise<SavedRecords> {
  const { next } = reversal;
  const savedTopic = savedTopicName(topic.name, topic.old.fenceId ?? "");
  const byPartition = Map.groupBy(topic.ranges, ({ partition }) => partition);
  await using producer = next.cluster.producer(PRODUCER_OPTIONS);
  let [records, done] = [0, 0];
  for (const [partition, ranges] of byPartition) {
    next.report({ type: "progress", unit: "partitions", done: done++, total: byPartition.size });
    let saved: AsyncGenerator<LogRecord> | undefined;
    for await (const chunk of chunksOf(unsharedRecords(reversal, topic, ranges))) {
      if (records === 0) await createSavedTopic(next, savedTopic, topic);
      saved ??= storedRecords(next, savedTopic, await storedRange(next, savedTopic, partition));
      const missing: ProducerRecord[] = [];
      for (const record of chunk) {
        if (await skipTo(saved, originOf(record))) continue;
        const { key, value, headers, timestamp } = record;
        missing.push({
          topic: savedTopic,
          partition,
          key,
          value,
          headers,
          ...(timestamp >= 0 && { timestamp }),
        });
      }
      await unlessAborted(Promise.all(missing.map((one) => producer.send(one))), next.signal);
      records += chunk.length;
    }
  }
  return { topic: topic.name, savedTopic, records };
}

/** With `validateOnly`, it shows whether permissions and topic policies allow the topic. */
export async function createSavedTopic(
  { cluster, validateOnly = false }: OperationContext & { readonly validateOnly?: boolean },
  name: string,
  { logs, next }: ComparedTopic,
): Promise<void> {
  const topic = {
    name,
    partitions: logs.length,
    replicationFactor: next.replicationFactor,
    configs: CONFIGS,
  };
  const outcome = (await cluster.admin.createTopics([topic], { validateOnly })).get(topic);
  if (outcome instanceof BrokerRefused && outcome.error === "TOPIC_ALREADY_EXISTS") return;
  unwrap(outcome);
}

export async function storedRange(
  { cluster }: OperationContext,
  topic: string,
  partition: number,
): Promise<RecordSpan> {
  const ref = { topic, partition };
  await cluster.persist(() => cluster.partition(ref));
  const from = (await readLogOffsets(cluster.admin, [ref], "earliest")).get(keyOf(ref));
  const to = (await readLogOffsets(cluster.admin, [ref], "latest")).get(keyOf(ref));
  if (from !== undefined && to !== undefined) return { partition, from, to };
  throw new OperationFailed(`Cannot read the offsets of ${topic}-${partition}: run odradek doctor`);
}

export async function* storedRecords(
  context: OperationContext,
  topic: string,
  range: RecordSpan,
): AsyncGenerator<LogRecord> {
  for await (const batch of committedBatches(context, topic, range)) yield* recordsIn(batch, range);
}

export async function* chunksOf(records: AsyncIterable<LogRecord>): AsyncGenerator<LogRecord[]> {
  let [chunk, bytes] = [[] as LogRecord[], 0];
  for await (const record of records) {
    chunk.push(record);
    for (const { key, value } of [record, ...record.headers])
      bytes += (key?.length ?? 0) + (value?.length ?? 0);
    if (chunk.length < CHUNK.records && bytes < CHUNK.bytes) continue;
    yield chunk;
    [chunk, bytes] = [[], 0];
  }
  if (chunk.length > 0) yield chunk;
}

/** After a record that is missing, all later ones are saved again, which keeps their order. */
async function skipTo(
  saved: AsyncIterator<LogRecord>,
  origin: string | undefined,
): Promise<boolean> {
  for (let one = await saved.next(); !one.done; one = await saved.next()) {
    if (originOf(one.value) === origin) return true;
  }
  return false;
}

async function* unsharedRecords(
  reversal: Reversal,
  topic: ComparedTopic,
  ranges: readonly RecordSpan[],
): AsyncGenerator<LogRecord> {
  let savedTo = 0;
  for (const range of ranges) {
    const split = await splitTransactions(reversal, topic, range);
    const extended = { ...range, from: Math.max(savedTo, Math.min(range.from, ...split.values())) };
    for await (const batch of committedBatches(reversal.old, topic.name, extended)) {
      if (batch.nextOffset <= (split.get(batch.producerId) ?? range.from)) continue;
      for (const record of recordsIn(batch, extended)) {
        const value = new TextEncoder().encode(
          `${topic.name}:${record.offset}:${batch.leaderEpoch}`,
        );
        yield { ...record, headers: [...record.headers, { key: ORIGIN_HEADER, value }] };
      }
    }
    savedTo = range.to;
  }
}

/**
 * The first offsets, by producer id, of the transactions that began before a range and committed
 * within it. The new primary has their first records too, but has aborted them.
 */
async function splitTransactions(
  { old, next }: Reversal,
  { name: topic, logs, source, next: { wasCompacted } }: ComparedTopic,
  { partition, from: offset }: RecordSpan,
): Promise<Map<number, number>> {
  const { startOffset } = logs[partition] as LogComparison;
  const open = new Map<number, number>();
  if (offset <= startOffset) return open;
  // Compaction forgets aborted transactions.
  const first = mayBeCompacted(source, wasCompacted)
    ? 0
    : await firstAbortedOffset(next, { topic, partition, offset });
  const before = { partition, from: Math.max(first, startOffset), to: offset };
  for await (const { producerId, isControl, isTransactional, baseOffset } of committedBatches(
    old,
    topic,
    before,
  )) {
    if (isControl) open.delete(producerId);
    else if (isTransactional && !open.has(producerId))
      open.set(producerId, Math.max(baseOffset, startOffset));
  }
  return open;
}

function* recordsIn(batch: Batch, { from, to }: RecordSpan): Generator<LogRecord> {
  if (batch.isControl) return;
  for (const record of readRecords(batch)) {
    if (record.offset >= from && record.offset < to) yield record;
  }
}
