// Tells of the records of a stream, and hands their trace on. Those that come until one of them is
// written are told of together: a slow stream has an event for each record, a fast one an event for
// about as many as travel together.

import type { StreamIntake } from "../producer/sending/record_stream.ts";
import type { SendCall, WrittenBatch } from "../producer/sending/send_call.ts";
import { isHeard, SENDS, traced } from "./channels.ts";
import type { SendEvent } from "./send_event.ts";
import { type TraceHeaders, withMissing } from "./trace_headers.ts";

export interface TracedStreamOptions {
  readonly intake: StreamIntake;
  /** The trace context in which the stream was created; undefined if it is not propagated. */
  readonly headers: Readonly<TraceHeaders> | undefined;
  readonly eventOf: (headers: TraceHeaders) => SendEvent;
}

export class TracedStream implements StreamIntake {
  readonly #options: TracedStreamOptions;
  #share: StreamShare | undefined;

  constructor(options: TracedStreamOptions) {
    this.#options = options;
  }

  take(call: SendCall): void {
    const { intake, headers, eventOf } = this.#options;
    if (!isHeard(SENDS)) {
      if (headers !== undefined) addHeaders(call, headers);
      return intake.take(call);
    }
    if (this.#share?.isOpen !== true) this.#share = new StreamShare(call, eventOf({ ...headers }));
    const share = this.#share;
    share.count++;
    addHeaders(call, share.event.headers);
    intake.take(share);
  }
}

/** Records keep those that they bring: they may come from elsewhere, with a trace of their own. */
function addHeaders({ record }: SendCall, headers: Readonly<TraceHeaders>): void {
  if (record !== undefined) record.headers = withMissing(record.headers, headers);
}

/** Records of a stream that are told of together. What it hears of them, the stream hears, too. */
class StreamShare implements SendCall {
  readonly event: SendEvent;
  /** Whether more records may come. */
  isOpen = true;
  count = 0;
  readonly #stream: SendCall;
  #endedCount = 0;
  #end!: () => void;
  #fail!: (error: unknown) => void;

  constructor(stream: SendCall, event: SendEvent) {
    this.#stream = stream;
    this.event = event;
    const ended = new Promise<void>((resolve, reject) => {
      this.#end = resolve;
      this.#fail = reject;
    });
    // The stream itself fails as well.
    traced(SENDS, event, () => ended).catch(() => undefined);
  }

  get record(): SendCall["record"] {
    return this.#stream.record;
  }

  get pending(): SendCall["pending"] {
    return this.#stream.pending;
  }

  get waitingBytes(): number {
    return this.#stream.waitingBytes;
  }

  advance(): void {
    this.#stream.advance();
  }

  entered(): void {
    this.#stream.entered?.();
  }

  written(batch: WrittenBatch, at: number, count: number): void {
    this.#stream.written(batch, at, count);
    this.isOpen = false;
    this.#endedCount += count;
    if (this.#endedCount < this.count) return;
    this.event.attributes["messaging.batch.message_count"] = this.count;
    this.#end();
  }

  failed(index: number, error: unknown): void {
    this.#stream.failed(index, error);
    this.#failedBy(error);
  }

  giveUp(error: unknown): void {
    this.#stream.giveUp(error);
    this.#failedBy(error);
  }

  /** With the first record that cannot be written the stream ends. */
  #failedBy(error: unknown): void {
    this.isOpen = false;
    this.event.attributes["messaging.batch.message_count"] = this.count;
    this.#fail(error);
  }
}
