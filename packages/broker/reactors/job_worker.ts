// What a thread of the pool runs: it finds the job by its module and name.

import { assert, Fault, type FaultKind, type Job, systemClock } from "@odradek/base";
import { blockingFiles } from "@odradek/log/disk/blocking_files";
import type { WatchedDirectory } from "@odradek/log/watch/directory_operations";
import { DiskWatch } from "@odradek/log/watch/disk_watch";

export interface Order {
  readonly module: string;
  readonly name: string;
  readonly arguments_: unknown;
  /** The directory whose watchdog counts the job's disk operations. */
  readonly watched?: WatchedDirectory | undefined;
}

/** What has become of it. `kind`: of a Fault, which comes over as a plain Error. */
export type JobOutcome = { readonly result: unknown } | Failed;

export interface Failed {
  readonly error: unknown;
  readonly kind?: FaultKind;
}

const files = blockingFiles({ clock: systemClock });

/** Those that have run: an import costs more than a brief job. */
const known = new Map<string, Job<unknown, unknown>>();

/** Called by the pool. */
export async function runJob({ module, name, arguments_, watched }: Order): Promise<JobOutcome> {
  try {
    const job = known.get(`${module} ${name}`) ?? await load(module, name);
    const own = watched === undefined ? files : new DiskWatch([watched]).files(files);
    return { result: await job.run(arguments_, own, systemClock) };
  } catch (error) {
    return error instanceof Fault ? { error, kind: error.kind } : { error };
  }
}

async function load(module: string, name: string): Promise<Job<unknown, unknown>> {
  const found: unknown = (await import(module))[name];
  assert(isJob(found), "A module exports the job that it names", { module, name });
  known.set(`${module} ${name}`, found);
  return found;
}

/** As `runJob`, one after the other. */
export async function runBriefJobs(orders: readonly Order[]): Promise<readonly JobOutcome[]> {
  const outcomes: JobOutcome[] = [];
  for (const order of orders) outcomes.push(await runJob(order));
  return outcomes;
}

function isJob(value: unknown): value is Job<unknown, unknown> {
  return typeof value === "object" && value !== null && "run" in value;
}
