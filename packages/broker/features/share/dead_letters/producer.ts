// Writes dead letters: one batch at a time per share partition, with retries until it is committed.

import { type Clock, Fault, onAbort, type PartitionRef, reason, sleep } from "@odradek/base";
import { exponentialBackoff } from "@odradek/base/async/backoff";
import type { RareLines } from "@odradek/network";
import { queueOfTopic } from "@odradek/protocol/queues/names";
import { Refusal } from "@odradek/protocol/refusal";
import { type DeadLetterConfig, shareGroupConfig } from "../../../groups/share/config.ts";
import type { ReadableLog } from "../../../replica/reading/log_reader.ts";
import type { ShareStateCounts } from "../counts.ts";
import type { DeadLetterQueue, DeadLetterRange } from "../dead_letters.ts";
import { shareKeyOf } from "../key.ts";
import type { SharePartitionRef } from "../../../coordinators/share_state.ts";
import { LetterBacklog } from "./backlog.ts";
import {
  type DestinationServices,
  destinationOf,
  problemOfDestination,
  produceTo,
} from "./destination.ts";
import { letterBatch } from "./records.ts";
import { readSources, type SourceOptions, type SourceRecord } from "./sources.ts";

export interface DeadLetterProducerOptions extends DestinationServices {
  /** The log of a partition that this reactor owns. */
  readonly logOf: (partition: PartitionRef) => ReadableLog | undefined;
  readonly counts: ShareStateCounts;
  readonly clock: Clock;
  readonly log: RareLines;
  /** Aborts when the broker shuts down. */
  readonly signal: AbortSignal;
}

interface Source {
  readonly ref: SharePartitionRef;
  /** The name of the source topic. */
  readonly topic: string;
  readonly backlog: LetterBacklog;
}

/** Building a batch of this many takes a few milliseconds. */
const LETTERS_MAX = 500;
const BACKOFF_MS = 100;
const BACKOFF_MS_MAX = 5000;

export class DeadLetterProducer implements DeadLetterQueue {
  readonly #options: DeadLetterProducerOptions;
  /** By the caller's signal and `shareKeyOf`. A backlog is listed while it is being drained. */
  readonly #backlogs = new WeakMap<AbortSignal, Map<string, LetterBacklog>>();

  constructor(options: DeadLetterProducerOptions) {
    this.#options = options;
  }

  write(range: DeadLetterRange, signal: AbortSignal): Promise<boolean> {
    if (signal.aborted || this.#options.signal.aborted) return Promise.resolve(false);
    if (range.lastOffset < range.firstOffset) return Promise.resolve(true);
    const backlogs = this.#backlogs.getOrInsertComputed(signal, () => new Map());
    const key = shareKeyOf(range);
    const known = backlogs.get(key);
    // An empty backlog is no longer drained.
    if (known !== undefined && known.size > 0) return known.add(range);
    const backlog = new LetterBacklog(this.#options.counts);
    backlogs.set(key, backlog);
    const written = backlog.add(range);
    const topic = this.#options.image().topics.get(range.topicId)?.name ?? range.topicId;
    void this.#drain({ ref: range, topic, backlog }, signal).then(() => {
      if (backlogs.get(key) === backlog) backlogs.delete(key);
    });
    return written;
  }

  checkTopic(groupId: string): void {
    const { config, image, log } = this.#options;
    const { deadLetters } = shareGroupConfig(config(), image(), groupId);
    if (deadLetters === undefined) return;
    const problem = problemOfDestination(this.#options, deadLetters);
    if (problem === undefined) return;
    const what = `Share group ${groupId} cannot use its dead-letter topic ${deadLetters.topic}`;
    log.warn(`unusable ${groupId}`, `${what}: ${problem}`);
  }

  async #drain(source: Source, callerSignal: AbortSignal): Promise<void> {
    const { clock, signal: shutdown } = this.#options;
    const { backlog } = source;
    // Not `AbortSignal.any`, whose results stay referenced by the long-lived signal.
    const dropping = new AbortController();
    const drop = (): void => {
      dropping.abort();
      backlog.clear(false);
    };
    const subscriptions = [callerSignal, shutdown].map((signal) => onAbort(signal, drop));
    // The other ranges of this turn join the first batch.
    await new Promise<void>((resolve) => clock.soon(resolve));
    for (let retries = 0; backlog.size > 0;) {
      if (await this.#attempt(source)) {
        retries = 0;
      } else {
        const backoffMs = exponentialBackoff(retries++, BACKOFF_MS, BACKOFF_MS_MAX);
        // Rejects only when the signal aborts.
        await sleep(clock, backoffMs, dropping.signal).catch(() => undefined);
      }
    }
    for (const unsubscribe of subscriptions) unsubscribe();
  }

  /** Reads the configuration anew, so that a corrected one takes effect. False: it has failed. */
  async #attempt(source: Source): Promise<boolean> {
    const { config, image, counts, log } = this.#options;
    const { ref, backlog } = source;
    const { deadLetters } = shareGroupConfig(config(), image(), ref.groupId);
    if (deadLetters === undefined) {
      const what = `Archiving ${backlog.size} records of ${nameOf(source)} without dead letters`;
      log.warn(`unset ${ref.groupId}`, `${what}: errors.deadletterqueue.topic.name is not set`);
      counts.deadLettersIncomplete += backlog.size;
      backlog.clear(true);
      return true;
    }
    try {
      await this.#writeBatch(source, deadLetters);
      return true;
    } catch (error) {
      // The share partition was dropped meanwhile.
      if (backlog.size === 0) return true;
      counts.deadLetterFailures++;
      const what = `Cannot write dead letters of ${nameOf(source)} to ${deadLetters.topic}`;
      const effect = `${backlog.size} records stay Archiving, and the write is retried`;
      const kind = error instanceof Refusal ? error.error : "other";
      log.warn(`${kind} ${ref.groupId}`, `${what}: ${reason(error)}. ${effect}`);
      return false;
    }
  }

  async #writeBatch(source: Source, config: DeadLetterConfig): Promise<void> {
    const { clock, counts, log } = this.#options;
    const { ref, topic, backlog } = source;
    const destination = await destinationOf(this.#options, config, ref.partition);
    const letters = backlog.peek(LETTERS_MAX);
    const offsets = letters.map(({ offset }) => offset);
    const options = { ...destination, copiesHeaders: queueOfTopic(topic) !== undefined };
    const sources = config.copiesRecord ? await this.#read(ref, offsets, options) : undefined;
    if (backlog.size === 0) return;
    const batch = await letterBatch(letters, { topic, sources, destination, clock });
    if (backlog.size === 0) return;
    await produceTo(this.#options, destination, batch.bytes);
    counts.deadLettersWritten += batch.count;
    counts.deadLettersIncomplete += batch.incomplete.length;
    for (const { offset, why } of batch.incomplete) {
      const what = `The dead letter for offset ${offset} of ${nameOf(source)} has no key and value`;
      const remedy = why === "too large" ? `; raise max.message.bytes of ${config.topic}` : "";
      log.warn(`${why} ${ref.groupId}`, `${what}: the record is ${why}${remedy}`);
    }
    backlog.commit(batch.count);
  }

  #read(
    ref: PartitionRef,
    offsets: readonly number[],
    options: SourceOptions,
  ): Promise<readonly SourceRecord[]> {
    const log = this.#options.logOf(ref);
    if (log === undefined) throw new Fault("disk", "the source partition is not open");
    return readSources(log, offsets, options);
  }
}

function nameOf({ ref, topic }: Source): string {
  return `${topic}-${ref.partition} in share group ${ref.groupId}`;
}
