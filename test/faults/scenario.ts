// A row of the scenario table: a deployment, workloads and faults.

import type { Requirement } from "../../scripts/tasks/task.ts";
import type { CommonOptions, Flags, OptionsOf } from "./flags.ts";
import type { Presenter } from "./presenter.ts";
import type { Run } from "./run.ts";
import type { RunState } from "./run_state.ts";
import type { Site } from "./site.ts";
import type { Workload } from "./workloads/workload.ts";

/** A part of a scenario. It reports to `run.verdicts`, and throws if the run cannot continue. */
export type Step<D extends Site = Site> = (run: Run<D>) => Promise<unknown>;

/** `lifecycle.ts` runs the parts in this order. */
export interface Plan<D extends Site = Site> {
  /** Starts the clusters and servers, and adds them to `run.cleanup`. */
  deploy(run: RunState): Promise<D>;
  readonly workloads: readonly Workload[];
  /** Begins when every workload has made progress. The workloads stop when it resolves. */
  faults(run: Run<D>): Promise<unknown>;
  /** They run after the final read, while the deployment is still up. */
  readonly checks?: readonly Step<D>[];
  /** Whether a write may end without an acknowledgement. Default: that fails the run. */
  readonly writesMayFail?: boolean;
  /** The time limit of each step after the faults. Default: ten minutes. */
  readonly stepMsMax?: number;
}

export interface Scenario<F extends Flags = Flags, D extends Site = Site> {
  readonly name: string;
  readonly purpose: string;
  /** With "namespaces", each run gets its own network and mount namespaces. */
  readonly needs: readonly Requirement[];
  readonly flags?: F;
  /** Each case is a run on a new deployment. Arguments select cases; `--short` runs the first. */
  readonly cases?: readonly string[];
  /** `name` is that of the case, or of the scenario. It throws `unusable` for invalid options. */
  plan(options: OptionsOf<F> & CommonOptions, name: string): Plan<D>;
  /** Starts a run's process, as Node.js with `args`, and returns its exit status. */
  launch?(args: readonly string[], options: OptionsOf<F> & CommonOptions): Promise<number>;
  /** Replaces the progress log and the summary on the terminal. */
  presenter?(options: OptionsOf<F> & CommonOptions, report: string): Presenter;
}

/** Infers the types of a row's options and deployment, and erases them for the table. */
export function scenario<const F extends Flags, D extends Site>(row: Scenario<F, D>): Scenario {
  return row as unknown as Scenario;
}
