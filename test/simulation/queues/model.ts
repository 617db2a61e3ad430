// What the clients, the faults and the checkers of one seed share.

import { History } from "../checkers/history.ts";
import { FAULTS } from "../cluster/coverage.ts";
import { BaseModel } from "../groups/base_model.ts";
import { Nodes } from "../groups/nodes.ts";
import type { SimulatedNode } from "../node/composition.ts";
import type { Machine } from "../world/machine.ts";
import type { World } from "../world/world.ts";
import { nodeProperties, type Plan, TOPIC } from "./plan.ts";

/** The steps of the protocol at which a fault can strike. */
export const STEPS = [
  "fetch request",
  "fetch response",
  "ack request",
  "ack response",
  "state read",
  "state write request",
  "state append",
  "state write response",
  "dead-letter append",
  "initialization",
] as const;

export type Step = (typeof STEPS)[number];
export type Node = Machine<SimulatedNode>;

/** Events that are counted. Over 100 or more seeds, each must occur. */
const EVENTS = [
  ...FAULTS,
  ...STEPS.map((step) => `at ${step}` as const),
  "leader moves",
  "reactor moves",
  "connection moves",
  "deposed responses",
  "members started",
  "members left",
  "members killed",
  "sessions replaced",
  "deliveries",
  "redeliveries",
  "last deliveries",
  "accepts",
  "releases",
  "rejects",
  "renewals",
  "gaps",
  "stale acks rejected",
  "state writes failed",
  "handler calls",
  "dead letters",
  "transactions aborted",
  "compactions",
  "records deleted",
  "state pruned",
  "topics grown",
  "topics deleted",
] as const;

export type ModelEvent = (typeof EVENTS)[number];

export class Model extends BaseModel<ModelEvent> {
  readonly plan: Plan;
  readonly nodes: Nodes;
  readonly history: History;
  /** Called synchronously when a node reaches a step. */
  onStep: ((step: Step, node: Node) => void) | undefined;
  protected readonly stepMsMax = 90_000;

  constructor(world: World, plan: Plan) {
    super(world, EVENTS);
    this.plan = plan;
    this.nodes = new Nodes(world, {
      ...plan,
      properties: nodeProperties(plan),
      onRelease: ({ topic, partition }, wasLeader) => {
        if (wasLeader && topic === TOPIC)
          this.note("node", "reactor moves", `${topic}-${partition}`);
      },
    });
    this.history = new History(world);
  }

  /** The id of a partition's leader in the newest metadata; -1 if there is none. */
  leaderOf(topic: string, partition: number): number {
    return this.nodes.topic(topic)?.partitions[partition]?.leader ?? -1;
  }
}
