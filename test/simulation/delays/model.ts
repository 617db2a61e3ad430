// What the producer, the workers and the checker of one seed share.

import type { Clock, Transport } from "@odradek/base";
import { Cluster } from "@odradek/client";
import type { AttemptEvent, SentJob } from "../../queues/judge.ts";
import { FAULTS } from "../cluster/coverage.ts";
import { BaseModel } from "../groups/base_model.ts";
import { Nodes } from "../groups/nodes.ts";
import type { World } from "../world/world.ts";

export interface Plan {
  readonly nodes: number;
  readonly reactors: number;
  readonly partitions: number;
  readonly workers: number;
  /** Without crashes, workers only stop cleanly, and every attempt must happen exactly once. */
  readonly hasCrashes: boolean;
}

export interface ClientPorts {
  readonly clock: Clock;
  readonly transport: Pick<Transport, "connect">;
}

/** Events that are counted. Over 100 or more seeds, each must occur. */
const EVENTS = [
  ...FAULTS,
  "workers started",
  "workers stopped",
  "workers killed",
  "delayed jobs",
  "dead letters",
  "repeated attempts",
] as const;

const TIMEOUT_MS = 5000;

export class Model extends BaseModel<(typeof EVENTS)[number]> {
  readonly plan: Plan;
  readonly nodes: Nodes;
  readonly sent: SentJob[] = [];
  readonly events: AttemptEvent[] = [];
  protected readonly stepMsMax = 120_000;

  constructor(world: World, plan: Plan) {
    super(world, EVENTS);
    this.plan = plan;
    const properties = {
      "default.replication.factor": plan.nodes,
      "group.share.min.record.lock.duration.ms": 1000,
      "group.share.record.lock.duration.ms": 8000,
      "share.coordinator.state.topic.num.partitions": 1,
      "share.coordinator.state.topic.replication.factor": plan.nodes,
    };
    this.nodes = new Nodes(world, { ...plan, properties });
  }

  connect(name: string, ports?: ClientPorts): Cluster {
    const { world, nodes } = this;
    return new Cluster({
      bootstrap: nodes.addresses,
      ...(ports ?? { clock: world.clock, transport: world.network.transport(name) }),
      random: world.chance(),
      clientId: name,
      requestTimeoutMs: TIMEOUT_MS,
      connectTimeoutMs: TIMEOUT_MS,
      connectTimeoutMsMax: TIMEOUT_MS,
      onWarning: ({ message }) => world.transcript.note(name, "warning", message),
    });
  }
}
