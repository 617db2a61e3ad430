// Decides by the answers of brokers what becomes of the batches that were sent.

import { Fault } from "@odradek/base";
import { errorName } from "@odradek/protocol/errors";
import type { Connections } from "../cluster/connections.ts";
import { backoffAfter, backoffMs } from "../cluster/backoff.ts";
import { BrokerRefused, refusalOf } from "../refused.ts";
import { fateOf, isUncertain } from "./fate.ts";
import type { PartitionQueue } from "./partition_queue.ts";
import type { PendingBatch } from "./pending_batch.ts";
import type { ProducedPartition } from "./produce_request.ts";
import { notWritten } from "./sending/not_written.ts";

export interface SentBatch {
  readonly queue: PartitionQueue;
  readonly batch: PendingBatch;
}

/** The sender, which is told what concerns more than one batch. */
export interface OutcomeListener {
  /** Brokers do not know a producer id any more. */
  lost(producerId: number | undefined): void;
  /** A batch is given up. */
  gaveUp(error: Error): void;
}

export class BatchOutcomes {
  readonly #cluster: Connections;
  readonly #listener: OutcomeListener;

  constructor(cluster: Connections, listener: OutcomeListener) {
    this.#cluster = cluster;
    this.#listener = listener;
  }

  /** Takes the answer for a batch; undefined: the broker has left it out. */
  answered(sent: SentBatch, answer: ProducedPartition | undefined): void {
    if (answer === undefined) {
      return this.failed(sent, new Fault("network", "The response is missing a partition"));
    }
    const refusal = refusalOf(answer.errorCode, answer.errorMessage);
    if (refusal !== undefined) return this.failed(sent, refusal, recordRefusals(answer));
    this.delivered(sent, answer);
  }

  /** Completes and counts a batch. It has no `response` with acks=0, or if it was a duplicate. */
  delivered({ queue, batch }: SentBatch, response?: ProducedPartition): void {
    queue.succeeded(batch);
    if (!batch.isSettled) this.#cluster.meter.sent(batch);
    batch.resolve(response);
  }

  /** Gives a batch up, or has it sent again. `ofRecords`: why single records spoil it. */
  failed({ queue, batch }: SentBatch, error: Error, ofRecords?: ReadonlyMap<number, Error>): void {
    if (isUncertain(error)) batch.isUncertain = true;
    if (batch.sentMs > 0) batch.triedMs += this.#cluster.clock.monotonic() - batch.sentMs;
    batch.lastFailure = error;
    const isOneMissing = queue.isOneMissingBefore(batch);
    const { recordCount, isShared, sequence } = batch;
    const isTransactional = sequence?.isTransactional === true;
    const fate = fateOf(error, { isOneMissing, recordCount, isShared, isTransactional });
    // A batch that has expired in flight must not be divided: its records have their outcome.
    switch (batch.isSettled && (fate === "split" || fate === "halved") ? "given up" : fate) {
      case "delivered":
        return this.delivered({ queue, batch });
      case "given up":
        if (!batch.isSettled) this.#cluster.meter.gaveUp(batch);
        // Its sender hears of it before those of batches that are given up because of it.
        batch.reject(notWritten(batch, error), ofRecords);
        queue.givenUp(batch);
        return this.#listener.gaveUp(error);
      case "split":
        return queue.split(batch);
      case "halved":
        return queue.halve(batch);
      case "renumbered":
        queue.restart();
        break;
      case "renamed":
        queue.restart();
        this.#listener.lost(sequence?.producerId);
        break;
      case "again":
        this.#cluster.noteFailure(error);
    }
    queue.awaitsMetadata = true;
    queue.failed(batch);
    this.pause(queue, this.#cluster.clock.monotonic(), error);
  }

  /** Sends nothing of a partition for a while, longer after each failure. */
  pause(queue: PartitionQueue, nowMs: number, error: Error): void {
    const { random, settings } = this.#cluster;
    const backoff = backoffAfter(error, settings.retryBackoff);
    queue.retryAtMs = nowMs + backoffMs(++queue.failures, backoff, random);
  }
}

/** Why single records spoil their batch (KIP-467). */
function recordRefusals({ errorCode, recordErrors }: ProducedPartition): Map<number, Error> {
  const told = recordErrors.filter(({ batchIndexErrorMessage }) => batchIndexErrorMessage !== null);
  return new Map(
    told.map(({ batchIndex, batchIndexErrorMessage: message }) => [
      batchIndex,
      new BrokerRefused(errorName(errorCode), message),
    ]),
  );
}
