// Runs workers of `kafka.queue` on three nodes while workers, leaders and coordinators are killed,
// and has the history checker judge what they recorded.

import { mkdir, readdir } from "node:fs/promises";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { reason } from "@odradek/base";
import { connect } from "@odradek/client";
import { startCluster, type TestCluster } from "../harness/cluster.ts";
import { wholeNumber } from "../harness/command_line.ts";
import { SETTINGS as CLUSTER_SETTINGS } from "../exactly_once/settings.ts";
import { TEST_REACTORS } from "../harness/processes.ts";
import { softwareOf } from "../harness/software.ts";
import { judge } from "./judge.ts";
import { KillRun } from "./kills.ts";
import { Workers } from "./workers.ts";
import { HistoryFile } from "./workload.ts";

/** The run elects leaders itself, so that it knows when locks are lost. */
const SETTINGS = [
  "auto.leader.rebalance.enable=false",
  "share.coordinator.state.topic.replication.factor=3",
  "share.coordinator.state.topic.min.isr=2",
];

interface Sizes {
  readonly workers: number;
  readonly records: number;
  readonly kills: number;
}

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      workers: { type: "string", default: "20" },
      records: { type: "string", default: "200000" },
      kills: { type: "string", default: "8" },
      reactors: { type: "string", default: TEST_REACTORS },
      history: { type: "string" },
      of: { type: "string", default: "ours" },
    },
  });
  const sizes = {
    workers: wholeNumber("--workers", values.workers, 1),
    records: wholeNumber("--records", values.records, 1000),
    kills: wholeNumber("--kills", values.kills, 0),
  };
  const config = [...CLUSTER_SETTINGS, ...SETTINGS, `odradek.reactors=${values.reactors}`];
  await using nodes = await startCluster({ software: softwareOf(values.of), config });
  const folder = values.history ?? join(nodes.folder, "history");
  await mkdir(folder, { recursive: true });
  if ((await readdir(folder)).length > 0) throw new Error(`--history ${folder} is not empty`);
  const problems = await record(nodes, folder, sizes);
  // In the history of an unfinished run, all remaining records would look lost.
  if (problems.length === 0) problems.push(...(await judge(folder, sizes.records)));
  for (const problem of problems) console.log(problem);
  console.log(problems.length === 0 ? "ok" : "FAIL");
  return problems.length === 0 ? 0 : 1;
}

/** Returns the problems of the run itself. */
async function record(nodes: TestCluster, folder: string, sizes: Sizes): Promise<string[]> {
  using history = new HistoryFile(join(folder, "test.jsonl"));
  await using kafka = connect(nodes.addresses, { onWarning: () => undefined });
  const run = new KillRun({ ...sizes, kafka, nodes, history, log: (line) => console.log(line) });
  await run.jobs.prepare();
  const { addresses } = nodes;
  const workers = new Workers({ count: sizes.workers, addresses, folder, history });
  const problems = await run.run(workers).then(
    () => [],
    (error: unknown) => [reason(error)],
  );
  await workers.stop();
  console.log(`${sizes.workers} workers, of which ${workers.killed} were killed and restarted`);
  return [...problems, ...workers.failures];
}

try {
  process.exit(await main());
} catch (error) {
  console.error(reason(error));
  process.exit(1);
}
