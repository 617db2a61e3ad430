// A process that runs suites one after the other, as `SharedProcess` names them. Most of a short
// suite's time goes into loading modules: here they are loaded once.

import { flushCompileCache } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { root } from "../checks/sources.ts";
import { NO_MORE, SUITE_ENDED } from "./outcome.ts";

/** What `run()` of a suite adds to, under the names by which uvu knows it. */
const queue: unknown[][] = [];
Object.assign(globalThis, { UVU_DEFER: true, UVU_INDEX: 0, UVU_QUEUE: queue });
// It looks at them when it is loaded.
const { exec } = await import("uvu");
const environment = { ...process.env };
let hasFailed = false;

/** Undoes what could alter the results of later suites, or hide their errors. */
function resetProcess(): void {
  for (const name in process.env) if (!(name in environment)) delete process.env[name];
  Object.assign(process.env, environment);
  process.removeAllListeners("unhandledRejection").removeAllListeners("uncaughtException");
}

async function runSuite(path: string): Promise<void> {
  // A test that waits for what never comes ends the process, as it does in one of its own.
  process.channel?.unref();
  queue.splice(0, queue.length, [null]);
  await import(pathToFileURL(join(root, path)).href);
  // The other processes then need not strip the types of the same modules.
  flushCompileCache();
  await exec();
  resetProcess();
  hasFailed ||= Boolean(process.exitCode);
  // The summary has told it. The status is for what a suite leaves behind.
  process.exitCode = 0;
  for (const stream of [process.stdout, process.stderr]) stream.write(SUITE_ENDED);
  process.channel?.ref();
}

// The runner's timeout. Unlike SIGKILL, it lets the harness kill the nodes of a hanging suite.
process.on("SIGUSR2", () => {
  console.error(`Still active: ${process.getActiveResourcesInfo().join(", ")}`);
  process.exit(1);
});

process.on("message", (path: string) => {
  if (path !== NO_MORE) return void runSuite(path);
  // A failed suite may have left nodes running. The harness kills them on exit.
  if (hasFailed) process.exit();
  // Anything that keeps the process alive from now on is a leak of a suite.
  process.disconnect?.();
});
