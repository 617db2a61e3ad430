// What a thread of the pool runs: it finds the job by its module and name.

import { assert, Fault, type FaultKind, type Files, type Job, systemClock } from "@odradek/base";
import { runCancellable } from "@odradek/base/job_scope";
import { blockingFiles } from "@odradek/log/disk/blocking_files";
import type { WatchedDirectory } from "@odradek/log/watch/directory_operations";
import { DiskWatch } from "@odradek/log/watch/disk_watch";
import { yieldToRequests } from "@odradek/native/process/background";
import { withGarbageLimit } from "./jobs/read_garbage.ts";
import { JobState } from "./jobs/state.ts";

export interface Order {
  readonly module: string;
  readonly name: string;
  readonly arguments_: unknown;
  /** The directory whose watchdog counts the job's disk operations. */
  readonly watched?: WatchedDirectory | undefined;
  /** The memory of its `JobState`; absent if it cannot be cancelled. */
  readonly state?: SharedArrayBuffer | undefined;
}

/** What has become of it. `kind`: of a Fault, which comes over as a plain Error. */
export type JobOutcome = { readonly result: unknown } | Failed;

export interface Failed {
  readonly error: unknown;
  readonly kind?: FaultKind;
}

const files = withGarbageLimit(blockingFiles({ clock: systemClock }));

/** Those that have run: an import costs more than a brief job. */
const known = new Map<string, Job<unknown, unknown>>();

async function runJob({ module, name, arguments_, watched, state }: Order): Promise<unknown> {
  const job = known.get(`${module} ${name}`) ?? await load(module, name);
  const own = watched === undefined ? files : watchedFiles(watched);
  if (state === undefined) return await job.run(arguments_, own, systemClock);
  const shared = new JobState(state);
  const cancellation = shared.start();
  if (cancellation === undefined) return undefined;
  const ports = { files: own, clock: systemClock };
  try {
    return await runCancellable((...scoped) => job.run(arguments_, ...scoped), ports, cancellation);
  } finally {
    shared.end();
  }
}

/** The orders of one batch share their directory's object. */
const watches = new WeakMap<WatchedDirectory, Files>();

function watchedFiles(directory: WatchedDirectory): Files {
  return watches.getOrInsertComputed(directory, () => new DiskWatch([directory]).files(files));
}

async function load(module: string, name: string): Promise<Job<unknown, unknown>> {
  const found: unknown = (await import(module))[name];
  assert(isJob(found), "A module exports the job that it names", { module, name });
  known.set(`${module} ${name}`, found);
  return found;
}

/** The entry point of the pool. Runs the jobs sequentially. */
export async function runJobs(orders: readonly Order[]): Promise<readonly JobOutcome[]> {
  const outcomes: JobOutcome[] = [];
  for (const order of orders) {
    try {
      outcomes.push({ result: await runJob(order) });
    } catch (error) {
      outcomes.push(error instanceof Fault ? { error, kind: error.kind } : { error });
    }
  }
  return outcomes;
}

/** The entry point of the lanes for whose jobs no client waits. */
export function runBackgroundJobs(orders: readonly Order[]): Promise<readonly JobOutcome[]> {
  yieldToRequests();
  return runJobs(orders);
}

function isJob(value: unknown): value is Job<unknown, unknown> {
  return typeof value === "object" && value !== null && "run" in value;
}
