// What the members, the operator and the checkers of one seed share.

import { sleep } from "@odradek/base";
import { FAULTS } from "../cluster/coverage.ts";
import { Counts } from "../run/counts.ts";
import type { World } from "../world/world.ts";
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

export class Model {
  readonly world: World;
  readonly plan: Plan;
  readonly nodes: Nodes;
  readonly coverage: Counts<ModelEvent> = new Counts(EVENTS);
  readonly #faulting = new AbortController();

  constructor(world: World, plan: Plan) {
    this.world = world;
    this.plan = plan;
    this.nodes = new Nodes(world, {
      ...plan,
      properties: groupProperties(plan),
      onCompactedLoad: () => this.coverage.count("loads after compaction"),
    });
  }

  /** Monotonic ms. */
  get now(): number {
    return this.world.clock.monotonic();
  }

  /** Aborts when the faults end. */
  get faultsEnd(): AbortSignal {
    return this.#faulting.signal;
  }

  get hasFaults(): boolean {
    return !this.faultsEnd.aborted;
  }

  endFaults(): void {
    this.#faulting.abort();
  }

  sleep(ms: number): Promise<void> {
    return sleep(this.world.clock, ms);
  }

  /** Counts an event and adds it to the transcript. */
  note(actor: string, event: ModelEvent, detail?: string): void {
    this.coverage.count(event);
    this.world.transcript.note(actor, event, detail);
  }
}
