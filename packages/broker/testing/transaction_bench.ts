// Transactional ids without a runtime: commands one after the other on the fold alone, with a clock
// that a test moves by hand. After each decision it reads the records as another coordinator would,
// and compares what that knows.

import { type ClusterImage, EMPTY_IMAGE, TRANSACTION_VERSION } from "@odradek/metadata";
import type { ErrorName } from "@odradek/protocol/errors";
import { Refusal } from "@odradek/protocol/refusal";
import type { TransactionRecord } from "@odradek/protocol/schemas/transaction/mod";
import * as assert from "uvu/assert";
import type {
  EnlistedPartitions,
  InitProducerIdCommand,
  ProducerAndEpoch,
  TransactionCommand,
  TransactionReply,
} from "../transactions/commands.ts";
import type { WriteMarkers } from "../transactions/effects.ts";
import { transactionsFold } from "../transactions/fold.ts";
import { transactionRecord } from "../transactions/records.ts";
import {
  NO_TRANSACTIONS,
  type Transaction,
  type TransactionsState,
  withTransaction,
} from "../transactions/state.ts";
import type { TransactionSettings } from "../transactions/types.ts";

export const TEST_TRANSACTION = "tx";

const SETTINGS: TransactionSettings = { timeoutCheckMs: 10, idExpirationMs: 1000, addWaitMs: 0 };

interface Due {
  readonly atMs: number;
  readonly command: TransactionCommand;
}

export class TransactionBench {
  /** Wall clock and monotonic. */
  nowMs = 1_000_000;
  state: TransactionsState = NO_TRANSACTIONS;
  readonly log: TransactionRecord[] = [];
  /** The markers that were asked for and are not written. */
  readonly markers: WriteMarkers[] = [];
  readonly due = new Map<string, Due>();
  readonly #version: number;
  readonly #image: ClusterImage;
  #nextProducerId = 7;

  /** `version`: the transaction.version of the cluster. */
  constructor(version = 2) {
    this.#version = version;
    this.#image = { ...EMPTY_IMAGE, features: new Map([[TRANSACTION_VERSION, version]]) };
  }

  get transaction(): Transaction {
    const transaction = this.state.transactions.get(TEST_TRANSACTION);
    assert.ok(transaction, "There is no transactional id");
    return transaction;
  }

  /** Changes the transactional id in a way that would take a test too long. */
  set(changed: Partial<Transaction>): void {
    const transaction = { ...this.transaction, ...changed };
    this.state = withTransaction(this.state, transaction);
    this.log.push(transactionRecord(transaction, 1));
  }

  /**
   * Asks as a request handler does: with a fresh producer id if it is needed. Returns the producer
   * id and epoch as `7:1`, the type of another reply, or the name of an error.
   */
  ask(command: TransactionCommand): string {
    const told = this.#decide(command);
    if (told !== "needsProducerId") return told;
    const freshProducerId = this.#nextProducerId++;
    return this.#decide({ ...command, freshProducerId } as TransactionCommand);
  }

  init(given: Partial<InitProducerIdCommand> = {}): string {
    return this.ask({
      type: "initProducerId",
      transactionalId: TEST_TRANSACTION,
      timeoutMs: 100,
      expected: undefined,
      ...given,
    });
  }

  /** `clientVersion` 2: the leader adds the partitions. */
  add(
    producer: ProducerAndEpoch,
    clientVersion = 2,
    partitions: readonly EnlistedPartitions[] = [{ topic: "t", partitions: [0] }],
  ): string {
    const transactionalId = TEST_TRANSACTION;
    return this.ask({
      type: "addPartitions",
      transactionalId,
      ...producer,
      partitions,
      clientVersion,
    });
  }

  end(producer: ProducerAndEpoch, isCommit: boolean, clientVersion = 2): string {
    const transactionalId = TEST_TRANSACTION;
    return this.ask({
      type: "endTransaction",
      transactionalId,
      ...producer,
      isCommit,
      clientVersion,
    });
  }

  /** The leaders have written all markers. */
  mark(): void {
    for (const { transactionalId, producerId, epoch } of this.markers.splice(0)) {
      this.ask({ type: "markersWritten", transactionalId, producerId, epoch });
    }
  }

  /** Lets time pass, with everything that is due. */
  pass(ms: number): void {
    const endMs = this.nowMs + ms;
    for (;;) {
      const [next] = [...this.due].sort(([, a], [, b]) => a.atMs - b.atMs);
      if (next === undefined || next[1].atMs > endMs) break;
      const [key, { atMs, command }] = next;
      this.due.delete(key);
      this.nowMs = Math.max(this.nowMs, atMs);
      this.ask(command);
    }
    this.nowMs = endMs;
  }

  /** Another coordinator takes over. */
  restart(): void {
    this.due.clear();
    this.markers.length = 0;
    this.state = this.#replayed();
    for (const command of transactionsFold.resume(this.state)) this.ask(command);
  }

  chores(): void {
    for (const command of transactionsFold.chores(this.state)) this.ask(command);
  }

  #decide(command: TransactionCommand): string {
    const nextOffset = this.log.length;
    const image = this.#image;
    const context = { now: this.nowMs, call: 1, nextOffset, image, settings: SETTINGS };
    try {
      const decision = transactionsFold.decide(this.state, command, context);
      this.state = decision.state;
      this.log.push(...decision.records);
      this.markers.push(...decision.effects);
      for (const { key, due } of decision.timers) {
        if (due === undefined) this.due.delete(key);
        else this.due.set(key, { atMs: this.nowMs + due.afterMs, command: due.command });
      }
      this.#compare();
      return toldOf(decision.replies[0]?.body);
    } catch (error) {
      if (error instanceof Refusal) return error.error satisfies ErrorName;
      throw error;
    }
  }

  /** The log tells another coordinator everything but the epoch before the last. */
  #compare(): void {
    if (this.#version === 0) return;
    const known = ({ transactions }: TransactionsState): Transaction[] =>
      [...transactions.values()].map((transaction) => ({ ...transaction, lastEpoch: -1 }));
    assert.equal(known(this.#replayed()), known(this.state));
  }

  #replayed(): TransactionsState {
    return this.log.reduce((state, record, offset) => {
      const read = transactionsFold.decode(transactionsFold.encode(record));
      assert.ok(read, "The record is of a known type");
      return transactionsFold.apply(state, read, { offset, producerId: -1 });
    }, NO_TRANSACTIONS);
  }
}

function toldOf(reply: TransactionReply | undefined): string {
  if (reply === undefined || !("type" in reply)) return "done";
  return reply.type === "producer" ? `${reply.producerId}:${reply.epoch}` : reply.type;
}
