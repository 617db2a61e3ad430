// A transactional id at its coordinator: the identity that the producer writes under, the protocol,
// and the partitions that are in the present transaction.
//
// With protocol 2 the coordinator raises the epoch at the end of each transaction. With protocol 1
// the producer has it raised after an abort, so that what is still on its way cannot get into the
// next transaction.

import { type Clock, keyOf, sleep, type TopicPartition } from "@odradek/base";
import type { Connections } from "../cluster/connections.ts";
import { Coordinator } from "../cluster/coordinator.ts";
import { CROSSED_BACKOFF_MS } from "../groups/commits.ts";
import type { GroupReading } from "../groups/group_reading.ts";
import type { GroupOffset } from "../groups/offsets.ts";
import type { BatchTransaction } from "../producer/batch_transaction.ts";
import type { ProducerIdentity } from "../producer/identity.ts";
import { BrokerRefused } from "../refused.ts";
import {
  addGroup,
  addPartitions,
  commitInTransaction,
  endTransaction,
  initTransactions,
  produceVersionMax,
  protocolOf,
  type TransactionProtocol,
} from "./requests.ts";
import { isFenced } from "./transaction_error.ts";

export interface TransactionalIdSettings {
  readonly transactionalId: string;
  readonly transactionTimeoutMs: number;
}

/** Kafka's coordinators forget an id after a week without use, and may be told to do so earlier. */
const IDLE_MS_MAX = 3_600_000;

const NOBODY: ProducerIdentity = { producerId: -1, epoch: -1, isTransactional: true };

export class TransactionSession implements BatchTransaction {
  readonly transactionalId: string;
  readonly #timeoutMs: number;
  readonly #clock: Clock;
  readonly #coordinator: Coordinator;
  #identity: ProducerIdentity | undefined;
  #protocol: TransactionProtocol = 1;
  /** The next transaction needs an epoch of its own. */
  #mustRenew = false;
  /** Monotonic ms at which the last transaction began. */
  #beganMs = 0;
  /** The coordinator has not confirmed the last abort. */
  #isAborting = false;
  /** The partitions that protocol 1 has added to the present transaction. */
  readonly #added = new Set<string>();

  constructor(
    cluster: Connections,
    { transactionalId, transactionTimeoutMs }: TransactionalIdSettings,
  ) {
    this.transactionalId = transactionalId;
    this.#timeoutMs = transactionTimeoutMs;
    this.#clock = cluster.clock;
    this.#coordinator = new Coordinator(cluster, transactionalId, { of: "transaction" });
  }

  get identity(): ProducerIdentity {
    return this.#identity ?? NOBODY;
  }

  get produceVersionMax(): number {
    return produceVersionMax(this.#protocol);
  }

  /** Gets ready for a transaction. Throws Fault "network" and BrokerRefused. */
  async begin(): Promise<void> {
    if (this.#isAborting) await this.abort();
    const coordinator = this.#coordinator;
    const nowMs = this.#clock.monotonic();
    if (nowMs - this.#beganMs > IDLE_MS_MAX) this.#mustRenew = true;
    this.#beganMs = nowMs;
    await coordinator.persist(async () => {
      const protocol = await protocolOf(coordinator);
      const isReady = this.#identity !== undefined && protocol === this.#protocol;
      if (isReady && !this.#mustRenew) return;
      this.#identity = await initTransactions(coordinator, this.#timeoutMs, this.#identity);
      this.#protocol = protocol;
      this.#mustRenew = false;
    });
    this.#added.clear();
  }

  has(which: TopicPartition): boolean {
    return this.#protocol === 2 || this.#added.has(keyOf(which));
  }

  async add(partitions: readonly TopicPartition[]): Promise<void> {
    const { identity } = this;
    try {
      await addPartitions(this.#coordinator, identity, partitions);
    } catch (error) {
      this.#coordinator.note(error);
      throw error;
    }
    // They were added to a transaction that was aborted meanwhile.
    if (identity !== this.identity) return;
    for (const which of partitions) this.#added.add(keyOf(which));
  }

  /** Throws Fault "network" and BrokerRefused. */
  async commitOffsets(
    reading: Pick<GroupReading, "coordinator" | "committer" | "hasStaleEpoch" | "acceptedBy">,
    offsets: readonly GroupOffset[],
    signal: AbortSignal,
  ): Promise<void> {
    const { identity, transactionalId } = this;
    const protocol = this.#protocol;
    const group = reading.coordinator;
    const coordinator = this.#coordinator;
    if (protocol === 1) {
      const add = () => addGroup(coordinator, identity, group.key);
      await coordinator.persist(add, { signal });
    }
    const own = { transactionalId, identity, protocol, offsets };
    const commit = async (): Promise<void> => {
      const node = await group.node();
      await commitInTransaction(group, { ...own, committer: reading.committer() });
      reading.acceptedBy?.(node);
    };
    // The signal aborts when the transaction times out.
    for (;;) {
      try {
        return await group.persist(commit, { signal });
      } catch (error) {
        // A static member that has rejoined fences its own delayed request, which is not fatal.
        // `committer` then throws that the partitions were lost.
        const isReplaced = error instanceof BrokerRefused && error.error === "FENCED_INSTANCE_ID";
        if (isReplaced) reading.committer();
        if (reading.hasStaleEpoch?.(error) !== true) throw error;
      }
      await sleep(group.clock, CROSSED_BACKOFF_MS, signal);
    }
  }

  /** Throws Fault "network" and BrokerRefused. After the former it may be committed or not. */
  async commit(): Promise<void> {
    await this.#end(true);
  }

  /** Throws as `commit`. After a failure that may pass, `begin` tries again. */
  async abort(): Promise<void> {
    this.#isAborting = true;
    try {
      await this.#end(false);
    } catch (error) {
      if (!this.#isNone(error)) throw error;
      this.#mustRenew = true;
    }
    this.#isAborting = false;
    if (this.#protocol === 1) this.#mustRenew = true;
  }

  /**
   * The next transaction has an epoch of its own, for which the coordinator ends what is left of
   * the last one. `begin` throws if another producer has the id by now.
   */
  renew(): void {
    this.#isAborting = false;
    this.#mustRenew = true;
  }

  /** Whether the coordinator knows of nothing that it could abort. */
  #isNone(error: unknown): boolean {
    if (!(error instanceof BrokerRefused)) return false;
    // It has forgotten the id, or another producer has it, which shows when the epoch is raised.
    if (error.error === "INVALID_PRODUCER_ID_MAPPING") return true;
    // With protocol 1 there is no transaction before the first partition is added.
    return error.error === "INVALID_TXN_STATE" && this.#protocol === 1;
  }

  async #end(isCommit: boolean): Promise<void> {
    const { identity } = this;
    const protocol = this.#protocol;
    const coordinator = this.#coordinator;
    const end = () =>
      coordinator.persist(() => endTransaction(coordinator, identity, { protocol, isCommit }));
    const next = await end().catch(async (error: unknown) => {
      // A Kafka coordinator that has lost its partition, but has not resigned yet, may still be
      // completing the previous transaction. It then rejects the end of this one as fenced.
      if (isFenced(error) && (await coordinator.hasMoved())) return await end();
      throw error;
    });
    if (next !== undefined) this.#identity = next;
  }
}
