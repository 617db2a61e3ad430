// Runs workers of `kafka.queue` on three nodes while workers, leaders and coordinators are killed,
// and checks that no job is lost, early or attempted too often.

import { parseArgs } from "node:util";
import { reason } from "@odradek/base";
import { connect } from "@odradek/client";
import { startCluster } from "../harness/cluster.ts";
import { wholeNumber } from "../harness/command_line.ts";
import { SETTINGS as CLUSTER_SETTINGS } from "../exactly_once/settings.ts";
import { TEST_REACTORS } from "../harness/processes.ts";
import { softwareOf } from "../harness/software.ts";
import { Jobs } from "./jobs.ts";
import { judge, repetitions } from "./judge.ts";
import { KillRun } from "./kills.ts";
import { Workers } from "./workers.ts";

/** The run elects leaders itself, under load. */
const SETTINGS = [
  "auto.leader.rebalance.enable=false",
  "share.coordinator.state.topic.replication.factor=3",
  "share.coordinator.state.topic.min.isr=2",
];

const PROBLEMS_SHOWN = 10;

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      workers: { type: "string", default: "20" },
      records: { type: "string", default: "200000" },
      kills: { type: "string", default: "10" },
      reactors: { type: "string", default: TEST_REACTORS },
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
  await using kafka = connect(nodes.addresses, { onWarning: () => undefined });
  const jobs = new Jobs(kafka);
  await jobs.createTopic();
  const workers = new Workers(sizes.workers, nodes.addresses);
  const run = new KillRun({ ...sizes, kafka, nodes, jobs, workers });
  const history = await run.run().finally(() => workers.stop());
  const problems = [...workers.failures, ...judge(history)];
  const outcomes = `${history.letters.size} dead letters, ${repetitions(history)} repetitions`;
  console.log(`${history.sent.length} jobs, ${outcomes}; ${workers.killed} kills of workers`);
  for (const problem of problems.slice(0, PROBLEMS_SHOWN)) console.log(problem);
  console.log(problems.length === 0 ? "ok" : `FAIL: ${problems.length} problems`);
  return problems.length === 0 ? 0 : 1;
}

try {
  process.exit(await main());
} catch (error) {
  console.error(reason(error));
  process.exit(1);
}
