// A process that runs `kafka.queue()`. Its `run` must survive every fault.

import type { Clock, Socket } from "@odradek/base";
import { RETRY } from "../../queues/judge.ts";
import { GROUP, handlerOf, JOBS } from "../../queues/workload.ts";
import type { Model } from "./model.ts";

export class Worker {
  readonly name: string;
  readonly #model: Model;
  readonly #stopping = new AbortController();
  #isAlive = true;

  constructor(model: Model, name: string) {
    this.#model = model;
    this.name = name;
  }

  async run(concurrency: number): Promise<void> {
    const { world, events } = this.#model;
    const network = world.network.transport(this.name);
    const clock: Clock = {
      now: () => world.clock.now(),
      monotonic: () => world.clock.monotonic(),
      soon: (task) => void clock.schedule(0, task),
      schedule: (ms, task) => world.clock.schedule(ms, () => this.#isAlive && task()),
    };
    const kafka = this.#model.connect(this.name, {
      clock,
      transport: { connect: async (...args) => await this.#own(await network.connect(...args)) },
    });
    const handler = handlerOf(clock, (event) => {
      world.transcript.note(this.name, "attempt", JSON.stringify(event));
      events.push(event);
    });
    const options = { concurrency, retry: RETRY, signal: this.#stopping.signal };
    await kafka.queue(GROUP).run(JOBS, handler, options);
    await kafka.close();
  }

  stop(): void {
    this.#stopping.abort();
  }

  kill(): void {
    this.#isAlive = false;
    this.#model.world.network.drop(this.name);
  }

  #own(socket: Socket): Socket | Promise<never> {
    if (this.#isAlive) return socket;
    socket.destroy();
    return new Promise<never>(() => undefined);
  }
}
