// One or three real nodes in simulated time. They are killed, but never lose acknowledged data.

import type { Address } from "@odradek/base";
import { type SimulatedNode, startNode } from "../node/composition.ts";
import { transcriptLogger } from "../world/log_lines.ts";
import { Machine } from "../world/machine.ts";
import type { World } from "../world/world.ts";
import { HEARTBEAT_MS, type Plan } from "./plan.ts";

const PORT = 9092;
export const CLUSTER_ID = "AAAAAAAAQACAAAAAAAAAAQ";

export interface BrokerOptions extends Pick<Plan, "nodes" | "sessionTimeoutMs"> {
  /** Default: "node". */
  readonly hostPrefix?: string;
  /** Additional broker configuration. */
  readonly config?: Readonly<Record<string, string | number | boolean>> | undefined;
}

export class Brokers {
  readonly machines: readonly Machine<SimulatedNode>[];
  readonly addresses: readonly Address[];

  constructor(world: World, options: BrokerOptions) {
    const ids = Array.from({ length: options.nodes }, (_, i) => i + 1);
    this.addresses = ids.map((id) => ({ host: hostOf(id, options), port: PORT }));
    this.machines = ids.map(
      (id) =>
        new Machine({
          world,
          name: hostOf(id, options),
          start: (process, fatal) => {
            const logger = transcriptLogger(world, process);
            const properties = propertiesOf(id, ids, options);
            return startNode(process, { properties, logger, fatal });
          },
        }),
    );
  }

  get areServing(): boolean {
    return this.machines.every(({ program }) => program !== undefined);
  }
}

function hostOf(id: number, { hostPrefix = "node" }: BrokerOptions): string {
  return `${hostPrefix}-${id}`;
}

function propertiesOf(id: number, ids: readonly number[], options: BrokerOptions): string {
  const host = hostOf(id, options);
  const all = {
    "process.roles": "broker,controller",
    "node.id": id,
    listeners: `PLAINTEXT://${host}:${PORT},CONTROLLER://${host}:9093`,
    "controller.listener.names": "CONTROLLER",
    "controller.quorum.voters": ids.map((one) => `${one}@${hostOf(one, options)}:9093`).join(","),
    "cluster.id": CLUSTER_ID,
    "log.dirs": "/data",
    "auto.create.topics.enable": false,
    "default.replication.factor": ids.length,
    "min.insync.replicas": Math.min(2, ids.length),
    "offsets.topic.num.partitions": 1,
    "offsets.topic.replication.factor": ids.length,
    "transaction.state.log.num.partitions": 2,
    "transaction.state.log.replication.factor": ids.length,
    "transaction.state.log.min.isr": Math.min(2, ids.length),
    "transaction.abort.timed.out.transaction.cleanup.interval.ms": 2000,
    "group.min.session.timeout.ms": 1000,
    "group.initial.rebalance.delay.ms": 0,
    "group.consumer.min.session.timeout.ms": options.sessionTimeoutMs,
    "group.consumer.session.timeout.ms": options.sessionTimeoutMs,
    "group.consumer.min.heartbeat.interval.ms": HEARTBEAT_MS,
    "group.consumer.heartbeat.interval.ms": HEARTBEAT_MS,
    // Long idle intervals keep a seed cheap.
    "replica.fetch.wait.max.ms": 4000,
    "metadata.max.idle.interval.ms": 10_000,
    "odradek.reactors": 1,
    ...options.config,
  };
  return Object.entries(all)
    .map(([key, value]) => `${key}=${value}`)
    .join("\n");
}
