// A ring in shared memory: frames from one thread to another, in order, written and read in place.
//
// Positions are byte counts in signed 32 bits, which wrap; the low bits are the address in the
// buffer. Two positions can only be ordered if both lie between FREED and WRITTEN. A frame lies in
// one piece behind a head of two words, its room and its length. What is left at the end of memory
// is a frame without content, a gap.
//
//   word     set by   means
//   WRITTEN  writer   frames below it are whole, and the writer touches them no more
//   FREED    reader   below it is room again, and the reader touches it no more
//   ASLEEP   reader   1: it looks no more until it gets a message. Who swaps it for 0 sends that
//   STUCK    writer   1: it waits for room. Who swaps it for 0 sends a message
//   BACKLOG  writer   1: it has frames that are not in the ring yet
//   room     writer   of a frame; negated by the reader, who has given the frame back
//   length   writer   of a frame's content; or GAP, or BESIDE: the content comes by a message
//
// Why it is right:
// - A frame is filled before WRITTEN passes it, and is read after WRITTEN was loaded. Its room is
//   written again after FREED has passed it, which is stored after the last read.
// - Frames are given back in any order. FREED moves over those at its front that are.
// - No wake-up is lost: the reader stores ASLEEP, then loads WRITTEN; the writer stores WRITTEN,
//   then loads ASLEEP. All threads see these four in one order, so one of the two sees the other.
//   STUCK and FREED are the same with the sides changed.

import { assert } from "@odradek/base";
import type { SharedWords } from "./shared_words.ts";

// Each in a cache line of its own: two threads write them.
const WRITTEN = 0;
const FREED = 32;
const ASLEEP = 64;
const STUCK = 96;
const BACKLOG = 97;
/** The first position. It never changes, so either side may be constructed at any time. */
const START = 127;
/** Before the first frame. */
export const RING_HEAD_BYTES = 512;
const FRAME_HEAD_BYTES = 8;

const GAP = -1;
const BESIDE = -2;

/**
 * A writer that has come so far begins at the start again if nothing is held: few pages of the
 * memory are in use then, and they stay in the processor's cache.
 */
const USED_BYTES = 128 << 10;

/**
 * An empty ring: `bytes` is a power of two, from 1 KB to 1 GB. `start` is the first position, a
 * multiple of `bytes`. By default it is one lap below the wrap, so that every run crosses it.
 */
export function ringBuffer(bytes: number, start = 2 ** 31 - bytes): SharedArrayBuffer {
  const isPower = Number.isInteger(Math.log2(bytes));
  assert(isPower && bytes >= 1 << 10 && bytes <= 1 << 30, "A ring's size is a power of two", {
    bytes,
  });
  assert(start % bytes === 0, "A ring starts at the beginning of a lap", { bytes, start });
  const buffer = new SharedArrayBuffer(RING_HEAD_BYTES + bytes);
  const words = new Int32Array(buffer);
  words[WRITTEN] = words[FREED] = words[START] = start;
  return buffer;
}

/** The longest frame that surely finds room in a ring of which nothing is held. */
export function frameBytesMax(buffer: SharedArrayBuffer): number {
  return (buffer.byteLength - RING_HEAD_BYTES) / 4 - FRAME_HEAD_BYTES;
}

/**
 * For any thread: a number that changes whenever the reader releases a frame. Undefined if no frame
 * is in the ring or waits for it.
 */
export function ringProgress(buffer: SharedArrayBuffer): () => number | undefined {
  const words = new Int32Array(buffer);
  return () => {
    const freed = Atomics.load(words, FREED);
    const isIdle = Atomics.load(words, WRITTEN) === freed && Atomics.load(words, BACKLOG) === 0;
    return isIdle ? undefined : freed;
  };
}

export class RingWriter {
  readonly #words: SharedWords;
  readonly #size: number;
  /** End position of the written frames. */
  #end = 0;
  /** As last seen. */
  #freed = 0;
  /** Start of the frame for which space is reserved. */
  #start = 0;
  #lookAt = USED_BYTES;

  constructor(words: SharedWords, buffer: SharedArrayBuffer) {
    this.#words = words;
    this.#size = buffer.byteLength - RING_HEAD_BYTES;
    this.#end = this.#freed = startOf(buffer);
  }

