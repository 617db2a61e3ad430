// The tasks of an instance, and their transitions:
//
//   standby ──▶ restoring ──▶ running ──▶ standby    (revoked or lost)
//                   ▲────────────┘                   (its transaction failed)
//
// Invariant: a task's stores are written either by its steps or by the changelog reader.

import { keyOf } from "@odradek/base";
import { type Coordinator, Fetcher, OutputSerializer } from "@odradek/client/internal";
import type { Holding, Holdings, TaskRoles } from "../group/assignor.ts";
import type { TaskSpec } from "../group/topics.ts";
import { ActiveTask } from "./active_task.ts";
import type { TransactionBudget } from "./budget.ts";
import { ChangelogReader } from "./changelog_reader.ts";
import type { InputQueue } from "./input_queue.ts";
import { KeyChecker } from "./keys/checker.ts";
import { LocalState } from "./local_state.ts";
import { type InstanceContext, resetOf } from "./options.ts";
import { checkRemovedRepartitions } from "./removed_repartitions.ts";
import { checkpointsOf, restoreTask } from "./restore.ts";
import { StepScheduler } from "./scheduler.ts";
import { type StreamTaskStatus, totalLag } from "./status.ts";

/** A standby with at most this changelog lag can take over, like `acceptable.recovery.lag`. */
const WARM_LAG_MAX = 10_000;
/** The resolution of wall-clock timers. */
const TICK_MS = 100;

export class AssignedTasks {
  readonly state: LocalState;
  readonly reader: ChangelogReader;
  readonly scheduler: StepScheduler;
  readonly fetcher: Fetcher;
  readonly keys: KeyChecker;
  readonly #context: InstanceContext & { readonly coordinator: Coordinator };
  readonly #serializer: OutputSerializer;
  readonly #restoring = new Map<TaskSpec, AbortController>();
  readonly #inputs = new Map<string, InputQueue>();
  /** Tasks that start together share this check. */
  #removalCheck: Promise<void> | undefined;

