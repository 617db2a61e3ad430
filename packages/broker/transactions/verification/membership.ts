// Asks the coordinators of transactions whether partitions are in them, or has them added. The
// questions of one turn of the event loop go to each coordinator in one request.

import { type Clock, Fault, type NodeId } from "@odradek/base";
import type { ClusterImage } from "@odradek/metadata";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import type { ErrorName } from "@odradek/protocol/errors";
import { AddPartitionsToTxn } from "@odradek/protocol/messages/add_partitions_to_txn";
import { Malformed } from "@odradek/protocol/wire/malformed";
import type { BrokerLinks } from "../../cluster/broker_links.ts";
import { placeOf } from "../../coordinators/route.ts";
import { TRANSACTIONS_TOPIC } from "../../cluster/internal_topics/definitions.ts";
import type { MembershipQuestion } from "../../partitions/serving/transaction_entry.ts";
import { whenCompleted } from "../when_completed.ts";
import { membershipErrors, membershipRequest, perRequest } from "./request.ts";

export interface TransactionMembershipOptions {
  readonly config: () => ResolvedConfig;
  /** The newest metadata. */
  readonly image: () => ClusterImage;
  readonly clock: Clock;
  readonly links: BrokerLinks;
}

interface DueQuestion extends MembershipQuestion {
  resolve(error: ErrorName): void;
}

/** From here on the answer tells of transactions that can only be aborted. */
const VERSION = 5;

export class TransactionMembership {
  readonly #options: TransactionMembershipOptions;
  /** Asked at the end of this turn of the event loop. */
  #due: DueQuestion[] = [];

  constructor(options: TransactionMembershipOptions) {
    this.#options = options;
  }

  /**
   * Resolves with NONE if the partition is in the transaction, and with NETWORK_EXCEPTION if the
   * coordinator does not answer.
   */
  async ask(question: MembershipQuestion): Promise<ErrorName> {
    const { clock, config } = this.#options;
    const attempt = () => this.#askOnce(question);
    return question.adds ? await whenCompleted({ clock, config: config() }, attempt) : attempt();
  }

  #askOnce(question: MembershipQuestion): Promise<ErrorName> {
    return new Promise((resolve) => {
      if (this.#due.length === 0) this.#options.clock.soon(() => this.#askAll());
      this.#due.push({ ...question, resolve });
    });
  }

  #askAll(): void {
    const due = this.#due;
    this.#due = [];
    const image = this.#options.image();
    const byCoordinator = Map.groupBy(due, (one) => coordinatorOf(image, one.transactionalId));
    for (const [coordinator, questions] of byCoordinator) {
      if (coordinator === undefined) {
        for (const question of questions) question.resolve("COORDINATOR_NOT_AVAILABLE");
        continue;
      }
      for (const request of perRequest(questions)) void this.#send(coordinator, request);
    }
  }

  async #send(coordinator: NodeId, questions: readonly DueQuestion[]): Promise<void> {
    const { links, config } = this.#options;
    const timeoutMs = config().value("request.timeout.ms");
    const request = { version: VERSION, body: membershipRequest(questions), timeoutMs };
    let found: readonly ErrorName[] = [];
    try {
      const answer = await links.ask(coordinator, AddPartitionsToTxn, request);
      found = membershipErrors(questions, answer);
    } catch (error) {
      if (!(error instanceof Fault || error instanceof Malformed)) throw error;
    }
    for (const [i, { resolve }] of questions.entries()) resolve(found[i] ?? "NETWORK_EXCEPTION");
  }
}

/** Undefined: there is none at the moment. */
function coordinatorOf(image: ClusterImage, transactionalId: string): NodeId | undefined {
  const leader = placeOf(image, TRANSACTIONS_TOPIC.name, transactionalId)?.partition.leader ?? -1;
  return leader < 0 ? undefined : (leader as NodeId);
}
