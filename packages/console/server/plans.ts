// The plans that a session has previewed. They stay on the server until they are executed, so the
// browser can only run what the user was shown.

import { randomUuid } from "@odradek/base";
import type { Cluster } from "@odradek/client";
import { HttpError } from "@odradek/http";
import type { AuditResource } from "@odradek/network/audit/event";
import { checkPlan, type PlanChecks } from "@odradek/operations/assumptions";
import type { OperationContext } from "@odradek/operations/operation";

export interface PreparedTask {
  readonly title: string;
  /** The equivalent command line, which also resumes the task. */
  readonly command: string;
  /** What the task changes, for the audit log. */
  readonly resources?: readonly AuditResource[];
  /** Reads the cluster again before the start. */
  replan(): Promise<PlanChecks>;
  /** Resolves when the cluster shows the previewed result. */
  run(context: OperationContext): Promise<unknown>;
}

interface StoredPlan {
  readonly task: PreparedTask;
  readonly previewed: PlanChecks;
  readonly expiresAtMs: number;
}

const LIFETIME_MS = 10 * 60_000;
const PLANS_MAX = 8;

export class SessionPlans {
  readonly #cluster: Pick<Cluster, "clock" | "random">;
  readonly #plans = new Map<string, StoredPlan>();

  constructor(cluster: Pick<Cluster, "clock" | "random">) {
    this.#cluster = cluster;
  }

  /** Expired plans do not count. */
  get isEmpty(): boolean {
    const nowMs = this.#cluster.clock.monotonic();
    return this.#plans.values().every(({ expiresAtMs }) => expiresAtMs < nowMs);
  }

  /** The id is random, so a dialog that has outlived its session cannot name another plan. */
  add(task: PreparedTask, previewed: PlanChecks): string {
    const { clock, random } = this.#cluster;
    const id = randomUuid(random);
    this.#plans.set(id, { task, previewed, expiresAtMs: clock.monotonic() + LIFETIME_MS });
    if (this.#plans.size > PLANS_MAX) this.#plans.delete(this.#plans.keys().next().value ?? "");
    return id;
  }

  /** Throws HttpError 409 if the plan is gone, and ClusterChanged if it is out of date. */
  async take(id: string): Promise<PreparedTask> {
    const plan = this.#plans.get(id);
    this.#plans.delete(id);
    if (plan === undefined || this.#cluster.clock.monotonic() > plan.expiresAtMs) {
      throw new HttpError(409, "The plan has expired or was rejected: review it again");
    }
    checkPlan(plan.previewed, await plan.task.replan());
    return plan.task;
  }
}
