// What the attempts to upload one object have achieved. A retry continues under the same key, so a
// failing upload never leaves more than the object and one set of its parts in the bucket.

import { hasKind, StorageError } from "../failure.ts";
import { getBytes, type MultipartUpload, type Objects } from "../objects/objects.ts";

/** After so many failures without a new part, the store may have discarded the multipart upload. */
const STALLED_FAILURES_MAX = 5;

export class UploadProgress {
  multipart: MultipartUpload | undefined;
  readonly sentParts = new Set<number>();
  /** Set when the request that creates the object is sent. It may take effect despite an error. */
  completedBytes: number | undefined;
  isStored = false;
  hasFailed = false;
  readonly #blockCrcs: number[] = [];
  #stall = { parts: 0, failures: 0 };

  /** Returns whether no earlier attempt has read this block. Throws if its bytes have changed. */
  noteBlock(index: number, crc: number): boolean {
    const earlier = this.#blockCrcs[index];
    this.#blockCrcs[index] = crc;
    if (earlier === undefined || earlier === crc) return earlier === undefined;
    throw new StorageError("source unreadable", "The segment has changed during its upload");
  }

  /** Finds out whether a request that has failed has created the object nevertheless. */
  async resume(objects: Objects, key: string): Promise<void> {
    if (this.isStored || !this.completedBytes) return;
    try {
      await getBytes(objects, key, { position: this.completedBytes - 1, length: 1 });
      this.isStored = true;
    } catch (error) {
      if (!hasKind(error, "missing", "corrupt")) throw error;
    }
  }

  /** The parts are given up only if the store has removed them. */
  async noteFailure(objects: Objects, key: string): Promise<void> {
    this.hasFailed = true;
    if (this.multipart === undefined || this.isStored) return;
    const parts = this.sentParts.size;
    this.#stall = { parts, failures: parts === this.#stall.parts ? this.#stall.failures + 1 : 1 };
    if (this.#stall.failures < STALLED_FAILURES_MAX) return;
    try {
      await objects.abortUploads(key);
    } catch (error) {
      if (hasKind(error, "unavailable")) return;
      throw error;
    }
    this.multipart = undefined;
    this.sentParts.clear();
    this.#stall = { parts: 0, failures: 0 };
  }
}
