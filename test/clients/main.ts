// Installs real clients into temporary folders and runs each through the scenario, on a node of its
// own, and through its transactions. Whatever cannot be installed has failed.

import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { reason } from "@odradek/base";
import { removeFolder, temporaryFolder, TEST_REACTORS } from "../integration/processes.ts";
import { KAFKA_LAUNCHER } from "../kafka/launcher.ts";
import type { Client } from "./client.ts";
import { nodeClients } from "./node_clients.ts";
import { javaClient, otherClients } from "./other_clients.ts";
import { runScenario } from "./scenario.ts";
import { BY_SCRAM } from "./security.ts";
import { TransactionsBesideKafka } from "./transactions_beside_kafka.ts";

const PARTS = ["records", "transactions"] as const;

interface Options {
  readonly records: number;
  readonly reactors: number;
  readonly parts: readonly string[];
  /** Whether clients log in, which they do in every way that they have. */
  readonly isSecure: boolean;
  /** Whether a broker of `@odradek/testing` takes the place of the node. */
  readonly isEmbedded: boolean;
  /** Where transactions run. */
  readonly beside: TransactionsBesideKafka | undefined;
}

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      records: { type: "string", default: "10000" },
      reactors: { type: "string", default: TEST_REACTORS },
      secure: { type: "boolean", default: false },
      embedded: { type: "boolean", default: false },
      only: { type: "string", default: PARTS.join(",") },
      /** The script that knows where Kafka's jars are. */
      kafka: { type: "string", default: KAFKA_LAUNCHER },
    },
  });
  const { secure: isSecure, embedded: isEmbedded } = values;
  const parts = isSecure || isEmbedded ? ["records"] : values.only.split(",");
  const all = [...nodeClients, javaClient(values.kafka), ...otherClients];
  const wanted = all.filter(({ name, transactions }) =>
    (positionals.length === 0 || positionals.some((part) => name.includes(part))) &&
    (parts.includes("records") || transactions !== undefined)
  );
  const reactors = Number(values.reactors);
  const hasTransactions = parts.includes("transactions") &&
    wanted.some(({ transactions }) => transactions !== undefined);
  await using beside = hasTransactions
    ? await TransactionsBesideKafka.start(values.kafka, reactors)
    : undefined;
  const records = Number(values.records);
  const options: Options = { records, reactors, parts, isSecure, isEmbedded, beside };
  let failed = 0;
  for (const client of wanted) {
    const outcome = await tryOne(client, options);
    if (!outcome.isWell) failed++;
    console.log(`${outcome.isWell ? "ok  " : "FAIL"} ${outcome.text}`);
  }
  console.log(`${wanted.length - failed} passed, ${failed} failed`);
  return failed === 0 && wanted.length > 0 ? 0 : 1;
}

async function tryOne(client: Client, options: Options) {
  const { records, reactors, parts, isSecure, isEmbedded, beside } = options;
  const work = await temporaryFolder("client");
  const folder = join(work, "client");
  let version = "not installed";
  const beganMs = performance.now();
  try {
    await mkdir(folder);
    version = await client.install(folder);
    const done: string[] = [];
    const logins = isSecure ? [BY_SCRAM, ...(client.logins ?? [])] : [undefined];
    for (const security of parts.includes("records") ? logins : []) {
      const dataDir = join(work, `data-${done.length}`);
      const scenario = { client, folder, dataDir, records, reactors, security, isEmbedded };
      await runScenario(scenario);
      done.push(...(security === undefined ? client.codecs : [security.name]));
    }
    if (beside !== undefined && client.transactions !== undefined) {
      const fault = await beside.check(client, folder);
      done.push(fault === undefined ? "transactions" : `transactions (${fault})`);
    }
    const seconds = ((performance.now() - beganMs) / 1000).toFixed(0);
    return { isWell: true, text: `${client.name} ${version}: ${done.join(", ")} (${seconds} s)` };
  } catch (error) {
    return { isWell: false, text: `${client.name} ${version}: ${reason(error)}` };
  } finally {
    await removeFolder(work);
  }
}

process.exit(await main());
