// Share groups on real nodes, under faults of members, nodes and the network. After the faults end,
// every group must finish its records, and none may return after a restart of all nodes.

import { checkDeadLetter } from "../checkers/queues/dead_letters.ts";
import { ClusterFaults } from "../cluster/faults.ts";
import type { Outcome, SeedOptions } from "../run/outcome.ts";
import { watchedClient } from "../world/clients.ts";
import { runToEnd } from "../world/run_to_end.ts";
import { World } from "../world/world.ts";
import { Group } from "./group.ts";
import { Model } from "./model.ts";
import { Operator } from "./operator.ts";
import { deadLetterTopic, planOf, withOutage, STATE_TOPIC, TOPIC } from "./plan.ts";
import { runProducers } from "./producers.ts";
import { logStartOffset, type PartitionContents, readPartition } from "./records.ts";
import { StepFaults } from "./step_faults.ts";
import { tapBrokers } from "./wire/tap.ts";

const FAULTS_MS = 70_000;
/** The longest interval between two faults of the nodes, and between two of the network. */
const FAULT_INTERVAL_MS_MAX = 24_000;
/** How long the members keep fetching after the final restart. */
const AFTER_RESTART_MS = 6000;

export async function simulateQueues(seed: number, options: SeedOptions = {}): Promise<Outcome> {
  const world = new World(seed, options.print);
  const plan = planOf(world.chance(), options.reactors);
  const simulation = new QueueSimulation(
    new Model(world, seed % 7 === 3 ? withOutage(plan) : plan),
  );
  await runToEnd(world, () => simulation.run());
  return simulation.outcome(seed);
}

class QueueSimulation {
  readonly #model: Model;
  readonly #groups: readonly Group[];
  readonly #operator: Operator;
  readonly #faults: ClusterFaults;
  readonly #stepFaults: StepFaults;

  constructor(model: Model) {
    const { world, plan, nodes, coverage } = model;
    world.transcript.note("plan", "begins", JSON.stringify(plan));
    this.#model = model;
    this.#groups = plan.groups.map((group) => new Group(model, group));
    this.#operator = new Operator(model);
    this.#stepFaults = new StepFaults(model, this.#operator);
    this.#faults = new ClusterFaults({
      ...{ world, coverage, machines: nodes.machines, isSynced: true },
      stopping: model.faultsEnd,
      pauseMsMax: FAULT_INTERVAL_MS_MAX,
      more: (faults) => [[60, () => this.#stepFaults.strike(faults)]],
    });
    tapBrokers(model, this.#groups);
    for (const node of nodes.machines) node.watchers.push({ ending: () => model.checkBugs() });
  }

  async run(): Promise<void> {
    const model = this.#model;
    const { beginsWithOutage } = model.plan;
    await this.#prepare();
    const faults = this.#faults;
    const disturbing = [
      // A state write fails only after 15 s of retries, which other faults nearly always end.
      beginsWithOutage ? this.#stepFaults.outage(faults).then(() => faults.run()) : faults.run(),
      this.#operator.run(this.#groups),
      runProducers(model),
      ...this.#groups.map((group) => group.run()),
    ].map((running) => watchedClient(model.world, running));
    await model.sleep(FAULTS_MS);
    model.endFaults();
    this.#faults.heal();
    await Promise.all(disturbing);
    for (const group of this.#groups) group.fill();
    await model.until("all nodes serve", () => model.nodes.areServing);
    await model.until("topics exist", () => this.#operator.createTopics({ includesLate: true }));
    await this.#drain();
    if (logStartOffset(model, STATE_TOPIC, 0) > 0) model.coverage.count("state pruned");
    for (const node of model.nodes.machines) this.#faults.crash(node);
    await model.until("all nodes serve again", () => model.nodes.areServing);
    await model.sleep(AFTER_RESTART_MS);
    await this.#drain();
    await this.#verify();
    model.checkBugs();
  }

  outcome(seed: number): Outcome {
    const { world, coverage } = this.#model;
    coverage.count("connection moves", world.network.takenOver);
    const acknowledged = coverage.of("accepts");
    world.expect(acknowledged > 0, "amount", () => "No record was accepted");
    return this.#model.outcome(seed, {
      faults: this.#faults.count + coverage.of("members killed"),
      acknowledged,
      read: coverage.of("deliveries"),
      starts: coverage.of("members started"),
    });
  }

  async #prepare(): Promise<void> {
    const model = this.#model;
    const { nodes } = model;
    for (const node of nodes.machines) node.powerOn();
    await model.until("all nodes serve", () => nodes.areServing);
    await model.until("groups are configured", () => this.#operator.configureGroups());
    await model.until("topics exist", () => this.#operator.createTopics({ includesLate: false }));
    for (const group of this.#groups) group.fill();
    for (const { plan, offsets } of this.#groups) {
      if (plan.offsetReset !== "latest") continue;
      await model.until(`group ${plan.id} has stored its start offsets`, async () => {
        const progress = await offsets.describe();
        return progress?.every(({ startOffset }) => startOffset === 0);
      });
    }
  }

  async #drain(): Promise<void> {
    for (const { plan, offsets } of this.#groups) {
      await this.#model.until(`the lag of group ${plan.id} is 0`, async () => {
        const progress = await offsets.describe();
        return progress?.every(({ lag }) => lag === 0);
      });
    }
  }

  /** Completes the history with the contents of the topic and of the dead-letter topics. */
  async #verify(): Promise<void> {
    const model = this.#model;
    const contents = await this.#read(TOPIC);
    for (const [partition, { records, endOffset }] of contents.entries()) {
      const event = { type: "ok", process: "checker", op: "fetch", topic: TOPIC } as const;
      // Each record has its own `from`, because compaction leaves gaps.
      for (const { offset, value = "" } of records) {
        model.history.add({ ...event, partition, from: offset, records: [[offset, value]] });
      }
      for (const group of this.#groups) group.deliveries(partition).finish(endOffset);
    }
    for (const { plan: group } of this.#groups) {
      const letters = (await this.#read(deadLetterTopic(group))).flatMap(({ records }) => records);
      for (const letter of letters) checkDeadLetter(model, letter, { group, contents });
    }
    model.history.finish();
  }

  async #read(topic: string): Promise<PartitionContents[]> {
    const model = this.#model;
    const contents: PartitionContents[] = [];
    for (let partition = 0; partition < model.nodes.partitionCount(topic); partition++) {
      const what = `${topic}-${partition} is readable`;
      contents.push(await model.until(what, () => readPartition(model, topic, partition)));
    }
    return contents;
  }
}
