// The tables of BENCHMARKS.md, and the cases that measure them.

export interface CaseRun {
  readonly name: string;
  /** Split at spaces. */
  readonly args?: string;
  /** Replaces `args` with --small. Default: those of the case's smoke run. */
  readonly small?: string;
}

/** Tables that come from the same runs, and are therefore written together. */
export interface TableGroup {
  readonly tables: readonly string[];
  readonly runs: readonly CaseRun[];
}

const WORKLOAD_NODES =
  "--secure --reactors 3 --spread 2 --spread-only stream|services|transactions";

const FLUSHING_RUNS: readonly CaseRun[] = [3, 1].flatMap((nodes) =>
  [
    "--only ^(stream|producer-perf|flood)$ --duration 5,flood=3 --warmup 5,stream=50",
    "--only ^stream$ --sync-ms 2 --warmup 25 --rounds 3",
    "--only ^stream$ --sync-ms 10 --warmup 25 --rounds 3",
    ...(nodes === 3 ? ["--only ^stream$ --scale 40 --warmup 40"] : []),
  ].map((args) => ({ name: "flushing", args: `--nodes ${nodes} ${args}` })),
);

/** The shortest are first. */
export const TABLE_GROUPS: readonly TableGroup[] = [
  { tables: ["startup"], runs: [{ name: "installed-start", args: "--no-build" }] },
  { tables: ["queue"], runs: [{ name: "queue" }] },
  { tables: ["delayed"], runs: [{ name: "delayed-jobs" }] },
  {
    tables: ["failover"],
    runs: [
      { name: "kill-brokers" },
      { name: "kill-controllers" },
      {
        name: "near-replica",
        args: "--rounds 5 --before-s 4 --after-s 4",
        small: "--rounds 2 --before-s 1 --after-s 1",
      },
    ],
  },
  {
    tables: ["idle", "restart"],
    runs: [
      { name: "idle-cost", small: "--partitions 20 --connections 20 --groups 20" },
      { name: "restart-time", args: "--partitions 3000 --kilobytes 10" },
      { name: "restart-time", args: "--partitions 20000 --kilobytes 10" },
    ],
  },
  { tables: ["flushing"], runs: FLUSHING_RUNS },
  { tables: ["backup"], runs: [{ name: "backup", args: "--rounds 3" }] },
  {
    tables: ["tiered"],
    runs: [
      {
        name: "tiered",
        small:
          "--mb 32 --rebuild-mb 8 --cache-mb 16 --readers 20 --segments 500 --rounds 1 " +
          "--phase-ms 200 --warm-up-s 0",
      },
    ],
  },
  {
    tables: ["scale"],
    runs: [
      { name: "many-partitions" },
      { name: "catch-up" },
      { name: "group-heartbeats", args: "--no-commits" },
      { name: "group-loading" },
      { name: "scrapes", small: "--partitions 200 --megabytes 10 --rounds 2" },
      { name: "quota-rates", small: "--seconds 15" },
      { name: "slow-syncs" },
    ],
  },
  {
    tables: ["workloads", "throughput", "spread", "ceilings"],
    runs: [
      {
        name: "workloads",
        args:
          `${WORKLOAD_NODES} --duration 5,flood=3 --rounds 3,large=13,lag-exporter=8,flood=5 ` +
          "--only ^(stream|services|transactions|lz4|large|flushed|lag-exporter|.*-perf|flood)$ " +
          "--warmup 40,stream=150,services=60,transactions=100,lag-exporter=70," +
          "producer-perf=70,consumer-perf=20",
        small: `${WORKLOAD_NODES} --only stream|lag --scale 0.02 --warmup 1 --rounds 1`,
      },
    ],
  },
];
