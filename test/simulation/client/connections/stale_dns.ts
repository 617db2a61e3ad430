// For a few seconds, clients reach another broker or another cluster at a broker's address.

import { type Random, sleep } from "@odradek/base";
import { between, oneOf } from "../../workload/chances.ts";
import { misroute } from "../../world/misrouting.ts";
import { Brokers } from "../brokers.ts";
import type { Model } from "../model.ts";

export class StaleDns {
  readonly #model: Model;
  readonly #random: Random;
  /** Started on first use. */
  #foreign: Brokers | undefined;
  #isActive = false;

  constructor(model: Model, random: Random) {
    this.#model = model;
    this.#random = random;
  }

  async run(): Promise<void> {
    if (this.#isActive) return;
    this.#isActive = true;
    const { world, bootstrap, disturbances } = this.#model;
    const from = oneOf(this.#random, bootstrap).host;
    const other = oneOf(this.#random, bootstrap).host;
    const isForeign = other === from;
    const to = isForeign ? await this.#foreignHost() : other;
    this.#model.note("network", isForeign ? "wrong cluster" : "wrong broker", `${from} is ${to}`);
    const recover = disturbances.begin();
    const affects = (client: string): boolean => !client.startsWith("node-");
    const restore = misroute(world, { from, to, isForeign, affects });
    await sleep(world.clock, between(this.#random, 200, 4000));
    restore();
    recover();
    this.#isActive = false;
  }

  async #foreignHost(): Promise<string> {
    const { world, plan } = this.#model;
    if (this.#foreign === undefined) {
      const config = { "cluster.id": "BBBBBBBBQACAAAAAAAAAAQ" };
      this.#foreign = new Brokers(world, { ...plan, nodes: 1, hostPrefix: "foreign", config });
      for (const machine of this.#foreign.machines) machine.powerOn();
    }
    while (!this.#foreign.areServing) await sleep(world.clock, 100);
    return oneOf(this.#random, this.#foreign.addresses).host;
  }
}
