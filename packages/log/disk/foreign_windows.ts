// Maps the windows of other threads a second time, and unmaps each before its owner does. Their
// number is limited, and those without readers are evicted first. While evictions would be too
// frequent, the bytes are copied instead.

import { type Clock, type MappedPlace, systemClock } from "@odradek/base";
import { tryCopyAddress } from "@odradek/native/files/copy";
import { mapAgain, type Mapping, unmap } from "@odradek/native/files/mapping";
import { ReplacementRate } from "./replacement_rate.ts";
import { WINDOWS_MAX } from "./windows.ts";

interface Foreign {
  readonly mapping: Mapping;
  views: number;
}

export class ForeignWindows {
  /** By the address of the window, the least recently used first. */
  readonly #windows = new Map<number, Foreign>();
  readonly #countMax: number;
  readonly #replacements: ReplacementRate;
  /** The number of copies by window for which `end` is still to be called. */
  readonly #copies = new Map<number, number>();

  constructor(countMax = WINDOWS_MAX, clock: Clock = systemClock) {
    this.#countMax = countMax;
    this.#replacements = new ReplacementRate(clock);
  }

  /** The view is valid until `end` is called or the owner's lease ends. */
  view({ window, windowLength, start, length }: MappedPlace): Uint8Array {
    let found = this.#windows.get(window);
    if (found === undefined && this.#windows.size >= this.#countMax && !this.#replacements.take()) {
      const copy = new Uint8Array(length);
      // After a failure, the socket reports the disk's error from the mapping.
      if (tryCopyAddress(window + start, copy)) {
        this.#copies.set(window, (this.#copies.get(window) ?? 0) + 1);
        return copy;
      }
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

  /** A view of a window is not read any more. */
  end(window: number): void {
    // Copies are counted down first, so a mapping stays for at least as long as its views.
    const copies = this.#copies.get(window) ?? 0;
    if (copies > 1) return void this.#copies.set(window, copies - 1);
    if (this.#copies.delete(window)) return;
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
