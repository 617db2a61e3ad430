// Finds the coordinator of a key, such as a group id or a transactional id, in any reactor of this
// broker.

import { Fault, type PartitionRef } from "@odradek/base";
import type { ClusterImage } from "@odradek/metadata";
import { Refusal } from "@odradek/protocol/refusal";
import { type CallOutcome, isRefused } from "../calls/refused.ts";
import type { TransactionMarker } from "../replica/writing/transaction_marker.ts";
import type { FoldTypes } from "./fold.ts";
import type { CoordinatorKind } from "./kinds.ts";
import { placeOf } from "./route.ts";
import type { CoordinatorService } from "./service.ts";
import type { TransactionClaim } from "./transaction_claims.ts";

/** The types of a kind of coordinator, in which the type of a call determines that of its reply. */
export interface CallTypes extends FoldTypes {
  /** The commands that requests cause, as opposed to timers and chores. */
  request: { readonly type: string };
  query: { readonly type: string };
  /** The types of replies, by the type of the command or query. */
  replies: object;
}

type ReplyTo<
  T extends CallTypes,
  Call extends { readonly type: string },
> = T["replies"][Call["type"] & keyof T["replies"]];

export interface CoordinatorsOptions {
  readonly service: CoordinatorService;
  readonly image: () => ClusterImage;
}

export class Coordinators<T extends CallTypes> {
  readonly #topic: string;
  readonly #options: CoordinatorsOptions;

  constructor(kind: CoordinatorKind<T>, options: CoordinatorsOptions) {
    this.#topic = kind.topic.name;
    this.#options = options;
  }

  /**
   * Decides a command. Resolves when the decision is committed. Rejects with Refusal. `claim`: the
   * transaction that its records join.
   */
  async ask<C extends T["request"]>(
    key: string,
    command: C,
    claim?: TransactionClaim,
  ): Promise<ReplyTo<T, C>> {
    const { service } = this.#options;
    try {
      return replyOf(await service.ask(this.#partitionOf(key), command, claim)) as ReplyTo<T, C>;
    } catch (error) {
      return refuseStopped(error);
    }
  }

  /** Answers a query from the committed state. Rejects with Refusal. */
  async query<Q extends T["query"]>(key: string, query: Q): Promise<ReplyTo<T, Q>> {
    const { service } = this.#options;
    const outcome = await service.query(this.#partitionOf(key), query).catch(refuseStopped);
    return replyOf(outcome) as ReplyTo<T, Q>;
  }

  /** Asks all coordinators of this kind in the broker. Rejects with Refusal if one refuses. */
  async queryAll<Q extends T["query"]>(query: Q): Promise<ReplyTo<T, Q>[]> {
    const outcomes = await this.#options.service.queryAll(this.#topic, query).catch(refuseStopped);
    return outcomes.map((outcome) => replyOf(outcome) as ReplyTo<T, Q>);
  }

  /**
   * Writes the end of a transaction into a partition of the coordinators' topic. Resolves when that
   * is committed. Rejects with Refusal.
   */
  async endTransaction(partition: PartitionRef, marker: TransactionMarker): Promise<void> {
    replyOf(await this.#options.service.endTransaction(partition, marker).catch(refuseStopped));
  }

  #partitionOf(key: string): PartitionRef {
    const place = placeOf(this.#options.image(), this.#topic, key);
    // The client must ask FindCoordinator first, which creates the topic.
    if (place === undefined) throw new Refusal("NOT_COORDINATOR");
    return { topicId: place.topicId, partition: place.partition.partition };
  }
}

/** During a shutdown, the coordinator's reactor can stop while a call from another is in flight. */
function refuseStopped(error: unknown): never {
  const hasStopped = error instanceof Fault && error.kind === "process";
  throw hasStopped ? new Refusal("NOT_COORDINATOR", error.message) : error;
}

function replyOf(outcome: CallOutcome<object>): object {
  if (isRefused(outcome)) throw new Refusal(outcome.refused, outcome.detail);
  return outcome;
}
