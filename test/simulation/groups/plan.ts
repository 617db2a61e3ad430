// The parameters of one seed, and the topics and timeouts that all seeds share.

import type { Random } from "@odradek/base";
import type { Properties } from "../node/properties.ts";
import { oneOf, weighted } from "../workload/chances.ts";

/** Each seed has one group of each kind, named after it. */
export const GROUP_KINDS = ["classic", "consumer", "mixed", "streams"] as const;
export type GroupKind = (typeof GROUP_KINDS)[number];

export const SESSION_TIMEOUT_MS = 5000;
export const HEARTBEAT_MS = 1000;
/** Members choose one: shorter or longer than a session. */
export const REBALANCE_TIMEOUTS_MS = [3000, 7000] as const;

/** The input of the stateful subtopology. */
export const STATEFUL_TOPIC = "in-a";
export const CHANGELOG_TOPIC = "streams-store-changelog";
/** The only input topic that is deleted and recreated. */
export const TRANSIENT_TOPIC = "in-transient";
export const TOPICS: readonly string[] = [STATEFUL_TOPIC, "in-b", TRANSIENT_TOPIC];

export interface Plan {
  readonly nodes: number;
  readonly reactors: number;
  /** The maximum number of running members in each group. */
  readonly members: number;
  readonly staticPercent: number;
  readonly lostResponsesPercent: number;
  /** The server assignor of the group "consumer". The mixed group uses `uniform`. */
  readonly assignor: "uniform" | "range" | "rack-aware";
  readonly assignmentIntervalMs: number;
  readonly initialDelayMs: number;
  readonly standbyReplicas: number;
  /** The source topics of the streams topology. Each has a subtopology with the same name. */
  readonly sources: readonly string[];
  /** Whether some members send so much that targets are computed in the background. */
  readonly hasLargeMembers: boolean;
}

export function planOf(random: Random, reactors: number | undefined): Plan {
  const seededReactors = random.below(8) === 0 ? 3 : 1;
  return {
    nodes: random.below(4) === 0 ? 3 : 1,
    reactors: reactors ?? seededReactors,
    members: oneOf(random, [3, 4, 5]),
    staticPercent: oneOf(random, [0, 30, 80]),
    lostResponsesPercent: oneOf(random, [1, 5, 15]),
    assignor: weighted(random, [
      [2, "uniform"],
      [1, "range"],
      [1, "rack-aware"],
    ]),
    assignmentIntervalMs: oneOf(random, [0, 1000, 3000]),
    initialDelayMs: oneOf(random, [0, 1500]),
    standbyReplicas: oneOf(random, [0, 1, 1, 2]),
    sources: TOPICS.filter((topic) => topic !== TRANSIENT_TOPIC || random.below(4) === 0),
    hasLargeMembers: random.below(8) === 0,
  };
}

export function groupProperties(plan: Plan): Properties {
  const ofProtocol = (protocol: string): Properties => ({
    [`group.${protocol}.min.session.timeout.ms`]: SESSION_TIMEOUT_MS,
    [`group.${protocol}.session.timeout.ms`]: SESSION_TIMEOUT_MS,
    [`group.${protocol}.min.heartbeat.interval.ms`]: HEARTBEAT_MS,
    [`group.${protocol}.heartbeat.interval.ms`]: HEARTBEAT_MS,
    [`group.${protocol}.assignment.interval.ms`]: plan.assignmentIntervalMs,
  });
  return {
    ...ofProtocol("consumer"),
    ...ofProtocol("streams"),
    "group.min.session.timeout.ms": SESSION_TIMEOUT_MS,
    "group.initial.rebalance.delay.ms": plan.initialDelayMs,
    "group.consumer.assignors": "uniform,range,rack-aware",
    "group.streams.initial.rebalance.delay.ms": plan.initialDelayMs,
    "group.streams.num.standby.replicas": plan.standbyReplicas,
  };
}
