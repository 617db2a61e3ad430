// Lets transactions begin in a partition only if their coordinator knows it (KIP-890). Otherwise a
// batch that comes after the end of its transaction would open another one, which no coordinator
// ends.

import type { Clock } from "@odradek/base";
import type { FirstBatch, TransactionGuard } from "@odradek/log";
import type { ErrorName } from "@odradek/protocol/errors";
import type { Replica } from "../../replica/replica.ts";
import { producerRefusal } from "./producer_refusals.ts";
import type { TransactionTerms } from "../service.ts";

/** Asks whether a partition is in a producer's transaction. */
export interface MembershipQuestion {
  readonly transactionalId: string;
  readonly producerId: number;
  readonly epoch: number;
  readonly topic: string;
  readonly partition: number;
  /** Whether the coordinator adds the partition if it is not there. */
  readonly adds: boolean;
}

export interface TransactionEntryOptions {
  /** As `TransactionMembership.ask`. */
  readonly ask: (question: MembershipQuestion) => Promise<ErrorName>;
  /** `transaction.partition.verification.enable`. Partitions that are to be added always are. */
  readonly isEnabled: () => boolean;
}

export class TransactionEntry {
  readonly #options: TransactionEntryOptions;
  readonly #clock: Clock;
  /** The questions that wait for an answer, which concerns all batches of the producer. */
  readonly #asking = new Map<TransactionGuard, Promise<void>>();

  constructor(options: TransactionEntryOptions, clock: Clock) {
    this.#options = options;
    this.#clock = clock;
  }

  /** Whether the partition takes only batches whose transaction is confirmed. */
  isGuarded({ adds }: TransactionTerms): boolean {
    return adds || this.#options.isEnabled();
  }

  /**
   * Resolves when the batch's transaction is confirmed. Undefined: it is already. Refuses, or
   * rejects with Refusal, as producers should hear it.
   */
  confirm(
    partition: Replica,
    batch: FirstBatch,
    terms: TransactionTerms,
  ): Promise<void> | undefined {
    partition.check("lead");
    const guardTerms = { raisesEpoch: terms.adds, sinceMs: this.#clock.now() };
    const guard = partition.log.producers.guard(batch, guardTerms);
    if (guard === undefined || guard.isConfirmed) return undefined;
    const known = this.#asking.get(guard);
    if (known !== undefined) return known;
    const { topic, partition: index } = partition;
    const { producerId, producerEpoch: epoch } = batch;
    const { transactionalId, adds } = terms;
    const question = { transactionalId, adds, topic, partition: index, producerId, epoch };
    const asking = this.#ask(guard, question);
    this.#asking.set(guard, asking);
    return asking;
  }

  async #ask(guard: TransactionGuard, question: MembershipQuestion): Promise<void> {
    let error: ErrorName;
    try {
      error = await this.#options.ask(question);
    } finally {
      this.#asking.delete(guard);
    }
    if (error !== "NONE") throw producerRefusal(error, question.adds);
    guard.isConfirmed = true;
  }
}
