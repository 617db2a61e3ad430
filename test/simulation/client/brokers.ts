// One or three real nodes in simulated time. They are killed, but never lose acknowledged data.

import { NodeSet } from "../node/node_set.ts";
import type { Properties } from "../node/properties.ts";
import type { World } from "../world/world.ts";
import { HEARTBEAT_MS, type Plan } from "./plan.ts";

export interface BrokerOptions extends Pick<Plan, "nodes" | "sessionTimeoutMs"> {
  /** Default: "node". */
  readonly hostPrefix?: string;
  /** Additional broker configuration. */
  readonly config?: Properties | undefined;
}

export class Brokers extends NodeSet {
  constructor(world: World, options: BrokerOptions) {
    const { nodes, hostPrefix } = options;
    super(world, { brokers: nodes, hostPrefix, propertiesOf: () => brokerProperties(options) });
  }
}

function brokerProperties({ nodes, sessionTimeoutMs, config }: BrokerOptions): Properties {
  return {
    "auto.create.topics.enable": false,
    "default.replication.factor": nodes,
    "min.insync.replicas": Math.min(2, nodes),
    "offsets.topic.num.partitions": 1,
    "offsets.topic.replication.factor": nodes,
    "transaction.state.log.num.partitions": 2,
    "transaction.state.log.replication.factor": nodes,
    "transaction.state.log.min.isr": Math.min(2, nodes),
    "transaction.abort.timed.out.transaction.cleanup.interval.ms": 2000,
    "group.min.session.timeout.ms": 1000,
    "group.initial.rebalance.delay.ms": 0,
    "group.consumer.min.session.timeout.ms": sessionTimeoutMs,
    "group.consumer.session.timeout.ms": sessionTimeoutMs,
    "group.consumer.min.heartbeat.interval.ms": HEARTBEAT_MS,
    "group.consumer.heartbeat.interval.ms": HEARTBEAT_MS,
    // Long idle intervals keep a seed cheap.
    "replica.fetch.wait.max.ms": 4000,
    "metadata.max.idle.interval.ms": 10_000,
    "odradek.reactors": 1,
    ...config,
  };
}
