// Frames on their way into a ring. Usually a frame is filled where it is read. While the ring is
// full, frames wait here, each in memory of its own, and go in their order as room comes back.
//
// A frame that is larger than a quarter of the ring never goes into it: its memory is transferred
// by a message, and an empty frame in the ring says where in the order it belongs. Cut in pieces it
// would be copied twice and hold up the ring; now nothing is copied more than once.

import type { MemoryBudget } from "@odradek/base";
import { FlatWriter } from "./flat_fields.ts";
import type { FrameOutput } from "./frames.ts";
import { frameBytesMax, RingWriter } from "./ring.ts";
import type { SharedMemory } from "./shared_words.ts";

/** What goes by a message: the content of a frame, or 0, which only wakes the other side. */
export type RingMessage = ArrayBuffer | 0;

/** Sends to the other side, in order. */
export type PostMessage = (message: RingMessage) => void;

/** In memory of its own. */
interface WaitingFrame {
  readonly buffer: ArrayBuffer;
  readonly length: number;
}

/** The limit on unreleased frames outside the ring. A single frame may be larger. */
const BESIDE_BYTES_MAX = 16 << 20;
/** Above it nothing more should be asked for. */
const WAITING_BYTES_MAX = 64 << 20;

export class FrameSender implements FrameOutput {
  readonly #memory: SharedMemory;
  readonly #ring: RingWriter;
  readonly #post: PostMessage;
  readonly #backlogMemory: MemoryBudget | undefined;
  readonly #frameBytesMax: number;
  readonly #fields = new FlatWriter();
  /** Where the frame that is being filled begins. */
  #start = 0;
  /** In which it is filled; undefined: in the ring. */
  #own: ArrayBuffer | undefined;
  #waiting: WaitingFrame[] = [];
  #waitingBytes = 0;
  /** Frames beside the ring, and where in it they belong. */
  readonly #beside: { readonly end: number; readonly bytes: number }[] = [];
  #besideBytes = 0;

  /** `backlogMemory` is charged for waiting frames, which slows producers before `isBehind`. */
  constructor(memory: SharedMemory, post: PostMessage, backlogMemory?: MemoryBudget) {
    this.#backlogMemory = backlogMemory;
    this.#memory = memory;
    this.#ring = new RingWriter(memory.words, memory.buffer);
    this.#post = post;
    this.#frameBytesMax = frameBytesMax(memory.buffer);
  }

  begin(bytesMax: number): FlatWriter {
    const isInTurn = this.#waiting.length === 0 && bytesMax <= this.#frameBytesMax;
    this.#start = isInTurn ? this.#ring.claim(bytesMax) : -1;
    if (this.#start >= 0) {
      this.#own = undefined;
      this.#fields.into(this.#memory.buffer, this.#start);
    } else {
      this.#start = 0;
      this.#own = new ArrayBuffer(bytesMax);
      this.#fields.into(this.#own, 0);
    }
    return this.#fields;
  }

  end(): void {
    const length = this.#fields.at - this.#start;
    if (this.#own === undefined) {
      this.#ring.publish(length);
      this.#wake();
      return;
    }
    this.#waiting.push({ buffer: this.#own, length });
    this.#waitingBytes += length;
    this.#backlogMemory?.charge(length);
    this.#own = undefined;
    // Else it is the first one's turn, and that waits already.
    if (this.#waiting.length === 1) this.sendWaiting();
  }

  /** The number of frames that wait for space in the ring. */
  get backlog(): number {
    return this.#waiting.length;
  }

  /** So much waits for room that nothing more should be asked for. Answers always go. */
  get isBehind(): boolean {
    return this.#waitingBytes > WAITING_BYTES_MAX;
  }

  /** After each message: there may be room. */
  sendWaiting(): void {
    if (this.#waiting.length === 0) return;
    let count = this.#sendFrom(0);
    if (count < this.#waiting.length) {
      this.#ring.waitForRoom();
      // Room that came before is not told any more.
      count = this.#sendFrom(count);
    }
    this.#ring.setBacklog(count < this.#waiting.length);
    if (count === 0) return;
    this.#waiting = this.#waiting.slice(count);
    this.#wake();
  }

  /** The receiver has stopped reading. */
  clear(): void {
    for (const { length } of this.#waiting) this.#backlogMemory?.release(length);
    this.#waiting = [];
    this.#waitingBytes = 0;
    this.#ring.setBacklog(false);
  }

  /** Returns the first one that has to wait on. */
  #sendFrom(index: number): number {
    let at = index;
    for (; at < this.#waiting.length; at++) {
      const frame = this.#waiting[at] as WaitingFrame;
      const isLarge = frame.length > this.#frameBytesMax;
      if (!(isLarge ? this.#sendBeside(frame) : this.#copy(frame))) break;
      this.#waitingBytes -= frame.length;
      this.#backlogMemory?.release(frame.length);
    }
    return at;
  }

  #copy({ buffer, length }: WaitingFrame): boolean {
    const start = this.#ring.claim(length);
    if (start < 0) return false;
    Buffer.from(buffer, 0, length).copy(Buffer.from(this.#memory.buffer as never), start);
    this.#ring.publish(length);
    return true;
  }

  #sendBeside({ buffer, length }: WaitingFrame): boolean {
    this.#forgetRead();
    const isTooMuch = this.#besideBytes > 0 && this.#besideBytes + length > BESIDE_BYTES_MAX;
    if (isTooMuch || this.#ring.claim(0) < 0) return false;
    // Before its place in the order is known: who comes to that finds it.
    this.#post(buffer);
    this.#ring.publishBeside();
    this.#beside.push({ end: this.#ring.end, bytes: length });
    this.#besideBytes += length;
    return true;
  }

  #forgetRead(): void {
    for (let first = this.#beside[0]; first !== undefined; first = this.#beside[0]) {
      if (!this.#ring.isFreed(first.end)) return;
      this.#beside.shift();
      this.#besideBytes -= first.bytes;
    }
  }

  #wake(): void {
    if (this.#ring.mustWake()) this.#post(0);
  }
}
