// The LZ4 frames that both Kafka's Java consumer and liblz4 read: exactly one frame, with
// independent blocks and correct checksums. `../framing.ts` has the layout.

import { xxh32 } from "../../plain/xxh32.ts";
import { Malformed } from "../../wire/malformed.ts";
import { LZ4_BLOCK_BYTES, LZ4_MAGIC } from "../framing.ts";

const IS_INDEPENDENT = 0b10_0000;
const HAS_BLOCK_CHECKSUMS = 0b1_0000;
const HAS_CONTENT_SIZE = 0b1000;
const HAS_CONTENT_CHECKSUM = 0b100;
const KNOWN_FLAGS = IS_INDEPENDENT | HAS_BLOCK_CHECKSUMS | HAS_CONTENT_SIZE | HAS_CONTENT_CHECKSUM;
const VERSION_1 = 0b0100_0000;
const BLOCK_SIZE_BITS = 0b0111_0000;

/** A cursor over the blocks of a frame. The constructor and all methods throw Malformed. */
export class Lz4Frame {
  /** The limit of a block's size, both compressed and decompressed. */
  readonly blockBytesMax: number;
  blockStart = 0;
  blockEnd = 0;
  isBlockCompressed = false;
  readonly #view: DataView;
  readonly #start: number;
  readonly #end: number;
  readonly #flags: number;
  #at: number;

  constructor(view: DataView, start: number, end: number) {
    this.#view = view;
    this.#start = start;
    this.#end = end;
    this.#at = start;
    if (this.#int32() !== LZ4_MAGIC) throw invalid("the magic number is wrong");
    const flags = view.getUint8(this.#skip(1));
    const sizes = view.getUint8(this.#skip(1));
    this.#flags = flags;
    this.blockBytesMax = LZ4_BLOCK_BYTES[(sizes & BLOCK_SIZE_BITS) >> 4] as number;
    if ((flags & ~KNOWN_FLAGS) !== VERSION_1) throw invalid(`the flags ${flags} are not supported`);
    if ((flags & IS_INDEPENDENT) === 0) throw invalid("blocks must be independent, not linked");
    if ((sizes & ~BLOCK_SIZE_BITS) !== 0 || this.blockBytesMax === 0) {
      throw invalid(`the block descriptor ${sizes} is not supported`);
    }
    if ((flags & HAS_CONTENT_SIZE) !== 0) this.#skip(8);
    const checksum = (xxh32(view, start + 4, this.#at) >>> 8) & 0xff;
    if (view.getUint8(this.#skip(1)) !== checksum) throw invalid("the header checksum is wrong");
  }

  get hasContentChecksum(): boolean {
    return (this.#flags & HAS_CONTENT_CHECKSUM) !== 0;
  }

  /** Returns false at the end mark. */
  nextBlock(): boolean {
    const head = this.#int32();
    if (head === 0) return false;
    const size = head & 0x7fff_ffff;
    if (size > this.blockBytesMax) throw invalid(`a block of ${size} bytes is too large`);
    this.isBlockCompressed = head > 0;
    this.blockStart = this.#skip(size);
    this.blockEnd = this.#at;
    const hasChecksum = (this.#flags & HAS_BLOCK_CHECKSUMS) !== 0;
    if (hasChecksum && this.#int32() !== xxh32(this.#view, this.blockStart, this.blockEnd)) {
      throw invalid("a block checksum is wrong");
    }
    if (size > 0) return true;
    // The Java consumer takes an empty block for the end mark.
    if (this.#int32() !== 0) throw invalid("an empty block is not the last");
    return false;
  }

  /** Checks the rest of the payload. `checksum` is ignored unless `hasContentChecksum`. */
  finish(contentBytes: number, checksum: number): void {
    if ((this.#flags & HAS_CONTENT_SIZE) !== 0) {
      const declared = Number(this.#view.getBigUint64(this.#start + 6, true));
      if (declared !== contentBytes) {
        throw invalid(`it declares ${declared} bytes, but contains ${contentBytes}`);
      }
    }
    if (this.hasContentChecksum && this.#int32() !== checksum) {
      throw invalid("the content checksum is wrong");
    }
    if (this.#at < this.#end) throw invalid(`${this.#end - this.#at} bytes follow its end`);
  }

  #int32(): number {
    return this.#view.getInt32(this.#skip(4), true);
  }

  /** Returns the position of the skipped bytes. */
  #skip(length: number): number {
    if (length > this.#end - this.#at) throw invalid("it is truncated");
    this.#at += length;
    return this.#at - length;
  }
}

function invalid(problem: string): Malformed {
  return new Malformed(`Invalid LZ4 frame: ${problem}`);
}
