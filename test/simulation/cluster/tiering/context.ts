// What the clients and faults of tiered storage share.

import { Bug, reason, sleep } from "@odradek/base";
import { type Admin, BrokerRefused, unwrap } from "@odradek/client";
import type { Manifests } from "../../checkers/tiering/manifests.ts";
import type { ClusterFaults } from "../faults.ts";
import type { Node } from "../outages/outage.ts";
import type { ClientSurroundings } from "../surroundings.ts";
import type { Store } from "./store.ts";

export interface TieringOptions extends ClientSurroundings {
  readonly machines: readonly Node[];
  readonly faults: ClusterFaults;
  readonly logDirs: readonly string[];
  /** Those of the clients' topics that become tiered. They keep all their records. */
  readonly tieredTopics: readonly string[];
  /** The offset of the first record of `topic-partition`. */
  readonly firstOffset: (name: string) => number;
}

export interface TieringContext extends TieringOptions {
  readonly store: Store;
  readonly manifests: Manifests;
  readonly admin: Admin;
}

export type Configs = Record<string, string>;

const RETRY_MS = 1000;

/** Resolves with whether the operation has succeeded. One that has failed may still take effect. */
export async function succeeds(
  { world }: TieringContext,
  operation: Promise<unknown>,
): Promise<boolean> {
  try {
    const result = await operation;
    if (result instanceof Map) result.forEach(unwrap);
    return true;
  } catch (error) {
    if (error instanceof Bug || error instanceof TypeError) throw error;
    world.transcript.note("tiering", "failed", reason(error));
    return error instanceof BrokerRefused && error.error === "TOPIC_ALREADY_EXISTS";
  }
}

export async function retry(context: TieringContext, send: () => Promise<unknown>): Promise<void> {
  while (!(await succeeds(context, send()))) await sleep(context.world.clock, RETRY_MS);
}

export function configure(context: TieringContext, name: string, set: Configs): Promise<void> {
  context.world.transcript.note("tiering", name, JSON.stringify(set));
  return retry(context, () => context.admin.alterConfigs([{ type: "topic", name, set }]));
}

export function create(context: TieringContext, name: string, configs: Configs): Promise<void> {
  context.world.transcript.note("tiering", name, JSON.stringify(configs));
  return retry(context, () => context.admin.createTopics([{ name, partitions: 1, configs }]));
}

export function deleteTopic(context: TieringContext, name: string): Promise<void> {
  return retry(context, async () => {
    const [result] = (await context.admin.deleteTopics([name])).values();
    if (!(result instanceof BrokerRefused)) return;
    if (result.error !== "UNKNOWN_TOPIC_OR_PARTITION") throw result;
  });
}

export function reassign(context: TieringContext, topic: string, replicas: readonly number[]) {
  return retry(context, () =>
    context.admin.alterReassignments([{ topic, partition: 0, replicas }]),
  );
}

/** A signal that aborts after a time, or when the clients stop. */
export function lasting({ world, stopping }: TieringContext, ms: number): AbortSignal {
  const timeout = new AbortController();
  world.clock.schedule(ms, () => timeout.abort());
  return AbortSignal.any([stopping, timeout.signal]);
}
