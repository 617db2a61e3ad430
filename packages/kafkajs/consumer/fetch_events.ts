// Tells programs of fetches. Some take these events as a sign that the consumer is alive, so they
// come also when there is nothing to fetch.

import type { Clock } from "@odradek/base";
import type { Events } from "../events/events.ts";
import { CONSUMER_EVENTS } from "../events/names.ts";

export interface FetchEventsOptions {
  readonly clock: Clock;
  readonly events: Events;
  /** Time between two events while there is nothing to fetch. */
  readonly idleMs: number;
}

const { FETCH, FETCH_START } = CONSUMER_EVENTS;

export class FetchEvents {
  readonly #options: FetchEventsOptions;
  /** Requests in flight. There may be several to a node. */
  #underWay = 0;
  #lastMs: number;

  constructor(options: FetchEventsOptions) {
    this.#options = options;
    this.#lastMs = options.clock.monotonic();
  }

  /** Tells of a request that begins. Returns what tells that it has ended. */
  begin(node: number): () => void {
    const { clock, events } = this.#options;
    const beganMs = clock.monotonic();
    const nodeId = `${node}`;
    this.#underWay++;
    events.emit(FETCH_START, { nodeId });
    return () => {
      this.#underWay--;
      this.#lastMs = clock.monotonic();
      const duration = Math.round(this.#lastMs - beganMs);
      events.emit(FETCH, { numberOfBatches: 0, duration, nodeId });
    };
  }

  /** Monotonic ms of the next event without a fetch; infinite: none is to come. */
  get idleDueMs(): number {
    const { events, idleMs } = this.#options;
    const isHeard = events.hasListeners(FETCH) || events.hasListeners(FETCH_START);
    return isHeard && this.#underWay === 0 ? this.#lastMs + idleMs : Number.POSITIVE_INFINITY;
  }

  /** There is nothing to fetch from these nodes. */
  idle(nodes: Iterable<number>): void {
    this.#lastMs = this.#options.clock.monotonic();
    for (const node of nodes) this.begin(node)();
  }
}
