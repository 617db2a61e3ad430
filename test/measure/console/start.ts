// The start time and idle memory of a node with its console and without, before any request.
// ODRADEK_BASELINE names the launcher of another checkout, which then stands for "without".

import { setTimeout as delay } from "node:timers/promises";
import { anonymousBytes } from "../../harness/costs.ts";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { freePort } from "../../harness/ports.ts";
import { startProcess } from "../../harness/processes.ts";
import { median } from "../../harness/statistics.ts";
import { forPrecision } from "../../harness/verdicts.ts";
import { CONSOLE_ON, type MeasurementRun, MIB } from "./single_node.ts";

const STARTS = 9;
const IDLE_MS = forPrecision(2000);
const RATIO_MAX = 1.1;

async function startOnce(hasConsole: boolean) {
  const dataDir = await temporaryFolder("console-start");
  const baseline = process.env["ODRADEK_BASELINE"];
  const variant = hasConsole ? { overrides: [CONSOLE_ON] } : baseline ? { launcher: baseline } : {};
  const node = await startProcess({ port: await freePort(), dataDir, ...variant });
  await delay(IDLE_MS);
  const memory = anonymousBytes(node.pid) / MIB;
  await node.stop();
  await removeFolder(dataDir);
  return {
    "start time, ms": Number(/ready in (\d+) ms/.exec(node.output())?.[1]),
    "idle memory, MiB": memory,
  };
}

export async function measureStart({ scale, report }: MeasurementRun): Promise<void> {
  const pairs = [];
  for (let i = 0; i <= Math.ceil(STARTS * scale); i++)
    pairs.push([await startOnce(false), await startOnce(true)] as const);
  // The first pair fills the compile cache.
  const measured = pairs.slice(1);
  for (const name of ["start time, ms", "idle memory, MiB"] as const) {
    const without = median(measured.map(([one]) => one[name]));
    const enabled = median(measured.map(([, one]) => one[name]));
    const line = `${name}: ${without.toFixed(1)} without, ${enabled.toFixed(1)} with the console`;
    report(line, enabled <= without * RATIO_MAX);
  }
}
