// Classic, consumer, mixed and streams groups on real nodes, under faults of members, nodes and the
// network. After the faults end, every group must converge and still have its committed offsets.

import { divergenceOf } from "../checkers/groups/convergence.ts";
import { ClusterFaults } from "../cluster/faults.ts";
import type { Outcome, SeedOptions } from "../run/outcome.ts";
import { watchedClient } from "../world/clients.ts";
import { runToEnd } from "../world/run_to_end.ts";
import { World } from "../world/world.ts";
import { POLL_MS } from "./base_model.ts";
import { Group } from "./group.ts";
import { Model } from "./model.ts";
import { Operator } from "./operator.ts";
import { GROUP_KINDS, HEARTBEAT_MS, planOf, SESSION_TIMEOUT_MS } from "./plan.ts";

const FAULTS_MS = 90_000;
/** The longest interval between two faults of the nodes, and between two of the network. */
const FAULT_INTERVAL_MS_MAX = 45_000;
/** Allows for a paused member, its session, a rebalance timeout and a pattern scan. */
const CONVERGENCE_MS_MAX = 45_000;
/** Converged groups must not change for this long, which outlasts a session. */
const STABLE_MS = SESSION_TIMEOUT_MS + HEARTBEAT_MS;
/** A seed with fewer acknowledged commits tests too little. */
const COMMITS_MIN = 10;

export async function simulateGroups(seed: number, options: SeedOptions = {}): Promise<Outcome> {
  const world = new World(seed, options.print);
  const simulation = new GroupSimulation(
    new Model(world, planOf(world.chance(), options.reactors)),
  );
  await runToEnd(world, () => simulation.run());
  return simulation.outcome(seed);
}

class GroupSimulation {
  readonly #model: Model;
  readonly #groups: readonly Group[];
  readonly #operator: Operator;
  readonly #faults: ClusterFaults;

  constructor(model: Model) {
    const { world, plan, nodes, coverage } = model;
    world.transcript.note("plan", "begins", JSON.stringify(plan));
    this.#model = model;
    this.#groups = GROUP_KINDS.map((kind) => new Group(model, kind));
    this.#operator = new Operator(model);
    this.#faults = new ClusterFaults({
      ...{ world, coverage, machines: nodes.machines, isSynced: true },
      stopping: model.faultsEnd,
      pauseMsMax: FAULT_INTERVAL_MS_MAX,
      more: () => [[8, () => this.#crashCoordinator()]],
    });
    for (const machine of nodes.machines)
      machine.watchers.push({ ending: () => model.checkBugs() });
  }

  async run(): Promise<void> {
    const model = this.#model;
    for (const machine of model.nodes.machines) machine.powerOn();
    await this.#prepareCluster();
    for (const group of this.#groups) group.start();
    const disturbing = [this.#faults.run(), this.#operator.run()].map((running) =>
      watchedClient(model.world, running),
    );
    await model.sleep(FAULTS_MS);
    model.endFaults();
    this.#faults.heal();
    await Promise.all(disturbing);
    await this.#prepareCluster();
    await this.#converge();
    for (const { id, offsets } of this.#groups) {
      await model.until(`the offsets of ${id} are fetched`, () => offsets.verify());
    }
    model.checkBugs();
  }

  outcome(seed: number): Outcome {
    const { world, coverage } = this.#model;
    const acknowledged = coverage.of("commits acknowledged");
    world.expect(acknowledged >= COMMITS_MIN, "amount", () => `Only ${acknowledged} commits`);
    const memberFaults = ["members killed", "members paused", "responses lost"] as const;
    return this.#model.outcome(seed, {
      faults: memberFaults.reduce((sum, event) => sum + coverage.of(event), this.#faults.count),
      acknowledged,
      read: coverage.of("offsets verified"),
      starts: coverage.of("members started"),
    });
  }

  #crashCoordinator(): void {
    const { nodes, coverage } = this.#model;
    const machine = nodes.machines[nodes.coordinator - 1];
    if (machine?.program === undefined) return;
    coverage.count("coordinator crashes");
    this.#faults.crash(machine);
  }

  async #prepareCluster(): Promise<void> {
    const model = this.#model;
    await model.until("all nodes serve", () => model.nodes.areServing);
    await model.until("the topics exist", () => this.#operator.repairTopics());
  }

  /** Waits until all groups have been converged, with the same epochs, for `STABLE_MS`. */
  async #converge(): Promise<void> {
    const model = this.#model;
    const deadlineMs = model.now + CONVERGENCE_MS_MAX;
    model.world.transcript.note("plan", "recovered");
    let epochs = "";
    for (let sinceMs = model.now; ; await model.sleep(POLL_MS)) {
      const before = epochs;
      const members = this.#groups.flatMap((group) => group.members);
      epochs = members.map(({ name, epoch }) => `${name} ${epoch}`).join(", ");
      let problem = this.#groups.map((group) => divergenceOf(model, group)).find(Boolean);
      if (epochs !== before) problem ??= `the epochs still change: ${epochs}`;
      if (problem === undefined && model.now - sinceMs >= STABLE_MS) {
        problem = await this.#unstableGroup();
        if (problem === undefined) return;
      }
      if (problem === undefined) continue;
      sinceMs = model.now;
      if (sinceMs <= deadlineMs) continue;
      return model.world.fail("convergence", `After ${CONVERGENCE_MS_MAX} ms, ${problem}`);
    }
  }

  async #unstableGroup(): Promise<string | undefined> {
    const states = await this.#operator.groupStates();
    const id = GROUP_KINDS.find((kind) => states.get(kind) !== "Stable");
    return id && `group ${id} is listed as ${states.get(id)}`;
  }
}
