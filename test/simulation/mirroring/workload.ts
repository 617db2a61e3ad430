// The clients of the source, and the faults of both clusters, until they are stopped.

import { Fault, type Random } from "@odradek/base";
import { BrokerRefused } from "@odradek/client";
import { between, oneOf } from "../workload/chances.ts";
import { isBetweenSites, type Site, TOPIC } from "./site.ts";

export const PARTITIONS = 3;
export const GROUP = "readers";

class Withdrawn extends Error {}

export class Workload {
  faults = 0;
  powerLosses = 0;
  acknowledged = 0;
  readonly #source: Site;
  readonly #mirror: Site;
  readonly #random: Random;
  #isRunning = false;

  constructor(source: Site, mirror: Site) {
    this.#source = source;
    this.#mirror = mirror;
    this.#random = source.world.chance();
  }

  /** Resolves when `during` has ended, and the clients and faults after it. */
  async run(during: () => Promise<void>): Promise<void> {
    this.#isRunning = true;
    const faults = [this.#source, this.#mirror].map((site) => this.#repeat(() => this.#fail(site)));
    const tasks = Promise.all([this.#produce(), this.#transact(), ...faults]);
    await Promise.all([tasks, during().finally(() => (this.#isRunning = false))]);
  }

  async #repeat(step: () => Promise<unknown>): Promise<void> {
    while (this.#isRunning) {
      await step().catch((error: unknown) => {
        if (![Fault, BrokerRefused, Withdrawn].some((type) => error instanceof type)) throw error;
      });
      await this.#source.pass(between(this.#random, 20, 400));
    }
  }

  #record() {
    const value = String(this.acknowledged).padEnd(this.#random.below(300), ".");
    return { topic: TOPIC, partition: this.#random.below(PARTITIONS), value };
  }

  async #produce(): Promise<void> {
    const { client, admin } = this.#source;
    await using producer = client.producer();
    await this.#repeat(async () => {
      const { partition, offset } = await producer.send(this.#record());
      if (++this.acknowledged % 5 > 0) return;
      await admin.alterGroupOffsets(GROUP, [{ topic: TOPIC, partition, offset: offset + 1 }]);
    });
  }

  /** Some transactions stay open for long enough to look hanging at the mirror. */
  #transact(): Promise<void> {
    return this.#repeat(async () => {
      await using producer = this.#source.client.producer({ transactionalId: "payments" });
      await producer.transaction(async (transaction) => {
        await transaction.sendAll([this.#record(), this.#record()]);
        await this.#source.pass(this.#random.below(8) === 0 ? 30_000 : 200);
        if (this.#random.below(3) === 0) throw new Withdrawn();
      });
    });
  }

  /** One node of a cluster fails at a time, so that neither cluster may lose a committed record. */
  async #fail(site: Site): Promise<void> {
    const random = this.#random;
    await site.pass(between(random, 500, 6000));
    const machine = oneOf(random, site.nodes.machines);
    const kind = oneOf(random, ["kill", "power loss", "stop", "pause", "reset"] as const);
    site.world.transcript.note(site.name, "fault", kind);
    this.faults++;
    if (kind === "power loss") this.powerLosses++;
    if (kind === "reset") site.world.network.reset((owners) => isBetweenSites(...owners));
    else if (kind === "stop") machine.stop();
    else if (kind === "pause") machine.pause();
    else machine.crash(kind);
    await site.pass(between(random, 500, 6000));
    if (kind === "pause") machine.goOn();
    await site.inSync();
  }
}
