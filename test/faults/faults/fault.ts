// The shape of a fault, and the sequence that each goes through: inject, hold, check, heal, and
// wait until all replicas are in sync.

import { reason } from "@odradek/base";
import { pause } from "../../harness/wait.ts";
import { outOfSync } from "../checks/replicas.ts";
import type { Run } from "../run.ts";
import type { Step } from "../scenario.ts";
import type { Site } from "../site.ts";

/** Resolves when the fault is in effect. */
export type Fault<D extends Site = Site> = (run: Run<D>) => Promise<ActiveFault>;

export interface ActiveFault {
  /** For example, "broker 2 killed". */
  readonly what: string;
  /** The cluster that has to recover. Default: the run's. */
  readonly site?: Site;
  /** Runs just before `heal`, and returns the problems that it finds. */
  check?(): Promise<readonly string[]>;
  heal(): Promise<unknown>;
}

export interface Injection<D extends Site> {
  /** The fault lasts until this resolves. Default: it is healed at once. */
  readonly hold?: Step<D>;
  /** The time limit for the recovery; default: two minutes. False: do not wait for it. */
  readonly inSyncMsMax?: number | false;
}

/** Wall times in ms. */
export interface FaultTimes {
  readonly what: string;
  /** The start of the injection. */
  readonly fault: number;
  /** The start and the end of the repair. */
  readonly heal: number;
  readonly healed: number;
  readonly inSync: number;
}

const IN_SYNC_MS_MAX = 120_000;

export async function inject<D extends Site>(
  run: Run<D>,
  fault: Fault<D>,
  { hold, inSyncMsMax = IN_SYNC_MS_MAX }: Injection<D> = {},
): Promise<FaultTimes> {
  const faultAt = Date.now();
  const active = await fault(run);
  const { what, site = run.site } = active;
  run.log(`fault ${++run.totals.faults}: ${what}`);
  let heal: number;
  try {
    await hold?.(run);
    const problems = await active.check?.().catch((error: unknown) => [reason(error)]);
    for (const problem of problems ?? []) run.fail(`${what}: ${problem}`);
  } finally {
    heal = Date.now();
    await active.heal();
  }
  const healed = Date.now();
  if (inSyncMsMax !== false) {
    const late = await outOfSync(site, run.topics, inSyncMsMax);
    for (const problem of late) run.fail(`after "${what}": ${problem}`);
  }
  return { what, fault: faultAt, heal, healed, inSync: Date.now() };
}

export interface Rounds<D extends Site> extends Injection<D> {
  readonly count: number;
  /** Runs before each fault. */
  readonly before?: Step<D>;
  /** Rounds count from 0. */
  fault(round: number): Fault<D>;
}

/** Injects one fault at a time. */
export function rounds<D extends Site>(options: Rounds<D>): Step<D> {
  return async (run) => {
    for (let round = 0; round < options.count; round++) {
      await options.before?.(run);
      await inject(run, options.fault(round), options);
    }
  };
}

export function forMs(ms: number): Step {
  return () => pause(ms);
}

/** Waits until the progress count of each workload has grown by `amount`. */
export function forProgress(amount: number): Step {
  return (run) => run.untilProgress(amount);
}
