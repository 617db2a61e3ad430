// What the members, the operator and the checkers of one seed share.

import { FAULTS } from "../cluster/coverage.ts";
import type { World } from "../world/world.ts";
import { BaseModel } from "./base_model.ts";
import { Nodes } from "./nodes.ts";
import { groupProperties, type Plan } from "./plan.ts";

/** Events that are counted. Over 100 or more seeds, each must occur. */
const EVENTS = [
  ...FAULTS,
  "coordinator crashes",
  "coordinator moves",
  "loads after compaction",
  "deposed responses",
  "responses lost",
  "members paused",
  "members started",
  "members left",
  "members killed",
  "members fenced",
  "members hung",
  "instance ids rejected",
  "subscriptions changed",
  "patterns",
  "upgrades",
  "downgrades",
  "background targets",
  "background tasks",
  "standbys promoted",
  "topics grown",
  "topics deleted",
  "commits acknowledged",
  "stale commits rejected",
  "offsets verified",
] as const;

export type ModelEvent = (typeof EVENTS)[number];

export class Model extends BaseModel<ModelEvent> {
  readonly plan: Plan;
  readonly nodes: Nodes;
  protected readonly stepMsMax = 60_000;

  constructor(world: World, plan: Plan) {
    super(world, EVENTS);
    this.plan = plan;
    this.nodes = new Nodes(world, {
      ...plan,
      properties: groupProperties(plan),
      onCompactedLoad: () => this.coverage.count("loads after compaction"),
    });
  }
}