  /** Where in the buffer a frame of at most `length` bytes may be filled; -1: no room now. */
  claim(length: number): number {
    const needed = roomOf(length);
    const at = this.#end & (this.#size - 1);
    const toEnd = this.#size - at;
    const gap = toEnd < needed || this.#mayReturn(at, needed) ? toEnd : 0;
    if (!this.#hasRoom(gap + needed)) return -1;
    if (gap > 0) this.#describe(at, gap, GAP);
    this.#start = (this.#end + gap) | 0;
    return RING_HEAD_BYTES + (this.#start & (this.#size - 1)) + FRAME_HEAD_BYTES;
  }

  /** The frame for which `claim` found room is filled. */
  publish(length: number): void {
    const room = roomOf(length);
    this.#describe(this.#start & (this.#size - 1), room, length);
    this.#end = (this.#start + room) | 0;
    this.#words.store(WRITTEN, this.#end);
  }

  /** After `claim(0)`: the content goes by a message, which must have been sent. */
  publishBeside(): void {
    this.#describe(this.#start & (this.#size - 1), FRAME_HEAD_BYTES, BESIDE);
    this.#end = (this.#start + FRAME_HEAD_BYTES) | 0;
    this.#words.store(WRITTEN, this.#end);
  }

  /** Whether the reader sleeps. If so, the caller must wake it with a message. */
  mustWake(): boolean {
    return this.#words.load(ASLEEP) === 1 && this.#words.swap(ASLEEP, 0) === 1;
  }

  /** Where the last frame ends. */
  get end(): number {
    return this.#end;
  }

  /**
   * Whether the reader has released everything before `end`, an earlier value of `this.end` of any
   * age. A position that is a multiple of 2^32 old can look like one of a frame in flight, but only
   * until the reader releases that frame, so a caller that waits for it is always woken.
   */
  isFreed(end: number): boolean {
    if (!this.#isInFlight(end)) return true;
    this.#freed = this.#words.load(FREED);
    return !this.#isInFlight(end);
  }

  setBacklog(hasBacklog: boolean): void {
    this.#words.store(BACKLOG, hasBacklog ? 1 : 0);
  }

  /** From now on the reader sends a message once it has given something back. Look again then. */
  waitForRoom(): void {
    this.#words.store(STUCK, 1);
  }

  #isInFlight(end: number): boolean {
    const behind = (this.#end - end) | 0;
    return behind >= 0 && behind < ((this.#end - this.#freed) | 0);
  }

  #hasRoom(bytes: number): boolean {
    const free = this.#size - bytes;
    if (((this.#end - this.#freed) | 0) <= free) return true;
    this.#freed = this.#words.load(FREED);
    return ((this.#end - this.#freed) | 0) <= free;
  }

  #mayReturn(at: number, needed: number): boolean {
    if (at < this.#lookAt) {
      if (at < USED_BYTES) this.#lookAt = USED_BYTES;
      return false;
    }
    // Not for each frame: the reader's word has to come from the other processor.
    this.#lookAt = at + USED_BYTES / 8;
    return at >= needed && this.isFreed(this.#end);
  }

  #describe(at: number, room: number, length: number): void {
    const word = (RING_HEAD_BYTES + at) >> 2;
    this.#words.set(word, room);
    this.#words.set(word + 1, length);
  }
}

export class RingReader {
  readonly #words: SharedWords;
  readonly #size: number;
  #next = 0;
  /** As last seen. */
  #written = 0;
  #freed = 0;
  /** Position of the frame that `take` found; used to release it. */
  position = 0;
  /** Where it lies in the buffer. */
  start = 0;
  /** Length of its content; -1 if the content arrives in a message. */
  length = 0;

  constructor(words: SharedWords, buffer: SharedArrayBuffer) {
    this.#words = words;
    this.#size = buffer.byteLength - RING_HEAD_BYTES;
    this.#next = this.#written = this.#freed = startOf(buffer);
  }

  /** Whether the writer has frames that are not in the ring yet. */
  get hasBacklog(): boolean {
    return this.#words.load(BACKLOG) === 1;
  }

  /** Whether `take` will find something. */
  look(): boolean {
    this.#written = this.#words.load(WRITTEN);
    return this.#written !== this.#next;
  }

  /** The next of the frames that were there at the last look; false: that was all. */
  take(): boolean {
    while (this.#next !== this.#written) {
      const position = this.#next;
      const at = position & (this.#size - 1);
      const word = (RING_HEAD_BYTES + at) >> 2;
      const length = this.#words.get(word + 1);
      this.#next = (position + this.#words.get(word)) | 0;
      if (length === GAP) {
        this.giveBack(position);
        continue;
      }
      this.position = position;
      this.start = RING_HEAD_BYTES + at + FRAME_HEAD_BYTES;
      this.length = length === BESIDE ? -1 : length;
      return true;
    }
    return false;
  }

  /** A frame is not read any more. Once for each. */
  giveBack(position: number): void {
    const word = this.#wordOf(position);
    const room = this.#words.get(word);
    const isHeld = ((position - this.#freed) | 0) >= 0 && ((this.#next - position) | 0) > 0;
    assert(isHeld && room > 0, "A frame is released only once", { position, room });
    this.#words.set(word, -room);
    if (position !== this.#freed) return;
    do {
      this.#freed = (this.#freed - this.#words.get(this.#wordOf(this.#freed))) | 0;
    } while (this.#freed !== this.#next && this.#words.get(this.#wordOf(this.#freed)) < 0);
    this.#words.store(FREED, this.#freed);
  }

  /** Whether the writer waits for space. If so, the caller must wake it with a message. */
  mustWake(): boolean {
    return this.#words.load(STUCK) === 1 && this.#words.swap(STUCK, 0) === 1;
  }

  /** False: something has come meanwhile. True: the next frame comes with a message. */
  sleep(): boolean {
    this.#words.store(ASLEEP, 1);
    if (this.#words.load(WRITTEN) === this.#next) return true;
    this.#words.store(ASLEEP, 0);
    return false;
  }

  /** It looks again, without having got a message. */
  wake(): void {
    this.#words.store(ASLEEP, 0);
  }

  #wordOf(position: number): number {
    return (RING_HEAD_BYTES + (position & (this.#size - 1))) >> 2;
  }
}

function startOf(buffer: SharedArrayBuffer): number {
  return new Int32Array(buffer)[START] as number;
}

function roomOf(length: number): number {
  return FRAME_HEAD_BYTES + ((length + 7) & ~7);
}
