// The transactions of the clients that are dependencies of this repository; the clients task has
// all, and compares them with Apache Kafka.
// Runs in test:full.

import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePort } from "../harness/ports.ts";
import { type NodeProcess, startProcess } from "../harness/processes.ts";
import { nodeClients } from "./node_clients.ts";
import { problemOf, runTransactions } from "./transactions.ts";

const test = suite("transactions of clients");
const here = fileURLToPath(new URL(".", import.meta.url));
/** What fails on Kafka as well, by client and version. */
const KNOWN = new Map([["@platformatic/kafka 0", "commit: UNSUPPORTED_VERSION"]]);
let folder: string;
let node: NodeProcess;

test.before(async () => {
  folder = await temporaryFolder("transactions");
  const overrides = ["group.initial.rebalance.delay.ms=0"];
  node = await startProcess({ port: await freePort(), dataDir: join(folder, "data"), overrides });
});

test.after(async () => {
  await node.stop();
  await removeFolder(folder);
});

for (const client of nodeClients.filter(({ isDependency }) => isDependency)) {
  for (const transactionVersion of [2, 0]) {
    test(`${client.name} runs its transactions at version ${transactionVersion}`, async () => {
      const { address } = node;
      const lines = await runTransactions({ client, folder: here, address, transactionVersion });
      assert.is(problemOf(lines, client), KNOWN.get(`${client.name} ${transactionVersion}`));
    });
  }
}

test.run();
