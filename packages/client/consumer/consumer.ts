// The consumer without a group: the caller chooses partitions and offsets. Nothing is committed.

import { onAbort, type TopicPartition } from "@odradek/base";
import type { Connections } from "../cluster/connections.ts";
import { LoopPacer } from "../dispatch/loop_pacer.ts";
import { checkOptions, type OptionNames } from "../options/check_options.ts";
import { ownedOptions, ownedValue } from "../options/owning.ts";
import { ClusterClosed } from "../refused.ts";
import type { TopicSource } from "../serdes/topic_pattern.ts";
import { TracedLoop } from "../telemetry/traced_loop.ts";
import { checkTopics, type Choices, withDefaults, wrongArgument } from "../settings.ts";
import { Fetcher } from "./fetcher.ts";
import { FETCH_NAMES, type FetcherOptions, FOREIGN_FETCH_NAMES } from "./fetch_request.ts";
import { Following } from "./following.ts";
import { readToEnd } from "./positions/read_to_end.ts";
import type { ConsumerRecord, StartOffset } from "./record.ts";
import {
  BATCH_NAMES,
  type BatchReadOptions,
  checkBatchOptions,
  FOREIGN_BATCH_NAMES,
} from "./records/batch_options.ts";
import { limitedRecords } from "./records/limited_records.ts";
import type { RawRecords } from "./records/raw_records.ts";
import { awaitSkips, type BatchOf, batchOf } from "./records/record_batch.ts";
import { RecordEvents } from "./records/record_events.ts";
import { SubscribedTopics, type TopicSelection } from "./subscribed_topics.ts";
import { TopicSet } from "./topic_set.ts";

export interface ConsumeOptions extends Partial<FetcherOptions> {
  /** A topic, a list of topics, or a function that selects topics by name. */
  readonly topic: TopicSelection;
  /** One partition or several. Default: all, including partitions that are added later. */
  readonly partition?: number | readonly number[] | undefined;
  /**
   * The start offset in each partition. Default: "latest", which reads only new records. Partitions
   * that are added later start at their first record.
   */
  readonly offset?: StartOffset | undefined;
  /**
   * "end" ends the iteration at the end offsets that the partitions have when it starts. Default:
   * it waits for new records.
   */
  readonly until?: "end" | undefined;
  /** Ends the iteration, without an error. */
  readonly signal?: AbortSignal | undefined;
}

export interface ReadOptions extends Omit<ConsumeOptions, "topic" | "offset">, BatchReadOptions {
  /** The start position in each partition. Default: "earliest". */
  readonly from?: StartOffset;
}

/** The default fetch settings of all consumers. */
export const FETCH_DEFAULTS: FetcherOptions = {
  maxWaitMs: 500,
  minBytes: 1,
  maxBytes: 52_428_800,
  partitionBytesMax: 1_048_576,
  isolationLevel: "read_committed",
  reset: "earliest",
};

export const FETCH_CHOICES: Choices = {
  isolationLevel: ["read_uncommitted", "read_committed"],
  reset: ["earliest", "latest", "fail"],
};

const CONSUMER_NAMES: OptionNames<FetcherOptions> = {
  of: "Consumer",
  known: FETCH_NAMES,
  foreign: FOREIGN_FETCH_NAMES,
};

const CONSUME_NAMES: OptionNames<ConsumeOptions> = {
  of: "consume()",
  known: { topic: true, partition: true, offset: true, until: true, signal: true, ...FETCH_NAMES },
  foreign: { ...FOREIGN_FETCH_NAMES, from: "offset", fromBeginning: 'offset: "earliest"' },
};

const READ_NAMES: OptionNames<ReadOptions> = {
  of: "read()",
  known: { from: true, until: true, partition: true, ...BATCH_NAMES, ...FETCH_NAMES },
  foreign: {
    ...FOREIGN_FETCH_NAMES,
    ...FOREIGN_BATCH_NAMES,
    offset: "from",
    fromBeginning: 'from: "earliest" or "latest"',
  },
};

/** Consumes partitions without a group. One consumer supports any number of concurrent loops. */
export class Consumer {
  readonly #cluster: Connections;
  readonly #defaults: FetcherOptions;

  constructor(cluster: Connections, defaults: Partial<FetcherOptions> = {}) {
    this.#cluster = cluster;
    const given = checkOptions<Partial<FetcherOptions>>(defaults, CONSUMER_NAMES);
    this.#defaults = withDefaults(FETCH_DEFAULTS, given, FETCH_CHOICES);
  }

  /**
   * Consumes records, in order within each partition, until the signal aborts or the loop exits.
   * Throws BrokerRefused if a broker rejects the fetch, Fault "corrupt" for corrupt records, and
   * Fault "configuration" for invalid options. Network failures are retried.
   */
  consume(options: ConsumeOptions): AsyncGenerator<ConsumerRecord, void, undefined> {
    return this.#consume(ownedOptions(options));
  }

