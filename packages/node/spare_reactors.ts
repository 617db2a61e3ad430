// Starts the spare reactors: all but the first, on a node that started with one. Reactor 0 asks for
// them when it is saturated. They own nothing until it moves partitions to them, so the node keeps
// serving if a step fails, and the next request resumes at that step.

import { type Clock, sleep } from "@odradek/base";
import type { Broker, MetadataProgress, ReactorHandle } from "@odradek/broker";
import type { ListenerPlace } from "@odradek/broker/reactors/listeners";
import { checkpointBatches } from "@odradek/controller/checkpoint_file";
import { type ClusterImage, imageRecords, type MetadataSnapshot } from "@odradek/metadata";
import type { InheritedConfig } from "@odradek/metadata/configs/mod";
import type { NodeThreads } from "./parts.ts";

export interface SpareReactorsOptions {
  readonly threads: Pick<NodeThreads, "reactors" | "spares">;
  readonly broker: Pick<Broker, "metadataEndOffset" | "metadataState">;
  readonly progress: MetadataProgress;
  readonly places: readonly ListenerPlace[];
  readonly clock: Clock;
}

const POLL_MS = 5;
/** Encoding a batch takes a few ms. */
const BATCHES_PER_TURN = 4;

export class SpareReactors {
  readonly #options: SpareReactorsOptions;
  readonly #stopping = new AbortController();
  readonly #listening = new Set<ReactorHandle>();
  #starting: Promise<boolean> | undefined;

  constructor(options: SpareReactorsOptions) {
    this.#options = options;
  }

  /** Resolves when all reactors accept connections and partitions; false if the node stops. */
  start(config?: InheritedConfig): Promise<boolean> {
    this.#starting ??= this.#start(config).catch((error: unknown) => {
      this.#starting = undefined;
      if (this.#stopping.signal.aborted) return false;
      throw error;
    });
    return this.#starting;
  }

  /** Resolves when the list of reactors is final, and none of them is opening a listener. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#starting?.catch(() => undefined);
  }

  async #start(config: InheritedConfig | undefined): Promise<boolean> {
    const { threads, broker, progress, places } = this.#options;
    this.#stopping.signal.throwIfAborted();
    if (threads.reactors.length === 1) {
      const feedStartOffset = await threads.spares.load();
      threads.spares.create(await this.#encode(await this.#imageFrom(feedStartOffset)));
    }
    // Heartbeats and administrative responses wait for the slowest reactor in use.
    const { metadataEndOffset } = broker;
    await this.#until(() => progress.haveAllApplied(metadataEndOffset));
    progress.useAll();
    const listening = threads.reactors.slice(1).map(async (reactor) => {
      if (!this.#listening.has(reactor)) await reactor.listen(places, config);
      this.#listening.add(reactor);
    });
    await Promise.allSettled(listening);
    await Promise.all(listening);
    return true;
  }

  /** A snapshot cannot hold an open metadata transaction, so this waits for its end. */
  async #imageFrom(endOffset: number): Promise<ClusterImage> {
    const { broker, clock } = this.#options;
    for (;;) {
      this.#stopping.signal.throwIfAborted();
      const { image, unfinished } = broker.metadataState;
      if (image.endOffset >= endOffset && unfinished === undefined) return image;
      await sleep(clock, POLL_MS, this.#stopping.signal);
    }
  }

  /** Encodes an image once for all reactors, in shared memory. */
  async #encode(image: ClusterImage): Promise<MetadataSnapshot> {
    const { endOffset, epoch, kraftVersion: kRaftVersion } = image;
    const control = [{ type: "KRAFT_VERSION", version: 0, kRaftVersion } as const];
    const batches: Uint8Array[] = [];
    let size = 0;
    const records = imageRecords(image);
    for (const batch of checkpointBatches({ image, control, records, now: 0 })) {
      size += batch.length;
      if (batches.push(batch) % BATCHES_PER_TURN === 0) await this.#nextTurn();
    }
    const bytes = new Uint8Array(new SharedArrayBuffer(size));
    let position = 0;
    for (const [i, batch] of batches.entries()) {
      bytes.set(batch, position);
      position += batch.length;
      if ((i + 1) % BATCHES_PER_TURN === 0) await this.#nextTurn();
    }
    return { bytes, endOffset, epoch };
  }

  async #nextTurn(): Promise<void> {
    await new Promise<void>((resolve) => this.#options.clock.soon(resolve));
    this.#stopping.signal.throwIfAborted();
  }

  async #until(isDone: () => boolean): Promise<void> {
    const { signal } = this.#stopping;
    signal.throwIfAborted();
    while (!isDone()) await sleep(this.#options.clock, POLL_MS, signal);
  }
}
