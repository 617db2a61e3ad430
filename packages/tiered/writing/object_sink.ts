// Writes a stream of bytes as one object, through a fixed set of part buffers. An object that fits
// into one part takes a single request.

import type { MultipartUpload, Objects } from "../objects/objects.ts";

export interface ObjectSinkOptions {
  readonly objects: Objects;
  readonly key: string;
  /** An empty object with this key exists during a multipart upload, so that sweeps find it. */
  readonly pendingKey: string;
  /** Buffers of one part each. Their number limits the requests in flight. */
  readonly buffers: readonly Uint8Array[];
}

export class ObjectSink {
  readonly #options: ObjectSinkOptions;
  /** The last request that was sent from each buffer. */
  readonly #requests: Promise<void>[] = [];
  #upload: MultipartUpload | undefined;
  #index = 0;
  #filledBytes = 0;

  constructor(options: ObjectSinkOptions) {
    this.#options = options;
  }

  async write(bytes: Uint8Array): Promise<void> {
    for (let done = 0; done < bytes.length; ) {
      if (this.#filledBytes === this.#buffer.length) await this.#sendPart();
      const piece = bytes.subarray(done, done + this.#buffer.length - this.#filledBytes);
      this.#buffer.set(piece, this.#filledBytes);
      this.#filledBytes += piece.length;
      done += piece.length;
    }
  }

  async finish(): Promise<void> {
    const { objects, key, pendingKey } = this.#options;
    if (this.#upload === undefined) {
      return await objects.put(key, this.#buffer.subarray(0, this.#filledBytes));
    }
    await this.#sendPart();
    await Promise.all(this.#requests);
    await this.#upload.complete();
    await objects.delete(pendingKey);
  }

  /** Resolves when no request uses the buffers. */
  async settled(): Promise<void> {
    await Promise.allSettled(this.#requests);
  }

  get #slot(): number {
    return this.#index % this.#options.buffers.length;
  }

  get #buffer(): Uint8Array {
    return this.#options.buffers[this.#slot] as Uint8Array;
  }

  async #sendPart(): Promise<void> {
    const { objects, key, pendingKey } = this.#options;
    if (this.#upload === undefined) {
      await objects.put(pendingKey, new Uint8Array(0));
      this.#upload = await objects.beginUpload(key);
    }
    const request = this.#upload.putPart({
      index: this.#index,
      position: this.#index * this.#buffer.length,
      bytes: this.#buffer.subarray(0, this.#filledBytes),
    });
    // Its error is thrown when its buffer is needed again, or by `finish`.
    request.catch(() => undefined);
    this.#requests[this.#slot] = request;
    this.#index++;
    this.#filledBytes = 0;
    await this.#requests[this.#slot];
  }
}
