// Limits the producer states of a broker, so that a flood of producer ids cannot fill its heap. A
// state is one producer id in one replica. Only a client's append is ever rejected, and only if it
// would create a state: followers and recovery accept what a leader has accepted, and no state is
// evicted. `requests/producer_floods.ts` finds the clients that create most states.

import type { Clock, Timer } from "@odradek/base";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import type { NodeBounds } from "@odradek/network";
import type { Batch } from "@odradek/protocol/records/batch";
import { Refusal } from "@odradek/protocol/refusal";
import type { ReplicaFeature } from "../../replica/feature.ts";
import type { Replica } from "../../replica/replica.ts";

export const PRODUCER_STATES_KEY = "odradek.producer.states.max";

export interface ProducerLimitOptions {
  readonly config: () => ResolvedConfig;
  /** The heap limit of a reactor. Undefined: there is no default limit. */
  readonly heapBytes: number | undefined;
  /** Holds the count and the limit for all reactors. */
  readonly bounds: NodeBounds;
  readonly partitions: { all(): Iterable<Replica> };
  readonly clock: Clock;
}

/** A state takes 280 bytes with one batch, and about twice that with five. */
const HEAP_BYTES_PER_STATE = 1024;
/** With the reserve, one partition stays below the 2^24 entries that a Map can hold. */
const DEFAULT_MAX = 10_000_000;
/** Clients that have created few states may exceed the limit by this factor. */
export const RESERVE_FACTOR = 1.25;
/** Replication, expiration, deletions and moves are counted only at this interval. */
const RECOUNT_MS = 5000;

export class ProducerLimit implements ReplicaFeature {
  readonly #options: ProducerLimitOptions;
  #max = Number.POSITIVE_INFINITY;
  /** This reactor's part of the broker's count. */
  #count = 0;
  #timer: Timer | undefined;
  #isClosed = false;

  constructor(options: ProducerLimitOptions) {
    this.#options = options;
  }

  metadataChanged(): void {
    const { config, heapBytes, bounds } = this.#options;
    const fitting =
      heapBytes && Math.min(DEFAULT_MAX, Math.floor(heapBytes / HEAP_BYTES_PER_STATE));
    const max = config().value(PRODUCER_STATES_KEY) ?? fitting;
    this.#max = max ?? Number.POSITIVE_INFINITY;
    bounds.producerStatesMax = max ?? 0;
    if (max !== undefined && this.#timer === undefined && !this.#isClosed) this.#recount();
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  /** Rejects a client's batch with POLICY_VIOLATION if it would create a state beyond the limit. */
  admit(replica: Replica, { producerId }: Batch, isFlooding: boolean): void {
    if (producerId < 0 || replica.log.producers.get(producerId) !== undefined) return;
    const { bounds } = this.#options;
    const count = bounds.producerStates;
    if (count >= (isFlooding ? this.#max : this.#max * RESERVE_FACTOR)) {
      replica.check("write");
      throw new Refusal(
        "POLICY_VIOLATION",
        `${PRODUCER_STATES_KEY} (${this.#max}) is reached: the broker has ${count} producer ` +
          "states. Reuse producers instead of creating new ones, lower " +
          "producer.id.expiration.ms, or raise the limit",
      );
    }
    this.#count++;
    bounds.addProducerStates(1);
  }

  #recount(): void {
    const { partitions, bounds, clock } = this.#options;
    let count = 0;
    for (const { log } of partitions.all()) count += log.producerCount;
    bounds.addProducerStates(count - this.#count);
    this.#count = count;
    this.#timer = clock.schedule(RECOUNT_MS, () => this.#recount());
  }
}
