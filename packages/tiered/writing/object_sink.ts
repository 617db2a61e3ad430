// Writes a stream of bytes as one object, through a fixed set of part buffers. An object that fits
// into one part takes a single request.

import { hasKind } from "../failure.ts";
import type { Objects } from "../objects/objects.ts";
import { UploadProgress } from "./upload_progress.ts";

export interface ObjectSinkOptions {
  readonly objects: Objects;
  readonly key: string;
  /** An empty object with this key exists during a multipart upload, so that sweeps find it. */
  readonly pendingKey: string;
  /** Buffers of one part each. Their number limits the requests in flight. */
  readonly buffers: readonly Uint8Array[];
  /** The result of earlier attempts with the same bytes and part size. */
  readonly progress?: UploadProgress;
}

export class ObjectSink {
  readonly #options: ObjectSinkOptions;
  /** The last request that was sent from each buffer. */
  readonly #requests: Promise<void>[] = [];
  readonly #progress: UploadProgress;
  #index = 0;
  #filledBytes = 0;

  constructor(options: ObjectSinkOptions) {
    this.#options = options;
    this.#progress = options.progress ?? new UploadProgress();
  }

  async write(bytes: Uint8Array): Promise<void> {
    for (let done = 0; done < bytes.length && !this.#progress.isStored;) {
      if (this.#filledBytes === this.#buffer.length) await this.#sendPart();
      const piece = bytes.subarray(done, done + this.#buffer.length - this.#filledBytes);
      this.#buffer.set(piece, this.#filledBytes);
      this.#filledBytes += piece.length;
      done += piece.length;
    }
  }

  async finish(): Promise<void> {
    const { objects, key, pendingKey } = this.#options;
    const progress = this.#progress;
    if (progress.isStored) return;
    const sizeBytes = this.#index * this.#buffer.length + this.#filledBytes;
    if (this.#index === 0) {
      progress.completedBytes = sizeBytes;
      await objects.put(key, this.#buffer.subarray(0, this.#filledBytes));
    } else {
      await this.#sendPart();
      await Promise.all(this.#requests);
      progress.completedBytes = sizeBytes;
      await progress.multipart?.complete();
    }
    progress.isStored = true;
    // A sweep deletes a marker that remains, and aborts what a failed request may have begun.
    if (this.#index === 0 || progress.hasFailed) return;
    await objects.delete(pendingKey).catch((error: unknown) => {
      if (!hasKind(error, "unavailable")) throw error;
    });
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
    const [progress, index] = [this.#progress, this.#index];
    if (progress.multipart === undefined) {
      await objects.put(pendingKey, new Uint8Array(0));
      progress.multipart = await objects.beginUpload(key);
    }
    const bytes = this.#buffer.subarray(0, this.#filledBytes);
    const part = { index, position: index * this.#buffer.length, bytes };
    const request = progress.sentParts.has(index)
      ? Promise.resolve()
      : progress.multipart.putPart(part).then(() => void progress.sentParts.add(index));
    // Its error is thrown when its buffer is needed again, or by `finish`.
    request.catch(() => undefined);
    this.#requests[this.#slot] = request;
    this.#index++;
    this.#filledBytes = 0;
    await this.#requests[this.#slot];
  }
}
