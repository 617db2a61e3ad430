// A job queue with retries and delays on real nodes, under faults of workers, nodes and links.
// After the faults end, every job must have succeeded or be a dead letter.

import type { Random } from "@odradek/base";
import { BrokerRefused, type Cluster } from "@odradek/client";
import { type JobHistory, judge, repetitions, unfinished } from "../../queues/judge.ts";
import { JOBS, readLetters } from "../../queues/workload.ts";
import { ClusterFaults } from "../cluster/faults.ts";
import type { Outcome, SeedOptions } from "../run/outcome.ts";
import { between, oneOf } from "../workload/chances.ts";
import { watchedClient } from "../world/clients.ts";
import { runToEnd } from "../world/run_to_end.ts";
import { World } from "../world/world.ts";
import { Model } from "./model.ts";
import { Worker } from "./worker.ts";

const FAULTS_MS = 50_000;
const FAULT_INTERVAL_MS_MAX = 24_000;
const CHANGE_MS_MAX = 12_000;
const SEND_INTERVAL_MS_MAX = 4000;
const JOBS_PER_SEND_MAX = 12;
/** The longest delay of a batch of jobs, for different rungs. */
const DELAYS_MS = [0, 100, 2000, 30_000];

export async function simulateJobs(seed: number, options: SeedOptions = {}): Promise<Outcome> {
  const world = new World(seed, options.print);
  const random = world.chance();
  const seededReactors = oneOf(random, [1, 1, 3]);
  const plan = {
    nodes: oneOf(random, [1, 1, 3]),
    reactors: options.reactors ?? seededReactors,
    partitions: between(random, 1, 2),
    workers: between(random, 1, 3),
    hasCrashes: seed % 4 !== 0,
  };
  world.transcript.note("plan", "begins", JSON.stringify(plan));
  const simulation = new JobSimulation(new Model(world, plan));
  await runToEnd(world, () => simulation.run());
  return simulation.outcome(seed);
}

class JobSimulation {
  readonly #model: Model;
  readonly #random: Random;
  readonly #kafka: Cluster;
  readonly #faults: ClusterFaults;
  #workers: Worker[] = [];

  constructor(model: Model) {
    const { world, nodes, coverage } = model;
    this.#model = model;
    this.#random = world.chance();
    this.#kafka = model.connect("producer");
    this.#faults = new ClusterFaults({
      ...{ world, coverage, machines: nodes.machines, isSynced: true },
      stopping: model.faultsEnd,
      pauseMsMax: FAULT_INTERVAL_MS_MAX,
    });
    for (const node of nodes.machines) node.watchers.push({ ending: () => model.checkBugs() });
  }

  async run(): Promise<void> {
    const model = this.#model;
    const { world, nodes, plan, coverage } = model;
    for (const node of nodes.machines) node.powerOn();
    await model.until("all nodes serve", () => nodes.areServing);
    await this.#kafka.admin.createTopics([{ name: JOBS.name, partitions: plan.partitions }]);
    const faults = plan.hasCrashes ? [this.#faults.run()] : [];
    const running = [...faults, this.#produce(), this.#replaceWorkers()];
    const disturbing = Promise.all(running.map((one) => watchedClient(world, one)));
    await model.sleep(FAULTS_MS);
    model.endFaults();
    this.#faults.heal();
    await disturbing;
    this.#fill();
    await model.until("all nodes serve again", () => nodes.areServing);
    await model.until("a job has started", () => model.events.length > 0);
    const history = await model.until("every job has succeeded or is a dead letter", async () => {
      const current = await this.#history();
      return current && unfinished(current).length === 0 ? current : undefined;
    });
    for (const problem of judge(history).slice(0, 1)) world.fail("jobs", problem);
    coverage.count("dead letters", history.letters.size);
    coverage.count("repeated attempts", repetitions(history));
    model.checkBugs();
  }

  outcome(seed: number): Outcome {
    const { world, coverage, sent, events } = this.#model;
    world.expect(sent.length > 0, "amount", () => "No job was sent");
    return this.#model.outcome(seed, {
      faults: this.#faults.count + coverage.of("workers killed"),
      acknowledged: sent.length,
      read: events.length,
      starts: coverage.of("workers started"),
    });
  }

  /** Undefined while the dead letters cannot be read. */
  async #history(): Promise<JobHistory | undefined> {
    const { sent, events, plan } = this.#model;
    try {
      return { sent, events, letters: await readLetters(this.#kafka), hasCrashes: plan.hasCrashes };
    } catch (error) {
      if (error instanceof BrokerRefused) return undefined;
      throw error;
    }
  }

  async #produce(): Promise<void> {
    const [model, random] = [this.#model, this.#random];
    await using producer = this.#kafka.producer({ topicTimeoutMs: 2 * FAULTS_MS });
    while (model.hasFaults) {
      const [nowMs, delayMsMax] = [model.world.clock.now(), oneOf(random, DELAYS_MS)];
      const jobs = Array.from({ length: between(random, 1, JOBS_PER_SEND_MAX) }, (_, i) => ({
        id: model.sent.length + i,
        dueMs: Math.floor(nowMs) + between(random, 0, delayMsMax),
      }));
      const records = jobs.map(({ id, dueMs }) => ({ value: `${id}`, deliverAt: new Date(dueMs) }));
      await producer.sendAll(JOBS, records);
      model.sent.push(...jobs);
      if (delayMsMax > 0) model.coverage.count("delayed jobs", jobs.length);
      await model.sleep(between(random, 0, SEND_INTERVAL_MS_MAX));
    }
  }

  async #replaceWorkers(): Promise<void> {
    const [model, random] = [this.#model, this.#random];
    while (model.hasFaults) {
      this.#fill();
      await model.sleep(between(random, 0, CHANGE_MS_MAX));
      await this.#untilActive();
      const leaving = random.below(5) === 0 ? this.#workers : [oneOf(random, this.#workers)];
      this.#workers = this.#workers.filter((worker) => !leaving.includes(worker));
      for (const worker of leaving) {
        const isKilled = model.plan.hasCrashes && random.below(2) === 0;
        model.note(worker.name, isKilled ? "workers killed" : "workers stopped");
        if (isKilled) worker.kill();
        else worker.stop();
      }
      await model.sleep(oneOf(random, [0, 0, 3000]));
    }
  }

  /** Waits briefly for an attempt, so that a worker mostly ends between a write and its commit. */
  async #untilActive(): Promise<void> {
    const model = this.#model;
    const [count, endMs] = [model.events.length, model.now + 2000];
    while (model.events.length === count && model.now < endMs) await model.sleep(5);
    await model.sleep(between(this.#random, 0, 15));
  }

  #fill(): void {
    const model = this.#model;
    while (this.#workers.length < model.plan.workers) {
      const worker = new Worker(model, `worker-${model.coverage.of("workers started") + 1}`);
      this.#workers.push(worker);
      model.note(worker.name, "workers started");
      void watchedClient(model.world, worker.run(oneOf(this.#random, [1, 4, 16])));
    }
  }
}
