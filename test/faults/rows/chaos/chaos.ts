// One fault on six nodes in three racks: warm-up, steady load, the fault, its repair, and recovery.

import { availableParallelism, loadavg } from "node:os";
import { unwrap } from "@odradek/client";
import { again } from "../../../harness/faults/hosts.ts";
import { pause } from "../../../harness/wait.ts";
import { verifiedReplicas } from "../../checks/replicas.ts";
import type { RackedSite } from "../../deployments/racked.ts";
import { startRackedContainers } from "../../deployments/racked_containers.ts";
import { startRackedProcesses } from "../../deployments/racked_processes.ts";
import { inject } from "../../faults/fault.ts";
import type { Run } from "../../run.ts";
import { scenario } from "../../scenario.ts";
import { connectTo } from "../../site.ts";
import { numbered } from "../../workloads/numbered.ts";
import { CASES, type ChaosCase, IN_SYNC_MS_MAX } from "./cases.ts";
import type { Outcome } from "./outcome.ts";
import { tablePresenter } from "./table.ts";
import { timingOf } from "./timing.ts";

/** In seconds. */
type Stages = Readonly<Record<"warmUp" | "steady" | "fault" | "recovery", number>>;

const SHORT: Stages = { warmUp: 2, steady: 1, fault: 3, recovery: 2 };
const QUICK: Stages = { warmUp: 5, steady: 10, fault: 15, recovery: 15 };
const LONG: Stages = { warmUp: 20, steady: 60, fault: 60, recovery: 60 };
const SLICE_MS = 250;

export const CHAOS = scenario({
  name: "chaos",
  purpose: "Injects each fault of docs/internals/chaos.md into six nodes in three racks",
  needs: ["namespaces", "strace"],
  cases: Object.keys(CASES),
  flags: {
    long: {
      default: false,
      help: "a minute before, of and after a fault, as scripts/chaos/ has it",
    },
    quick: { default: false, help: "15 s of each fault, even with --long" },
    seconds: { default: 0, help: "the duration of each fault" },
    on: { default: "processes", choices: ["processes", "compose"], help: "what the nodes are" },
    grafana: { default: "", help: "marks the faults in http://USER:PASSWORD@HOST:3000" },
    acks: { default: "all", choices: ["all", "1"], help: "the producers' acks" },
    replicas: { default: 3, help: "the replication factor" },
    unclean: { default: false, help: "allows unclean leader elections, which can lose records" },
  },
  plan(options, name) {
    const { on, replicas } = options;
    const chaosCase = CASES[name] as ChaosCase;
    const usual = options.short ? SHORT : options.long && !options.quick ? LONG : QUICK;
    const stages = { ...usual, fault: options.seconds || usual.fault };
    const start = on === "compose" ? startRackedContainers : startRackedProcesses;
    const configs = {
      "min.insync.replicas": `${Math.max(1, replicas - 1)}`,
      "unclean.leader.election.enable": `${options.unclean}`,
    };
    // Containers that were running before keep the topic of an interrupted run.
    const topic = `chaos-${name}-${Date.now().toString(36)}`;
    return {
      deploy: (run) => start(run, chaosCase.equipment ?? {}),
      workloads: [
        numbered({
          name: "producer",
          topic: { name: topic, partitions: 6, replicationFactor: replicas, configs },
          producers: 2,
          recordsPerSecond: 100,
          producer: { acks: options.acks === "all" ? -1 : 1 },
          group: { id: "chaos-group", members: 2 },
        }),
      ],
      async faults(run) {
        run.details = { ...(await measure(run, chaosCase, stages)), on };
      },
      checks: [verifiedReplicas, deleteTopics],
      writesMayFail: true,
    };
  },
  launch: (args, { on }) => again(args, { isApart: on === "processes", forwardsSignals: true }),
  presenter: ({ grafana }, report) => tablePresenter(report, grafana),
});

async function measure(
  run: Run<RackedSite>,
  chaosCase: ChaosCase,
  stages: Stages,
): Promise<Omit<Outcome, "on" | "problems">> {
  const { timeline } = run;
  const durationMs = stages.fault * 1000;
  const began = Date.now();
  await pause(stages.warmUp * 1000);
  const steady = Date.now();
  await pause(stages.steady * 1000);
  const dueAt = Date.now() + durationMs;
  const { what, ...times } = await inject(run, chaosCase.fault(durationMs), {
    // Filling a volume can take the whole duration on a busy machine.
    hold: () => pause(Math.max(dueAt - Date.now(), durationMs / 2)),
    inSyncMsMax: IN_SYNC_MS_MAX,
  });
  await pause(stages.recovery * 1000);
  const at = { began, steady, ...times, end: Date.now() };
  const loadPerCore = Number(((loadavg()[0] ?? 0) / availableParallelism()).toFixed(1));
  // The records that are still in flight count too.
  await run.stopWorkloads();
  const { missedTargets, ...timing } = timingOf(timeline, chaosCase, at);
  for (const missed of missedTargets) run.verdicts.target("time limit", false, missed);
  return {
    fault: run.name,
    seed: run.options.seed,
    what,
    ...timing,
    loadPerCore,
    beganAt: began,
    steadyMs: steady - began,
    faultMs: at.fault - began,
    healMs: at.heal - began,
    endMs: at.end - began,
    acknowledged: timeline.acknowledgedCount,
    errors: Object.fromEntries(timeline.errors),
    slices: timeline.slices({ from: began, until: at.end }, SLICE_MS),
  };
}

async function deleteTopics({ site, topics }: Run): Promise<void> {
  await using cluster = connectTo(site.operator);
  (await cluster.admin.deleteTopics(topics.map(({ name }) => name))).forEach(unwrap);
}
