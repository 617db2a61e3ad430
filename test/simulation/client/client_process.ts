// The process of one client application. Once it has exited, its timers no longer fire.

import { type Clock, type Random, sleep, type Socket, type Timer } from "@odradek/base";
import { Cluster, type Warning } from "@odradek/client";
import type { AnyApi } from "@odradek/protocol/schema/mod";
import { CLUSTER_ID } from "../node/node_set.ts";
import { between } from "../workload/chances.ts";
import { FaultySocket, type RequestFault } from "./faulty_socket.ts";
import type { Model } from "./model.ts";
import { CALL_TIMEOUT_MS } from "./plan.ts";

const DELAY_MS_MAX = 300;

export class ClientProcess {
  readonly name: string;
  readonly kafka: Cluster;
  readonly clock: Clock;
  readonly random: Random;
  isAlive = true;
  onWarning: ((warning: Warning) => void) | undefined;
  readonly #model: Model;
  readonly #faults = new Map<number, () => RequestFault>();
  #timers = 0;

  constructor(model: Model, name: string) {
    const { world, bootstrap } = model;
    this.#model = model;
    this.name = name;
    this.random = world.chance();
    this.clock = {
      now: () => world.clock.now(),
      monotonic: () => world.clock.monotonic(),
      soon: (task) => void this.#schedule(0, task),
      schedule: (ms, task) => this.#schedule(ms, task),
    };
    const network = world.network.transport(name);
    this.kafka = new Cluster({
      bootstrap,
      transport: { connect: async (...args) => await this.#own(await network.connect(...args)) },
      clock: this.clock,
      random: world.chance(),
      clientId: name,
      // A process may start while a bootstrap address leads to another cluster.
      clusterId: CLUSTER_ID,
      callTimeoutMs: CALL_TIMEOUT_MS,
      requestTimeoutMs: CALL_TIMEOUT_MS,
      connectTimeoutMs: CALL_TIMEOUT_MS,
      connectTimeoutMsMax: CALL_TIMEOUT_MS,
      onWarning: (warning) => {
        this.log("warning", `${warning.code}: ${warning.message}`);
        this.onWarning?.(warning);
      },
    });
  }

  /** The number of pending timers, which would keep a real process from exiting. */
  get timers(): number {
    return this.#timers;
  }

  log(what: string, detail?: string): void {
    if (this.isAlive) this.#model.world.transcript.note(this.name, what, detail);
  }

  sleep(leastMs: number, mostMs: number): Promise<void> {
    return sleep(this.clock, between(this.random, leastMs, mostMs));
  }

  /** Applies a fault to every request of an API, until the returned function is called. */
  intercept({ key }: AnyApi, fault: () => RequestFault): () => void {
    this.#faults.set(key, fault);
    return () => void this.#faults.delete(key);
  }

  /** Like `process.exit()` or SIGKILL. */
  exit(): void {
    this.isAlive = false;
    this.#model.world.network.drop(this.name);
  }

  async #own(socket: Socket): Promise<Socket> {
    if (!this.isAlive) {
      socket.destroy();
      return await new Promise<never>(() => undefined);
    }
    const { clock } = this.#model.world;
    return new FaultySocket(socket, { clock, faultOf: (apiKey) => this.#faultOf(apiKey) });
  }

  #faultOf(apiKey: number): RequestFault {
    const { plan, ending } = this.#model;
    const fault = this.#faults.get(apiKey)?.();
    if (fault !== undefined) return fault;
    if (ending.aborted || this.random.below(100) >= plan.delayedRequestsPercent) return 0;
    this.#model.note(this.name, "request delayed", `API ${apiKey}`);
    return between(this.random, 1, DELAY_MS_MAX);
  }

  #schedule(ms: number, task: () => void): Timer {
    let isPending = true;
    const settle = (): void => {
      if (isPending) this.#timers--;
      isPending = false;
    };
    this.#timers++;
    const timer = this.#model.world.clock.schedule(ms, () => {
      settle();
      if (this.isAlive) task();
    });
    return {
      cancel: () => {
        settle();
        timer.cancel();
      },
    };
  }
}
