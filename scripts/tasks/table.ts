// All tasks by subject, and the task that a command line selects.

import { COMPATIBILITY_TASKS } from "./compatibility.ts";
import { DEPLOYMENT_TASKS } from "./deployment.ts";
import { FAULT_TASKS } from "./faults.ts";
import { KAFKA_TASKS } from "./kafka.ts";
import { LIBRARY_TASKS } from "./libraries.ts";
import { BENCH, BENCH_CASES, caseName } from "./measurements.ts";
import { PLATFORM_TASKS } from "./platforms.ts";
import { PROJECT_TASKS } from "./project.ts";
import { RELEASE_TASKS } from "./release.ts";
import type { Task } from "./task.ts";

export const SUBJECTS: Readonly<Record<string, readonly Task[]>> = {
  "Build, checks and generated files": PROJECT_TASKS,
  "Durability and fault injection": FAULT_TASKS,
  "Kafka compatibility": COMPATIBILITY_TASKS,
  "Migration and Kafka's clients": KAFKA_TASKS,
  "Packages and libraries": LIBRARY_TASKS,
  "Benchmarks and measurements": [BENCH],
  Platforms: PLATFORM_TASKS,
  "Docker and Kubernetes": DEPLOYMENT_TASKS,
  "Release files": RELEASE_TASKS,
};

/** The listed tasks, and a task "bench CASE" for each case. */
export const TASKS: readonly Task[] = [...Object.values(SUBJECTS).flat(), ...BENCH_CASES];

/** Exits with 2 if none matches. */
export function taskNamed(name: string): Task {
  const task = TASKS.find((one) => one.name === name);
  if (task !== undefined) return task;
  console.error(`Unknown task "${name}": \`node scripts/run.ts\` lists the tasks`);
  process.exit(2);
}

/** Returns the task of a command line, and the arguments of its module. */
export function selectTask(name: string, args: readonly string[]): [Task, readonly string[]] {
  if (name !== BENCH.name) return [taskNamed(name), args];
  const [first = "-", ...rest] = args;
  if (first.startsWith("-") && first !== "--help") return [taskNamed("bench requests"), args];
  const named = BENCH_CASES.find((task) => caseName(task) === first);
  return named === undefined ? [BENCH, args] : [named, rest];
}
