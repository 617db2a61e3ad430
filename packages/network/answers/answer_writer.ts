// Writes the answers of a connection to its socket, and stops while the client does not read them.
// `connection.ts` calls it when answers are ready.

import type { Clock, Socket } from "@odradek/base";
import { Slab, Writer } from "@odradek/protocol/wire/writer";
import type { TimeSlices } from "../bounds/time_slices.ts";
import { type Dispatch, type RequestOutcome, writeFrame } from "../dispatch.ts";
import type { Logger } from "../logging.ts";
import type { HeldBytes } from "../memory/held_bytes.ts";
import { Stall } from "../memory/unread_responses.ts";
import { AnswerQueue, type Encode, LARGE_BYTES } from "./answer_queue.ts";
import { writeRequestLine } from "./request_line.ts";
import type { Slot } from "./slot.ts";

export interface AnswerWriterOptions {
  readonly socket: Socket;
  readonly dispatch: Dispatch;
  /** Bytes that the client may leave unread before the next answer waits. */
  readonly unreadBytesMax: number;
  readonly held: HeldBytes;
  readonly turns: TimeSlices;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class AnswerWriter {
  /** The requests that have begun. */
  readonly queue: AnswerQueue;
  /** The connection's totals, for `counters/client_usage.ts`. */
  requests = 0;
  bytesIn = 0;
  bytesOut = 0;
  throttledMs = 0;
  clientId: string | null = null;
  readonly #socket: Socket;
  readonly #dispatch: Dispatch;
  readonly #unreadBytesMax: number;
  readonly #held: HeldBytes;
  readonly #turns: TimeSlices;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #stall = new Stall();
  #isBacklogged = false;
  /** When the last response was encoded, in monotonic ms. */
  #encodedMs = 0;

  constructor(options: AnswerWriterOptions) {
    this.queue = new AnswerQueue(options.unreadBytesMax);
    this.#socket = options.socket;
    this.#dispatch = options.dispatch;
    this.#unreadBytesMax = options.unreadBytesMax;
    this.#held = options.held;
    this.#turns = options.turns;
    this.#clock = options.clock;
    this.#logger = options.logger;
  }

  /** Whether the client has left too much unread. Nothing is written until it has caught up. */
  get isBacklogged(): boolean {
    return this.#isBacklogged;
  }

  /** Since when the client has read nothing of its answers, in monotonic ms. */
  stalledSinceMs(nowMs: number): number {
    const socket = this.#socket;
    return this.#stall.sinceMs(nowMs, socket.awaitsTurn === true ? 0 : socket.pendingBytes);
  }

  /** Called when the client has read everything that was written. */
  drained(): void {
    this.#isBacklogged = false;
  }

  /**
   * Writes the answers that are ready, or the first ones of many. Returns the time in monotonic ms,
   * or 0 if there was nothing to send.
   */
  write(): number {
    const { writer, leases } = this.queue.take(slab, this.#encode);
    const { length } = writer;
    if (length === 0) {
      for (const lease of leases) lease.release();
      return 0;
    }
    const nowMs = this.#encodedMs;
    const isTaken = this.#socket.write(writer.finish(), leases);
    if (this.#socket.holdsParts === false) writer.discard();
    if (length >= LARGE_BYTES) this.#turns.count(this.#clock.monotonic());
    const { pendingBytes } = this.#socket;
    if (pendingBytes > 0) this.#held.unread.wrote(length, leases);
    this.#isBacklogged = !isTaken && pendingBytes > this.#unreadBytesMax;
    if (this.#isBacklogged) this.#held.tellUnread();
    return nowMs;
  }

  readonly #encode: Encode = (writer, slot, outcome) => {
    const start = writer.length;
    try {
      if (outcome.answer !== undefined) writeFrame(writer, slot.opened, outcome);
      const bytes = writer.length - start;
      const nowMs = this.#clock.monotonic();
      this.#encodedMs = nowMs;
      this.#dispatch.counters.requests.answered(slot, bytes, nowMs);
      this.requests++;
      this.bytesIn += slot.frameBytes;
      this.bytesOut += bytes;
      this.clientId ??= slot.clientId;
      const { requests } = this.#logger;
      if (requests?.isOn === true) writeRequestLine(requests, slot, { bytes, nowMs });
      return true;
    } catch (error) {
      const { name } = slot.opened.endpoint.api;
      this.#dispatch.counters.metBug();
      this.#logger.error({ err: error }, `Bug in ${name}: its response cannot be encoded`);
      this.#socket.destroy();
      return false;
    }
  };
}

/** Encodes the response to find out, so it is not for the hot path. */
export function isLargeResponse({ opened }: Slot, outcome: RequestOutcome): boolean {
  const writer = new Writer();
  try {
    if (outcome.answer !== undefined) writeFrame(writer, opened, outcome);
  } catch {
    // The write fails in the same way, and reports it.
  }
  return writer.length > LARGE_BYTES;
}

/** Memory for small answers. One is enough, since a write ends before the next one begins. */
const slab = new Slab();
