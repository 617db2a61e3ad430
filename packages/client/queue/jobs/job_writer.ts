// Writes jobs to a queue's own topics. A share group's acknowledgements cannot be part of a
// transaction, so a crash between a write and the acknowledgement duplicates the job.

import { reason, sleep } from "@odradek/base";
import { rungOf } from "@odradek/protocol/queues/names";
import { backoffMs } from "../../cluster/backoff.ts";
import type { Connections } from "../../cluster/connections.ts";
import type { ConsumerRecord } from "../../consumer/record.ts";
import { placeText, type RecordEvents } from "../../consumer/records/record_events.ts";
import { isRetriable, writeDeadLetter } from "../../groups/running/dead_letter_retries.ts";
import {
  type DeadLetter,
  isTooLarge,
  sendLetter,
  withoutValue,
} from "../../groups/running/dead_letters.ts";
import { Producer } from "../../producer/producer.ts";
import type { Delivery, HeaderContent, ProducerRecord } from "../../producer/record.ts";
import { RecordError } from "../../record_error.ts";
import { headerTexts } from "../../telemetry/trace_headers.ts";
import { headersOf, type StoredJob } from "./job.ts";
import type { QueueSetup } from "./setup.ts";

export interface JobWriterOptions {
  readonly cluster: Connections;
  readonly events: RecordEvents;
  readonly groupId: string;
  readonly setup: QueueSetup;
}

export interface LetterOptions {
  readonly deadLetterTimeoutMs: number;
  /** Ends the wait for a write in progress. */
  readonly signal: AbortSignal;
  readonly isLastDelivery: boolean;
}

/** The scheduler keeps two batches of each rung in memory, unless the rung is behind. */
export const BATCH_BYTES = 32 * 1024;

export class JobWriter {
  readonly #options: JobWriterOptions;
  #producer: Producer | undefined;
  #isClosed = false;

  constructor(options: JobWriterOptions) {
    this.#options = options;
  }

  /** Puts a job on the ladder. Retries until `isCancelled`, and then throws RecordError. */
  delay(job: StoredJob, isCancelled: () => boolean): Promise<void> {
    const { delayed } = this.#options.setup.names;
    const headers = headersOf(job);
    return this.#write(job.record, isCancelled, (nowMs) =>
      copyOf(job.record, { topic: delayed, partition: rungOf(job.dueMs - nowMs), headers }, nowMs),
    );
  }

  /** Moves a job from its rung to a lower one, or to the due topic. Throws like `delay`. */
  advance(record: ConsumerRecord, dueMs: number, isCancelled: () => boolean): Promise<void> {
    const { delayed, due } = this.#options.setup.names;
    const { headers } = record;
    return this.#write(record, isCancelled, (nowMs) => {
      const [topic, partition] = dueMs <= nowMs ? [due, 0] : [delayed, rungOf(dueMs - nowMs)];
      return copyOf(record, { topic, partition, headers }, nowMs);
    });
  }

  /** Throws RecordError if the dead letter is not written in full. */
  async deadLetter(letter: DeadLetter, options: LetterOptions): Promise<void> {
    const { events, setup } = this.#options;
    const way = { ...this.#options, ...options, topic: setup.deadLetters };
    const write = async (one: DeadLetter): Promise<void> => {
      options.signal.throwIfAborted();
      await sendLetter(one, way, (record) => this.#send(record));
    };
    try {
      await writeDeadLetter(letter, { ...way, write });
    } catch (error) {
      // The group skips the record even though the run fails, so its offset must be kept.
      if (options.isLastDelivery && error instanceof Error && isTooLarge(error.cause)) {
        await writeDeadLetter(withoutValue(letter), { ...way, write });
      }
      throw error;
    }
    events.deadLettered(letter.record, way.topic, letter.failure.error);
  }

  /** Records that are still pending fail: their jobs are delivered or moved again. */
  async close(timeoutMs: number): Promise<void> {
    this.#isClosed = true;
    await this.#producer?.close({ timeoutMs });
  }

  async #write(
    source: ConsumerRecord,
    isCancelled: () => boolean,
    recordAt: (nowMs: number) => ProducerRecord,
  ): Promise<void> {
    const { cluster, events } = this.#options;
    const { clock, propagator, random, settings } = cluster;
    for (let failures = 1; ; failures++) {
      const record = recordAt(clock.now());
      const send = (): Promise<Delivery> => this.#send(record);
      try {
        // The job stays in the trace of its producer.
        await (propagator?.within?.(headerTexts(source.headers), send) ?? send());
        return;
      } catch (error) {
        const what = `Cannot write to topic "${record.topic}" the job of`;
        const hasEnded = this.#isClosed || isCancelled();
        if (hasEnded || !isRetriable(error)) throw new RecordError(what, source, error);
        events.warn("ODRADEK_STUCK", `${what} ${placeText(source)}, retrying: ${reason(error)}`);
        await sleep(clock, backoffMs(failures, settings.retryBackoff, random));
        if (this.#isClosed || isCancelled()) throw new RecordError(what, source, error);
      }
    }
  }

  #send(record: ProducerRecord): Promise<Delivery> {
    this.#producer ??= new Producer(this.#options.cluster, { batchBytesMax: BATCH_BYTES });
    return this.#producer.send(record);
  }
}

interface Destination {
  readonly topic: string;
  readonly partition: number;
  readonly headers: readonly HeaderContent[];
}

/** The timestamp is when the job entered its rung, from which the scheduler counts. */
function copyOf({ key, value }: ConsumerRecord, to: Destination, nowMs: number): ProducerRecord {
  return { ...to, key, value, timestamp: nowMs };
}
