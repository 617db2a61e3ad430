// Runs exactly-once applications, ours and Kafka's, on three nodes that are killed meanwhile, and
// checks that every record comes out once.

import { parseArgs } from "node:util";
import { reason } from "@odradek/base";
import { startCluster, type TestCluster } from "../harness/cluster.ts";
import { TEST_REACTORS } from "../harness/processes.ts";
import { softwareOf } from "../harness/software.ts";
import { runConnect } from "./connect.ts";
import { runCopierChain } from "./copiers.ts";
import { SETTINGS } from "./settings.ts";
import { runProcessors } from "./processors.ts";
import { runStreams } from "./streams.ts";

const PROBLEMS_SHOWN = 10;
const PARTS = ["processor", "copiers", "streams", "streams-group", "connect"] as const;

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      kills: { type: "string", default: "20" },
      records: { type: "string", default: "500" },
      lines: { type: "string", default: "3000" },
      reactors: { type: "string", default: TEST_REACTORS },
      of: { type: "string", default: "ours" },
    },
  });
  const { of, reactors } = values;
  const selected = positionals.length === 0 ? PARTS : positionals;
  const log = (line: string): void => console.log(line);
  const lines = Number(values.lines);
  const parts: Record<string, (nodes: TestCluster) => Promise<string[]>> = {
    processor: (nodes) => runProcessors({ nodes, log, kills: Number(values.kills) }),
    copiers: (nodes) => {
      const numbers = { kills: Number(values.kills), records: Number(values.records) };
      return runCopierChain({ nodes, log, ...numbers });
    },
    streams: (nodes) => runStreams({ nodes, lines, log, protocol: "classic" }),
    "streams-group": (nodes) => runStreams({ nodes, lines, log, protocol: "streams" }),
    connect: (nodes) => runConnect({ nodes, lines, log }),
  };
  let failed = 0;
  for (const part of selected) {
    const run = parts[part];
    if (run === undefined) throw new Error(`There is no ${part}: ${PARTS.join(", ")} are known`);
    const problems = await problemsOf(async () => {
      await using nodes = await startCluster({
        software: softwareOf(of),
        config: [...SETTINGS, `odradek.reactors=${reactors}`],
      });
      return await run(nodes);
    });
    for (const problem of problems.slice(0, PROBLEMS_SHOWN)) console.log(problem);
    if (problems.length > 0) failed++;
    console.log(`${problems.length === 0 ? "ok  " : "FAIL"} ${part}`);
  }
  return failed === 0 ? 0 : 1;
}

async function problemsOf(run: () => Promise<string[]>): Promise<string[]> {
  try {
    return await run();
  } catch (error) {
    return [reason(error)];
  }
}

process.exit(await main());
