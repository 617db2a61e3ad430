// odradek perf workload: runs producers and their consumers together, against any Kafka cluster.

import { InvalidArgumentError } from "commander";
import { parseProperties } from "../../client_properties/parse.ts";
import { producerSettings } from "../../client_properties/producer.ts";
import type { CliCommand } from "../../command.ts";
import { Failure } from "../../failure.ts";
import { addConnectionFlags, connection, reach } from "../../flags/connection.ts";
import { withUnits } from "../../flags/units.ts";
import { gather, integer } from "../../flags/values.ts";
import { EXIT_CODES } from "../../signals.ts";
import type { Terminal } from "../../terminal.ts";
import { brokerUsage } from "./broker_usage.ts";
import { BASIC_WORKLOADS, type Workload, WORKLOADS } from "./catalog.ts";
import { listenForInterruption } from "./interruption.ts";
import { RecordValues } from "./record_values.ts";
import { Resources } from "./resources.ts";
import { bottleneckOf, linesOf, warningsOf, type WorkloadResult } from "./result.ts";
import { type WorkloadRunOptions, WorkloadRun } from "./workload_run.ts";

interface WorkloadFlags {
  readonly workload?: readonly Workload[];
  readonly warmup: number;
  readonly duration: number;
  readonly replicationFactor?: number;
  readonly rateFactor: number;
  readonly partitionFactor: number;
  readonly connectionFactor: number;
  readonly backlogMb: number;
  readonly logDir?: readonly string[];
  readonly brokerPid?: readonly number[];
  readonly json?: boolean;
}

const NAMES = WORKLOADS.map(({ name }) => name).join(", ");
const DAY_SECONDS = 86_400;
const PROGRESS_MS = 250;

export const perfWorkload: CliCommand = {
  name: "workload",
  describe(program, terminal) {
    program.summary("measure latency and broker cost under a realistic workload");
    program.description(
      "Runs producers and consumer groups together on temporary topics, and reports throughput, " +
        "latency from the scheduled send time, and the brokers' CPU time and memory.",
    );
    addConnectionFlags(program);
    const factor = between(1, 100, integer);
    program
      .option(
        "--workload <name,…>",
        `${NAMES}; all means stream to flood (default: stream)`,
        workloadsNamed,
      )
      .option("--warmup <seconds>", "load before each measurement", seconds(0), 12)
      .option("--duration <seconds>", "length of a measurement", seconds(0.1), 15)
      .option("--replication-factor <n>", "replicas (default: the cluster's)", factor)
      .option("--rate-factor <x>", "multiplies the record rates", between(0.001, 1000), 1)
      .option("--partition-factor <n>", "multiplies the partitions", factor, 1)
      .option("--connection-factor <n>", "multiplies the clients by adding idle ones", factor, 1)
      .option("--backlog-mb <n>", "size of the backlog", between(0.001, 1e6), 2000)
      .option("--log-dir <path>", "evict the backlog in this directory from the page cache", gather)
      .option("--broker-pid <pid,…>", "report CPU time and memory of these local brokers", pids)
      .option("--json", "print the results as one JSON document");
    program.action((flags: WorkloadFlags) => run(flags, terminal));
  },
};

function between(min: number, max: number, parse: (text: string) => number = Number) {
  return (text: string): number => {
    const value = parse(text);
    if (text.trim() !== "" && value >= min && value <= max) return value;
    throw new InvalidArgumentError(`It must be a number from ${min} to ${max}.`);
  };
}

function seconds(min: number): (text: string) => number {
  return withUnits("seconds", between(min, DAY_SECONDS));
}

function pids(text: string, before: readonly number[] = []): number[] {
  return [...new Set([...before, ...text.split(",").map(between(1, 2 ** 22, integer))])];
}

