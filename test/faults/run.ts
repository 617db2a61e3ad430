// One run of a scenario: its deployment, and the workloads that it has started.

import { reason } from "@odradek/base";
import type { NewTopic } from "@odradek/client";
import { ensureTopics } from "../harness/topics.ts";
import { until } from "../harness/wait.ts";
import { type RunSettings, RunState } from "./run_state.ts";
import { connectTo, type Site } from "./site.ts";
import { type ActiveWorkload, type Checkpoint, Load, type Workload } from "./workloads/workload.ts";

interface StartedWorkload {
  readonly workload: Workload;
  readonly active: ActiveWorkload;
  readonly stopping: AbortController;
}

const CREATE_MS_MAX = 120_000;

export class Run<D extends Site = Site> extends RunState {
  /** Where workloads start, and where the final read happens. A failover or a restore sets it. */
  site!: Site;
  /** After a restore: what the final read requires, instead of all acknowledged records. */
  finalCheckpoint: Checkpoint | undefined;
  readonly #started: StartedWorkload[] = [];
  readonly #crash = Promise.withResolvers<never>();
  #deployment!: D;

  constructor(settings: RunSettings) {
    super(settings);
    this.#crash.promise.catch(() => undefined);
  }

  get deployment(): D {
    return this.#deployment;
  }

  /** Rejects when a workload throws. */
  get crashed(): Promise<never> {
    return this.#crash.promise;
  }

  /** The topics of the workloads so far. */
  get topics(): NewTopic[] {
    const all = this.#started.flatMap(({ workload }) => workload.topics);
    return [...new Map(all.map((topic) => [topic.name, topic])).values()];
  }

  begin(deployment: D): void {
    [this.#deployment, this.site] = [deployment, deployment];
    this.startedMs = performance.now();
  }

  /** Creates the topics on `site`, starts the workloads, and waits for progress of each. */
  async start(workloads: readonly Workload[]): Promise<void> {
    const topics = workloads.flatMap((workload) => workload.topics);
    const { addresses, options } = this.site.operator;
    const patient = { ...options, requestTimeoutMs: CREATE_MS_MAX };
    await using cluster = connectTo({ addresses, options: patient });
    if (topics.length > 0) await ensureTopics(cluster.admin, topics);
    for (const workload of workloads) {
      const stopping = new AbortController();
      const active = await workload.start(new Load(this, this.site, stopping.signal));
      active.finished.catch((cause: unknown) => {
        this.#crash.reject(new Error(`Workload ${workload.name}: ${reason(cause)}`, { cause }));
      });
      this.#started.push({ workload, active, stopping });
    }
    await this.untilProgress(1, new Map());
  }

  /** By running workload: a count that grows while it works. */
  progress(): Map<string, number> {
    const running = this.#started.filter(({ stopping }) => !stopping.signal.aborted);
    return new Map(
      running.flatMap(({ workload, active }) =>
        active.progress ? [[workload.name, active.progress()] as const] : [],
      ),
    );
  }

  /** Waits until the count of every running workload has grown by `amount`. */
  async untilProgress(amount = 1, since = this.progress()): Promise<void> {
    const behind = (): string | undefined =>
      [...this.progress()].find(([name, count]) => count < (since.get(name) ?? 0) + amount)?.[0];
    await until(
      () => `workload ${behind()} makes progress`,
      () => behind() === undefined,
    );
  }

  /** Resolves when the writers have stopped and the readers have caught up. */
  async stopWorkloads(): Promise<void> {
    for (const { stopping } of this.#started) stopping.abort();
    await Promise.allSettled(this.#started.map(({ active }) => active.finished));
    await Promise.race([this.crashed, Promise.resolve()]);
  }

  /** Covers what all workloads have had acknowledged so far. */
  async checkpoint(): Promise<Checkpoint> {
    const checkpoints = await Promise.all(this.#started.map(({ active }) => active.checkpoint?.()));
    return async (cluster, reader) => {
      let records = 0;
      const errors: unknown[] = [];
      // The history needs the reads of every workload, even if one of them finds a difference.
      for (const verify of checkpoints) {
        records += (await verify?.(cluster, reader).catch((error) => void errors.push(error))) ?? 0;
      }
      if (errors.length > 0) throw new Error(errors.map(reason).join("; "), { cause: errors[0] });
      return records;
    };
  }
}
