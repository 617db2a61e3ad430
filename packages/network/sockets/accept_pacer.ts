// Decides how many pending connections a listener accepts in one turn of the event loop. One is too
// few while turns are long: the clients that return after a restart would wait for minutes. Many
// make short turns long, and a request of an established client needs several turns.

import { performance } from "node:perf_hooks";

/** This exceeds the work of a TLS handshake, so that accepting cannot keep its own turns long. */
const MS_PER_ACCEPT = 2;
const ACCEPTS_MAX = 64;

export class AcceptPacer {
  #acceptedMs = performance.now();
  #idleMs = performance.nodeTiming.idleTime;

  /** Calls `acceptOne` as often as this turn allows, or until it returns false. */
  acceptMore(acceptOne: () => boolean): void {
    const { idleTime } = performance.nodeTiming;
    // A thread that has been idle since the last connection has no backlog yet.
    const busyMs = idleTime === this.#idleMs ? performance.now() - this.#acceptedMs : 0;
    let count = Math.min(ACCEPTS_MAX, Math.floor(busyMs / MS_PER_ACCEPT));
    while (count > 0 && acceptOne()) count--;
    this.#acceptedMs = performance.now();
    this.#idleMs = idleTime;
  }
}
