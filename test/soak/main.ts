// The soak test: starts three nodes, runs all loads and faults, and prints the verdict.

import { reason } from "@odradek/base";
import { parseArgs } from "node:util";
import { unusable, wholeNumber } from "../harness/command_line.ts";
import { LAZY_REACTORS } from "../harness/processes.ts";
import { deploy } from "./deployment.ts";
import { runFaults } from "./faults.ts";
import { runTask, runUnderLoad } from "./runner.ts";
import type { SoakSettings } from "./soak.ts";
import { enduranceChecks, loadChecks } from "./verdict.ts";

/** A short soak has shorter cycles, so that it still tiers and backs up several times. */
const CYCLE_MS_MAX = 30_000;
const CYCLES_MIN = 5;
/** In MB/s. At a higher rate, retention could overtake the mirror during a fault. */
const FEATURE_RATE_MAX = 2;
/** A cluster's first node always uses the rings, the second gathers, and the third has defaults. */
const REACTOR_MODES = [["odradek.reactor.balancing.enable=false"], [], [LAZY_REACTORS]];
const FLAGS = {
  minutes: { type: "string", default: "60" },
  seconds: { type: "string" },
  "mb-per-second": { type: "string" },
  "fault-seconds": { type: "string", default: "180" },
  reactors: { type: "string", default: "3" },
  seed: { type: "string", default: "1" },
  tls: { type: "boolean", default: false },
  "all-features": { type: "boolean", default: false },
} as const;

function readArguments(args: string[]): Required<SoakSettings> & { readonly reactors: number } {
  try {
    const { values } = parseArgs({ args, options: FLAGS });
    const number = (flag: "minutes" | "fault-seconds" | "reactors" | "seed"): number =>
      wholeNumber(`--${flag}`, values[flag], 1);
    const hasAll = values["all-features"];
    const seconds = wholeNumber("--seconds", values.seconds, 1) ?? number("minutes") * 60;
    const rate = wholeNumber("--mb-per-second", values["mb-per-second"], 1) ?? (hasAll ? 1 : 10);
    if (hasAll && rate > FEATURE_RATE_MAX) {
      throw new Error(`With --all-features, --mb-per-second is at most ${FEATURE_RATE_MAX}`);
    }
    return {
      durationMs: seconds * 1000,
      bytesPerSecond: rate * 1e6,
      faultIntervalMs: number("fault-seconds") * 1000,
      reactors: number("reactors"),
      seed: number("seed"),
      isSecure: values.tls || hasAll,
      featureCycleMs: hasAll ? Math.min(CYCLE_MS_MAX, (seconds * 1000) / CYCLES_MIN) : undefined,
    };
  } catch (error) {
    throw unusable(reason(error));
  }
}

await runTask("soak", async (task) => {
  const { reactors, ...settings } = readArguments(process.argv.slice(2));
  const deployment = await deploy(task, {
    settings,
    config: [`odradek.reactors=${reactors}`],
    configOf: (id) => REACTOR_MODES[(id - 1) % REACTOR_MODES.length] ?? [],
    backupRetentionMs: 300_000,
  });
  const { source, clusters } = deployment;
  console.log(`soak of ${settings.durationMs / 60_000} minutes on ${source.addresses}`);
  const earlyMs = settings.faultIntervalMs / 4;
  const { soak, results } = await runUnderLoad(task, deployment, (soak) =>
    Promise.all(clusters.map((nodes, i) => runFaults(soak, nodes, i * earlyMs))),
  );
  const ids = clusters.map((nodes) => nodes.ids);
  return [...loadChecks(soak, results), ...enduranceChecks(soak, results, ids)];
});
