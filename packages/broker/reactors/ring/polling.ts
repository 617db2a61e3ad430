// How a reactor finds what is in its rings. It looks in each turn of its loop for as long as
// something comes, and in a few more; then it sleeps until a message comes. To wake a thread costs
// more than all else about a call, and an empty turn little.

import type { Clock } from "@odradek/base";

/** A ring to read from. */
export interface PolledRing {
  /** False: nothing was there. */
  read(): boolean;
  /** False: something has come. True: the next writer sends a message. */
  sleep(): boolean;
  /** No message is needed any more. */
  wake(): void;
}

/**
 * So many turns in a row may find nothing. After the next one a reactor sleeps. With 20 a fetch of
 * another reactor's partition costs a fifth more CPU time. With 0 a fetch costs a twentieth
 * more, and a produce as much less.
 */
const IDLE_TURNS = 3;

/** All rings that one reactor reads. */
export class RingPolling {
  readonly #clock: Pick<Clock, "soon">;
  readonly #idleTurns: number;
  readonly #rings = new Set<PolledRing>();
  #idle = 0;
  #isAwake = false;

  constructor(clock: Pick<Clock, "soon">, idleTurns = IDLE_TURNS) {
    this.#clock = clock;
    this.#idleTurns = idleTurns;
  }

  add(ring: PolledRing): void {
    this.#rings.add(ring);
    // It may hold something for which no message was sent.
    if (this.#isAwake) this.#idle = 0;
    else this.wake();
  }

  remove(ring: PolledRing): void {
    this.#rings.delete(ring);
  }

  /** A message has come. */
  wake(): void {
    this.#idle = 0;
    if (this.#isAwake) return;
    this.#isAwake = true;
    for (const ring of this.#rings) ring.wake();
    this.#turn();
  }

  readonly #turn = (): void => {
    let isIdle = true;
    for (const ring of this.#rings) if (ring.read()) isIdle = false;
    this.#idle = isIdle ? this.#idle + 1 : 0;
    if (this.#idle > this.#idleTurns && this.#sleep()) return;
    this.#clock.soon(this.#turn);
  };

  #sleep(): boolean {
    for (const ring of this.#rings) {
      if (ring.sleep()) continue;
      for (const other of this.#rings) other.wake();
      this.#idle = 0;
      return false;
    }
    this.#isAwake = false;
    return true;
  }
}
