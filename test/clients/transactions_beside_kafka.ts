// The transactions of a client on a node of ours and on Apache Kafka, with each protocol: what its
// program tells must be the same.

import { startCluster, type TestCluster } from "../harness/cluster.ts";
import { KAFKA } from "../harness/software.ts";
import type { Client } from "./client.ts";
import { differenceOf, problemOf, runTransactions } from "./transactions.ts";

/** Levels of `transaction.version`: the protocol of KIP-890, and the one before it. */
const VERSIONS = [2, 0] as const;

export class TransactionsBesideKafka implements AsyncDisposable {
  readonly #node: TestCluster;
  readonly #kafka: TestCluster;

  private constructor(node: TestCluster, kafka: TestCluster) {
    [this.#node, this.#kafka] = [node, kafka];
  }

  static async start(reactors: number): Promise<TransactionsBesideKafka> {
    const config = [`odradek.reactors=${reactors}`, "group.initial.rebalance.delay.ms=0"];
    const kafka = await startCluster({ nodes: 1, software: KAFKA });
    return new TransactionsBesideKafka(await startCluster({ nodes: 1, config }), kafka);
  }

  /** Throws what went wrong. Tells how the client fails on Kafka as well, if it does. */
  async check(client: Client, folder: string): Promise<string | undefined> {
    let remark: string | undefined;
    for (const transactionVersion of VERSIONS) {
      const run = (address: string) =>
        runTransactions({ client, folder, address, transactionVersion });
      const kafkas = await run(this.#kafka.addresses);
      const ours = await run(this.#node.addresses);
      const problem = problemOf(ours, client);
      const difference = differenceOf(ours, kafkas);
      const at = `transaction.version ${transactionVersion}`;
      if (difference !== undefined) throw new Error(`${at}: ${difference}`);
      if (problem !== undefined) remark ??= `as on Kafka at ${at}: ${problem}`;
    }
    return remark;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#node[Symbol.asyncDispose]();
    await this.#kafka[Symbol.asyncDispose]();
  }
}
