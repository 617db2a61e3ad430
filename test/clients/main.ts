// Installs real clients into temporary folders and runs each through the scenario, on a node of its
// own, through its transactions, the consumer group protocol and a share group. A client that
// cannot be installed has failed.

import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { reason } from "@odradek/base";
import { unusable } from "../harness/command_line.ts";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { TEST_REACTORS } from "../harness/processes.ts";
import { KAFKA, softwareOf } from "../harness/software.ts";
import type { Client, GroupsOnlyClient } from "./client.ts";
import { GROUP_FEATURES, type GroupsOptions, runGroups } from "./groups/scenarios.ts";
import { nodeClients, ownClient } from "./node_clients.ts";
import { javaClient, otherClients } from "./other_clients.ts";
import { runScenario } from "./scenario.ts";
import { BY_SCRAM } from "./security.ts";
import { runShare } from "./share/scenarios.ts";
import { TransactionsBesideKafka } from "./transactions_beside_kafka.ts";

const PARTS = ["records", "transactions", "groups", "share"] as const;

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
  readonly groups: GroupsOptions;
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
      features: { type: "string" },
      of: { type: "string", default: "ours" },
      /** The script that knows where Kafka's jars are. */
    },
  });
  const { secure: isSecure, embedded: isEmbedded } = values;
  const parts = isSecure || isEmbedded ? ["records"] : values.only.split(",");
  const reactors = Number(values.reactors);
  const features = values.features?.split(",").map((name) => oneOf(GROUP_FEATURES, name));
  const groups = { broker: softwareOf(values.of), reactors, features };
  if (features !== undefined && parts.join() !== "groups") {
    throw unusable("--features needs --only groups");
  }
  if (groups.broker === KAFKA && parts.some((part) => part !== "groups" && part !== "share")) {
    throw unusable("--of kafka needs --only with groups, share or both");
  }
  const all = [...nodeClients, ownClient, javaClient(), ...otherClients];
  const wanted = all.filter((client) =>
    (positionals.length === 0 || positionals.some((part) => client.name.includes(part))) &&
    parts.some((part) => hasPart(client, oneOf(PARTS, part)))
  );
  const hasTransactions = parts.includes("transactions") &&
    wanted.some((client) => hasPart(client, "transactions"));
  await using beside = hasTransactions
    ? await TransactionsBesideKafka.start(reactors)
    : undefined;
  const records = Number(values.records);
  const options: Options = { records, reactors, parts, isSecure, isEmbedded, beside, groups };
  let failed = 0;
  for (const client of wanted) {
    const outcome = await tryOne(client, options);
    if (!outcome.isWell) failed++;
    console.log(`${outcome.isWell ? "ok  " : "FAIL"} ${outcome.text}`);
  }
  console.log(`${wanted.length - failed} passed, ${failed} failed`);
  return failed === 0 && wanted.length > 0 ? 0 : 1;
}

function oneOf<T extends string>(names: readonly T[], name: string): T {
  const found = names.find((one) => one === name);
  if (found === undefined) throw unusable(`Invalid name ${name}: expected ${names.join(", ")}`);
  return found;
}

function hasPart(client: Client | GroupsOnlyClient, part: (typeof PARTS)[number]): boolean {
  if (part === "groups" || part === "share") return client[part] !== undefined;
  return "command" in client && (part === "records" || client.transactions !== undefined);
}

async function tryOne(client: Client | GroupsOnlyClient, options: Options) {
  const work = await temporaryFolder("client");
  const folder = join(work, "client");
  let version = "not installed";
  const beganMs = performance.now();
  try {
    await mkdir(folder);
    version = await client.install(folder);
    const done = "command" in client ? await recordsAndTransactions(client, folder, options) : [];
    if (options.parts.includes("groups") && client.groups !== undefined) {
      const outcomes = await runGroups(client.groups, folder, options.groups);
      done.push(`consumer protocol: ${outcomes.join(", ")}`);
    }
    if (options.parts.includes("share") && client.share !== undefined) {
      const steps = await runShare(client.share, folder, options.groups);
      done.push(`share group: ${steps.join(", ")}`);
    }
    const seconds = ((performance.now() - beganMs) / 1000).toFixed(0);
    return { isWell: true, text: `${client.name} ${version}: ${done.join(", ")} (${seconds} s)` };
  } catch (error) {
    return { isWell: false, text: `${client.name} ${version}: ${reason(error)}` };
  } finally {
    await removeFolder(work);
  }
}

async function recordsAndTransactions(client: Client, folder: string, options: Options) {
  const { records, reactors, parts, isSecure, isEmbedded, beside } = options;
  const done: string[] = [];
  const logins = isSecure ? [BY_SCRAM, ...(client.logins ?? [])] : [undefined];
  for (const security of parts.includes("records") ? logins : []) {
    const dataDir = join(folder, "..", `data-${done.length}`);
    await runScenario({ client, folder, dataDir, records, reactors, security, isEmbedded });
    done.push(...(security === undefined ? client.codecs : [security.name]));
  }
  if (beside !== undefined && client.transactions !== undefined) {
    const fault = await beside.check(client, folder);
    done.push(fault === undefined ? "transactions" : `transactions (${fault})`);
  }
  return done;
}

process.exit(await main());
