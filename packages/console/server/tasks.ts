// The long operations that run in this node. Like a command, a task has connections of its own and
// belongs to a user, so it outlives the session that started it.

import { Fault, reason } from "@odradek/base";
import { BrokerRefused, type Cluster } from "@odradek/client";
import { mayRetry } from "@odradek/client/refused";
import { HttpError } from "@odradek/http";
import type { AuditResource } from "@odradek/network/audit/event";
import { OperationCancelled } from "@odradek/operations/intent";
import type { OperationContext, OperationProgress } from "@odradek/operations/operation";
import type { PreparedTask } from "./plans.ts";

export interface TaskStatus {
  readonly id: string;
  readonly user: string;
  readonly title: string;
  readonly command: string;
  readonly resources: readonly AuditResource[];
  state: "running" | "done" | "failed" | "stopped" | "cancelled";
  /** The last step or the error. */
  message: string;
  warnings: readonly string[];
  progress: OperationProgress | null;
  /** Epoch ms. A task that has not succeeded is listed until the user dismisses it. */
  hiddenAtMs?: number;
}

export interface TaskOwner {
  readonly user: string;
  /** Creates a client of that user. */
  connect(): Cluster;
  /** Audits a task that has failed after its start was audited as a success. */
  auditFailure(status: TaskStatus): void;
}

interface RunningTask {
  readonly status: TaskStatus;
  readonly controller: AbortController;
}

const RUNNING_PER_USER_MAX = 4;
/** Beyond this number, the oldest finished task is forgotten. */
const TASKS_KEPT = 100;
const DONE_SHOWN_MS = 30_000;
const STOPPED = "Stopped. Moves in flight continue and throttles stay until you resume or cancel.";

function failureOf(error: unknown): Pick<TaskStatus, "state" | "message"> {
  if (error instanceof OperationCancelled) return { state: "cancelled", message: error.message };
  const caution = mayRetry(error) ? ". The change may have run: review a new plan first" : "";
  return { state: "failed", message: reason(error) + caution };
}

export class ConsoleTasks {
  readonly #nodeId: number;
  readonly #onEnd: (status: TaskStatus, bug: unknown) => void;
  readonly #tasks = new Map<string, RunningTask>();

  constructor(nodeId: number, onEnd: (status: TaskStatus, bug: unknown) => void) {
    this.#nodeId = nodeId;
    this.#onEnd = onEnd;
  }

  of(user: string): TaskStatus[] {
    return Array.from(this.#tasks.values(), ({ status }) => status).filter(
      (one) => one.user === user,
    );
  }

  isRunning(id: string): boolean {
    return this.#tasks.get(id)?.status.state === "running";
  }

  start(id: string, task: PreparedTask, owner: TaskOwner): TaskStatus {
    const { user } = owner;
    if (this.of(user).filter(({ state }) => state === "running").length >= RUNNING_PER_USER_MAX) {
      throw new HttpError(429, `You have ${RUNNING_PER_USER_MAX} tasks in progress: stop one`);
    }
    const finished = this.#tasks.values().find(({ status }) => status.state !== "running");
    if (finished && this.#tasks.size >= TASKS_KEPT) this.#tasks.delete(finished.status.id);
    const { title, command, resources = [] } = task;
    const initial = { resources, message: "Starting", warnings: [], progress: null };
    const status: TaskStatus = { id, user, title, command, state: "running", ...initial };
    const running = { status, controller: new AbortController() };
    this.#tasks.set(id, running);
    void this.#run(task, running, owner.connect()).then(() => {
      if (status.state === "failed") owner.auditFailure(status);
    });
    return status;
  }

  /** Stops a running task of the user, or removes a finished one from the list. */
  dismiss(id: string, user: string): void {
    const task = this.#tasks.get(id);
    if (task?.status.user !== user) return;
    if (task.status.state === "running") task.controller.abort();
    else this.#tasks.delete(id);
  }

  stopAll(): void {
    for (const { controller } of this.#tasks.values()) controller.abort();
  }

  async #run(task: PreparedTask, { status, controller }: RunningTask, cluster: Cluster) {
    const { signal } = controller;
    const report: OperationContext["report"] = (event) => {
      if (event.type === "progress") status.progress = event;
      else if (event.type === "step") status.message = event.message;
      else status.warnings = [...status.warnings, event.message].slice(-5);
    };
    let bug: unknown;
    try {
      await task.run({ cluster, signal, report, task: { id: status.id, nodeId: this.#nodeId } });
      Object.assign(status, { state: "done", message: "Done" });
    } catch (error) {
      Object.assign(
        status,
        signal.aborted ? { state: "stopped", message: STOPPED } : failureOf(error),
      );
      const isExpected =
        signal.aborted || [Fault, BrokerRefused, HttpError].some((type) => error instanceof type);
      if (!isExpected) bug = error;
    }
    cluster.destroy();
    if (status.state === "done") status.hiddenAtMs = cluster.clock.now() + DONE_SHOWN_MS;
    this.#onEnd(status, bug);
  }
}