function workloadsNamed(text: string, before: readonly Workload[] = []): Workload[] {
  const named = text.split(",").flatMap((name) => {
    if (name === "all") return BASIC_WORKLOADS;
    const found = WORKLOADS.filter((workload) => workload.name === name);
    if (found.length > 0) return found;
    throw new InvalidArgumentError(`Unknown workload "${name}": expected ${NAMES}, or all.`);
  });
  return [...before, ...named];
}

/** A result must not be attributed to a setting that had no effect. */
function rejectWorkloadSettings(properties: ReadonlyMap<string, string>): void {
  const ofConsumers = Object.keys(parseProperties("consumer", properties));
  const name = ["compression.type", "linger.ms", ...ofConsumers].find((one) => properties.has(one));
  if (name !== undefined) throw new Failure(`--workload determines ${name}: remove the property`);
}

async function run(flags: WorkloadFlags, terminal: Terminal): Promise<void> {
  const { workload: workloads = WORKLOADS.slice(0, 1), brokerPid = [], logDir = [] } = flags;
  // A wrong pid fails here, not after the warm-up.
  brokerUsage(brokerPid);
  const connected = await connection({ ...flags }, { terminal, clientId: "perf-workload" });
  await using cluster = connected.cluster;
  const producer = producerSettings(connected.properties, { lingerMs: 0 });
  rejectWorkloadSettings(connected.properties);
  await reach(cluster, terminal);
  if (logDir.length === 0 && workloads.some(({ hasBacklog }) => hasBacklog)) {
    const warning = "without --log-dir, the backlog may be read from the page cache, not from disk";
    terminal.remark(`WARNING: ${warning}.`, "warning");
  }
  using interruption = listenForInterruption(terminal);
  const { signal } = interruption;
  const options: WorkloadRunOptions = {
    ...flags,
    warmupSeconds: flags.warmup,
    durationSeconds: flags.duration,
    replicationFactor: flags.replicationFactor,
    logDirs: logDir,
    brokerPids: brokerPid,
    producer,
    values: new RecordValues(),
    signal,
  };
  const runAndCleanUp = async (workload: Workload): Promise<WorkloadResult> => {
    await using resources = new Resources(connected, terminal);
    const running = new WorkloadRun(scaled(workload, flags), resources, options);
    return await withProgress(running, terminal);
  };
  const results: WorkloadResult[] = [];
  try {
    for (const workload of workloads) {
      signal.throwIfAborted();
      const result = await runAndCleanUp(workload);
      results.push(result);
      // A closed pipe ends the process, so nothing is printed while topics exist.
      report(result, flags, terminal);
      await terminal.flush();
    }
  } catch (error) {
    if (!signal.aborted) throw error;
    throw new Failure("Interrupted", { exitCode: EXIT_CODES.SIGINT, cause: error });
  } finally {
    // Completed workloads are reported even if a later one fails.
    if (flags.json === true && results.length > 0) {
      const all = results.map((result) => ({ ...result, limitedBy: bottleneckOf(result) }));
      terminal.print(JSON.stringify({ workloads: all }));
    }
  }
}

function scaled(workload: Workload, { rateFactor, partitionFactor }: WorkloadFlags): Workload {
  const { rate, partitions } = workload;
  return { ...workload, rate: rate * rateFactor, partitions: partitions * partitionFactor };
}

async function withProgress(running: WorkloadRun, terminal: Terminal): Promise<WorkloadResult> {
  const timer = setInterval(() => terminal.status(running.progress), PROGRESS_MS);
  try {
    return await running.run();
  } finally {
    clearInterval(timer);
    terminal.status("");
  }
}

function report(result: WorkloadResult, { json }: WorkloadFlags, terminal: Terminal): void {
  if (json !== true) {
    terminal.print(terminal.paint("title", `${result.workload}, ${result.seconds.toFixed(1)} s`));
    for (const line of linesOf(result)) terminal.print(line);
  }
  for (const warning of warningsOf(result)) terminal.remark(warning, "warning");
}
