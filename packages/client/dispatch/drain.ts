// Limits how long a run waits for its handlers: by default, by its `close`, or by the cluster's.

import { setMaxListeners } from "node:events";
import { type Timer, unlessAborted } from "@odradek/base";
import { within } from "@odradek/base/async/deadline";
import type { Connections } from "../cluster/connections.ts";

/** Abandons a run, and returns whether it had running handlers. */
type Abandon = () => boolean;

const runs = new WeakMap<Connections, Set<Abandon>>();

/** Abandons all runs of a cluster that is closing. Returns whether any handler was running. */
export function abandonHandlers(cluster: Connections): boolean {
  return [...(runs.get(cluster) ?? [])].map((abandon) => abandon()).includes(true);
}

export class Drain {
  readonly #cluster: Connections;
  readonly #abandoning = new AbortController();
  #unregister: (() => void) | undefined;
  #timer: Timer | undefined;

  constructor(cluster: Connections) {
    this.#cluster = cluster;
    setMaxListeners(0, this.abandoned);
  }

  /** Aborts when the run no longer waits for its handlers. */
  get abandoned(): AbortSignal {
    return this.#abandoning.signal;
  }

  get isLimited(): boolean {
    return this.#timer !== undefined;
  }

  /** Until `close`, the cluster calls `abandon` when it can wait no longer. */
  open(abandon: Abandon): void {
    const all = runs.getOrInsertComputed(this.#cluster, () => new Set()).add(abandon);
    this.#unregister = () => all.delete(abandon);
  }

  /** Replaces the time after which the handlers are abandoned. */
  limit(timeoutMs: number): void {
    if (this.#unregister === undefined) return;
    this.#timer?.cancel();
    this.#timer = this.#cluster.clock.schedule(timeoutMs, () => this.abandon());
  }

  abandon(): void {
    this.#abandoning.abort();
  }

  /** Resolves when the handlers are idle or abandoned, or after the timeout. */
  async wait(idle: Promise<unknown>, timeoutMs?: number): Promise<void> {
    const waiting = unlessAborted(idle, this.abandoned).catch(() => undefined);
    await (timeoutMs === undefined ? waiting : within(this.#cluster.clock, timeoutMs, waiting));
  }

  close(): void {
    this.#timer?.cancel();
    this.#unregister?.();
    this.#unregister = undefined;
  }
}
