// Counts the bytes of records that programs have handed over: those in batches, which have a limit
// at which the others wait, and those that wait.

import { Fault } from "@odradek/base";
import type { SharedLimit } from "./shared_limit.ts";

export interface SendBufferOptions {
  /** Bytes in batches at which other records wait. */
  readonly bytesMax: number;
  /** Bytes that may wait. */
  readonly waitingBytesMax: number;
  /** Bytes that may wait in all producers. Default: there is no such limit. */
  readonly waitingBytes?: SharedLimit | undefined;
  /**
   * Calls with records in batches at which others wait, since a call may take more memory than its
   * record. Default: any number.
   */
  readonly calls?: SharedLimit;
}

export class SendBuffer {
  readonly #options: SendBufferOptions;
  #bytes = 0;
  #calls = 0;
  #waitingBytes = 0;
  /** One for all that are refused at a time: errors take more memory than records. */
  #refusal: Fault | undefined;
  #waiters: (() => void)[] = [];

  constructor(options: SendBufferOptions) {
    this.#options = options;
  }

  get hasRoom(): boolean {
    const { bytesMax, calls } = this.#options;
    return this.#bytes < bytesMax && calls?.allows(this.#calls, 1) !== false;
  }

  /** Whether records wait for room. */
  get isAwaited(): boolean {
    return this.#waiters.length > 0;
  }

  /** Counts bytes and calls that are in a batch now. */
  take(bytes: number, calls: number): void {
    this.#bytes += bytes;
    this.#calls += calls;
    if (calls > 0) this.#options.calls?.count(calls);
  }

  /** Counts them no longer. */
  free(bytes: number, calls: number): void {
    this.#bytes -= bytes;
    this.#calls -= calls;
    this.#options.calls?.count(-calls);
    if (this.#waiters.length === 0 || !this.hasRoom) return;
    const waiters = this.#waiters;
    this.#waiters = [];
    for (const wake of waiters) wake();
  }

  /** Resolves when there may be room again. */
  freed(): Promise<void> {
    return new Promise((resolve) => this.#waiters.push(resolve));
  }

  /**
   * Counts bytes that wait. Throws Fault "process" if they are too many. One call alone may bring
   * any number, since its program has the memory for them.
   */
  hold(bytes: number): void {
    const { waitingBytesMax, waitingBytes: shared } = this.#options;
    const own = this.#waitingBytes;
    const hasRoom = own + bytes <= waitingBytesMax && shared?.allows(own, bytes) !== false;
    if (own > 0 && !hasRoom) throw (this.#refusal ??= tooMany(shared?.taken ?? own));
    this.#waitingBytes += bytes;
    shared?.count(bytes);
  }

  /** Counts them no longer. */
  release(bytes: number): void {
    this.#waitingBytes -= bytes;
    this.#options.waitingBytes?.count(-bytes);
    this.#refusal = undefined;
  }
}

function tooMany(waitingBytes: number): Fault {
  const waiting = `about ${Math.round(waitingBytes / 1e6)} MB are already waiting`;
  const remedy = "Await the promises of earlier calls, or raise waitingBytesMax";
  return new Fault("process", `The producer queue is full: ${waiting}. ${remedy}`);
}

/** What a call of `send` takes until it is answered: promises, and the objects behind them. */
export const WAITING_CALL_BYTES = 900;
/** What a record takes beside its contents. */
const RECORD_BYTES = 100;

/** About what a record takes in memory. */
export function memoryOf(record: { readonly key?: unknown; readonly value?: unknown }): number {
  return RECORD_BYTES + lengthOf(record.key) + lengthOf(record.value);
}

/** The length of the content; probably an underestimate for an object. */
function lengthOf(content: unknown): number {
  const { length } = (content ?? "") as { readonly length?: unknown };
  return typeof length === "number" ? length : 0;
}
