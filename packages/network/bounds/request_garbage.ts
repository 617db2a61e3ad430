// Collects the garbage of very large requests. Their objects reach the old generation, which V8
// lets grow to four times its live size, so a series of such requests would add up.

import { beginCollection, ownCollect, ownHeap, recentHeapFloor } from "./at_rest.ts";

export interface ThreadHeap {
  readonly usedBytes: () => number;
  /** The lowest recent usage, which estimates the live size. */
  readonly floorBytes: () => number;
  readonly collect: (what: "all") => boolean;
  readonly beginCollection: () => void;
}

const GARBAGE_BYTES_MIN = 32 * 1024 * 1024;
/** With more live objects, such as a large cluster's metadata, a pause could cause an election. */
const LIVE_BYTES_MAX = 64 * 1024 * 1024;

export class RequestGarbage {
  readonly #heap: ThreadHeap;
  /** The lowest heap usage that was seen since the last collection. */
  #liveBytes = 0;

  constructor(heap: ThreadHeap = ownThreadHeap()) {
    this.#heap = heap;
  }

  /** Collects if the heap has grown enough: a small heap at once, a large one incrementally. */
  collect(): void {
    const heap = this.#heap;
    const [used, floor] = [heap.usedBytes(), heap.floorBytes()];
    this.#liveBytes = Math.min(this.#liveBytes, used);
    const isLarge = floor > LIVE_BYTES_MAX;
    const live = isLarge ? floor : this.#liveBytes;
    if (used - live < Math.max(GARBAGE_BYTES_MIN, live / 4)) return;
    if (isLarge) heap.beginCollection();
    else if (heap.collect("all")) this.#liveBytes = heap.usedBytes();
  }
}

function ownThreadHeap(): ThreadHeap {
  const usedBytes = (): number => ownHeap().used;
  return { usedBytes, floorBytes: recentHeapFloor, collect: ownCollect(), beginCollection };
}
