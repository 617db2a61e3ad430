// A stream into a topic. It takes records as long as the producer's buffer has room, and makes its
// source wait otherwise.

import type { Clock } from "@odradek/base";
import type { AnyTopic } from "../../serdes/topic.ts";
import { type AnyRecord, OutgoingRecord } from "./outgoing_record.ts";
import { memoryOf, type SendBuffer, WAITING_CALL_BYTES } from "./send_buffer.ts";
import type { SendCall } from "./send_call.ts";
import type { TopicIntake } from "./topic_intake.ts";

/** Where the records of a stream go. */
export type StreamIntake = Pick<TopicIntake, "take">;

export interface RecordStreamOptions {
  readonly topic: AnyTopic;
  readonly intake: StreamIntake;
  readonly buffer: SendBuffer;
  readonly clock: Clock;
}

/** Records that may wait in the stream itself, so that its source need not wait for each. */
const WAITING_COUNT = 64;

/** Ends with an error as soon as a record cannot be written. */
export function recordStream(options: RecordStreamOptions): WritableStream<AnyRecord> {
  const sink = new StreamSend(options);
  return new WritableStream<AnyRecord>(sink, {
    highWaterMark: WAITING_COUNT,
    // Called at each write. Only a writer that never waits finds the buffer's limit here.
    size: (record) => {
      sink.hold(record);
      return 1;
    },
  });
}

function waitingBytes(record: AnyRecord | undefined): number {
  return WAITING_CALL_BYTES + memoryOf(record ?? {});
}

class StreamSend implements SendCall {
  record: OutgoingRecord | undefined;
  pending: Promise<void> | undefined;
  readonly waitingBytes = 0;
  readonly #options: RecordStreamOptions;
  readonly #own = new OutgoingRecord();
  #controller: WritableStreamDefaultController | undefined;
  /** The size of the records buffered in the stream. */
  #heldBytes = 0;
  #count = 0;
  /** Records without an outcome. */
  #openCount = 0;
  #entered: (() => void) | undefined;
  #settled: (() => void) | undefined;

  constructor(options: RecordStreamOptions) {
    this.#options = options;
  }

  start(controller: WritableStreamDefaultController): void {
    this.#controller = controller;
  }

  /** Counts a record that waits. Throws as the buffer does, which ends the stream. */
  hold(source: AnyRecord): void {
    const bytes = waitingBytes(source);
    try {
      this.#options.buffer.hold(bytes);
    } catch (error) {
      this.abort();
      throw error;
    }
    this.#heldBytes += bytes;
  }

  /** Resolves when the record is in a batch. */
  write(source: AnyRecord): Promise<void> | undefined {
    const { topic, intake, clock } = this.#options;
    this.#release(waitingBytes(source));
    const record = this.#own;
    record.index = this.#count++;
    const fail = (error: unknown): never => {
      this.abort();
      throw error;
    };
    try {
      const pending = record.take(source, topic, clock.now());
      return pending === undefined
        ? this.#enter(record, intake)
        : pending.then(() => this.#enter(record, intake), fail);
    } catch (error) {
      return fail(error);
    }
  }

  /** What waits in the stream is dropped when it ends early. */
  abort(): void {
    this.#release(this.#heldBytes);
  }

  #release(bytes: number): void {
    this.#heldBytes -= bytes;
    this.#options.buffer.release(bytes);
  }

  /** Resolves when all records are written. */
  close(): Promise<void> | undefined {
    if (this.#openCount === 0) return undefined;
    return new Promise((resolve) => (this.#settled = resolve));
  }

  #enter(record: OutgoingRecord, intake: StreamIntake): Promise<void> | undefined {
    this.#openCount++;
    this.record = record;
    let isEntered = false;
    this.#entered = () => (isEntered = true);
    intake.take(this);
    if (isEntered) return undefined;
    return new Promise((resolve) => (this.#entered = resolve));
  }

  entered(): void {
    this.#entered?.();
  }

  advance(): void {
    this.record = undefined;
  }

  written(_batch: unknown, _at: number, count: number): void {
    this.#close(count);
  }

  failed(_index: number, error: unknown): void {
    this.#controller?.error(error);
    this.abort();
    this.#close(1);
  }

  giveUp(error: unknown): void {
    this.record = undefined;
    this.failed(0, error);
  }

  #close(count: number): void {
    this.#openCount -= count;
    if (this.#openCount === 0) this.#settled?.();
  }
}