  async *#consume(given: ConsumeOptions): AsyncGenerator<ConsumerRecord, void, undefined> {
    const options = checkOptions(given, CONSUME_NAMES);
    const { signal } = options;
    const traced = new TracedLoop({ cluster: this.#cluster, groupId: undefined });
    try {
      for await (const records of this.#fetched(options)) {
        for (const record of records) {
          traced.beginRecord(record);
          yield record;
          traced.end();
          if (signal?.aborted === true) return;
        }
      }
    } finally {
      traced.end();
    }
  }

  /**
   * Like `consume`, but yields batches, which takes a fraction of the CPU time. Starts at the
   * earliest offset by default.
   */
  batches<T extends TopicSource>(
    topics: T | readonly T[],
    options: ReadOptions = {},
  ): AsyncGenerator<BatchOf<T>, void, undefined> {
    return this.#batches<T>(ownedValue(topics), ownedOptions(options));
  }

  async *#batches<T extends TopicSource>(
    topics: T | readonly T[],
    given: ReadOptions,
  ): AsyncGenerator<BatchOf<T>, void, undefined> {
    const cluster = this.#cluster;
    const sources = new TopicSet(topics);
    const checked = checkOptions(given, READ_NAMES);
    checkBatchOptions(checked);
    const { from = "earliest", maxRecords, onUndecodable, ...options } = checked;
    const { signal } = options;
    const events = new RecordEvents(cluster);
    const pacer = new LoopPacer(cluster.clock);
    const context = { cluster, events, onUndecodable, signal, skips: [], pacer };
    const all = { ...options, topic: sources.selection(), offset: from };
    const traced = new TracedLoop({ cluster, groupId: undefined });
    try {
      for await (const whole of this.#fetched(all)) {
        const limited = maxRecords === undefined ? [whole] : limitedRecords(whole, maxRecords);
        for (const records of limited) {
          if (pacer.mustYield()) await pacer.nextSlice();
          if (signal?.aborted === true) return;
          if (records.isEmpty) continue;
          traced.beginBatch(records);
          yield batchOf<T>(records, sources, context);
          if (context.skips.length > 0) await awaitSkips(context);
          traced.end();
        }
      }
    } finally {
      traced.end();
      await awaitSkips(context);
    }
  }

  async *#fetched(options: ConsumeOptions): AsyncGenerator<RawRecords, void, undefined> {
    const { topic, partition, offset = "latest", until, signal: stop, ...settings } = options;
    checkPlaces(options);
    const cluster = this.#cluster;
    const all = withDefaults(this.#defaults, settings, FETCH_CHOICES);
    const fetcher = new Fetcher(cluster, all);
    const topics = new SubscribedTopics(cluster, topic);
    const ending = new AbortController();
    const { signal } = ending;
    if (stop?.aborted === true) ending.abort(stop.reason);
    const unlinks = [
      stop && onAbort(stop, () => ending.abort(stop.reason)),
      // The timers of a loop whose body never returns must not keep the process alive.
      onAbort(cluster.closedSignal, () => ending.abort(new ClusterClosed())),
    ];
    try {
      let partitions: TopicPartition[];
      if (partition === undefined) {
        const following = new Following(cluster, fetcher, topics);
        await following.begin(offset, signal);
        partitions = following.partitions;
        if (until === undefined) following.goOn(signal).catch((error) => ending.abort(error));
      } else {
        partitions = (await topics.names(signal)).flatMap((name) =>
          [...new Set([partition].flat())].map((index) => ({ topic: name, partition: index })),
        );
        for (const which of partitions) fetcher.assign(which, offset);
      }
      const { isolationLevel } = all;
      const fetched =
        until === undefined
          ? readForever(fetcher, signal)
          : readToEnd({ cluster, fetcher, partitions, isolationLevel, signal });
      for await (const records of fetched) {
        yield records;
        signal.throwIfAborted();
      }
    } catch (error) {
      if (stop?.aborted !== true) throw error;
    } finally {
      for (const unlink of unlinks) unlink?.();
      ending.abort();
      fetcher.close();
    }
  }
}

async function* readForever(fetcher: Fetcher, signal: AbortSignal): AsyncGenerator<RawRecords> {
  for (;;) yield* (await fetcher.next(signal)).records();
}

function checkPlaces({ topic, partition, offset, until }: ConsumeOptions): void {
  checkTopics(topic);
  if (until !== undefined && until !== "end") throw wrongArgument("until", until, '"end"');
  if (partition !== undefined && ![partition].flat().every(isCount)) {
    throw wrongArgument("partition", partition, "a number >= 0, or an array of them");
  }
  if (offset !== undefined) checkStart(offset);
}

function isCount(one: unknown): boolean {
  return Number.isSafeInteger(one) && (one as number) >= 0;
}

/** Throws Fault "configuration" for an invalid start offset. */
export function checkStart(offset: StartOffset): void {
  const isTime = offset instanceof Date && !Number.isNaN(offset.getTime());
  if (offset === "earliest" || offset === "latest" || isTime || isCount(offset)) return;
  throw wrongArgument("offset", offset, 'a number >= 0, "earliest", "latest" or a Date');
}
