// The process of an application in simulated time. It can block its event loop and be killed.

import { type Clock, sleep, type Timer } from "@odradek/base";
import { Cluster, type ClusterPorts, type Warning } from "@odradek/client";
import type { Scenario } from "../simulation/client/consumer_protocol/scenario.ts";
import { FaultySocket } from "../simulation/client/faulty_socket.ts";

export class Application {
  readonly name: string;
  readonly kafka: Cluster;
  readonly ports: ClusterPorts;
  readonly brokers: readonly string[];
  readonly warnings: Warning[] = [];
  isAlive = true;
  /** The longest time without a turn of the event loop. */
  longestTurnMs = 0;
  /** Pending timers, which would keep a real process from exiting. */
  readonly timers = new Set<object>();
  readonly #world: Scenario["world"];
  #turnMs = 0;
  /** Monotonic ms until which no timer fires. */
  #busyUntilMs = 0;

  constructor({ world, brokers }: Scenario, name: string) {
    const network = world.network.transport(name);
    const clock: Clock = {
      now: () => world.clock.now(),
      monotonic: () => Math.max(world.clock.monotonic(), this.#busyUntilMs),
      soon: (task) => void this.#schedule(0, task),
      schedule: (ms, task) => this.#schedule(ms, task),
    };
    // A request is sent only when the event loop is free again.
    const delays = { clock: world.clock, faultOf: () => this.#busyMs };
    const connect: typeof network.connect = async (...args) =>
      this.isAlive ? new FaultySocket(await network.connect(...args), delays) : await this.kill();
    this.name = name;
    this.#world = world;
    this.brokers = brokers.addresses.map(({ host, port }) => `${host}:${port}`);
    this.ports = { clock, random: world.chance(), transport: { connect } };
    const onWarning = (warning: Warning): void =>
      void (this.isAlive && this.warnings.push(warning));
    this.kafka = new Cluster({ ...this.ports, bootstrap: brokers.addresses, onWarning });
  }

  sleep(ms: number): Promise<void> {
    return sleep(this.ports.clock, ms);
  }

  /** Synchronous work. */
  block(ms: number): void {
    if (this.#turnMs === 0) this.#world.clock.soon(() => (this.#turnMs = 0));
    this.#turnMs += ms;
    this.longestTurnMs = Math.max(this.longestTurnMs, this.#turnMs);
    this.#busyUntilMs = this.ports.clock.monotonic() + ms;
  }

  /** Like SIGKILL. The result never settles. */
  kill(): Promise<never> {
    this.isAlive = false;
    this.#world.network.drop(this.name);
    return new Promise(() => undefined);
  }

  warned(code: Warning["code"]): string[] {
    return this.warnings.filter((one) => one.code === code).map(({ message }) => message);
  }

  get #busyMs(): number {
    return Math.max(0, this.#busyUntilMs - this.#world.clock.monotonic());
  }

  #schedule(ms: number, task: () => void): Timer {
    const { clock } = this.#world;
    const fire = (): void => {
      if (this.#busyMs > 0) return void (timer = clock.schedule(this.#busyMs, fire));
      this.timers.delete(fire);
      if (this.isAlive) task();
    };
    let timer = clock.schedule(this.#busyMs + ms, fire);
    this.timers.add(fire);
    return { cancel: () => void (this.timers.delete(fire) && timer.cancel()) };
  }
}
