// The process of a streams instance in simulated time. It can be killed, paused and restarted.

import { cpSync, existsSync } from "node:fs";
import type { Clock, Timer } from "@odradek/base";
import { Cluster, type Warning } from "@odradek/client";
import {
  type Streams,
  type StreamsOptions,
  type StreamsRunOptions,
  streams,
  type StreamTopology,
} from "@odradek/streams";
import type { Brokers } from "../client/brokers.ts";
import { FaultySocket, type RequestFault } from "../client/faulty_socket.ts";
import type { World } from "../world/world.ts";

export interface InstanceProcessOptions {
  readonly world: World;
  readonly brokers: Brokers;
  readonly name: string;
  readonly topology: StreamTopology;
  readonly options: StreamsOptions;
  readonly run?: StreamsRunOptions;
}

export class InstanceProcess {
  readonly kafka: Cluster;
  readonly instance: Streams;
  readonly warnings: Warning[] = [];
  /** Resolves with the error of `run`, if there is one. */
  readonly ended: Promise<unknown>;
  faultOf: (apiKey: number) => RequestFault = () => 0;
  isAlive = true;
  readonly #options: InstanceProcessOptions;
  #pausedUntilMs = 0;

  constructor(all: InstanceProcessOptions) {
    const { world, brokers, name, topology, options, run } = all;
    const network = world.network.transport(name);
    const clock: Clock = {
      now: () => world.clock.now(),
      monotonic: () => world.clock.monotonic(),
      soon: (task) => void this.#schedule(0, task),
      schedule: (ms, task) => this.#schedule(ms, task),
    };
    const faultOf = (key: number): RequestFault =>
      this.isAlive ? this.#pausedMs || this.faultOf(key) : "request lost";
    const connect: typeof network.connect = async (...args) =>
      new FaultySocket(await network.connect(...args), { clock: world.clock, faultOf });
    const onWarning = (warning: Warning): void => {
      if (!this.isAlive) return;
      this.warnings.push(warning);
      world.transcript.note(name, "warns", warning.message);
    };
    this.#options = all;
    this.kafka = new Cluster({
      bootstrap: brokers.addresses,
      transport: { connect },
      clock,
      random: world.chance(),
      onWarning,
    });
    this.instance = streams(this.kafka, topology, options);
    this.ended = this.instance.run(run).catch((error: unknown) => error);
  }

  /** Like SIGSTOP: no timer fires and no request leaves. */
  pause(ms: number): void {
    this.#pausedUntilMs = this.#options.world.clock.monotonic() + ms;
  }

  /** Like SIGKILL. Returns a copy of the state directory as it is at this moment. */
  kill(): string | undefined {
    const { world, name, options } = this.#options;
    const { stateDirectory } = options;
    const copy = stateDirectory && `${stateDirectory}+`;
    if (stateDirectory && copy && existsSync(stateDirectory))
      cpSync(stateDirectory, copy, { recursive: true });
    this.isAlive = false;
    world.network.drop(name);
    this.kafka.destroy();
    return copy;
  }

  warned(code: Warning["code"]): string[] {
    return this.warnings.filter((one) => one.code === code).map(({ message }) => message);
  }

  get #pausedMs(): number {
    return Math.max(0, this.#pausedUntilMs - this.#options.world.clock.monotonic());
  }

  #schedule(ms: number, task: () => void): Timer {
    const { clock } = this.#options.world;
    const fire = (): void => {
      if (this.#pausedMs > 0) timer = clock.schedule(this.#pausedMs, fire);
      else task();
    };
    let timer = clock.schedule(ms, fire);
    return { cancel: () => timer.cancel() };
  }
}
