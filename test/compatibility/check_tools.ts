// kcat and Kafka's own tools, unchanged, against a node: as its clients while it runs, and on its
// files when it is stopped. With one reactor and with three; or against three nodes, and what they
// are told compared with what Kafka's own nodes are told.

import { parseArgs } from "node:util";
import { reason } from "@odradek/base";
import { startCluster } from "../harness/cluster.ts";
import { ODRADEK } from "../harness/software.ts";
import type { Bench } from "./tools/check.ts";
import { CLIENT_CHECKS } from "./tools/client_checks.ts";
import { checkThreeNodes } from "./tools/cluster/check.ts";
import { FILE_CHECKS } from "./tools/file_checks.ts";
import { checkServed } from "./tools/served.ts";
import { SHARE_CHECKS } from "./tools/share_checks.ts";

interface Tally {
  passed: number;
  failed: number;
}

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      nodes: { type: "string", default: "1" },
      reactors: { type: "string", default: "1,3" },
      quick: { type: "boolean", default: false },
    },
  });
  const tally: Tally = { passed: 0, failed: 0 };
  if (values.nodes === "3") {
    await checkThreeNodes((name, check) => run(name, check, { title: "3 nodes", tally }));
  } else {
    for (const count of values.reactors.split(",")) await checkNode(count, tally, values.quick);
  }
  console.log(`${tally.passed} passed, ${tally.failed} failed`);
  return tally.failed === 0 && tally.passed > 0 ? 0 : 1;
}

async function checkNode(reactors: string, tally: Tally, isQuick: boolean): Promise<void> {
  const config = [`odradek.reactors=${reactors}`];
  await using cluster = await startCluster({ nodes: 1, quorum: "dynamic", config });
  const { addresses: address, folder } = cluster;
  const bench: Bench = { cluster, address, folder, dataDir: cluster.folderOf(1) };
  const at = { title: `${reactors} ${reactors === "1" ? "reactor" : "reactors"}`, tally };
  for (const check of [...CLIENT_CHECKS, ...(isQuick ? [] : SHARE_CHECKS)]) {
    await run(check.name, () => check.run(bench), at);
  }
  const { code, output } = await cluster.stop(1);
  await run(
    "a node that is told to stop does so in order",
    () => code === 0 ? Promise.resolve() : Promise.reject(new Error(output)),
    at,
  );
  if (isQuick) return;
  for (const check of FILE_CHECKS) await run(check.name, () => check.run(bench), at);
  await run("a node that starts on what Apache Kafka has left serves every record", async () => {
    await cluster.start(1, ODRADEK);
    await checkServed(bench);
  }, at);
}

async function run(
  name: string,
  check: () => Promise<void>,
  { title, tally }: { readonly title: string; readonly tally: Tally },
): Promise<void> {
  const begun = performance.now();
  let problem: unknown;
  try {
    await check();
    tally.passed++;
  } catch (error) {
    problem = error;
    tally.failed++;
  }
  const seconds = ((performance.now() - begun) / 1000).toFixed(1);
  console.log(`${problem === undefined ? "ok  " : "FAIL"} ${title}: ${name} (${seconds} s)`);
  if (problem !== undefined) console.log(describe(problem).replace(/^/gm, "     "));
}

function describe(error: unknown): string {
  const { details } = error as { details?: string | false };
  return typeof details === "string" && details !== ""
    ? `${reason(error)}\n${details}`
    : reason(error);
}

if (import.meta.main) process.exit(await main());
