// The node on which the group scenarios run.

import { startCluster, type TestCluster } from "../../harness/cluster.ts";
import type { Software } from "../../harness/software.ts";

export interface SingleNodeOptions {
  readonly reactors: number | string;
  /** Broker configs in addition to `GROUP_SETTINGS`, `key=value` each. */
  readonly settings?: readonly string[];
}

/** Short heartbeat intervals, and sessions that expire only if a group config shortens them. */
export const GROUP_SETTINGS: readonly string[] = [
  ...["consumer", "streams"].flatMap((type) => [
    `group.${type}.min.heartbeat.interval.ms=500`,
    `group.${type}.heartbeat.interval.ms=500`,
    `group.${type}.min.session.timeout.ms=5000`,
    `group.${type}.max.session.timeout.ms=900000`,
    `group.${type}.session.timeout.ms=900000`,
  ]),
  "group.initial.rebalance.delay.ms=0",
  "auto.create.topics.enable=false",
  "offsets.topic.num.partitions=1",
  "transaction.state.log.num.partitions=1",
  "transaction.abort.timed.out.transaction.cleanup.interval.ms=1000",
];

export function startSingleNode(
  software: Software,
  { reactors, settings = [] }: SingleNodeOptions,
): Promise<TestCluster> {
  const config = [...GROUP_SETTINGS, ...settings, `odradek.reactors=${reactors}`];
  return startCluster({ nodes: 1, software, quorum: "dynamic", config });
}
