// Tasks that inject faults and check for lost or duplicated records.

import type { Task } from "./task.ts";

interface SeedCounts {
  /** New seeds per scheduled job. */
  readonly scheduled: number;
  /** The number of consecutive seeds that CI runs. */
  readonly ci: number;
  /** The first of them; default: 1. A slow simulation runs only a seed that has failed before. */
  readonly from?: number;
  /** Seeds that have failed before, which CI runs too. */
  readonly failed?: readonly number[];
}

/**
 * CI's seeds take about five CPU minutes, and find only regressions and frequent failures.
 * 100 scheduled seeds find a failure rate of 3 % with a probability of 95 %.
 */
export const SEEDS: Readonly<Record<string, SeedCounts>> = {
  cluster: { scheduled: 100, ci: 1, from: 61021 },
  "cluster --focused": { scheduled: 300, ci: 2 },
  "cluster --power": { scheduled: 300, ci: 2 },
  "cluster --tiered": { scheduled: 300, ci: 1, from: 31014, failed: [913475496] },
  "cluster --backup": { scheduled: 100, ci: 1 },
  mirroring: { scheduled: 100, ci: 2 },
  switches: { scheduled: 200, ci: 2 },
  histories: { scheduled: 100, ci: 2, failed: [162097059, 850126717, 987958540] },
  node: { scheduled: 200, ci: 2, failed: [31023, 323731553] },
  queues: { scheduled: 200, ci: 2, failed: [4411, 9102, 9134] },
  delays: { scheduled: 100, ci: 2 },
  controllers: { scheduled: 100, ci: 2, failed: [3, 9109, 9116, 9128, 20032] },
  streams: { scheduled: 200, ci: 4 },
  groups: { scheduled: 200, ci: 4 },
  client: { scheduled: 500, ci: 5, failed: [679776629, 679776655, 778496152] },
  starts: { scheduled: 200, ci: 4 },
  upkeep: { scheduled: 200, ci: 4 },
  raft: { scheduled: 5000, ci: 100, failed: [746534850] },
  ring: { scheduled: 2000, ci: 100 },
};

