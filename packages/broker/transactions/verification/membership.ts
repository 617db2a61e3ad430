// Asks the coordinators of transactions whether partitions are in them, or has them added. The
// questions of one turn of the event loop go to each coordinator in one request. A coordinator on
// this broker is called directly.

import { type Clock, Fault, type NodeId, type PartitionRef, sleep } from "@odradek/base";
import { exponentialBackoff } from "@odradek/base/async/backoff";
import type { ClusterImage } from "@odradek/metadata";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import type { ErrorName } from "@odradek/protocol/errors";
import { AddPartitionsToTxn } from "@odradek/protocol/messages/add_partitions_to_txn";
import { Malformed } from "@odradek/protocol/wire/malformed";
import { isRefused } from "../../calls/refused.ts";
import type { BrokerLinks } from "../../cluster/broker_links.ts";
import { placeOf } from "../../coordinators/route.ts";
import type { CoordinatorService } from "../../coordinators/service.ts";
import { TRANSACTIONS_TOPIC } from "../../cluster/internal_topics/definitions.ts";
import type { MembershipQuestion } from "../../partitions/serving/transaction_entry.ts";
import type {
  AddPartitionsCommand,
  TransactionReplies,
  VerifyPartitionsQuery,
} from "../commands.ts";
import { WITH_EPOCHS } from "../epochs.ts";
import {
  membershipRequest,
  type PartitionErrors,
  PendingPartitions,
  resolveMembership,
} from "./request.ts";

export interface TransactionMembershipOptions {
  readonly config: () => ResolvedConfig;
  /** The newest metadata. */
  readonly image: () => ClusterImage;
  readonly clock: Clock;
  readonly links: BrokerLinks;
  readonly nodeId: NodeId;
  /** The coordinators of all reactors of this broker. */
  readonly coordinators: () => Pick<CoordinatorService, "ask" | "query">;
}

/** From here on the answer tells of transactions that can only be aborted. */
const VERSION = 5;
const FIRST_BACKOFF_MS = 1;

export class TransactionMembership {
  readonly #options: TransactionMembershipOptions;
  /**
   * Sent at the end of this turn of the event loop, by transactional id. A request names an id only
   * once, so another epoch of the same id goes into the next map.
   */
  #due: Map<string, PendingPartitions>[] = [];

  constructor(options: TransactionMembershipOptions) {
    this.#options = options;
  }

  /**
   * Resolves with NONE if the partition is in the transaction, and with NETWORK_EXCEPTION if the
   * coordinator does not answer.
   */
  ask(question: MembershipQuestion): Promise<ErrorName> {
    return question.adds ? this.#add(question) : this.#askOnce(question);
  }

  /**
   * The coordinator waits for the markers of the previous transaction. On another broker it does
   * not if they are late, or if that broker is Kafka, so the request is then retried.
   */
  async #add(question: MembershipQuestion): Promise<ErrorName> {
    const { clock, config, image, nodeId } = this.#options;
    const startMs = clock.monotonic();
    for (let retries = 0; ; retries++) {
      const error = await this.#askOnce(question);
      if (error !== "CONCURRENT_TRANSACTIONS") return error;
      const place = placeOf(image(), TRANSACTIONS_TOPIC.name, question.transactionalId);
      const limitMs = config().value("add.partitions.to.txn.retry.backoff.max.ms");
      if (place?.partition.leader === nodeId || clock.monotonic() - startMs >= limitMs)
        return error;
      const backoffMsMax = config().value("add.partitions.to.txn.retry.backoff.ms");
      await sleep(clock, exponentialBackoff(retries, FIRST_BACKOFF_MS, backoffMsMax));
    }
  }

  #askOnce(question: MembershipQuestion): Promise<ErrorName> {
    const { transactionalId: id, topic, partition } = question;
    if (this.#due.length === 0) this.#options.clock.soon(this.#sendAll);
    for (let i = 0; ; i++) {
      const byId = (this.#due[i] ??= new Map<string, PendingPartitions>());
      const pending = byId.getOrInsertComputed(id, () => new PendingPartitions(question));
      if (pending.isOf(question)) return pending.add(topic, partition);
    }
  }

  readonly #sendAll = (): void => {
    const due = this.#due;
    this.#due = [];
    for (const byId of due) this.#route(byId);
  };

  #route(byId: ReadonlyMap<string, PendingPartitions>): void {
    const { image, nodeId } = this.#options;
    const remote = new Map<NodeId, PendingPartitions[]>();
    for (const pending of byId.values()) {
      const place = placeOf(image(), TRANSACTIONS_TOPIC.name, pending.transaction.transactionalId);
      const leader = (place?.partition.leader ?? -1) as NodeId;
      if (place === undefined || leader < 0) pending.result.resolve("COORDINATOR_NOT_AVAILABLE");
      else if (leader === nodeId) {
        void this.#call({ topicId: place.topicId, partition: place.partition.partition }, pending);
      } else remote.getOrInsertComputed(leader, () => []).push(pending);
    }
    remote.forEach((pending, leader) => void this.#send(leader, pending));
  }

  async #call(coordinator: PartitionRef, pending: PendingPartitions): Promise<void> {
    const { transaction, partitions, result } = pending;
    const { transactionalId, producerId, epoch, adds } = transaction;
    if (transactionalId === "") return result.resolve("INVALID_REQUEST");
    const service = this.#options.coordinators();
    const type = adds ? "addPartitions" : "verifyPartitions";
    const clientVersion = WITH_EPOCHS;
    const call: LocalCall = { type, transactionalId, producerId, epoch, partitions, clientVersion };
    try {
      const reply = await service[adds ? "ask" : "query"](coordinator, call);
      if (isRefused(reply)) result.resolve(reply.refused);
      else result.resolve(adds ? "NONE" : byPartition(pending, reply as Verified));
    } catch (error) {
      // During a shutdown, the coordinator's reactor can stop first.
      if (error instanceof Fault) result.resolve("NOT_COORDINATOR");
      else result.reject(error);
    }
  }

  async #send(coordinator: NodeId, pending: readonly PendingPartitions[]): Promise<void> {
    const { links, config } = this.#options;
    const timeoutMs = config().value("request.timeout.ms");
    const request = { version: VERSION, body: membershipRequest(pending), timeoutMs };
    try {
      resolveMembership(pending, await links.ask(coordinator, AddPartitionsToTxn, request));
    } catch (error) {
      if (!(error instanceof Fault || error instanceof Malformed)) throw error;
      for (const { result } of pending) result.resolve("NETWORK_EXCEPTION");
    }
  }
}

type LocalCall = AddPartitionsCommand | VerifyPartitionsQuery;
type Verified = TransactionReplies["verifyPartitions"];

function byPartition(pending: PendingPartitions, { errors }: Verified): "NONE" | PartitionErrors {
  if (errors.every((error) => error === "NONE")) return "NONE";
  const topics: PartitionErrors = new Map();
  let next = 0;
  for (const { topic, partitions } of pending.partitions) {
    topics.set(topic, new Map(partitions.map((one) => [one, errors[next++] as ErrorName])));
  }
  return topics;
}
