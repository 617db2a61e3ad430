// A scenario is one row of the benchmark: a load that is set up on a cluster and run in windows.

import { randomUUID } from "node:crypto";
import { connect, unwrap } from "@odradek/client";
import type { Subject } from "../subjects.ts";
import type { Window } from "./metrics.ts";

/** The clients' ACLs cover the topics, groups and transactional ids with this prefix. */
export const PREFIX = "odradek-perf-";

export interface Target extends Subject {
  readonly kind: "balanced" | "spread" | "kafka";
  /** The listeners for the load, as HOST:PORT. */
  readonly servers: readonly string[];
  /** SASL_SSL with PLAIN; undefined for plaintext. */
  readonly security: Readonly<Record<"caFile" | "user" | "password", string>> | undefined;
}

export interface Context {
  readonly target: Target;
  readonly scale: number;
  readonly windowSeconds: number;
  /** The value of --saturate. */
  readonly copies: number | undefined;
  /** Takes the topics and processes that the scenario creates. */
  readonly cleanup: AsyncDisposableStack;
  readonly signal: AbortSignal;
}

/** Applies the load for one window. Rejects if a record does not arrive. */
export type RunWindow = () => Promise<Window>;
export type Scenario = (context: Context) => Promise<RunWindow>;

export interface TopicLayout {
  readonly topics: number;
  readonly partitions: number;
  readonly topicConfigs?: Readonly<Record<string, string>>;
}

/** Returns the names. */
export async function createTopics(
  { target, cleanup, signal }: Context,
  { topics: length, partitions, topicConfigs: configs = {} }: TopicLayout,
): Promise<string[]> {
  const servers = target.addresses.map(({ host, port }) => `${host}:${port}`).join();
  const id = randomUUID().slice(0, 8);
  const names = Array.from({ length }, (_, i) => `${PREFIX}${id}-${i}`);
  await using cluster = connect(servers);
  // One request each stays below the controller's limit of records per operation.
  for (const name of names) {
    signal.throwIfAborted();
    const topic = { name, partitions, configs, replicationFactor: target.pids.length };
    for (const outcome of (await cluster.admin.createTopics([topic])).values()) unwrap(outcome);
  }
  cleanup.defer(async () => {
    // Ctrl-C also stops the brokers.
    if (signal.aborted) return;
    await using cluster = connect(servers);
    for (const outcome of (await cluster.admin.deleteTopics(names)).values()) unwrap(outcome);
  });
  return names;
}

/** Repeats the setup and the cleanup for each window, for a load that would fill the disk. */
export function withNewTopics(context: Context, scenario: Scenario): RunWindow {
  return async () => {
    await using cleanup = new AsyncDisposableStack();
    const runWindow = await scenario({ ...context, cleanup });
    return await runWindow();
  };
}
