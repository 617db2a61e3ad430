// Finds the clients that create most producer states, so that the limit on those
// (`partitions/serving/producer_limit.ts`) rejects them first, and the log names them. Each reactor
// counts the first batches that arrive on its own connections.

import type { ThreadBounds } from "@odradek/network";
import type { Batch } from "@odradek/protocol/records/batch";
import type { Refused } from "../calls/refused.ts";
import { PRODUCER_STATES_KEY, RESERVE_FACTOR } from "../partitions/serving/producer_limit.ts";
import { type Client, ClientCounts } from "./client_counts.ts";

export class ProducerFloods {
  readonly #bounds: Pick<ThreadBounds, "met" | "node">;
  readonly #counts = new ClientCounts();

  constructor(bounds: Pick<ThreadBounds, "met" | "node">) {
    this.#bounds = bounds;
  }

  /** Counts a batch. Returns whether the limit is reached and the batch's client floods. */
  isFlooding(client: Client, batch: Batch): boolean {
    if (batch.producerId < 0) return false;
    const { producerStates, producerStatesMax: max } = this.#bounds.node;
    const isReached = max > 0 && producerStates >= max;
    const isFlooding = isReached && this.#counts.isFlooding(client, max);
    // Counting rejected attempts would keep an innocent client out after the flood.
    const isRejected = isFlooding || (isReached && producerStates >= max * RESERVE_FACTOR);
    // A transactional producer restarts its sequence in each epoch.
    const isFirst = batch.baseSequence === 0 && batch.producerEpoch === 0;
    if (isFirst && !isRejected) this.#counts.add(client);
    return isFlooding;
  }

  /** Counts and logs an error if the limit has caused it. */
  report(client: Client, { detail }: Refused): void {
    if (detail?.startsWith(PRODUCER_STATES_KEY) !== true) return;
    this.#bounds.met(PRODUCER_STATES_KEY, ...this.#counts.rejection(client, "producer id", detail));
  }
}
