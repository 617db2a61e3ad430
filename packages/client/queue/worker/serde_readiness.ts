// Delays a worker's start until its serdes can decode. A record that it fetched earlier would lose
// a delivery with each restart, although its handler has never run.

import { reason, sleep, unlessAborted } from "@odradek/base";
import { backoffMs } from "../../cluster/backoff.ts";
import type { Connections } from "../../cluster/connections.ts";
import type { RecordEvents } from "../../consumer/records/record_events.ts";
import { SERDE_BACKOFF, STUCK_MS } from "../../dispatch/dispatcher.ts";
import type { Serde } from "../../serdes/serde.ts";

export interface SerdeReadinessOptions {
  readonly cluster: Connections;
  readonly events: RecordEvents;
  readonly serdes: readonly Pick<Serde<unknown>, "ready">[];
}

export class SerdeReadiness {
  readonly #options: SerdeReadinessOptions;
  /** The cause that was last reported. */
  #cause: string | undefined;

  constructor(options: SerdeReadinessOptions) {
    this.#options = options;
  }

  get isStuck(): boolean {
    return this.#cause !== undefined;
  }

  /** Retries indefinitely. Throws only the signal's reason. */
  async wait(signal: AbortSignal): Promise<void> {
    const { cluster, serdes } = this.#options;
    for (const serde of serdes.filter(({ ready }) => typeof ready === "function")) {
      for (let failures = 1; !(await this.#isReady(serde, signal)); failures++) {
        await sleep(cluster.clock, backoffMs(failures, SERDE_BACKOFF, cluster.random), signal);
      }
    }
    this.#cause = undefined;
  }

  async #isReady(serde: Pick<Serde<unknown>, "ready">, signal: AbortSignal): Promise<boolean> {
    signal.throwIfAborted();
    const timer = this.#options.cluster.clock.schedule(STUCK_MS, () =>
      this.#report(this.#cause ?? `no response within ${STUCK_MS} ms`),
    );
    try {
      await unlessAborted(Promise.resolve(serde.ready?.()), signal);
      return true;
    } catch (error) {
      signal.throwIfAborted();
      this.#report(reason(error));
      return false;
    } finally {
      timer.cancel();
    }
  }

  #report(cause: string): void {
    if (cause === this.#cause) return;
    this.#cause = cause;
    const what = "The worker fetches no records until its serdes are ready";
    this.#options.events.warn("ODRADEK_STUCK", `${what}: ${cause}`);
  }
}