export const FAULT_TASKS: readonly Task[] = [
  {
    name: "simulate",
    purpose: "Runs a deterministic simulation with injected faults (`npm run simulate`)",
    module: "test/simulation/run/main.ts",
    usage:
      "--node|--client|--raft|… (--seed N | --seeds N | --planted) [--from SEED] [--reactors N]",
    smoke: {
      // Smoke runs are parallel already, and each further process would compile the code again.
      runs: Object.entries(SEEDS).map(
        ([name, { ci, from = 1, failed }]) =>
          `--${name} --seeds ${ci} --from ${from} --jobs 1${failed ? ` --also ${failed}` : ""}`,
      ),
      seconds: 150,
    },
    scheduled: [
      ...Object.entries(SEEDS).flatMap(([name, { scheduled }]) => [
        `--${name} --seeds ${scheduled} --from {seed}`,
        `--${name} --planted`,
      ]),
      "--cluster --terms",
    ],
  },
  {
    name: "fuzz",
    purpose: "Fuzzes a node with corrupt frames, corrupt files and unusual requests",
    module: "test/fuzz/main.ts",
    usage: "[--frames N] [--requests N] [--files N] [--seed S] [--case N]",
    smoke: { coveredBy: "test/fuzz/fuzz_test.ts" },
    scheduled: ["--seed {seed}"],
  },
  {
    name: "fuzz-log",
    purpose: "Compares a log with a model under random operations and crashes",
    module: "test/fuzz/log/main.ts",
    usage: "[--seeds N] [--from SEED] [--steps N] [--seed SEED] [--bug NAME]",
    details: "--seed prints every operation of one seed.",
    smoke: { runs: ["--seeds 1 --steps 30"], seconds: 5 },
    scheduled: ["--seeds 1000 --from {seed}"],
  },
  {
    name: "faults",
    purpose: "Runs a scenario of faults on real processes, and checks for lost records",
    module: "test/faults/main.ts",
    usage: "SCENARIO [--short] [--seed N] [--plant-loss] [OPTION …]",
    needsRootFor: ["kernel-faults", "power-loss", "overload"],
    smoke: {
      // test/faults/runner_test.ts has the short runs of the two loops.
      runs: [
        "chaos --short",
        "chaos-random --short",
        "kernel-faults --short --separate-metadata",
        "power-loss --short",
        "overload --short",
        "soak --short",
        "tiered-faults --short",
        "mirror-drill --short",
        "mirror-switch --short",
        "mirror-migration --short",
        "backup-drill disaster released --short",
        "migrate-cluster --short",
      ],
      seconds: 180,
    },
    scheduled: [
      "kill-loop --seed {seed}",
      "replicated-loop",
      "chaos --seed {seed}",
      "chaos-random --minutes 15 --faults 50 --seed {seed}",
      "kernel-faults",
      "power-loss --seed {seed}",
      "overload",
      "soak --minutes 60 --mb-per-second 5 --seed {seed}",
      "soak --minutes 60 --tls --mb-per-second 5 --seed {seed}",
      "soak-features --minutes 120 --fault-seconds 180 --seed {seed}",
      "rolling-upgrade --seed {seed}",
      "tiered-faults --mb 2048 --local-mb 200 --kills 6 --outage-s 60 --reactors 3",
      "mirror-drill",
      "mirror-drill --of kafka",
      "mirror-switch",
      "mirror-migration",
      "mirror-migration --of kafka",
      "mirror-migration --of zookeeper",
      "backup-drill --mb 1024",
      "backup-drill disaster --behaviours all --mb 64",
      "migrate-cluster --kill-minutes 10 --seed {seed}",
      "migrate-cluster --voters static --signal KILL",
    ],
  },
  {
    name: "full-disk",
    purpose: "Fills a node's volume, then frees it by retention and deletion",
    module: "test/measure/full_disk.ts",
    usage: "[--megabytes N] [--kill]",
    needs: ["namespaces"],
    smoke: { runs: [""], seconds: 60 },
  },
  {
    name: "secure-cluster",
    purpose: "Secures a cluster under load with the rolling restarts of docs/secure/security.md",
    module: "test/pages/secure_running_cluster.ts",
    usage: "[--static]",
    details: "--static uses a static quorum.",
    smoke: { runs: [""], seconds: 70 },
    scheduled: ["--static"],
  },
  {
    name: "report",
    purpose: "Injects faults and checks that `odradek report` diagnoses them",
    module: "test/report/main.ts",
    smoke: { coveredBy: "test/report/report_command_test.ts" },
    scheduled: [""],
  },
  {
    name: "streams-kills",
    purpose: "Kills and pauses brokers and instances of @odradek/streams, and compares the results",
    module: "test/streams/kills.ts",
    usage: "[--records N] [--rounds N] [--of kafka]",
    smoke: { coveredBy: "test/simulation/streams/simulation_test.ts" },
    scheduled: ["", "--of kafka"],
  },
  {
    name: "streams-upgrade",
    purpose: "Rolls a streams application from another checkout's library to this one, and back",
    module: "test/streams/upgrade.ts",
    usage: "[--from CHECKOUT|COMMIT]",
    smoke: { coveredBy: "test/released/streams_test.ts" },
    scheduled: [""],
  },
  {
    name: "streams-oracle",
    purpose: "Compares the windows and joins of @odradek/streams with those of Kafka Streams",
    module: "test/streams/oracle/main.ts",
    usage: "[--cases N] [--from SEED] [--record FILE]",
    needs: ["Kafka"],
    smoke: { coveredBy: "test/streams/oracle/recorded_test.ts" },
    scheduled: ["--from {seed}"],
  },
  {
    name: "client-proxy",
    purpose: "Tests @odradek/client behind proxies that cut and delay its connections",
    module: "test/clients/proxy/main.ts",
    usage: "[--seconds N] [--seed N] [--rate N] [--history FOLDER] [--of kafka]",
    smoke: { runs: ["--seconds 5 --rate 50 --seed 1"], seconds: 50 },
    scheduled: ["--seed {seed}"],
  },
  {
    name: "check-history",
    purpose: "Checks client histories from any Kafka cluster for anomalies",
    module: "test/history/main.ts",
    usage: "[--allow KIND,…] [--examples N] FILE…",
    smoke: { coveredBy: "test/history/main_test.ts" },
  },
];
