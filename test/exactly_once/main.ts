// Runs exactly-once applications, ours and Kafka's, on three nodes that are killed meanwhile, and
// checks that every record comes out once.

import { existsSync } from "node:fs";
import { parseArgs } from "node:util";
import { reason } from "@odradek/base";
import { TEST_REACTORS } from "../harness/processes.ts";
import { KAFKA_LAUNCHER, missingKafka } from "../kafka/launcher.ts";
import { runConnect } from "./connect.ts";
import { runCopierChain } from "./copiers.ts";
import { type KillableNodes, startNodes } from "./nodes.ts";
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
      kafka: { type: "string", default: KAFKA_LAUNCHER },
    },
  });
  const { kafka: peer, of, reactors } = values;
  const selected = positionals.length === 0 ? PARTS : positionals;
  const needsKafka = of === "kafka" || selected.some((part) => part !== "processor");
  if (needsKafka && !existsSync(peer)) {
    console.error(missingKafka(peer));
    return 1;
  }
  const log = (line: string): void => console.log(line);
  const lines = Number(values.lines);
  const parts: Record<string, (nodes: KillableNodes) => Promise<string[]>> = {
    processor: (nodes) => runProcessors({ nodes, log, kills: Number(values.kills) }),
    copiers: (nodes) => {
      const numbers = { kills: Number(values.kills), records: Number(values.records) };
      return runCopierChain({ nodes, peer, log, ...numbers });
    },
    streams: (nodes) => runStreams({ nodes, peer, lines, log, protocol: "classic" }),
    "streams-group": (nodes) => runStreams({ nodes, peer, lines, log, protocol: "streams" }),
    connect: (nodes) => runConnect({ nodes, peer, lines, log }),
  };
  // Three of Apache Kafka's nodes fit beside all else then.
  process.env["KAFKA_HEAP_OPTS"] ??= "-Xms256M -Xmx512M";
  let failed = 0;
  for (const part of selected) {
    const run = parts[part];
    if (run === undefined) throw new Error(`There is no ${part}: ${PARTS.join(", ")} are known`);
    const problems = await problemsOf(async () => {
      await using nodes = await startNodes({ peer, isKafka: of === "kafka", reactors });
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
