// The long runs of the task table. The scheduled workflow loads this without any dependency.

import { randomInt } from "node:crypto";
import { needsOf, type Requirement, type Task } from "./task.ts";

export interface Job {
  /** The task and its arguments, with their placeholders. */
  readonly name: string;
  readonly needs: readonly Requirement[];
}

const ASSIGNMENT = /^[A-Z_]+=/;

export function jobsOf(tasks: readonly Task[], kind: "scheduled" | "release"): Job[] {
  return tasks.flatMap((task) =>
    (task[kind] ?? []).map((args) => ({
      name: `${task.name} ${args}`.trim(),
      needs: needsOf(task, args),
    })),
  );
}

export function newSeed(): number {
  return randomInt(1, 1e9);
}

/** The environment variables that a job's arguments name. */
export function variablesOf({ name }: Job): string[] {
  return name.match(/(?<=\{)[A-Z_]+(?=\})/g) ?? [];
}

/** The arguments of scripts/run.ts. */
export function argumentsOf({ name }: Job, seed: number, dir: string): string[] {
  const values: NodeJS.ProcessEnv = { ...process.env, seed: `${seed}`, dir };
  return name
    .split(" ")
    .filter((word) => !ASSIGNMENT.test(word))
    .map((word) => word.replace(/\{(\w+)\}/, (text, key: string) => values[key] ?? text));
}

/** The environment variables that a job sets. */
export function assignmentsOf({ name }: Job): Record<string, string> {
  const words = name.split(" ").filter((word) => ASSIGNMENT.test(word));
  return Object.fromEntries(words.map((word) => word.split("=")));
}
