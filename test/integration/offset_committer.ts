// A program that only commits offsets in transactions, request by request, for tests that stop
// between two of them.

import { BrokerRefused, type Cluster } from "@odradek/client";
import { Coordinator } from "@odradek/client/cluster/coordinator";
import { fetchOffsets, NOBODY } from "@odradek/client/groups/offsets";
import type { ProducerIdentity } from "@odradek/client/producer/identity";
import {
  addGroup,
  commitInTransaction,
  endTransaction,
  initTransactions,
} from "@odradek/client/transactions/requests";

/** Whose offsets it commits. */
export const PLACE = { topic: "t", partition: 0 };
/** A transaction must stay open while a node restarts on a busy machine. */
const TIMEOUT_MS = 600_000;

export class OffsetCommitter {
  readonly #protocol: 1 | 2;
  readonly #transactions: Coordinator;
  readonly #group: Coordinator;
  #identity: ProducerIdentity = { producerId: -1, epoch: -1 };

  constructor(cluster: Cluster, group: string, protocol: 1 | 2) {
    this.#protocol = protocol;
    this.#transactions = new Coordinator(cluster, `tx-${group}`, { of: "transaction" });
    this.#group = new Coordinator(cluster, group);
  }

  /** The broker that coordinates the group. */
  groupNode(): Promise<number> {
    return this.#group.persist(() => this.#group.node());
  }

  async begin(): Promise<void> {
    const init = () => initTransactions(this.#transactions, TIMEOUT_MS, undefined);
    this.#identity = await this.#transactions.persist(init);
  }

  async commit(offset: number): Promise<void> {
    const identity = this.#identity;
    const { key: transactionalId } = this.#transactions;
    if (this.#protocol === 1) {
      await this.#transactions.persist(() =>
        addGroup(this.#transactions, identity, this.#group.key),
      );
    }
    const offsets = [{ ...PLACE, offset }];
    const terms = { transactionalId, identity, protocol: this.#protocol, committer: NOBODY };
    await this.#group.persist(() => commitInTransaction(this.#group, { ...terms, offsets }));
  }

  async end(isCommit: boolean): Promise<void> {
    const how = { protocol: this.#protocol, isCommit };
    const end = () => endTransaction(this.#transactions, this.#identity, how);
    this.#identity = (await this.#transactions.persist(end)) ?? this.#identity;
  }

  /** What a member is told that wants to read on; undefined: a transaction is open. */
  async committed(): Promise<number | undefined> {
    try {
      const found = await fetchOffsets(this.#group, [PLACE], { requireStable: true });
      return found[0]?.offset ?? -1;
    } catch (error) {
      if (error instanceof BrokerRefused && error.error === "UNSTABLE_OFFSET_COMMIT") return;
      throw error;
    }
  }

  /** As `committed`, when no transaction is open any more. */
  async decided(): Promise<number> {
    return await this.#group.persist(async () => {
      const offset = await this.committed();
      if (offset === undefined) throw new BrokerRefused("UNSTABLE_OFFSET_COMMIT");
      return offset;
    });
  }
}
