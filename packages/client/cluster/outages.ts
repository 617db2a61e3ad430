// Notices addresses that cannot be reached for a while, and tells of each once: whoever has given a
// wrong port, or meets a broker that advertises one, would wait without knowing for what.

import { type Address, addressText, type Clock, reason } from "@odradek/base";
import type { WarningListener } from "../warning.ts";

/** Restarts and elections are shorter, most of them. */
const PATIENCE_MS = 2000;
/** Tries that lie further apart are not of one outage. */
const PAUSE_MS_MAX = 15_000;

/** An address to connect to. `id`: the node that advertises it; absent: a bootstrap address. */
export interface Destination extends Address {
  readonly id?: number;
}

interface Outage {
  /** Both monotonic. */
  readonly sinceMs: number;
  triedMs: number;
  isTold: boolean;
}

export interface OutagesOptions {
  readonly clock: Clock;
  readonly onWarning: WarningListener;
}

export class Outages {
  readonly #options: OutagesOptions;
  readonly #known = new Map<string, Outage>();

  constructor({ clock, onWarning }: OutagesOptions) {
    this.#options = { clock, onWarning };
  }

  /** Settles as `reach` does, and warns if that takes too long. */
  async watch<T>(to: Destination, reach: () => Promise<T>): Promise<T> {
    const { clock } = this.#options;
    const outage = this.#outage(to);
    const leftMs = outage.sinceMs + PATIENCE_MS - clock.monotonic();
    // A node that accepts the connection and stays silent fails much later.
    const timer = clock.schedule(Math.max(0, leftMs), () => {
      this.#tell(outage, to, `No response from ${addressText(to)} so far`);
    });
    try {
      const reached = await reach();
      this.#known.delete(addressText(to));
      return reached;
    } catch (error) {
      outage.triedMs = clock.monotonic();
      if (outage.triedMs - outage.sinceMs >= PATIENCE_MS) this.#tell(outage, to, reason(error));
      throw error;
    } finally {
      timer.cancel();
    }
  }

  #outage(to: Destination): Outage {
    const key = addressText(to);
    const now = this.#options.clock.monotonic();
    const known = this.#known.get(key);
    if (known !== undefined && now - known.triedMs <= PAUSE_MS_MAX) return known;
    const outage = { sinceMs: now, triedMs: now, isTold: false };
    this.#known.set(key, outage);
    return outage;
  }

  #tell(outage: Outage, { id }: Destination, what: string): void {
    if (outage.isTold) return;
    outage.isTold = true;
    const who = id === undefined ? "" : ` Broker ${id} advertises this address.`;
    const message = `${what}.${who} Still trying.`;
    this.#options.onWarning({ code: "ODRADEK_UNREACHABLE", message });
  }
}
