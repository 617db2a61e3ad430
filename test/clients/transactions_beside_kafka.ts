// The transactions of a client on a node of ours and on Apache Kafka, with each protocol: what its
// program tells must be the same.

import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { type KafkaBeside, startKafka } from "../compatibility/kafka_beside.ts";
import {
  freePort,
  type NodeProcess,
  removeFolder,
  startProcess,
  temporaryFolder,
} from "../harness/processes.ts";
import { missingKafka } from "../kafka/launcher.ts";
import type { Client } from "./client.ts";
import { differenceOf, problemOf, runTransactions } from "./transactions.ts";

/** Levels of `transaction.version`: the protocol of KIP-890, and the one before it. */
const VERSIONS = [2, 0] as const;

export class TransactionsBesideKafka implements AsyncDisposable {
  readonly #folder: string;
  readonly #node: NodeProcess;
  readonly #kafka: KafkaBeside | undefined;

  private constructor(folder: string, node: NodeProcess, kafka: KafkaBeside | undefined) {
    [this.#folder, this.#node, this.#kafka] = [folder, node, kafka];
  }

  /** Without the reference's script `peer` there is nothing to compare with. */
  static async start(peer: string, reactors: number): Promise<TransactionsBesideKafka> {
    const folder = await temporaryFolder("transactions");
    const kafka = existsSync(peer) ? await startKafka(dirname(peer), { settings: [] }) : undefined;
    if (kafka === undefined) console.log(`Comparison skipped. ${missingKafka(peer)}`);
    const node = await startProcess({
      port: await freePort(),
      dataDir: join(folder, "data"),
      overrides: [`odradek.reactors=${reactors}`, "group.initial.rebalance.delay.ms=0"],
    });
    return new TransactionsBesideKafka(folder, node, kafka);
  }

  /** Throws what went wrong. Tells how the client fails on Kafka as well, if it does. */
  async check(client: Client, folder: string): Promise<string | undefined> {
    let remark: string | undefined;
    for (const transactionVersion of VERSIONS) {
      const run = (address: string) =>
        runTransactions({ client, folder, address, transactionVersion });
      const kafkas = this.#kafka === undefined ? undefined : await run(this.#kafka.address);
      const ours = await run(this.#node.address);
      const problem = problemOf(ours, client);
      const difference = kafkas === undefined ? problem : differenceOf(ours, kafkas);
      const at = `transaction.version ${transactionVersion}`;
      if (difference !== undefined) throw new Error(`${at}: ${difference}`);
      if (problem !== undefined) remark ??= `as on Kafka at ${at}: ${problem}`;
    }
    return remark;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#node.stop();
    await this.#kafka?.[Symbol.asyncDispose]();
    await removeFolder(this.#folder);
  }
}
