// All tasks, by subject.

import { COMPATIBILITY_TASKS } from "./compatibility.ts";
import { DEPLOYMENT_TASKS } from "./deployment.ts";
import { FAULT_TASKS } from "./faults.ts";
import { KAFKA_TASKS } from "./kafka.ts";
import { LIBRARY_TASKS } from "./libraries.ts";
import { MEASUREMENT_TASKS } from "./measurements.ts";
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
  "Benchmarks and measurements": MEASUREMENT_TASKS,
  Platforms: PLATFORM_TASKS,
  "Docker and Kubernetes": DEPLOYMENT_TASKS,
  "Release files": RELEASE_TASKS,
};

export const TASKS: readonly Task[] = Object.values(SUBJECTS).flat();

/** Exits with 2 if there is no such task. */
export function taskNamed(name: string): Task {
  const task = TASKS.find((one) => one.name === name);
  if (task !== undefined) return task;
  console.error(`Unknown task "${name}": \`node scripts/run.ts\` lists the tasks`);
  process.exit(2);
}
