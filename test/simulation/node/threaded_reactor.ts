// A reactor on a simulated thread: everything that reaches it waits while that thread is stalled.

import type { Served } from "@odradek/broker/reactors/link/exchange";
import { Reactor } from "@odradek/broker/reactors/reactor";
import type { Neighbour, ReactorOptions } from "@odradek/broker/reactors/reactor_options";
import type { SimulatedThread } from "../world/thread.ts";

export class ThreadedReactor extends Reactor {
  readonly #thread: SimulatedThread;

  constructor(options: ReactorOptions, thread: SimulatedThread) {
    const { ports, main, neighbours } = options;
    for (const neighbour of neighbours) if (neighbour !== undefined) holdCalls(neighbour, thread);
    super({
      ...options,
      ports: { ...ports, clock: thread.clock, transport: thread.transport },
      main: { ...main, connectController: async () => thread.own(await main.connectController()) },
    });
    this.#thread = thread;
  }

  override follow(...batches: Parameters<Reactor["follow"]>): void {
    this.#thread.run(() => super.follow(...batches));
  }

  override restore(...snapshot: Parameters<Reactor["restore"]>): void {
    this.#thread.run(() => super.restore(...snapshot));
  }

  override async checkpoints(...directory: Parameters<Reactor["checkpoints"]>) {
    await this.#thread.running();
    return await super.checkpoints(...directory);
  }
}

/** Each call from another reactor first waits for metadata, so it can wait for the thread there. */
function holdCalls(neighbour: Neighbour, thread: SimulatedThread): void {
  const serve = neighbour.serve.bind(neighbour);
  neighbour.serve = (served: Served) => {
    const metadata = {
      get endOffset() {
        return served.metadata.endOffset;
      },
      until: (endOffset: number) =>
        thread.running()?.then(() => served.metadata.until(endOffset)) ??
        served.metadata.until(endOffset),
    };
    serve(Object.create(served, { metadata: { value: metadata } }) as Served);
  };
}
