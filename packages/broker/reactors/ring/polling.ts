// How a reactor finds what is in its rings. It reads them in each turn of its loop until a turn
// finds nothing, and then sleeps until a message arrives. Further empty turns cost more CPU time
// than the wakeups that they save.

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

/** All rings that one reactor reads. */
export class RingPolling {
  readonly #clock: Pick<Clock, "soon">;
  readonly #rings = new Set<PolledRing>();
  #isAwake = false;

  constructor(clock: Pick<Clock, "soon">) {
    this.#clock = clock;
  }

  add(ring: PolledRing): void {
    this.#rings.add(ring);
    // It may hold something for which no message was sent.
    this.wake();
  }

  remove(ring: PolledRing): void {
    this.#rings.delete(ring);
  }

  /** A message has come. */
  wake(): void {
    if (this.#isAwake) return;
    this.#isAwake = true;
    for (const ring of this.#rings) ring.wake();
    this.#turn();
  }

  readonly #turn = (): void => {
    let isIdle = true;
    for (const ring of this.#rings) if (ring.read()) isIdle = false;
    if (isIdle && this.#sleep()) return;
    this.#clock.soon(this.#turn);
  };

  #sleep(): boolean {
    for (const ring of this.#rings) {
      if (ring.sleep()) continue;
      for (const other of this.#rings) other.wake();
      return false;
    }
    this.#isAwake = false;
    return true;
  }
}
