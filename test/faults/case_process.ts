// The process of one run, which `main.ts` starts. Its exit ends any node or client that hangs.

import { writeFileSync } from "node:fs";
import { loopbackUp } from "../harness/faults/hosts.ts";
import type { CommandLine } from "./flags.ts";
import { runPlan } from "./lifecycle.ts";
import { Run } from "./run.ts";
import { scenarioNamed } from "./scenarios.ts";

export interface CaseRequest {
  readonly scenario: string;
  /** The name of the case, or of the scenario. */
  readonly name: string;
  readonly options: CommandLine["options"];
  readonly report: string;
  readonly resultFile: string;
}

const { scenario, name, options, report, resultFile }: CaseRequest = JSON.parse(
  process.argv[2] ?? "",
);
const row = scenarioNamed(scenario);
const run = new Run({ name, options, report, isQuiet: row.presenter !== undefined });
// Clients warn of every node that is down.
process.removeAllListeners("warning").on("warning", (warning) => run.warn(warning));
let isInterrupted = false;
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) {
  // Ctrl-C arrives twice: from the terminal, and from the parent.
  process.on(signal, () => {
    if (!isInterrupted) void run.cleanup.disposeAsync().finally(() => process.exit(130));
    isInterrupted = true;
  });
}
await loopbackUp();
const result = await runPlan(run, row.plan(options, name));
if (!isInterrupted) {
  writeFileSync(resultFile, JSON.stringify(result));
  process.exit(0);
}
