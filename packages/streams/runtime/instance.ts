// One member of an application's group: it starts the components, rebalances, and shuts down.
//
//   inputs ─▶ tasks ─▶ steps ─▶ transaction: output, changelogs and offsets
//               ▲── restore ◀── changelogs

import { onAbort, reason, unlessAborted } from "@odradek/base";
import { within } from "@odradek/base/async/deadline";
import { BrokerRefused, Fault, type Rebalance, TransactionError } from "@odradek/client";
import { Membership, tellRebalance } from "@odradek/client/internal";
import { TaskProtocol } from "../group/task_protocol.ts";
import { type TaskSpec, verifyTopics } from "../group/topics.ts";
import { TimePoller } from "../time/time_poller.ts";
import { TransactionBudget } from "./budget.ts";
import { TaskCommitter } from "./committer.ts";
import { checkRepartitions } from "./consistency.ts";
import { periodically, trimRepartitions } from "./maintenance.ts";
import type { StreamsSample } from "./meter.ts";
import type { InstanceContext } from "./options.ts";
import type { QueryContext } from "./queries.ts";
import type { StreamsHealth } from "./status.ts";
import { AssignedTasks } from "./assigned_tasks.ts";
import { TaskWriter } from "./task_writer.ts";

const LEAVE_MS_MAX = 5000;
const FLUSH_INTERVAL_MS = 5000;
const VERIFY_INTERVAL_MS = 10_000;
/** State on disk outlives its assignment, because tasks return during a rolling restart. */
const CLEANUP_DELAY_MS = 600_000;
/** A single failed fetch is normal after a leader change. */
const UNHEALTHY_FAILURES = 3;

export class StreamsInstance {
  readonly tasks: AssignedTasks;
  readonly #context: InstanceContext;
  readonly #protocol: TaskProtocol;
  readonly #membership: Membership;
  readonly #time: TimePoller;
  readonly #writer: TaskWriter;
  readonly #committer: TaskCommitter;
  #membershipChanged: () => void = () => undefined;
  /** Monotonic ms of the last assignment. */
  #assignedAtMs: number | undefined;

