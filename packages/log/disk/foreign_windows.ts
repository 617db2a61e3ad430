// Maps the windows of other threads a second time, and unmaps each before its owner does. Their
// number is limited, and those without readers are evicted first. While evictions would be too
// frequent, the bytes are copied instead, if there is memory for that.

import { type Clock, type MappedPlace, type MemoryBudget, systemClock } from "@odradek/base";
import { tryCopyAddress } from "@odradek/native/files/copy";
import { mapAgain, type Mapping, unmap } from "@odradek/native/files/mapping";
import { ReplacementRate } from "./replacement_rate.ts";
import { EXCESS_FACTOR, WINDOWS_MAX } from "./windows.ts";

interface Foreign {
  readonly mapping: Mapping;
  views: number;
}

export class ForeignWindows {
  /** Copies are reserved from it. */
  readonly memory: MemoryBudget | undefined;
  /** By the address of the window, the least recently used first. */
  readonly #windows = new Map<number, Foreign>();
  readonly #countMax: number;
  readonly #replacements: ReplacementRate;

  constructor(countMax = WINDOWS_MAX, clock: Clock = systemClock, memory?: MemoryBudget) {
    this.memory = memory;
    this.#countMax = countMax;
    this.#replacements = new ReplacementRate(clock);
  }

  /**
   * A mapped view is valid until `end` is called or the owner's lease ends. Otherwise it is a copy,
   * and the caller must release its size to `memory`.
   */
  view(place: MappedPlace): Uint8Array {
    const { window, windowLength, start, length } = place;
    let found = this.#windows.get(window);
    if (found === undefined && this.#windows.size >= this.#countMax && !this.#replacements.take()) {
      const copy = this.#copy(place);
      if (copy !== undefined) return copy;
    }
    // At the same address another window may lie by now, if this one never was let go.
    if (found === undefined || found.mapping.buffer.byteLength !== windowLength) {
      this.letGo(window);
      this.#makeRoom();
      found = { mapping: mapAgain(window, windowLength), views: 0 };
    } else this.#windows.delete(window);
    found.views++;
    this.#windows.set(window, found);
    return new Uint8Array(found.mapping.buffer, start, length);
  }

  #copy({ window, start, length }: MappedPlace): Uint8Array | undefined {
    const { memory } = this;
    if (this.#windows.size >= EXCESS_FACTOR * this.#countMax) memory?.charge(length);
    else if (memory?.tryReserve(length) === false) return undefined;
    const copy = new Uint8Array(length);
    if (tryCopyAddress(window + start, copy)) return copy;
    // The socket reports the disk's error from the mapping.
    memory?.release(length);
    return undefined;
  }

  /** Ends a mapped view. */
  end(window: number): void {
    const found = this.#windows.get(window);
    if (found !== undefined && found.views > 0) found.views--;
  }

  /** Its owner is about to unmap it: what still refers to it shows zeros soon. */
  letGo(window: number): void {
    const found = this.#windows.get(window);
    this.#windows.delete(window);
    if (found !== undefined) void unmap(found.mapping);
  }

  /** For one more. More are there for as long as all of them are read. */
  #makeRoom(): void {
    for (const [window, { views }] of this.#windows) {
      if (this.#windows.size < this.#countMax) return;
      if (views === 0) this.letGo(window);
    }
  }
}
