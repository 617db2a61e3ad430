// The parameters of one seed, and the topics and timeouts that all seeds share.

import type { Random } from "@odradek/base";
import type { Properties } from "../node/properties.ts";
import { between, oneOf } from "../workload/chances.ts";

/** The topic whose records are checked. */
export const TOPIC = "jobs";
/** Members also consume this topic, which is deleted and recreated. */
export const TRANSIENT_TOPIC = "transient";
export const STATE_TOPIC = "__share_group_state";

export const SESSION_TIMEOUT_MS = 6000;
export const HEARTBEAT_MS = 1500;
/** The request timeout of clients. */
export const TIMEOUT_MS = 5000;

export interface GroupPlan {
  readonly id: string;
  /** The maximum number of running members. */
  readonly members: number;
  /** The share of members that run the client's share consumer. The others are models. */
  readonly clientPercent: number;
  readonly lockMs: number;
  readonly deliveryLimit: number;
  readonly isReadCommitted: boolean;
  /** With `latest`, producers start once the group has stored its start offsets. */
  readonly offsetReset: "earliest" | "latest";
  /** How the dead-letter topic is created. A "late" one is missing at first. */
  readonly deadLetters: "none" | "existing" | "automatic" | "late";
  readonly copiesRecord: boolean;
  readonly backoffMs: number;
  readonly isKeyOrdered: boolean;
}

export interface Plan {
  readonly nodes: number;
  readonly reactors: number;
  readonly partitions: number;
  readonly keys: number;
  readonly cleanup: "none" | "compaction" | "deletion";
  readonly hasTransactions: boolean;
  readonly hasTransientTopic: boolean;
  readonly updatesPerSnapshot: number;
  readonly pruneIntervalMs: number;
  readonly groups: readonly GroupPlan[];
  /** Whether the first fault cuts a leader off from the share coordinator. */
  readonly beginsWithOutage?: boolean;
}

export function planOf(random: Random, reactors: number | undefined): Plan {
  const seededReactors = oneOf(random, [1, 3]);
  return {
    nodes: oneOf(random, [1, 1, 3]),
    reactors: reactors ?? seededReactors,
    partitions: between(random, 1, 2),
    keys: oneOf(random, [12, 60]),
    cleanup: oneOf(random, ["none", "none", "compaction", "deletion"]),
    hasTransactions: random.below(2) === 0,
    hasTransientTopic: random.below(5) === 0,
    updatesPerSnapshot: oneOf(random, [3, 20, 500]),
    pruneIntervalMs: oneOf(random, [3000, 10_000]),
    groups: ["red", "blue"].slice(0, oneOf(random, [1, 1, 2])).map((id) => groupPlanOf(random, id)),
  };
}

/** Only a remote coordinator can be cut off. */
export function withOutage(plan: Plan): Plan {
  return { ...plan, nodes: 3, beginsWithOutage: true };
}

function groupPlanOf(random: Random, id: string): GroupPlan {
  return {
    id,
    members: between(random, 2, 4),
    clientPercent: oneOf(random, [0, 0, 50, 100]),
    lockMs: oneOf(random, [2000, 4000]),
    deliveryLimit: oneOf(random, [2, 3, 5, 10]),
    isReadCommitted: random.below(2) === 0,
    offsetReset: oneOf(random, ["earliest", "earliest", "latest"]),
    deadLetters: oneOf(random, ["none", "none", "existing", "automatic", "late"]),
    copiesRecord: random.below(3) > 0,
    backoffMs: oneOf(random, [0, 0, 300]),
    isKeyOrdered: random.below(3) === 0,
  };
}

export function deadLetterTopic({ id }: GroupPlan): string {
  return `dlq.${id}`;
}

export function groupConfigs(group: GroupPlan): Record<string, string> {
  const deadLetters = {
    "errors.deadletterqueue.topic.name": deadLetterTopic(group),
    "errors.deadletterqueue.copy.record.enable": `${group.copiesRecord}`,
  };
  return {
    "share.record.lock.duration.ms": `${group.lockMs}`,
    "share.delivery.count.limit": `${group.deliveryLimit}`,
    "share.partition.max.record.locks": "100",
    "share.isolation.level": group.isReadCommitted ? "read_committed" : "read_uncommitted",
    "share.auto.offset.reset": group.offsetReset,
    "odradek.share.delivery.backoff.ms": `${group.backoffMs}`,
    "odradek.share.delivery.backoff.max.ms": "1500",
    "odradek.share.key.order.enable": `${group.isKeyOrdered}`,
    ...(group.deadLetters === "none" ? {} : deadLetters),
  };
}

export function nodeProperties(plan: Plan): Properties {
  const createsTopics = plan.groups.some(({ deadLetters }) => deadLetters === "automatic");
  return {
    "default.replication.factor": plan.nodes,
    "transaction.state.log.num.partitions": 1,
    "transaction.state.log.replication.factor": plan.nodes,
    "transaction.abort.timed.out.transaction.cleanup.interval.ms": 3000,
    "group.share.min.session.timeout.ms": SESSION_TIMEOUT_MS,
    "group.share.session.timeout.ms": SESSION_TIMEOUT_MS,
    "group.share.min.heartbeat.interval.ms": HEARTBEAT_MS,
    "group.share.heartbeat.interval.ms": HEARTBEAT_MS,
    "group.share.min.record.lock.duration.ms": 1000,
    "errors.deadletterqueue.auto.create.topics.enable": createsTopics,
    // The share partitions of all groups have one coordinator, which faults can then target.
    "share.coordinator.state.topic.num.partitions": 1,
    "share.coordinator.state.topic.replication.factor": plan.nodes,
    "share.coordinator.snapshot.update.records.per.snapshot": plan.updatesPerSnapshot,
    "share.coordinator.state.topic.prune.interval.ms": plan.pruneIntervalMs,
    "share.coordinator.cold.partition.snapshot.interval.ms": plan.pruneIntervalMs,
  };
}
