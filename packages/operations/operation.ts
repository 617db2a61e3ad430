// What all operations share: a plan, progress events, interruption and polling. An operation keeps
// no progress of its own, so it resumes by planning again from the state of the cluster.

import { Fault, reason, sleep, unlessAborted } from "@odradek/base";
import type { Cluster } from "@odradek/client";
import { mayRetry } from "@odradek/client/refused";
import type { Unknown } from "./snapshot/unknown.ts";

export type ProgressUnit = "bytes" | "partitions" | "nodes";

export interface OperationProgress {
  readonly type: "progress";
  readonly unit: ProgressUnit;
  readonly done: number;
  readonly total: number;
}

export type OperationEvent =
  { readonly type: "step" | "warning"; readonly message: string } | OperationProgress;

export interface OperationContext {
  readonly cluster: Cluster;
  /** Interrupts the operation, which then rejects with the signal's reason. */
  readonly signal: AbortSignal;
  readonly report: (event: OperationEvent) => void;
  /** Names the current phase of planning, which is shown only if it takes long. */
  readonly showActivity?: (activity: string) => void;
  /** The task of a console that runs the operation. */
  readonly task?: { readonly id: string; readonly nodeId: number };
  /** Set by `withIntent`. Throws if another client has cancelled the operation. */
  readonly checkIntent?: () => Promise<void>;
}

/** Values by subject, such as `the id of topic orders`. A missing subject has the value "none". */
export type Assumptions = Readonly<Record<string, string>>;

/** What an operation would do. Operations extend it with their own JSON data. */
export interface OperationPlan {
  /** One sentence per step; empty if there is nothing to do. */
  readonly steps: readonly string[];
  readonly warnings: readonly string[];
  /** Reasons why the plan must not be executed. */
  readonly obstacles: readonly string[];
  /** The facts that must still hold when the plan is executed. */
  readonly assumptions?: Assumptions;
  /** The cluster that the plan was made for. */
  readonly clusterId?: string | null;
  /** `odradek.cluster.name`. Commands add it to a plan that has steps. */
  readonly clusterName?: string | undefined;
  /** What the plan could not take into account. Each entry is also an obstacle or a warning. */
  readonly unknown?: readonly Unknown[];
}

export interface PreviewOptions {
  /** Whether the plan is only printed, which a read-only user may do. */
  readonly isPreview?: boolean | undefined;
}

export function withMissingPermissions<Plan extends OperationPlan>(
  plan: Plan,
  missing: readonly string[],
  { isPreview = false }: PreviewOptions,
): Plan {
  const list = isPreview ? "warnings" : "obstacles";
  return { ...plan, [list]: [...plan[list], ...missing] };
}

/** An expected failure of an operation. The message states the cause and the remedy. */
export class OperationFailed extends Fault {
  constructor(message: string, options?: ErrorOptions) {
    super("configuration", message, options);
  }
}

export interface PollOptions {
  /** Default: no limit. */
  readonly timeoutMs?: number | undefined;
  /** Default: 250. */
  readonly everyMs?: number;
  /** The message of the OperationFailed that a timeout throws. */
  readonly timeoutMessage?: string | (() => string);
}

const POLL_MS = 250;

/** Polls until `check` returns a value. A retriable error counts as "not yet". */
export async function waitUntil<T>(
  context: Pick<OperationContext, "cluster" | "signal" | "checkIntent">,
  check: () => Promise<T | undefined>,
  { timeoutMs = Infinity, everyMs = POLL_MS, timeoutMessage = "Timed out" }: PollOptions = {},
): Promise<T> {
  const { cluster, signal, checkIntent } = context;
  const { clock } = cluster;
  const deadlineMs = clock.monotonic() + timeoutMs;
  for (;;) {
    signal.throwIfAborted();
    const startMs = clock.monotonic();
    let lastError = "";
    try {
      if (checkIntent !== undefined) await unlessAborted(checkIntent(), signal);
      const value = await unlessAborted(check(), signal);
      if (value !== undefined) return value;
    } catch (error) {
      if (!mayRetry(error)) throw error;
      lastError = ` (last error: ${reason(error)})`;
    }
    const nowMs = clock.monotonic();
    if (nowMs >= deadlineMs) {
      const message = typeof timeoutMessage === "string" ? timeoutMessage : timeoutMessage();
      throw new OperationFailed(message + lastError);
    }
    // A check that is expensive on a large cluster runs at most half of the time.
    await sleep(clock, Math.min(Math.max(everyMs, nowMs - startMs), deadlineMs - nowMs), signal);
  }
}
