// Runs all loads on a deployment while a task disrupts it, and prints the task's verdict.

import { Fault, reason } from "@odradek/base";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { errorsInLog } from "../harness/health.ts";
import { checkFiles } from "../history/files.ts";
import { HistoryRecorder } from "../history/recorder.ts";
import type { Deployment, TaskResources } from "./deployment.ts";
import { FeatureAudit } from "./features/audit.ts";
import { runBulk } from "./load/bulk.ts";
import { runChurn } from "./load/churn.ts";
import { runCompacted } from "./load/compacted.ts";
import { runGroup } from "./load/group.ts";
import { runTransactions } from "./load/transactions.ts";
import { monitor } from "./monitor.ts";
import { Soak } from "./soak.ts";
import { type Check, check, type SoakResults } from "./verdict.ts";

/** For the final reads, and again for the restores. A part that takes longer hangs, and fails. */
const FINISH_MS_MAX = 600_000;
const ERRORS_SHOWN = 8;

/** Exits the process, which a client that hangs would keep alive. */
export async function runTask(
  name: string,
  run: (task: TaskResources) => Promise<Check[]>,
): Promise<never> {
  // Clients warn of every node that is down.
  process.removeAllListeners("warning");
  const [folder, cleanup] = [await temporaryFolder(name), new AsyncDisposableStack()];
  const exit = async (status: number): Promise<never> => {
    await cleanup.disposeAsync();
    if (status === 0 || status === 2) await removeFolder(folder);
    process.exit(status);
  };
  for (const signal of ["SIGINT", "SIGTERM"]) {
    process.once(signal, () => {
      console.log(`${name} was interrupted; history and node logs are in ${folder}`);
      void exit(130);
    });
  }
  const checks = await run({ folder, cleanup }).catch(async (error: Error) => {
    const isUsage = error instanceof Fault && error.kind === "configuration";
    if (!isUsage) return [check(false, `${error.stack}`)];
    console.error(`${name}: ${error.message}`);
    return await exit(2);
  });
  for (const { status, text } of checks) console.log(`${status.padEnd(4)}  ${text}`);
  const isPassed = checks.every(({ status }) => status !== "FAIL");
  console.log(`${name} ${isPassed ? "passed" : `failed; history and node logs are in ${folder}`}`);
  return await exit(isPassed ? 0 : 1);
}

export async function runUnderLoad(
  { folder }: TaskResources,
  deployment: Deployment,
  disrupt: (soak: Soak, audit: FeatureAudit | undefined) => Promise<unknown>,
): Promise<{ readonly soak: Soak; readonly results: SoakResults }> {
  const { settings, source, clusters, features } = deployment;
  await using recorder = new HistoryRecorder(join(folder, "history.jsonl"));
  const soak = new Soak(settings, source, recorder);
  const audit = features && new FeatureAudit(soak, features);
  const guarded = <T>(name: string, part: Promise<T> | undefined): Promise<T | undefined> => {
    const limitMs = (soak.isRunning ? settings.durationMs : 0) + FINISH_MS_MAX;
    const timeout = sleep(limitMs, new Error("it did not finish"), { ref: false });
    return Promise.race([part, timeout.then((error) => Promise.reject(error))])
      .catch((error: unknown) => void soak.fail(`${name}: ${reason(error)}`))
      .finally(() => part && soak.log(`${name}: finished`));
  };
  const [observations, deletedByRetention = 0, removedByCompaction = 0] = await Promise.all([
    monitor(soak, deployment),
    guarded("bulk load", runBulk(soak)),
    guarded("compacted topic", runCompacted(soak)),
    guarded("transactions", runTransactions(soak)),
    guarded("consumer group", runGroup(soak)),
    guarded("churn", runChurn(soak)),
    guarded("audit", audit?.run()),
    guarded("faults", disrupt(soak, audit)),
  ]);
  writeFileSync(join(folder, "samples.json"), JSON.stringify([...observations.samples]));
  const featureChecks = (await guarded("final audit", audit?.finish(removedByCompaction))) ?? [];
  await recorder.close();
  soak.log("checking the history");
  const history = await checkFiles([recorder.path], { examplesMax: 5 });
  for (const exit of clusters.flatMap((nodes) => nodes.unexpectedExits)) soak.fail(exit);
  printErrors(soak, deployment);
  const removed = { deletedByRetention, removedByCompaction };
  return { soak, results: { ...observations, ...removed, history, featureChecks } };
}

/** Faults cause errors, so these fail no check. */
function printErrors(soak: Soak, { clusters }: Deployment): void {
  const errors = [...soak.timeline.errors].sort(([, a], [, b]) => b - a).slice(0, ERRORS_SHOWN);
  for (const [error, count] of errors) console.log(`client error, ${count} times: ${error}`);
  for (const nodes of clusters) {
    for (const id of nodes.ids) {
      const logged = errorsInLog(nodes.logOf(id)).map((error) => error.split("\n")[0]);
      if (logged.length > 0) console.log(`node ${id} logged errors, first: ${logged[0]}`);
    }
  }
}
