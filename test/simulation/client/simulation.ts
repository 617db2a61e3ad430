// The model test of the client: random API calls and faults against real nodes in simulated time.
// After the faults end, the group must finish the input, and the checkers examine the results.

import { sleep } from "@odradek/base";
import { HandlerHistory } from "../checkers/client/handler_history.ts";
import { checkOutputs } from "../checkers/client/outputs.ts";
import { WriteHistory } from "../checkers/client/write_history.ts";
import type { Outcome, SeedOptions } from "../run/outcome.ts";
import { names, watchedClient } from "../world/clients.ts";
import { runToEnd } from "../world/run_to_end.ts";
import { World } from "../world/world.ts";
import { Brokers } from "./brokers.ts";
import { runClosingProducer } from "./connections/closing_producer.ts";
import { Deployment } from "./deployment.ts";
import { Disturbances } from "./disturbances.ts";
import { EVENTS, type Model } from "./model.ts";
import { Observer } from "./observer.ts";
import { isExactlyOnce, planOf } from "./plan.ts";
import { DEAD_LETTERS, INPUT, OUTPUT } from "./topics.ts";
import { runWriter } from "./writer.ts";

const ACTIVE_MS = 40_000;
/** The limit for each step after the faults have ended. */
const STEP_MS_MAX = 90_000;
/** A seed with fewer acknowledged records tests too little. */
const RECORDS_MIN = 50;
const WRITERS = 2;

export async function simulateClient(seed: number, { print }: SeedOptions = {}): Promise<Outcome> {
  const world = new World(seed, print);
  const simulation = new ClientSimulation(world);
  await runToEnd(world, () => simulation.run());
  return simulation.outcome(seed);
}

class ClientSimulation {
  readonly #model: Model;
  readonly #brokers: Brokers;
  readonly #deployment: Deployment;
  readonly #observer: Observer;
  readonly #ending = new AbortController();
  readonly #coverage: Record<string, number> = Object.fromEntries(EVENTS.map((name) => [name, 0]));

  constructor(world: World) {
    const plan = planOf(world.chance());
    world.transcript.note("plan", plan.application, JSON.stringify(plan));
    const disturbances = new Disturbances(world.clock, plan.sessionTimeoutMs);
    this.#brokers = new Brokers(world, plan);
    this.#model = {
      world,
      plan,
      disturbances,
      bootstrap: this.#brokers.addresses,
      writes: new WriteHistory(world),
      handlers: new HandlerHistory(world, { plan, disturbances }),
      ending: this.#ending.signal,
      note: (actor, event, detail) => {
        this.#coverage[event] = (this.#coverage[event] ?? 0) + 1;
        world.transcript.note(actor, event, detail);
      },
    };
    this.#deployment = new Deployment(this.#model, this.#brokers);
    this.#observer = new Observer(this.#model);
  }

  async run(): Promise<void> {
    const model = this.#model;
    for (const machine of this.#brokers.machines) machine.powerOn();
    await this.#until("the brokers start", () => this.#brokers.areServing);
    await this.#step("the topics are created", this.#observer.createTopics());
    // A client that connected to a lagging broker would see the level before the downgrade.
    await this.#until("all brokers have the transaction.version", () =>
      this.#brokers.machines.every(({ program }) => {
        const level = program?.controller.image.features.get("transaction.version") ?? 0;
        return level === model.plan.transactionVersion;
      }),
    );
    const clients = [
      this.#deployment.run(),
      this.#observer.openTable(),
      runClosingProducer(model),
      ...names("writer", WRITERS).map((name) => runWriter(model, name)),
    ].map((running) => watchedClient(model.world, running));
    await sleep(model.world.clock, ACTIVE_MS);
    model.world.transcript.note("plan", "faults end");
    this.#ending.abort();
    await this.#step("the writers and faults end", Promise.all(clients));
    await this.#finish();
  }

  outcome(seed: number): Outcome {
    const { world, writes, handlers, disturbances } = this.#model;
    const { acknowledged } = writes;
    world.expect(acknowledged >= RECORDS_MIN, "amount", () => `Only ${acknowledged} records`);
    const { violation } = world;
    return {
      seed,
      simulatedMs: world.clock.monotonic(),
      faults: disturbances.count,
      acknowledged,
      read: handlers.attempts,
      starts: this.#deployment.starts,
      powerLosses: 0,
      coverage: this.#coverage,
      failure: violation && { checker: violation.checker, message: violation.message },
    };
  }

  async #finish(): Promise<void> {
    const { world, plan, writes, handlers } = this.#model;
    const observer = this.#observer;
    const deployment = this.#deployment;
    const inputs = await this.#step("the input is read", observer.read(INPUT));
    writes.check(inputs);
    writes.checkTable(inputs, await this.#step("the table syncs", observer.tableEntries()));
    await this.#until("the group commits the whole input", () => {
      deployment.ensureMember();
      return observer.isCommitted(inputs);
    });
    deployment.stop();
    await this.#until("the members exit", () => deployment.hasExited);
    await this.#until("all transactions end", async () => !(await observer.hasOpenTransactions()));
    const deadLetters = await this.#step("the dead letters are read", observer.read(DEAD_LETTERS));
    for (const { value } of deadLetters)
      this.#model.note("observer", "dead letter", `${value?.id}`);
    handlers.checkDeadLetters(deadLetters);
    if (!isExactlyOnce(plan.application)) return handlers.check(inputs, deadLetters);
    const outputs = await this.#step("the output is read", observer.read(OUTPUT));
    checkOutputs(world, { inputs, outputs, deadLetters });
  }

  async #step<T>(what: string, action: Promise<T>): Promise<T> {
    const { world } = this.#model;
    const timer = world.clock.schedule(STEP_MS_MAX, () =>
      world.fail("termination", `Timed out after ${STEP_MS_MAX} ms: ${what}`),
    );
    return await action.finally(() => timer.cancel());
  }

  #until(what: string, holds: () => Promise<boolean> | boolean): Promise<void> {
    const poll = async (): Promise<void> => {
      while (!(await holds())) await sleep(this.#model.world.clock, 500);
    };
    return this.#step(what, poll());
  }
}
