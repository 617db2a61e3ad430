// The ticket of a keytab's principal for one service. Each renewal fills a new cache in memory, and
// replaces the current one only if it succeeds. So a connection with a valid ticket never waits for
// the KDC, and an outage of the KDC shorter than half a lifetime goes unnoticed.

import { type Clock, Fault, reason, type Timer } from "@odradek/base";
import { atMost } from "@odradek/base/async/at_most";

export interface TicketCache {
  readonly name: string;
  /** Wall time, by which Kerberos judges it. */
  readonly expiresAtMs: number;
}

export interface TicketSource {
  /** Its timers must not keep the process alive. */
  readonly clock: Pick<Clock, "now" | "schedule">;
  /** Contacts the KDC. */
  obtain(): Promise<TicketCache>;
  destroy(cache: string): Promise<void>;
  warn(message: string): void;
}

/** The library counts in whole seconds. */
const MARGIN_MS = 1000;
/** For so long, connections get the last failure instead of contacting the KDC. */
const FAILURE_MS = 1000;
/** Limits the load on the KDC from a node that rejects every ticket. */
const REJECTION_MS = 5000;
const RENEWAL_MS = { min: 1000, max: 86_400_000, retry: 60_000 };

export class ServiceTicket {
  readonly #source: TicketSource;
  /** Keeps a cache from being destroyed while it is in use. */
  readonly #inTurn = atMost(1);
  #cache: TicketCache = { name: "", expiresAtMs: 0 };
  #renewal: Promise<void> | undefined;
  #timer: Timer | undefined;
  #isRejected = false;
  #ignoresRejections = false;

  constructor(source: TicketSource) {
    this.#source = source;
  }

  /** Calls `read` with the name of a cache that has a valid ticket. */
  async use<T>(read: (cache: string) => Promise<T>): Promise<T> {
    if (this.#isRejected || this.#leftMs <= MARGIN_MS) {
      this.#isRejected = false;
      await this.#renew().catch((error: unknown) => {
        if (this.#leftMs <= MARGIN_MS) throw error;
      });
    }
    return await this.#inTurn(() => read(this.#cache.name));
  }

  /** The service has rejected the ticket, perhaps after a key rotation. The next use renews it. */
  rejected(): void {
    if (this.#ignoresRejections) return;
    this.#isRejected = true;
    this.#ignoresRejections = true;
    this.#source.clock.schedule(REJECTION_MS, () => (this.#ignoresRejections = false));
  }

  get #leftMs(): number {
    return this.#cache.expiresAtMs - this.#source.clock.now();
  }

  #renew(): Promise<void> {
    this.#renewal ??= this.#replace().then(
      () => {
        this.#renewal = undefined;
        this.#renewIn(Math.min(Math.max(this.#leftMs / 2, RENEWAL_MS.min), RENEWAL_MS.max));
      },
      (error: unknown) => {
        this.#source.clock.schedule(FAILURE_MS, () => (this.#renewal = undefined));
        // Retries for the deleted principal of a decommissioned node end with its ticket.
        const isTransient = error instanceof Fault && error.kind === "network";
        if (isTransient || this.#leftMs > 0) this.#renewIn(RENEWAL_MS.retry);
        throw error;
      },
    );
    return this.#renewal;
  }

  async #replace(): Promise<void> {
    const { name } = this.#cache;
    this.#cache = await this.#source.obtain();
    if (name !== "") await this.#inTurn(() => this.#source.destroy(name));
  }

  #renewIn(delayMs: number): void {
    const { clock, warn } = this.#source;
    this.#timer?.cancel();
    this.#timer = clock.schedule(delayMs, () => {
      this.#renew().catch((error: unknown) => warn(`Ticket renewal failed. ${reason(error)}`));
    });
  }
}
