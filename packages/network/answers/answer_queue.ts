// The requests of a connection that have started, in the order in which they must be answered.
// `answer_writer.ts` takes the finished answers from here, as many as should leave in one write.

import type { Lease } from "@odradek/base";
import { type Slab, Writer } from "@odradek/protocol/wire/writer";
import type { Endpoint } from "../endpoint.ts";
import type { RequestOutcome } from "../dispatch.ts";
import type { Slot } from "./slot.ts";

/** So many finished answers are written without waiting for more. */
const ANSWERS_MAX = 256;
/** Bounds the records of one write, which are sent from the log's memory. */
const RECORD_BYTES_MAX = 512 * 1024;
/** Reading or writing so much at once takes noticeable time. */
export const LARGE_BYTES = 64 * 1024;

/** One write. */
export interface Outgoing {
  readonly writer: Writer;
  readonly leases: readonly Lease[];
}

/** Writes one answer. Returns false if that fails, and then no other one can follow. */
export type Encode = (writer: Writer, slot: Slot, outcome: RequestOutcome) => boolean;

export class AnswerQueue {
  readonly #slots: Slot[] = [];
  /** Bounds the rest of one write. A single answer may be larger. */
  readonly #bytesMax: number;
  #recordBytes = 0;
  /** Answers of the size of the last ones that go into one write. */
  #perWrite = 32;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get length(): number {
    return this.#slots.length;
  }

  get newest(): Slot | undefined {
    return this.#slots.at(-1);
  }

  get isReady(): boolean {
    return this.#slots[0]?.outcome !== undefined;
  }

  /** What is answered takes long to write. */
  get isLarge(): boolean {
    return this.#recordBytes >= LARGE_BYTES;
  }

  /** A write is due: more of them would pile up, whether they are read or not. */
  get isFull(): boolean {
    return this.#recordBytes >= RECORD_BYTES_MAX || this.#slots.length >= this.#perWrite;
  }

  /**
   * Whether all unfinished requests are for an endpoint. It is enough to look at the last one: it
   * could only start because the others were for the same endpoint, or finished.
   */
  isAllOf(endpoint: Endpoint): boolean {
    const last = this.#slots.at(-1);
    return last === undefined || last.opened.endpoint === endpoint;
  }

  push(slot: Slot): void {
    this.#slots.push(slot);
  }

  /** Removes the last request, which could not start. */
  pop(): void {
    this.#slots.pop();
  }

  settle(slot: Slot, outcome: RequestOutcome): void {
    slot.outcome = outcome;
    this.#recordBytes += slot.leasedBytes;
  }

  /** Takes the finished answers up to the first that is missing, as many as fit into one write. */
  take(slab: Slab, encode: Encode): Outgoing {
    const writer = new Writer(slab);
    let leases: Lease[] | undefined;
    let recordBytes = 0;
    let count = 0;
    let slot = this.#slots[0];
    while (slot?.outcome !== undefined) {
      this.#slots.shift();
      count++;
      recordBytes += slot.leasedBytes;
      if (slot.leases !== undefined) leases = leases?.concat(slot.leases) ?? slot.leases;
      if (!encode(writer, slot, slot.outcome)) break;
      if (recordBytes >= RECORD_BYTES_MAX || writer.length - recordBytes >= this.#bytesMax) break;
      slot = this.#slots[0];
    }
    this.#recordBytes -= recordBytes;
    const ownBytes = Math.max(1, writer.length - recordBytes);
    const fitting = Math.floor(this.#bytesMax * count / ownBytes);
    this.#perWrite = Math.max(1, Math.min(ANSWERS_MAX, fitting));
    return { writer, leases: leases ?? NONE };
  }

  /** Drops all answers, because the connection has ended. */
  release(): void {
    for (const slot of this.#slots) slot.release();
    this.#slots.length = 0;
  }
}

const NONE: readonly Lease[] = [];
