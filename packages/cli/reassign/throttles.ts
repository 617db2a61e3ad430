// Limits for what moves copy (KIP-73): how much brokers give and take for it, and which replicas it
// holds for. They are settings of brokers and topics, and stay until somebody clears them.

import { type Reassignment, unwrap } from "@odradek/client";
import {
  type Copying,
  DIRECTORY_THROTTLE_RATE,
  THROTTLE_RATES,
  THROTTLED_DESTINATIONS,
  THROTTLED_SOURCES,
  throttledReplicas,
} from "@odradek/operations/balance/throttles";
import { isMissingTopic } from "../topics/missing.ts";
import type { ReassignContext } from "./flags.ts";
import { nameOf, type PlacedPartition } from "./placement.ts";
import { liveBrokers } from "./unresponsive.ts";

const OF_BROKERS = [...THROTTLE_RATES, DIRECTORY_THROTTLE_RATE];

export interface Moves {
  readonly wanted: readonly PlacedPartition[];
  readonly current: readonly PlacedPartition[];
  /** Under way already. */
  readonly moving: readonly Reassignment[];
}

/** What is under way already goes on with its sources, also if it is to go elsewhere. */
export function copyingOf({ wanted, current, moving }: Moves): Copying[] {
  const all = new Map(moving.map((move): [string, Copying] => {
    const { topic, partition, adding, replicas } = move;
    const sources = replicas.filter((id) => !adding.includes(id));
    return [nameOf(move), { topic, partition, sources, destinations: adding }];
  }));
  const before = new Map(current.map((one) => [nameOf(one), one.replicas]));
  for (const { topic, partition, replicas } of wanted) {
    const name = nameOf({ topic, partition });
    const sources = all.get(name)?.sources ?? before.get(name) ?? [];
    const destinations = replicas.filter((id) => !sources.includes(id));
    all.set(name, { topic, partition, sources, destinations });
  }
  return [...all.values()];
}

export async function setThrottles(
  context: ReassignContext,
  copying: readonly Copying[],
): Promise<void> {
  const { admin, flags, terminal } = context;
  const { throttle = -1 } = flags;
  if (throttle < 0) return;
  const involved = new Set(copying.flatMap((one) => [...one.sources, ...one.destinations]));
  const brokers = (await liveBrokers(context)).filter((id) => involved.has(id));
  const rates = Object.fromEntries(THROTTLE_RATES.map((name) => [name, `${throttle}`]));
  const topics = [...Map.groupBy(copying, ({ topic }) => topic)].map(([name, some]) => ({
    type: "topic" as const,
    name,
    set: throttledReplicas(some),
  }));
  const outcomes = await admin.alterConfigs([
    ...topics,
    ...brokers.map((id) => ({ type: "broker" as const, name: `${id}`, set: rates })),
  ]);
  for (const outcome of outcomes.values()) unwrap(outcome);
  if (flags.json === true) return;
  if (flags.wait !== true) {
    terminal.print(
      "Warning: You must run --verify periodically, until the reassignment completes, to ensure " +
        "the throttle is removed.",
    );
  }
  terminal.print(`The inter-broker throttle limit was set to ${throttle} B/s`);
}

/** Throttles the brokers that move replicas between their log directories. */
export async function setDirectoryThrottle(
  { admin, flags, terminal }: ReassignContext,
  moves: readonly { readonly node: number }[],
): Promise<void> {
  const { replicaAlterLogDirsThrottle: rate = -1 } = flags;
  if (rate < 0) return;
  const set = { [DIRECTORY_THROTTLE_RATE]: `${rate}` };
  const brokers = [...new Set(moves.map(({ node }) => node))];
  const changes = brokers.map((id) => ({ type: "broker" as const, name: `${id}`, set }));
  for (const outcome of (await admin.alterConfigs(changes)).values()) unwrap(outcome);
  if (flags.json === true) return;
  terminal.print(`The replica-alter-dir throttle limit was set to ${rate} B/s`);
}

/** Clears those of the topics, and of all live brokers, since each may have taken part. */
export async function clearThrottles(
  context: ReassignContext,
  partitions: readonly PlacedPartition[],
): Promise<void> {
  const { admin, flags, terminal } = context;
  if (flags.preserveThrottles === true) return;
  const brokers = await liveBrokers(context);
  const topics = [...new Set(partitions.map(({ topic }) => topic))];
  if (flags.json !== true) {
    const all = (what: string, some: readonly unknown[]): string =>
      `${what}${some.length === 1 ? "" : "s"} ${some.join(",")}`;
    terminal.print(`Clearing broker-level throttles on ${all("broker", brokers)}`);
    terminal.print(`Clearing topic-level throttles on ${all("topic", topics)}`);
  }
  const outcomes = await admin.alterConfigs([
    ...brokers.map((id) => ({ type: "broker" as const, name: `${id}`, unset: OF_BROKERS })),
    ...topics.map((name) => ({
      type: "topic" as const,
      name,
      unset: [THROTTLED_SOURCES, THROTTLED_DESTINATIONS],
    })),
  ]);
  for (const outcome of outcomes.values()) {
    if (!isMissingTopic(outcome)) unwrap(outcome);
  }
}