  constructor(
    context: InstanceContext & { readonly coordinator: Coordinator },
    budget: TransactionBudget,
  ) {
    const { cluster, settings, layout } = context;
    this.#context = context;
    this.#serializer = new OutputSerializer(cluster);
    this.scheduler = new StepScheduler(context, budget);
    const failed = (error: unknown): void => {
      // A handler may catch a disk error and continue without its state.
      for (const task of this.active) this.scheduler.halt(task);
      context.failed(error);
    };
    this.state = new LocalState({ ...context, failed });
    this.keys = new KeyChecker({ ...context, abandon: this.#abandon });
    this.reader = new ChangelogReader(context, this.state);
    this.fetcher = new Fetcher(cluster, settings.consumer, {
      refreshesEnds: true,
      resetOf: (topic) => resetOf(context, topic),
      topicIdOf: (topic) => layout.topics.get(topic)?.topicId,
    });
  }

  get active(): readonly ActiveTask[] {
    return this.scheduler.tasks;
  }

  /** The tasks that are restoring or running. */
  get owned(): TaskSpec[] {
    return [...this.#restoring.keys(), ...this.active.map(({ spec }) => spec)];
  }

  get isRestoring(): boolean {
    return this.#restoring.size > 0;
  }

  get statuses(): StreamTaskStatus[] {
    return [...this.state.byTask].map(([spec, stores]) => {
      const { id } = spec;
      const lags = this.find(spec)?.inputs.map(({ lag }) => lag);
      if (lags !== undefined)
        return { id, state: "running", lag: totalLag(lags), ...this.find(spec)?.timeStatus };
      const state = this.#restoring.has(spec) ? "restoring" : "standby";
      return { id, state, lag: this.reader.lagOf(stores) };
    });
  }

  get holdings(): Holdings {
    const holdings: Record<string, Holding> = {};
    for (const { id } of this.state.storedTasks) holdings[id] = "stored";
    for (const { id, state, lag = Number.POSITIVE_INFINITY } of this.statuses) {
      if (state === "standby") holdings[id] = lag <= WARM_LAG_MAX ? "warm" : "stored";
      else holdings[id] = "active";
    }
    return holdings;
  }

  find(spec: TaskSpec): ActiveTask | undefined {
    return this.active.find((task) => task.spec === spec);
  }

  /** Applies an assignment. Revoked tasks must have been demoted. */
  assign(roles: TaskRoles): void {
    const owned = new Set(this.owned);
    for (const spec of this.#context.layout.tasks) {
      if (owned.has(spec)) continue;
      if (roles[spec.id] === "active") this.#promote(spec);
      else if (roles[spec.id] === undefined) this.#release(spec);
      else if (!this.state.byTask.has(spec)) this.#follow(spec);
    }
  }

  /** Turns an owned task into a standby, and discards its uncommitted work. */
  demote(spec: TaskSpec): void {
    const task = this.find(spec);
    this.#restoring.get(spec)?.abort();
    this.#restoring.delete(spec);
    if (task !== undefined) {
      this.scheduler.halt(task);
      this.scheduler.tasks = this.active.filter((other) => other !== task);
      for (const input of task.inputs) this.#inputs.delete(keyOf(input));
      task.close();
    }
    if (!this.#context.signal.aborted) this.#follow(spec);
  }

  /** Resumes tasks from their last commit, unless they are being given up. */
  restart(tasks: readonly ActiveTask[]): void {
    for (const { spec, phase } of tasks) {
      if (phase !== "closed") this.demote(spec);
      if (phase === "running" && !this.#context.signal.aborted) this.#promote(spec);
    }
  }

  /** Passes fetched records to their tasks until the instance stops. */
  async fetch(): Promise<void> {
    const { cluster, plan, signal } = this.#context;
    const hasWallTimers = plan.operators.some(({ clock }) => clock === "wall");
    const tickMs = hasWallTimers ? TICK_MS : Number.POSITIVE_INFINITY;
    while (!signal.aborted) {
      for (let chunk = this.fetcher.take(); chunk !== undefined; chunk = this.fetcher.take()) {
        this.#inputs.get(keyOf(chunk))?.accept(chunk);
      }
      for (const input of this.#inputs.values()) input.adoptPosition();
      const waiting = this.fetcher.wait(signal, cluster.clock.monotonic() + tickMs);
      this.scheduler.wake();
      await waiting;
    }
  }

  close(): void {
    for (const spec of this.owned) this.demote(spec);
    this.scheduler.dispatcher.close();
    this.fetcher.close();
    this.reader.fetcher.close();
    this.state.close();
  }

  /** Stops the instance without another commit, because any task may already have wrong results. */
  readonly #abandon = (error: unknown): void => {
    for (const task of this.active) {
      task.isAbandoned = true;
      this.scheduler.halt(task);
    }
    this.#context.failed(error);
  };

  #follow(spec: TaskSpec): void {
    for (const local of this.state.open(spec)) this.reader.follow(local);
  }

  #release(spec: TaskSpec): void {
    for (const local of this.state.byTask.get(spec) ?? []) this.reader.unfollow(local);
    this.state.release(spec);
  }

  #promote(spec: TaskSpec): void {
    const restoring = new AbortController();
    this.#restoring.set(spec, restoring);
    this.#follow(spec);
    this.#activate(spec, restoring.signal).catch((error: unknown) => {
      if (!restoring.signal.aborted) this.#context.failed(error);
    });
  }

  async #activate(spec: TaskSpec, signal: AbortSignal): Promise<void> {
    const { reader, fetcher, scheduler } = this;
    const context = { ...this.#context, spec, stores: this.state.open(spec) };
    const assignedAt = checkpointsOf(context.stores);
    this.#removalCheck ??= checkRemovedRepartitions(this.#context)
      .catch((error: unknown) => (context.signal.aborted ? undefined : context.failed(error)))
      .finally(() => (this.#removalCheck = undefined));
    await this.#removalCheck;
    if (signal.aborted || context.signal.aborted) return;
    const { offsets, history, repairs, mustCommit } = await restoreTask(
      { ...context, reader, signal },
      assignedAt,
    );
    if (signal.aborted || context.signal.aborted) return;
    this.keys.sampleStores(spec, context.stores);
    await this.keys
      .compareInputs([spec], {
        signal: AbortSignal.any([signal, context.signal]),
        timeoutMs: Number.POSITIVE_INFINITY,
      })
      .catch((error: unknown) => {
        if (!context.signal.aborted) throw error;
      });
    if (signal.aborted || context.signal.aborted) return;
    for (const [{ store }, writes = []] of repairs) {
      for (const row of writes) store.put(row, row.entry);
    }
    const task = new ActiveTask({
      ...context,
      history,
      keys: this.keys,
      abandon: this.#abandon,
      fetcher,
      serializer: this.#serializer,
      wake: scheduler.wake,
    });
    task.markCurrent();
    task.start(offsets);
    if (mustCommit) for (const input of task.inputs) input.committed = undefined;
    this.#restoring.delete(spec);
    scheduler.tasks = [...this.active, task];
    for (const input of task.inputs) this.#inputs.set(keyOf(input), input);
  }
}
