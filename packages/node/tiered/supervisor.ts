// Runs the storage thread, and restarts it if it throws, exceeds its heap or stops responding. The
// successor writes in new terms, and shares no descriptor or cache memory with its predecessor.

import { MessageChannel, type MessagePort, Worker } from "node:worker_threads";
import { type Clock, reason } from "@odradek/base";
import { type Logger, type PortCalls, portCalls } from "@odradek/network";
import type { StorageMetrics } from "@odradek/tiered";
import { heapLimits } from "../memory/heap_limits.ts";
import { memoryBytes } from "../memory/limit.ts";
import { briefly, failureSignal, pingUntilSilent, restartUntilStopped } from "../supervision.ts";
import type { StorageSettings, StorageThreadOptions } from "./messages.ts";

export interface StorageSupervisorOptions {
  readonly entry: URL;
  readonly settings: StorageSettings;
  readonly reactorCount: number;
  /** Hands one port to each reactor. */
  readonly connect: (ports: readonly MessagePort[]) => Promise<void>;
  readonly clock: Clock;
  readonly logger: Pick<Logger, "error">;
}

/** Frequent collections free the buffers of sockets early. */
const YOUNG_MB = 6;
/** A thread cannot exit while one of its file operations hangs. */
const EXIT_MS_MAX = 10_000;

export class StorageSupervisor {
  /** The number of times that the thread has failed. */
  failures = 0;
  readonly #options: StorageSupervisorOptions;
  readonly #termCounter = new BigInt64Array(new SharedArrayBuffer(8));
  readonly #stopping = new AbortController();
  readonly #running: Promise<void>;
  /** Undefined while there is no thread. */
  #calls: PortCalls | undefined;

  /** Starts the thread. Calls wait in their ports while it loads. */
  constructor(options: StorageSupervisorOptions) {
    this.#options = options;
    this.#running = restartUntilStopped(() => this.#runThread(), {
      clock: options.clock,
      signal: this.#stopping.signal,
      failed: (err) => {
        this.failures++;
        options.logger.error({ err }, `Tiered storage has failed and will restart: ${reason(err)}`);
      },
    });
  }

  /** Undefined: there is no thread, or it is too busy to respond. */
  metrics(): Promise<StorageMetrics | undefined> {
    return briefly(this.#calls?.ask<StorageMetrics>("storageMetrics"));
  }

  /** Does not wait for the store. The next leaders sweep unfinished uploads. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#running;
  }

  async #runThread(): Promise<void> {
    const { entry, settings, reactorCount, connect, clock } = this.#options;
    const channels = Array.from({ length: reactorCount }, () => new MessageChannel());
    const ports = channels.map(({ port1 }) => port1);
    const workerData: StorageThreadOptions = { ...settings, ports, termCounter: this.#termCounter };
    const resourceLimits = {
      maxOldGenerationSizeMb: heapLimits(memoryBytes()).tieredStorage / 2 ** 20,
      maxYoungGenerationSizeMb: YOUNG_MB,
    };
    const name = settings.logging.thread;
    const worker = new Worker(entry, { name, workerData, transferList: ports, resourceLimits });
    const calls = portCalls(worker);
    const failed = failureSignal(worker, calls);
    this.#calls = calls;
    try {
      // This fails only if a reactor has died, which ends the node.
      connect(channels.map(({ port2 }) => port2)).catch(() => undefined);
      // Not abortable: terminating a thread while it loads a native module crashes the process.
      await calls.ask("ping");
      await pingUntilSilent(calls, clock, AbortSignal.any([this.#stopping.signal, failed]));
    } finally {
      this.#calls = undefined;
      await briefly(worker.terminate(), EXIT_MS_MAX);
    }
  }
}
