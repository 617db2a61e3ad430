// The one sequence that every scenario goes through:
//
//   deploy → start the workloads → faults → stop the workloads → (plant a loss) → read everything
//   back → the scenario's checks → judge the history → tear down

import { inspect } from "node:util";
import { reason } from "@odradek/base";
import { removeFolder } from "../harness/folders.ts";
import { errorsInLog } from "../harness/health.ts";
import { checkFiles } from "../history/files.ts";
import { reportLines } from "../history/main.ts";
import { plantLoss } from "./planted_loss.ts";
import type { RunResult } from "./presenter.ts";
import type { Run } from "./run.ts";
import type { Plan } from "./scenario.ts";
import { connectTo } from "./site.ts";
import { withinLimit } from "./time_limit.ts";

const EXAMPLES_MAX = 5;
const ERRORS_SHOWN = 8;

export async function runPlan(run: Run, plan: Plan): Promise<RunResult> {
  const isComplete = await attempt(run, "the run", async () => {
    run.begin(await plan.deploy(run));
    await Promise.race([run.crashed, run.start(plan.workloads).then(() => plan.faults(run))]);
  });
  if (isComplete) await verify(run, plan);
  run.verdicts.none(
    "no node exits by itself",
    run.clusters.flatMap(({ unexpectedExits }) => unexpectedExits),
  );
  await logErrors(run);
  await attempt(run, "the teardown", () => run.cleanup.disposeAsync());
  const { name, details, verdicts } = run;
  if (verdicts.failures.length === 0) await removeFolder(run.folder);
  return { name, failures: verdicts.failures, details };
}

/** A step that fails does not prevent the later ones, whose findings can explain it. */
async function verify(run: Run, plan: Plan): Promise<void> {
  const { checks = [], stepMsMax } = plan;
  const step = (what: string, action: () => Promise<unknown>): Promise<boolean> =>
    attempt(run, what, () => withinLimit(what, action(), stepMsMax));
  await step("stopping the workloads", () => run.stopWorkloads());
  if (run.options["plant-loss"]) await step("planting a loss", () => plantLoss(run));
  await step("the final read", async () => {
    const checkpoint = run.finalCheckpoint ?? (await run.checkpoint());
    await using cluster = connectTo(run.site.operator);
    run.log(`the final read has ${await checkpoint(cluster, "the final reader")} records`);
  });
  for (const check of checks) await step(check.name || "a check", () => check(run));
  await attempt(run, "the history", () => judgeHistory(run, plan));
}

async function judgeHistory({ history, verdicts }: Run, { writesMayFail }: Plan): Promise<void> {
  await history.close();
  const report = await checkFiles([history.path], { examplesMax: EXAMPLES_MAX });
  const lines = reportLines(report, new Set());
  const isSound = report.counts.size === 0 && report.acknowledged > 0;
  for (const anomaly of lines.slice(0, -1)) verdicts.add("history", false, anomaly.trim());
  verdicts.add("history", isSound, lines.at(-1) ?? "");
  if (writesMayFail) return;
  verdicts.add("no write fails", report.unknown === 0, `${report.unknown} failed`);
}

/** Turns an error into a failed verdict. Returns whether there was none. */
async function attempt(run: Run, what: string, action: () => Promise<unknown>): Promise<boolean> {
  try {
    await action();
    return true;
  } catch (error) {
    run.append("errors.log", inspect(error));
    run.verdicts.add(`${what} failed`, false, reason(error));
    return false;
  }
}

/** Faults cause errors, so these fail no check. */
async function logErrors(run: Run): Promise<void> {
  for (const [kind, counts] of Object.entries({
    error: run.timeline.errors,
    warning: run.warnings,
  })) {
    for (const [text, count] of [...counts].sort(([, a], [, b]) => b - a).slice(0, ERRORS_SHOWN)) {
      run.log(`client ${kind}, ${count} times: ${text}`);
    }
  }
  for (const nodes of run.clusters) {
    for (const id of nodes.ids) {
      const [first] = errorsInLog(await nodes.logOf(id));
      if (first !== undefined) run.log(`node ${id} logged errors, first: ${first.split("\n")[0]}`);
    }
  }
}
