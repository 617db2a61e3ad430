// A reactor on a simulated thread: everything that reaches it waits while that thread is stalled.

import { idKeyOf } from "@odradek/base";
import type { Served } from "@odradek/broker/reactors/link/exchange";
import type { MoveService } from "@odradek/broker/reactors/moves/service";
import { Reactor } from "@odradek/broker/reactors/reactor";
import type { Neighbour, ReactorOptions } from "@odradek/broker/reactors/reactor_options";
import type { Replica } from "@odradek/broker/replica/replica";
import type { SimulatedThread } from "../world/thread.ts";

/** Called for each partition that a reactor has given to another one. */
export type OnRelease = (released: Replica, wasLeader: boolean) => void;

export class ThreadedReactor extends Reactor {
  readonly #thread: SimulatedThread;

  constructor(options: ReactorOptions, thread: SimulatedThread, onRelease?: OnRelease) {
    const { ports, main, neighbours } = options;
    const owned = { partitions: (): Iterable<Replica> => [] };
    const watch = (moves: MoveService): MoveService => watchReleases(moves, owned, onRelease);
    for (const neighbour of neighbours) {
      if (neighbour !== undefined) holdCalls(neighbour, thread, watch);
    }
    super({
      ...options,
      ports: { ...ports, clock: thread.clock, transport: thread.transport },
      main: { ...main, connectController: async () => thread.own(await main.connectController()) },
    });
    this.#thread = thread;
    owned.partitions = () => this.partitions;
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

function watchReleases(
  moves: MoveService,
  owned: { readonly partitions: () => Iterable<Replica> },
  onRelease: OnRelease | undefined,
): MoveService {
  const release: MoveService["release"] = async (...args) => {
    const before = new Map([...owned.partitions()].map((one) => [idKeyOf(one), one]));
    const released = await moves.release(...args);
    for (const handover of released ?? []) {
      const partition = before.get(idKeyOf(handover));
      if (partition) onRelease?.(partition, handover.replica.leadership !== undefined);
    }
    return released;
  };
  const methods = ["busiest", "movable", "hold", "drain", "acquire", "finish"] as const;
  const bound = Object.fromEntries(methods.map((name) => [name, moves[name].bind(moves)]));
  return { ...bound, release } as MoveService;
}

/** Each call from another reactor first waits for metadata, so it can wait for the thread there. */
function holdCalls(
  neighbour: Neighbour,
  thread: SimulatedThread,
  watch: (moves: MoveService) => MoveService,
): void {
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
    const moves = watch(served.moves);
    serve(Object.create(served, { metadata: { value: metadata }, moves: { value: moves } }));
  };
}
