// The warm-up and the measurements. The order of the brokers alternates between rounds, so that a
// disturbance affects all of them.

import { setTimeout as sleep } from "node:timers/promises";
import { reason } from "@odradek/base";
import { brokerUsage } from "@odradek/cli/perf/workload/broker_usage";
import { runWorkload, type Target } from "./driver.ts";
import { adaptedShare, type Run, summaryOf } from "./metrics.ts";
import type { WorkloadBenchOptions } from "./options.ts";

/** These have a long setup or fill the disk, and mostly use the code paths of `stream`. */
const NOT_IN_WARMUP = ["backlog", "flood", "services", "wide"];
const IDLE = { sampleMs: 200, maxCpuSeconds: 0.04, maxSamples: 50 } as const;

/** Divides the time among the workloads, so that the JVM compiles the code paths of all. */
export async function warmUp(
  target: Target,
  options: WorkloadBenchOptions,
  signal: AbortSignal,
): Promise<void> {
  const { workloads, firstSeconds } = options;
  const others = workloads.filter((name) => name !== "stream" && !NOT_IN_WARMUP.includes(name));
  // `stream` sends the most requests, so it gets half.
  const streamSeconds = others.length === 0 ? firstSeconds : firstSeconds / 2;
  await untilIdle([target], signal);
  for (const name of [...others, "stream"]) {
    const seconds = (streamSeconds / (name === "stream" ? 1 : others.length)).toFixed(1);
    progress(`warming up ${target.name}: ${name} for ${seconds} s`);
    const length = ["--warmup", seconds, "--duration", "0.1"];
    await runWorkload(target, [...flagsOf(name, options), ...length], signal);
  }
}

/** A failed run does not end the others. */
export async function* measure(
  targets: readonly Target[],
  options: WorkloadBenchOptions,
  signal: AbortSignal,
): AsyncGenerator<Run> {
  const { workloads, rounds, isAdaptive } = options;
  const total = workloads.length * rounds * targets.length;
  let started = 0;
  for (const workload of workloads) {
    const runs: Run[] = [];
    for (let round = 0; round < rounds; round++) {
      const flags = flagsOf(workload, options, isAdaptive ? adaptedShare(runs) : 1);
      for (const target of round % 2 === 0 ? targets : targets.toReversed()) {
        progress(`${++started} of ${total}: ${workload}, round ${round + 1}, ${target.name}`);
        await untilIdle(targets, signal);
        const result = await attempt(target, flags, signal);
        const run = { workload, round, subject: target.name, result };
        console.error(`  ${summaryOf(run)}`);
        runs.push(run);
        yield run;
      }
    }
  }
}

async function attempt(
  target: Target,
  flags: readonly string[],
  signal: AbortSignal,
): Promise<Run["result"]> {
  try {
    return await runWorkload(target, flags, signal);
  } catch (error) {
    signal.throwIfAborted();
    console.error(`  ${reason(error)}`);
    return null;
  }
}

function flagsOf(workload: string, options: WorkloadBenchOptions, share = 1): string[] {
  const factor = Math.max(0.001, share * options.scaleOf(workload));
  return ["--workload", workload, ...options.perfFlags, "--rate-factor", `${factor}`];
}

/** Keeps the deletion of the previous run's topics out of the next measurement. */
async function untilIdle(targets: readonly Target[], signal: AbortSignal): Promise<void> {
  const pids = targets.flatMap((target) => target.pids);
  const cpuSeconds = (): number => {
    const { userSeconds, kernelSeconds } = brokerUsage(pids);
    return userSeconds + kernelSeconds;
  };
  for (let sample = 0; sample < IDLE.maxSamples; sample++) {
    const before = cpuSeconds();
    await sleep(IDLE.sampleMs, undefined, { signal });
    if (cpuSeconds() - before <= IDLE.maxCpuSeconds * pids.length) return;
  }
  console.error("  WARNING: the brokers are still busy without load.");
}

function progress(line: string): void {
  console.error(`[${process.uptime().toFixed(0)} s] ${line}`);
}
