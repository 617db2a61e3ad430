// Limits the elements of the large requests that a node serves at the same time. A request waits in
// its encoded form, which `queued.max.request.bytes` limits. Small requests never wait.

import { type Clock, sleep } from "@odradek/base";
import { RequestGarbage } from "./request_garbage.ts";
import type { ThreadBounds } from "./thread_bounds.ts";

/** The largest request leaves capacity for those of medium size. */
const CHARGE_MAX = 250_000;
const IN_FLIGHT_MAX = 300_000;
/** A request that takes longer is waiting for something, and must not block the others. */
export const CHARGE_MS_MAX = 10_000;
/** Other threads release capacity without notifying this one. */
const POLL_MS = 10;
/** From this size on, a request is followed by a garbage collection if the heap has grown. */
const COLLECTED_ELEMENTS_MIN = 50_000;

export interface LargeRequest {
  readonly api: string;
  readonly elements: number;
  /** Whether it must start at once. It is then not charged either. */
  readonly isUrgent: boolean;
}

/** To be called once, when the request has its response. */
export type ReleaseCharge = () => void;

export class LargeRequests {
  readonly #bounds: ThreadBounds;
  readonly clock: Clock;
  readonly #garbage = new RequestGarbage();

  constructor(bounds: ThreadBounds, clock: Clock) {
    this.#bounds = bounds;
    this.clock = clock;
  }

  /** Undefined: there is no capacity now. */
  tryAdmit({ elements, isUrgent }: LargeRequest): ReleaseCharge | undefined {
    if (isUrgent && elements < COLLECTED_ELEMENTS_MIN) return () => undefined;
    const { node } = this.#bounds;
    let charge = isUrgent ? 0 : Math.min(elements, CHARGE_MAX);
    if (!node.takeElements(charge, IN_FLIGHT_MAX)) return undefined;
    const release = (): void => {
      timer.cancel();
      node.releaseElements(charge);
      charge = 0;
    };
    const timer = this.clock.schedule(CHARGE_MS_MAX, release);
    if (elements < COLLECTED_ELEMENTS_MIN) return release;
    // The response is encoded in this turn, and is garbage in the next.
    return () =>
      this.clock.soon(() => {
        this.#garbage.collect();
        release();
      });
  }

  /** Waits for capacity. */
  async admit(request: LargeRequest): Promise<ReleaseCharge> {
    const { api, elements } = request;
    const what = `Delaying a ${api} request with ${elements} elements`;
    this.#bounds.met("large_requests", `${what} until other large requests are complete`);
    // The caller drops the decoded request, but many can arrive in one turn.
    if (elements >= COLLECTED_ELEMENTS_MIN) queueMicrotask(() => this.#garbage.collect());
    for (;;) {
      await sleep(this.clock, POLL_MS);
      const release = this.tryAdmit(request);
      if (release !== undefined) return release;
    }
  }
}
