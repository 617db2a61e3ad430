// Windows that another thread of this process has mapped: the same bytes of the file, mapped once
// more for each window and let go before its owner unmaps it. At most so many are kept; those that
// nobody reads go first.

import type { MappedPlace } from "@odradek/base";
import { mapAgain, type Mapping, unmap } from "../native/mapping.ts";
import { WINDOWS_MAX } from "./windows.ts";

interface Foreign {
  readonly mapping: Mapping;
  views: number;
}

export class ForeignWindows {
  /** By the address of the window, the least recently used first. */
  readonly #windows = new Map<number, Foreign>();
  readonly #countMax: number;

  constructor(countMax = WINDOWS_MAX) {
    this.#countMax = countMax;
  }

  /** The view is valid until `end` is called or the owner's lease ends. */
  view({ window, windowLength, start, length }: MappedPlace): Uint8Array {
    let found = this.#windows.get(window);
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
