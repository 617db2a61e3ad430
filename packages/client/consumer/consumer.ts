// The consumer without a group: the caller chooses partitions and offsets. Nothing is committed.

import type { Connections } from "../cluster/connections.ts";
import { type AnyTopic, topicsByName } from "../serdes/topic.ts";
import { TracedLoop } from "../telemetry/traced_loop.ts";
import { checkTopics, type Choices, withDefaults, wrongArgument } from "../settings.ts";
import { Fetcher } from "./fetcher.ts";
import type { FetcherOptions } from "./fetch_request.ts";
import { Following } from "./following.ts";
import type { ConsumerRecord, StartOffset } from "./record.ts";
import type { RawRecords } from "./records/raw_records.ts";
import { type BatchOf, batchOf } from "./records/record_batch.ts";
import { SubscribedTopics, type TopicSelection } from "./subscribed_topics.ts";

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
  /** Ends the iteration, without an error. */
  readonly signal?: AbortSignal | undefined;
}

export interface ReadOptions extends Omit<ConsumeOptions, "topic" | "offset"> {
  /** The start position in each partition. Default: "earliest". */
  readonly from?: StartOffset;
}

/** The default fetch settings of all consumers. */
export const FETCH_DEFAULTS: FetcherOptions = {
  maxWaitMs: 500,
  minBytes: 1,
  maxBytes: 52_428_800,
  partitionBytesMax: 1_048_576,
  isolationLevel: "read_uncommitted",
  reset: "earliest",
};

export const FETCH_CHOICES: Choices = {
  isolationLevel: ["read_uncommitted", "read_committed"],
  reset: ["earliest", "latest", "fail"],
};

/** Consumes partitions without a group. One consumer supports any number of concurrent loops. */
export class Consumer {
  readonly #cluster: Connections;
  readonly #defaults: FetcherOptions;

  constructor(cluster: Connections, defaults: Partial<FetcherOptions> = {}) {
    this.#cluster = cluster;
    this.#defaults = withDefaults(FETCH_DEFAULTS, defaults, FETCH_CHOICES);
  }

  /**
   * Consumes records, in order within each partition, until the signal aborts or the loop exits.
   * Throws BrokerRefused if a broker rejects the fetch, Fault "corrupt" for corrupt records, and
   * Fault "configuration" for invalid options. Network failures are retried.
   */
  async *consume(options: ConsumeOptions): AsyncGenerator<ConsumerRecord, void, undefined> {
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
  async *batches<T extends AnyTopic>(
    topics: T | readonly T[],
    { from = "earliest", ...options }: ReadOptions = {},
  ): AsyncGenerator<BatchOf<T>, void, undefined> {
    const byName = topicsByName(topics);
    const all = { ...options, topic: [...byName.keys()], offset: from };
    const traced = new TracedLoop({ cluster: this.#cluster, groupId: undefined });
    try {
      for await (const records of this.#fetched(all)) {
        if (records.isEmpty) continue;
        traced.beginBatch(records);
        yield batchOf(records, byName);
        traced.end();
      }
    } finally {
      traced.end();
    }
  }

  async *#fetched(options: ConsumeOptions): AsyncGenerator<RawRecords, void, undefined> {
    const { topic, partition, offset = "latest", signal: until, ...settings } = options;
    checkPlaces(options);
    const all = withDefaults(this.#defaults, settings, FETCH_CHOICES);
    const fetcher = new Fetcher(this.#cluster, all);
    const topics = new SubscribedTopics(this.#cluster, topic);
    const ending = new AbortController();
    const signal = AbortSignal.any([ending.signal, ...(until === undefined ? [] : [until])]);
    try {
      if (partition === undefined) {
        const following = new Following(this.#cluster, fetcher, topics);
        await following.begin(offset, signal);
        following.goOn(signal).catch((error: unknown) => ending.abort(error));
      } else {
        for (const name of await topics.names(signal)) {
          for (const i of [partition].flat()) fetcher.assign({ topic: name, partition: i }, offset);
        }
      }
      for (;;) {
        for await (const records of (await fetcher.next(signal)).records()) {
          yield records;
          signal.throwIfAborted();
        }
      }
    } catch (error) {
      if (until?.aborted !== true) throw error;
    } finally {
      ending.abort();
      fetcher.close();
    }
  }
}

function checkPlaces({ topic, partition, offset }: ConsumeOptions): void {
  checkTopics(topic);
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
