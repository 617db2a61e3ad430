// Long runs under a mixed load and regular faults, which also look for stalls and leaks.

import { unusable } from "../../../harness/command_line.ts";
import { LAZY_REACTORS } from "../../../harness/processes.ts";
import { pause } from "../../../harness/wait.ts";
import type { OptionsOf } from "../../flags.ts";
import type { Run } from "../../run.ts";
import { scenario } from "../../scenario.ts";
import type { ProcessSite } from "../../site.ts";
import { auditFeatures, FeatureAudit } from "./audit.ts";
import { checkEndurance, checkLoad } from "./checks.ts";
import { deployFeatures, deployPlain } from "./deployment.ts";
import { Monitor } from "./monitor.ts";
import { runFaults } from "./schedule.ts";
import { featureLoad, mixedLoad } from "./workloads.ts";

/** A short soak has shorter cycles, so that it still tiers and backs up several times. */
const CYCLE_MS_MAX = 30_000;
const CYCLES_MIN = 5;
/** In MB/s. At a higher rate, retention could overtake the mirror during a fault. */
const FEATURE_RATE_MAX = 2;
/** Node 1 of a cluster always uses the rings, node 2 balances, and node 3 has the defaults. */
const REACTOR_MODES = [["odradek.reactor.balancing.enable=false"], [], [LAZY_REACTORS]];

const FLAGS = {
  minutes: { default: 15, short: 0.7, min: 0.1, help: "the duration of the load" },
  "mb-per-second": { default: 10, short: 1, help: "the target rate" },
  "fault-seconds": { default: 180, short: 4, help: "the interval between faults" },
  reactors: { default: 3, short: 1, help: "the reactors of each node" },
} as const;

export const SOAK = scenario({
  name: "soak",
  purpose: "Checks three nodes for data loss, stalls and leaks under a mixed load and faults",
  needs: ["Linux"],
  flags: { ...FLAGS, tls: { default: false, help: "clients and replication use TLS" } },
  plan(options) {
    const settings = settingsOf(options);
    const monitor = new Monitor();
    return {
      deploy: (run) => deployPlain(run, { isSecure: options.tls, configOf }),
      workloads: mixedLoad(settings),
      async faults(run) {
        await run.start([monitor.watching([run.deployment.nodes.folder])]);
        await disrupt(run, [run.deployment], settings);
      },
      checks: [checkLoad, (run) => checkEndurance(run, monitor, settings)],
      writesMayFail: true,
    };
  },
});

export const SOAK_FEATURES = scenario({
  name: "soak-features",
  purpose: "Soaks a cluster with TLS, ACLs, tiering and backups, and its mirror",
  needs: ["Linux", "MinIO"],
  flags: {
    ...FLAGS,
    minutes: { ...FLAGS.minutes, default: 4, short: 1 },
    "mb-per-second": { ...FLAGS["mb-per-second"], default: 1 },
    "fault-seconds": { ...FLAGS["fault-seconds"], default: 90, short: 30 },
  },
  plan(options) {
    if (options["mb-per-second"] > FEATURE_RATE_MAX) {
      throw unusable(`Invalid --mb-per-second: expected at most ${FEATURE_RATE_MAX}`);
    }
    const settings = { ...settingsOf(options), hasFeatures: true };
    const cycleMs = Math.min(CYCLE_MS_MAX, Math.ceil(settings.durationMs / CYCLES_MIN));
    const [workloads, monitor] = [featureLoad(settings, cycleMs), new Monitor()];
    const features = { workloads, cycleMs, configOf, backupRetentionMs: 300_000 };
    return {
      async deploy(run) {
        const site = await deployFeatures(run, features);
        return { ...site, audit: new FeatureAudit(run, site) };
      },
      workloads,
      async faults(run) {
        const { audit, mirror, folders } = run.deployment;
        await run.start([audit, monitor.watching(folders)]);
        await disrupt(run, [run.deployment, mirror], settings);
      },
      checks: [checkLoad, auditFeatures, (run) => checkEndurance(run, monitor, settings)],
      writesMayFail: true,
    };
  },
});

function settingsOf(options: OptionsOf<typeof FLAGS>) {
  return {
    durationMs: Math.round(options.minutes * 60_000),
    bytesPerSecond: options["mb-per-second"] * 1e6,
    faultIntervalMs: options["fault-seconds"] * 1000,
  };
}

function configOf(id: number): readonly string[] {
  return REACTOR_MODES[(id - 1) % REACTOR_MODES.length] ?? [];
}

/** Each further cluster has its faults a quarter of an interval earlier. */
async function disrupt(
  run: Run<ProcessSite>,
  sites: readonly ProcessSite[],
  settings: ReturnType<typeof settingsOf>,
): Promise<void> {
  const schedules = sites.map((site, i) =>
    runFaults(run, site, { ...settings, earlyMs: (i * settings.faultIntervalMs) / 4 }),
  );
  await Promise.all([...schedules, pause(settings.durationMs - run.elapsedMs)]);
}
