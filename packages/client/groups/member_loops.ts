// The loop that yields a member's batches. A batch counts as processed when the application
// requests the next one. A generator cannot distinguish `break` from an error, so neither
// completes a batch.

import type { TopicPartition } from "@odradek/base";
import { type BatchReadOptions, checkBatchOptions } from "../consumer/records/batch_options.ts";
import { ChunkTurns } from "../consumer/records/chunk_turns.ts";
import type { RawRecords } from "../consumer/records/raw_records.ts";
import { awaitSkips, type BatchOf, batchOf } from "../consumer/records/record_batch.ts";
import type { RecordEvents } from "../consumer/records/record_events.ts";
import type { TopicSelection } from "../consumer/subscribed_topics.ts";
import { TopicSet } from "../consumer/topic_set.ts";
import { LoopPacer } from "../dispatch/loop_pacer.ts";
import { checkOptions } from "../options/check_options.ts";
import type { TopicSource } from "../serdes/topic_pattern.ts";
import type { TracedLoop } from "../telemetry/traced_loop.ts";
import type { RecordSink } from "./group_reading.ts";
import type { HeldPartitions } from "./held_partitions.ts";
import type { MemberReader, MemberReaderOptions } from "./member_reader.ts";
import { BATCHES_NAMES } from "./options.ts";

export interface LoopParts extends Pick<MemberReaderOptions, "cluster" | "fetcher" | "handling"> {
  readonly reader: MemberReader;
  readonly held: HeldPartitions;
  readonly traced: TracedLoop;
  /**
   * Commits a position that `reset: "latest"` has chosen, before its first record is processed.
   * After a crash, the next owner would otherwise skip that record. Never rejects.
   */
  readonly commitStart: (which: TopicPartition, sink?: RecordSink) => Promise<void> | undefined;
}

interface BatchLoopOptions {
  readonly topic: TopicSelection;
  /** Ends the loop, without an error. */
  readonly signal: AbortSignal;
  readonly maxRecords: number;
  readonly pacer: LoopPacer;
}

async function* eachBatch(
  { cluster: { clock }, reader, fetcher, held: all, handling, traced, commitStart }: LoopParts,
  { topic: topics, signal, maxRecords, pacer }: BatchLoopOptions,
): AsyncGenerator<RawRecords, void, undefined> {
  reader.begin(topics);
  const turns = new ChunkTurns(fetcher, maxRecords);
  try {
    for (;;) {
      const open = turns.current(clock.monotonic());
      if (open === undefined) {
        const chunk = await reader.next(signal);
        if (chunk === undefined) continue;
        turns.add(chunk);
        await commitStart(chunk);
        continue;
      }
      const { chunk } = open;
      if (pacer.mustYield()) await pacer.nextSlice();
      const next = await open.batches.next();
      if (reader.isSomethingDue(clock.monotonic(), signal)) await reader.attend(signal);
      const held = fetcher.isStale(chunk) ? undefined : all.get(chunk);
      if (next.done === true || held === undefined) {
        turns.finish();
        continue;
      }
      const records = next.value;
      const { topic, partition, firstOffset: offset, nextOffset, leaderEpoch } = records;
      if (fetcher.isPaused(chunk)) {
        // The rest is fetched again when the pause has ended.
        fetcher.readOn(chunk, offset, held.leaderEpoch);
        turns.finish();
        continue;
      }
      all.handOut(held, nextOffset, leaderEpoch);
      if (records.isEmpty) continue;
      handling.deliver(clock.monotonic(), { topic, partition, offset });
      traced.beginBatch(records);
      yield records;
      traced.end();
      handling.end();
    }
  } catch (error) {
    if (!signal.aborted) throw reader.failed(error);
  } finally {
    traced.end();
    reader.end();
  }
}

/** The default of `maxRecords`, as for Kafka's `max.poll.records`. */
const BATCH_RECORDS_MAX = 500;

export interface BatchingMember {
  readonly loop: LoopParts;
  readonly events: RecordEvents;
  /** Aborts when the consumer is closed. */
  readonly closing: AbortSignal;
}

/** The loop of `GroupConsumer.batches`. */
export async function* decodedBatches<T extends TopicSource>(
  { loop, events, closing }: BatchingMember,
  topics: T | readonly T[],
  options: BatchReadOptions,
): AsyncGenerator<BatchOf<T>, void, undefined> {
  const { cluster } = loop;
  const sources = new TopicSet(topics);
  checkBatchOptions(checkOptions(options, BATCHES_NAMES));
  const { maxRecords = BATCH_RECORDS_MAX, onUndecodable, signal: until } = options;
  const signal = until === undefined ? closing : AbortSignal.any([until, closing]);
  const pacer = new LoopPacer(cluster.clock);
  const blocked = (sinceMs?: number): void => void (loop.handling.blockedSinceMs = sinceMs);
  const context = { cluster, events, onUndecodable, signal, skips: [], pacer, blocked };
  const topic = sources.selection();
  for await (const records of eachBatch(loop, { topic, signal, maxRecords, pacer })) {
    try {
      yield batchOf<T>(records, sources, context);
    } finally {
      if (context.skips.length > 0) await awaitSkips(context);
    }
  }
}