  constructor(context: InstanceContext) {
    const { cluster, settings, layout } = context;
    const { consumer, standbys, endpoint } = settings;
    const holdings = () => this.tasks.holdings;
    const budget = new TransactionBudget(settings.commits.maxRecords);
    this.#context = context;
    this.#protocol = new TaskProtocol({ tasks: layout.tasks, standbys, endpoint, holdings });
    this.#membership = new Membership(
      cluster,
      {
        ...consumer,
        instanceId: consumer.instanceId ?? null,
        assignors: [],
        embedded: this.#protocol,
      },
      {
        changed: () => this.#membershipChanged(),
        lost: (why) => this.#lost(why),
        // Commits and joins never wait for a handler, so the instance cannot be late for them.
        sharing: () => undefined,
        lateMs: () => Number.POSITIVE_INFINITY,
        late: () => undefined,
      },
    );
    this.tasks = new AssignedTasks(
      { ...context, coordinator: this.#membership.coordinator },
      budget,
    );
    this.#time = new TimePoller(context, this.tasks.scheduler, this.#membership.aside);
    this.#writer = new TaskWriter(context, this.#membership, this.tasks.keys);
    this.#committer = new TaskCommitter({
      ...context,
      budget,
      tasks: this.tasks,
      writer: this.#writer,
    });
  }

  get health(): StreamsHealth {
    const { fetcher, reader, scheduler, isRestoring } = this.tasks;
    const failures = Math.max(fetcher.failureCount, isRestoring ? reader.fetcher.failureCount : 0);
    if (this.#membership.hasFailed) return "ended";
    if (this.#membership.isCutOff || failures >= UNHEALTHY_FAILURES) return "unreachable";
    if (scheduler.dispatcher.isStuck || this.#committer.isStuck) return "stuck";
    if (this.#membership.mustJoin) return "joining";
    if (isRestoring) return "restoring";
    return this.#time.waitingTask ? "waiting" : "reading";
  }

  /** Resolves after the shutdown that follows the context's signal. Errors go to `failed`. */
  async run(): Promise<void> {
    const context = this.#context;
    const { cluster, plan, layout, meter, signal, failed } = context;
    const { tasks } = this;
    const metered = cluster.meter.watch(plan.id, () =>
      tasks.active.flatMap(({ inputs }) => inputs),
    );
    const unlessStopping = (error: unknown): void => (signal.aborted ? undefined : failed(error));
    meter.gauges.add(this.#samples);
    tasks.scheduler.dispatcher.open();
    onAbort(signal, () => tasks.scheduler.dispatcher.end());
    this.#committer.run().catch(failed);
    Promise.all([
      tasks.fetch(),
      tasks.reader.run(),
      this.#time.run(),
      trimRepartitions(context, tasks),
      periodically(context, VERIFY_INTERVAL_MS, () => verifyTopics(context, layout)),
      periodically(context, FLUSH_INTERVAL_MS, () => this.#maintainState()),
    ]).catch(unlessStopping);
    await this.#participate().catch(unlessStopping);
    await this.#finishTasks().catch(failed);
    metered[Symbol.dispose]();
    meter.gauges.delete(this.#samples);
    // If this fails, the group drops the instance after its session timeout.
    const leaving = this.#membership.leave(LEAVE_MS_MAX).catch(() => undefined);
    await Promise.allSettled([this.#writer.close(), within(cluster.clock, LEAVE_MS_MAX, leaving)]);
    this.#membership.close();
  }

  get queryContext(): QueryContext {
    const assignment = this.#membership.isLost ? undefined : this.#protocol.assignment;
    return { ...this.#context, tasks: this.tasks, assignment };
  }

  async #participate(): Promise<never> {
    const { cluster, plan, signal } = this.#context;
    await this.tasks.state.prepare();
    const retries = { signal, timeoutMs: Number.POSITIVE_INFINITY };
    await unlessAborted(
      cluster.persist(() => checkRepartitions(this.#context), retries),
      signal,
    );
    const topics = [...plan.inputs.keys()];
    for (;;) {
      while (!this.#membership.mustJoin) {
        await unlessAborted(new Promise<void>((done) => (this.#membershipChanged = done)), signal);
      }
      const owned = this.tasks.owned.flatMap(({ inputs }) => inputs);
      const assigned = await this.#membership.join({ topics, owned }, signal).catch((error) => {
        throw joinError(plan.id, error);
      });
      if (assigned !== undefined) await this.#rebalance();
    }
  }

  async #rebalance(): Promise<void> {
    const { cluster, layout, settings, signal } = this.#context;
    const { roles } = this.#protocol.assignment;
    const { tasks } = this;
    const { owned } = tasks;
    const revoked = owned.filter(({ id }) => roles[id] !== "active");
    // A restarted static member gets its old assignment, which may be that of an unfinished move.
    const mayBeOutdated = this.#assignedAtMs === undefined && settings.consumer.instanceId;
    this.#assignedAtMs = cluster.clock.monotonic();
    // The second rebalance gives revoked tasks to their new owners.
    if (revoked.length > 0 || mayBeOutdated) this.#membership.rejoin();
    await this.#giveUp(revoked);
    if (this.#membership.isLost || signal.aborted) return;
    tasks.assign(roles);
    this.#publish(
      "assigned",
      layout.tasks.filter((spec) => roles[spec.id] === "active" && !owned.includes(spec)),
    );
  }

  /** Returns whether all completed steps of the tasks were committed. */
  async #giveUp(specs: readonly TaskSpec[]): Promise<boolean> {
    const { tasks } = this;
    const running = specs.flatMap((spec) => tasks.find(spec) ?? []);
    for (const spec of specs) if (tasks.find(spec) === undefined) tasks.demote(spec);
    for (const task of running) tasks.scheduler.halt(task);
    const isCommitted = await this.#committer.flush(running);
    for (const { spec } of running) tasks.demote(spec);
    this.#publish("revoked", specs);
    return isCommitted;
  }

  #lost(why: string): void {
    const { owned } = this.tasks;
    if (owned.length === 0) return;
    for (const spec of owned) this.tasks.demote(spec);
    this.#publish("lost", owned);
    const effect = "Their next owners resume from the last commit";
    this.#context.events.warn("ODRADEK_PARTITIONS_LOST", `Lost all tasks: ${why}. ${effect}`);
  }

  async #finishTasks(): Promise<void> {
    try {
      await this.tasks.scheduler.drain();
      if (await this.#giveUp(this.tasks.owned)) return;
      const cause = this.#committer.lastError;
      const why = cause === undefined ? "no response within transactionTimeoutMs" : reason(cause);
      throw new TransactionError(
        "fatal",
        `Stopped with processed records that may not be committed: ${why}`,
        { cause },
      );
    } finally {
      this.#committer.close();
      this.tasks.close();
    }
  }

  #maintainState(): void {
    const { state, active } = this.tasks;
    const nowMs = this.#context.cluster.clock.monotonic();
    for (const task of active) task.markCurrent();
    state.flush();
    state.limitCache();
    if (nowMs - (this.#assignedAtMs ?? nowMs) > CLEANUP_DELAY_MS) state.deleteUnused();
  }

  #publish(type: Rebalance["type"], specs: readonly TaskSpec[]): void {
    const { cluster, plan } = this.#context;
    const partitions = specs.flatMap(({ inputs }) => inputs);
    tellRebalance({ cluster, groupId: plan.id }, { type, partitions });
  }

  readonly #samples = (): StreamsSample[] => {
    const group = this.#context.plan.id;
    const ofTasks = this.tasks.statuses.flatMap(({ id: task, state, lag = 0 }): StreamsSample[] => [
      { name: "tasks", labels: { group, state }, value: 1 },
      {
        name: "changelog_lag_records",
        labels: { group, task },
        value: state === "running" ? 0 : lag,
      },
    ]);
    const ofStores = this.tasks.state.all.map(({ operator, store }): StreamsSample => {
      const labels = { group, store: operator.name };
      return { name: "state_memory_bytes", labels, value: store.memoryBytes };
    });
    return [...ofTasks, ...ofStores, ...this.#time.samples()];
  };
}

function joinError(id: string, cause: unknown): unknown {
  if (!(cause instanceof BrokerRefused) || cause.error !== "INCONSISTENT_GROUP_PROTOCOL")
    return cause;
  const what = `Cannot join group "${id}": its members have other inputs, or are consumers`;
  const remedy = "Stop all of them and let their sessions expire, or use another id";
  return new Fault("configuration", `${what}. ${remedy}`, { cause });
}
