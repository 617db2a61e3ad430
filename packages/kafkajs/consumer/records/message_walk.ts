// Makes messages of fetched records, each when it is asked for. A consumer spends most of its time
// here, so nothing is made that a message does not have.

import type { RawRecords, UnpackedBatch } from "@odradek/client/internal";
import { RecordCursor } from "@odradek/protocol/records/record";
import { asBuffer } from "@odradek/protocol/records/libraries";
import type { IHeaders } from "../../types/producer.ts";
import type { RecordBatchEntry } from "../../types/messages.ts";
import { BatchContext } from "./batch_context.ts";

/** A message with all that kafkajs gives it. Not all of it is in its types. */
export interface FetchedMessage extends RecordBatchEntry {
  magicByte: number;
  isControlRecord: boolean;
  batchContext: BatchContext;
}

const NOTHING = new RecordCursor(new Uint8Array(0));

export class MessageWalk {
  readonly #batches: readonly UnpackedBatch[];
  readonly #firstOffset: number;
  #entered = 0;
  #cursor = NOTHING;
  /** Messages of the present batch that are still to come. */
  #left = 0;
  #context: BatchContext = undefined as unknown as BatchContext;
  #magic = 0;
  #baseOffset = 0;
  #baseTimestamp = 0;
  /** The time that the broker has set for the whole batch; undefined: each message has its own. */
  #appendTime: number | undefined;
  /** The last timestamp. Those of a batch are mostly the same, and texts of them are dear. */
  #timestamp = 0;
  #timestampText = "0";
  /** The offset of the last message. */
  offset = -1;

  constructor({ batches, firstOffset }: RawRecords) {
    this.#batches = batches;
    this.#firstOffset = firstOffset;
  }

  /** Undefined: there are no more. Throws Malformed if there are fewer than the batch says. */
  next(): FetchedMessage | undefined {
    while (this.#left > 0 || this.#enter()) {
      const cursor = this.#cursor;
      cursor.next();
      this.#left--;
      const offset = this.#baseOffset + cursor.offsetDelta;
      if (offset < this.#firstOffset) continue;
      this.offset = offset;
      const timestamp = this.#appendTime ?? this.#baseTimestamp + cursor.timestampDelta;
      if (timestamp !== this.#timestamp) {
        this.#timestamp = timestamp;
        this.#timestampText = `${timestamp}`;
      }
      return {
        magicByte: this.#magic,
        attributes: 0,
        timestamp: this.#timestampText,
        offset: `${offset}`,
        key: cursor.key as Buffer | null,
        value: cursor.value as Buffer | null,
        headers: headersOf(cursor),
        isControlRecord: false,
        batchContext: this.#context,
      };
    }
    return undefined;
  }

  /** Goes on to the next batch that has records. False: there is none. */
  #enter(): boolean {
    while (this.#left === 0) {
      const next = this.#batches[this.#entered++];
      if (next === undefined) return false;
      const { batch, records, count } = next;
      // Views of a Buffer are Buffers.
      this.#cursor = new RecordCursor(asBuffer(records));
      this.#left = count;
      this.#context = new BatchContext(batch);
      this.#magic = batch.magic;
      this.#baseOffset = batch.baseOffset;
      this.#baseTimestamp = batch.baseTimestamp;
      this.#appendTime = batch.timestampType === "LogAppendTime" ? batch.maxTimestamp : undefined;
    }
    return true;
  }
}

function headersOf(cursor: RecordCursor): IHeaders {
  const headers: IHeaders = {};
  for (const { key, value } of cursor.headers()) {
    const before = Object.hasOwn(headers, key) ? headers[key] : undefined;
    const both = before === undefined ? value : [before, value].flat();
    if (key !== "__proto__") headers[key] = both as Buffer;
    // An assignment would change what the object inherits.
    else Object.defineProperty(headers, key, { ...PLAIN, value: both });
  }
  return headers;
}

const PLAIN = { configurable: true, enumerable: true, writable: true };
