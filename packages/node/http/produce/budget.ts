// Keeps the produce requests in progress within their part of the node's memory plan.

import { ProduceError } from "./errors.ts";

/** A body is held as bytes, as parsed values, as records and as batches. */
export const COPIES = 4;
/** It holds a record of the default `max.message.bytes` in base64. */
const BODY_BYTES_MAX = 2 * 1024 * 1024;
/** A client with several requests may hold this share, so that it cannot starve the others. */
const CLIENT_SHARE = 1 / 2;

/** The memory of one request. Disposing returns it. */
export interface RequestMemory extends Disposable {
  /** Throws ProduceError: status 503 if others hold the memory, and 413 if it can never fit. */
  grow(bytes: number): void;
  shrink(bytes: number): void;
}

export class ProduceBudget {
  readonly bodyBytesMax: number;
  readonly #bytesMax: number;
  readonly #byClient = new Map<string, number>();
  #heldBytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
    // One copy's worth is left for the overhead of records.
    this.bodyBytesMax = Math.min(BODY_BYTES_MAX, Math.floor(bytesMax / (COPIES + 1)));
  }

  reserve(client: string): RequestMemory {
    let own = 0;
    const add = (bytes: number): void => {
      own += bytes;
      this.#heldBytes += bytes;
      const total = (this.#byClient.get(client) ?? 0) + bytes;
      if (total > 0) this.#byClient.set(client, total);
      else this.#byClient.delete(client);
    };
    return {
      grow: (bytes) => {
        this.#check(client, own, bytes);
        add(bytes);
      },
      shrink: (bytes) => add(-bytes),
      [Symbol.dispose]: () => add(-own),
    };
  }

  #check(client: string, own: number, bytes: number): void {
    const bytesMax = this.#bytesMax;
    if (own + bytes > bytesMax) {
      const what = `The records need more than this node's ${bytesMax} bytes for HTTP requests`;
      throw new ProduceError("TOO_LARGE", `${what}: send fewer at once`);
    }
    const ofClient = this.#byClient.get(client) ?? 0;
    const exceedsShare = ofClient > own && ofClient + bytes > bytesMax * CLIENT_SHARE;
    if (exceedsShare || this.#heldBytes + bytes > bytesMax) {
      const what = "Too many records are waiting for the brokers or for a quota";
      throw new ProduceError("UNAVAILABLE", `${what}, so nothing was written; retry`);
    }
  }
}
