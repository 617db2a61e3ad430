// Collects the garbage of very large requests. Their objects reach the old generation, which V8
// lets grow to four times its live size, so a series of such requests would add up.

import { ownCollect, ownHeap } from "./at_rest.ts";

const GARBAGE_BYTES_MIN = 32 * 1024 * 1024;
/** With more live objects the pause would be long, so V8's incremental collection is better. */
const LIVE_BYTES_MAX = 256 * 1024 * 1024;

export class RequestGarbage {
  readonly #collect = ownCollect();
  /** The lowest heap usage that was seen since the last collection. */
  #liveBytes = 0;

  /** Runs a full collection if the heap has grown enough to be worth the pause. */
  collect(): void {
    const { used } = ownHeap();
    this.#liveBytes = Math.min(this.#liveBytes, used);
    const isWorthwhile = used - this.#liveBytes >= Math.max(GARBAGE_BYTES_MIN, this.#liveBytes / 4);
    if (!isWorthwhile || this.#liveBytes > LIVE_BYTES_MAX) return;
    if (this.#collect("all")) this.#liveBytes = ownHeap().used;
  }
}
