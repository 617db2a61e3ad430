// The program behind `scripts/kernel_faults.ts`. It runs the selected faults in turn, each on a new
// cluster, and exits with 1 if a verdict is bad.

import { mkdir } from "node:fs/promises";
import { constants } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { reason } from "@odradek/base";
import { FAULTS, type KernelFault } from "./faults.ts";
import { type RunOptions, runFault } from "./run.ts";

const PROBLEMS_SHOWN = 10;

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      seconds: { type: "string", default: "25" },
      victim: { type: "string", default: "controller" },
      "separate-metadata": { type: "boolean", default: false },
      logs: { type: "string" },
    },
  });
  const names = positionals.length > 0 ? positionals : [...FAULTS.keys()];
  const seconds = Number(values.seconds);
  checkArguments(names, { seconds, victim: values.victim });
  if (values.logs !== undefined) await mkdir(values.logs, { recursive: true });
  let passed = 0;
  for (const name of names) {
    const isGood = await report(name, {
      seconds,
      hitsController: values.victim === "controller",
      separatesMetadata: values["separate-metadata"],
      logPrefix: values.logs === undefined ? undefined : join(values.logs, name),
    });
    if (isGood) passed++;
  }
  console.log(`${passed} passed, ${names.length - passed} failed`);
  return passed === names.length ? 0 : 1;
}

function checkArguments(
  names: readonly string[],
  { seconds, victim }: { readonly seconds: number; readonly victim: string },
): void {
  const unknown = names.find((name) => !FAULTS.has(name));
  if (unknown !== undefined) {
    throw new Error(`Unknown fault "${unknown}": expected ${[...FAULTS.keys()].join(", ")}`);
  }
  // A fault that ends sooner would let writes resume in time even without a failover.
  if (!(seconds >= 20)) throw new Error(`Invalid --seconds ${seconds}: expected at least 20`);
  if (victim !== "controller" && victim !== "other") {
    throw new Error(`Invalid --victim "${victim}": expected controller or other`);
  }
  if (process.platform !== "linux" || process.getuid?.() !== 0) {
    throw new Error("This script needs Linux and root: it mounts and freezes file systems");
  }
}

/** Runs one fault and prints its verdict. Returns whether that is good. */
async function report(name: string, options: RunOptions): Promise<boolean> {
  const fault = FAULTS.get(name) as KernelFault;
  const { victim, pauseMs, acknowledged, problems } = await runFault(fault, options);
  const pauseText = `longest write pause ${(pauseMs / 1000).toFixed(1)} s`;
  const verdict = problems.length === 0 ? "PASS" : "FAIL";
  console.log(`${verdict} ${name} on node ${victim}: ${pauseText}, ${acknowledged} acknowledged`);
  for (const problem of problems.slice(0, PROBLEMS_SHOWN)) console.log(`  ${problem}`);
  return problems.length === 0;
}

// An exit kills the nodes, and makes the guards of the volumes thaw and unmount them.
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
  process.on(signal, () => process.exit(128 + constants.signals[signal]));
}
process.exit(
  await main().catch((error: unknown) => {
    console.error(reason(error));
    return 1;
  }),
);
