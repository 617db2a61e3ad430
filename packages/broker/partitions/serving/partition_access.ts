// Finds the partition that a call names, and turns an error of that partition into the call's
// answer. The other files in this folder use it.

import { Fault, type PartitionRef, type Uuid } from "@odradek/base";
import { Refusal } from "@odradek/protocol/refusal";
import type { Replica } from "../../replica/replica.ts";
import type { Partitions } from "../partitions.ts";
import { type CallOutcome, type Refused, refusedBy } from "../../calls/refused.ts";

export class PartitionAccess {
  readonly #partitions: Partitions;

  constructor(partitions: Partitions) {
    this.#partitions = partitions;
  }

  /** Refuses with KAFKA_STORAGE_ERROR if the replica cannot be used, or like `notLed`. */
  find({ topicId, partition }: PartitionRef): Replica {
    const found = this.#partitions.usable(topicId, partition);
    if (found === undefined) throw this.notLed(topicId);
    return found;
  }

  /**
   * Returns the refusal for a partition that is not here. The caller found the topic in metadata
   * that this reactor has too. If the topic is missing here, it has been deleted since. If not,
   * another broker leads the partition.
   */
  notLed(topicId: Uuid): Refusal {
    const isDeleted = !this.#partitions.hasTopic(topicId);
    return new Refusal(isDeleted ? "UNKNOWN_TOPIC_OR_PARTITION" : "NOT_LEADER_OR_FOLLOWER");
  }

  /** Finds the partition of a call, and answers with the result of `action` or its error. */
  async answer<T extends object>(
    call: PartitionRef,
    action: (partition: Replica) => Promise<T>,
  ): Promise<CallOutcome<T>> {
    let partition: Replica;
    try {
      partition = this.find(call);
    } catch (error) {
      return refusedBy(error);
    }
    return await this.attempt(partition, () => action(partition));
  }

  /** Returns the result of `action`, or what `refused` makes of its error. */
  async attempt<T extends object>(
    partition: Replica,
    action: () => Promise<T>,
  ): Promise<CallOutcome<T>> {
    partition.beginRequest();
    try {
      return await action();
    } catch (error) {
      return this.refused(partition, error);
    } finally {
      partition.endRequest();
    }
  }

  /** Turns an error into an answer. Reports faults: a failed disk concerns other partitions too. */
  refused(partition: Replica, error: unknown): Refused {
    if (error instanceof Fault) this.#partitions.failed(partition, error);
    return refusedBy(error);
  }
}
