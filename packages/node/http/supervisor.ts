// Runs one HTTP service on its own thread. Unlike the node's other threads, this one may fail: if
// it throws, exceeds its heap or stops responding, it is restarted and the broker is unaffected.

import { type MessagePort, Worker } from "node:worker_threads";
import { type Clock, reason, systemClock, unlessAborted } from "@odradek/base";
import type { AppMetric } from "@odradek/http";
import { type ClusterImage, EMPTY_IMAGE } from "@odradek/metadata";
import { type Logger, type PortCalls, portCalls } from "@odradek/network";
import { briefly, failureSignal, pingUntilSilent, restartUntilStopped } from "../supervision.ts";
import { accessDelta } from "./access/access_image.ts";
import type { ServicePort } from "./service_port.ts";
import type { ConfiguredService } from "./services.ts";
import type { MainServices, ServiceThreadOptions } from "./thread/messages.ts";

export interface ServiceSupervisorOptions {
  readonly service: Pick<ConfiguredService, "name" | "start" | "heapMb">;
  readonly port: ServicePort;
  /** A module that calls `hostService`. */
  readonly entry: URL;
  readonly data: ServiceThreadOptions;
  readonly image: () => ClusterImage;
  readonly main: MainServices;
  readonly logger: Pick<Logger, "error">;
  readonly clock?: Clock;
}

/** By default, V8 lets the young generation of a busy thread outgrow all of its live objects. */
const YOUNG_MB = 12;

export class ServiceSupervisor {
  /** The number of times that the thread has failed. */
  failures = 0;
  readonly #options: ServiceSupervisorOptions;
  readonly #clock: Clock;
  readonly #stopping = new AbortController();
  #running: Promise<void> | undefined;
  /** Undefined while there is no thread. */
  #calls: PortCalls | undefined;
  /** The image whose users and ACLs the thread has received. */
  #sent: ClusterImage = EMPTY_IMAGE;

  constructor(options: ServiceSupervisorOptions) {
    this.#options = options;
    this.#clock = options.clock ?? systemClock;
  }

  start(): void {
    this.#running = this.#supervise();
  }

  /** Sends the thread the users, ACLs and broker configs that have changed. */
  followMetadata(): void {
    if (this.#calls === undefined) return;
    const image = this.#options.image();
    const delta = accessDelta(this.#sent, image);
    this.#sent = image;
    if (delta.length > 0) this.#notify("follow", delta);
  }

  /** Lets another service send requests over `port`, which is closed if there is no thread. */
  accept(port: MessagePort): void {
    if (this.#calls === undefined) port.close();
    else this.#notify("accept", port, [port]);
  }

  /** Undefined: there is no thread, or it is too busy to respond. */
  async metrics(): Promise<readonly AppMetric[] | undefined> {
    return await briefly(this.#calls?.ask<readonly AppMetric[]>("appMetrics"));
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#running;
  }

  async #supervise(): Promise<void> {
    const { service, port, logger } = this.#options;
    await restartUntilStopped(() => this.#runThread(), {
      clock: this.#clock,
      signal: this.#stopping.signal,
      failed: (err) => {
        this.failures++;
        logger.error({ err }, `The ${service.name} has failed and will restart: ${reason(err)}`);
        // Clients are refused during the backoff, so they fail over to another node.
        port.close();
      },
    });
    port.close();
  }

  /** Rejects when the thread has failed or the node stops, and the thread has exited. */
  async #runThread(): Promise<void> {
    const { service, port, entry, data, main } = this.#options;
    const { signal } = this.#stopping;
    await port.listen();
    if (service.start === "at first connection") await unlessAborted(port.firstConnection, signal);
    const resourceLimits = {
      maxOldGenerationSizeMb: service.heapMb,
      maxYoungGenerationSizeMb: YOUNG_MB,
    };
    const worker = new Worker(entry, { name: service.name, workerData: data, resourceLimits });
    const calls = portCalls(worker, { ...main });
    const failed = failureSignal(worker, calls);
    this.#calls = calls;
    this.#sent = EMPTY_IMAGE;
    try {
      this.followMetadata();
      // Not abortable: terminating a thread while it loads a native module crashes the process.
      await calls.ask("open");
      await port.handOver((handed) =>
        calls.ask("serve", handed, [handed.server, ...handed.accepted]),
      );
      await pingUntilSilent(calls, this.#clock, AbortSignal.any([signal, failed]));
    } finally {
      if (signal.aborted) await briefly(calls.ask("close"));
      this.#calls = undefined;
      await worker.terminate();
    }
  }

  /** A failed call needs no handling: `#supervise` restarts the thread. */
  #notify(name: string, argument: unknown, transfer?: readonly object[]): void {
    this.#calls?.ask(name, argument, transfer).catch(() => undefined);
  }
}
