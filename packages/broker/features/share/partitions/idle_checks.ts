// Verifies the stored state of a reactor's idle share partitions in the background. All at once
// would block the reactor, and their retries would overload a coordinator that is loading.

import type { Clock } from "@odradek/base";
import type { SharePartition } from "./share_partition.ts";

export const CONCURRENT_CHECKS_MAX = 256;

export class IdleChecks {
  readonly #clock: Clock;
  /** A share partition that still waits at the next sweep keeps its place. */
  readonly #queue = new Set<SharePartition>();
  #workers = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(share: SharePartition): void {
    this.#queue.add(share);
    if (this.#workers < CONCURRENT_CHECKS_MAX) void this.#work();
  }

  async #work(): Promise<void> {
    this.#workers++;
    for (const share of this.#queue) {
      this.#queue.delete(share);
      await share.verifyIfIdle();
      // A coordinator on this reactor can respond within the same turn of the event loop.
      await new Promise<void>((resolve) => this.#clock.soon(resolve));
    }
    this.#workers--;
  }
}
