// Follows the frames in one direction of a connection, which arrive in pieces of any size: each
// begins with its length in four bytes.

const LENGTH_BYTES = 4;

export class FrameWalk {
  /** Bytes that the present frame lacks, without those of its length. */
  #left = 0;
  #length = 0;
  #lengthBytes = 0;

  /**
   * Takes the next bytes of the stream. Returns how many of them can be passed on so that the
   * stream ends within a frame; undefined: no number does.
   */
  within(bytes: Uint8Array): number | undefined {
    let begin = 0;
    for (let at = 0; at < bytes.length;) {
      if (this.#left > 0) {
        const step = Math.min(this.#left, bytes.length - at);
        this.#left -= step;
        at += step;
        continue;
      }
      if (this.#lengthBytes === 0) begin = at;
      this.#length = this.#length * 256 + (bytes[at++] as number);
      if (++this.#lengthBytes < LENGTH_BYTES) continue;
      this.#left = this.#length;
      this.#length = 0;
      this.#lengthBytes = 0;
    }
    const some = Math.ceil((bytes.length - begin) / 2);
    return begin + some < bytes.length ? begin + some : undefined;
  }
}
