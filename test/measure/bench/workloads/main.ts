// Runs `odradek perf workload` against Odradek and Kafka in turn, and prints the ratios. The order
// alternates between rounds, so that a disturbance affects both.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { text } from "node:stream/consumers";
import { reason } from "@odradek/base";
import { bottleneckOf, type WorkloadResult } from "@odradek/cli/perf/workload/result";
import { IS_KAFKA_SELECTED } from "../../../harness/java/kafka.ts";
import { ODRADEK_COMMAND } from "../../../harness/processes.ts";
import { Collected, type Figures, type Results } from "../results.ts";
import { kafkaSubject, ownSubject, type Subject } from "../subjects.ts";
import { tableOf } from "../table.ts";
import { readWorkloadOptions, USAGE, type WorkloadBenchOptions } from "./options.ts";

const interrupted = new AbortController();

async function main(args: readonly string[]): Promise<void> {
  if (args.includes("--help")) return console.log(USAGE);
  const options = readWorkloadOptions(args);
  const { nodes, against, json } = options;
  const before = against === undefined ? undefined : JSON.parse(readFileSync(against, "utf8"));
  // Kafka runs in the background, and would outlive a bench that a signal kills.
  for (const name of ["SIGINT", "SIGTERM", "SIGHUP"]) {
    process.on(name, () => interrupted.abort(new Error("Interrupted")));
  }
  await using started = new AsyncDisposableStack();
  const adopt = (subject: Subject): Subject => started.adopt(subject, () => subject.end());
  const subjects: Subject[] = [];
  for (const reactors of options.reactors) {
    subjects.push(adopt(await ownSubject(reactors, { nodes, isTls: false })));
  }
  if (IS_KAFKA_SELECTED) subjects.push(adopt(await kafkaSubject(nodes)));
  else console.error("Measuring Odradek alone: set KAFKA_VERSION or KAFKA_HOME to compare");
  const results = await measureAll(subjects, options);
  if (json !== undefined) writeFileSync(json, `${JSON.stringify(results, undefined, 1)}\n`);
  console.log(tableOf(results, before));
}

async function measureAll(
  subjects: readonly Subject[],
  { rounds, workloads, firstSeconds, perfFlags }: WorkloadBenchOptions,
): Promise<Results> {
  for (const subject of subjects) {
    console.error(`warming up ${subject.name} for ${firstSeconds} s`);
    await perf(subject, [...perfFlags, "--warmup", `${firstSeconds}`, "--duration", "0.5"]);
  }
  const collected = new Collected();
  for (const workload of workloads) {
    for (let round = 0; round < rounds; round++) {
      for (const subject of round % 2 === 0 ? subjects : subjects.toReversed()) {
        console.error(`${workload}, round ${round + 1} of ${rounds}: ${subject.name}`);
        try {
          const result = await perf(subject, ["--workload", workload, ...perfFlags]);
          collected.add(workload, { subject: subject.name, round }, metricsOf(result));
        } catch (error) {
          interrupted.signal.throwIfAborted();
          // The other results of a long run remain useful.
          console.error(`FAILED: ${reason(error)}`);
          process.exitCode = 1;
        }
      }
    }
  }
  return {
    when: new Date().toISOString(),
    node: process.version,
    processors: availableParallelism(),
    rounds,
    subjects: subjects.map(({ name }) => name),
    rows: collected.rows,
  };
}

async function perf(subject: Subject, flags: readonly string[]): Promise<WorkloadResult> {
  const { name, addresses, pids, folder } = subject;
  interrupted.signal.throwIfAborted();
  const args = [
    ...["--bootstrap-server", addresses.map(({ host, port }) => `${host}:${port}`).join(",")],
    ...["--replication-factor", `${addresses.length}`, "--broker-pid", pids.join(",")],
    ...(folder === undefined ? [] : ["--log-dir", folder]),
  ];
  const [node = "", ...launcher] = ODRADEK_COMMAND;
  // Ctrl-C may have stopped the brokers too. Their data is deleted anyway, so no cleanup is needed.
  const child = spawn(node, [...launcher, "perf", "workload", "--json", ...args, ...flags], {
    stdio: ["ignore", "pipe", "inherit"],
    signal: interrupted.signal,
    killSignal: "SIGKILL",
  });
  const [output, [code]] = await Promise.all([text(child.stdout), once(child, "exit")]);
  if (code !== 0) throw new Error(`odradek perf workload exited with ${code} against ${name}`);
  return JSON.parse(output).workloads[0];
}

function metricsOf(result: WorkloadResult): Figures {
  const { broker, ackMs, endToEndMs } = result;
  const cpuSeconds = broker === null ? 0 : broker.userSeconds + broker.kernelSeconds;
  const metrics = {
    "CPU s/GB": broker?.cpuSecondsPerGb,
    "CPU µs/batch": broker?.cpuMicrosPerBatch,
    "kernel % of CPU": broker && cpuSeconds > 0 ? (100 * broker.kernelSeconds) / cpuSeconds : null,
    "memory MB": broker?.memoryMb,
    "produced MB/s": result.mbPerSecond,
    "consumed MB/s": result.consumedMbPerSecond,
    "backlog MB/s": result.backlogMbPerSecond,
    "ack p50 ms": ackMs?.p50,
    "ack p99 ms": ackMs?.p99,
    "end-to-end p50 ms": endToEndMs?.p50,
    "end-to-end p99 ms": endToEndMs?.p99,
    "client busy %": 100 * result.client.utilization,
    "client fell behind (1: yes)": Number(bottleneckOf(result) === "client"),
  };
  return Object.fromEntries(
    Object.entries(metrics).flatMap(([name, value]) =>
      typeof value === "number" ? [[name, value]] : [],
    ),
  );
}

try {
  await main(process.argv.slice(2));
} catch (error) {
  console.error(`bench: ${interrupted.signal.aborted ? "interrupted" : reason(error)}`);
  process.exit(1);
}
