// Creates the client's security contexts, from a keytab or from the ticket cache of kinit.

import { isIP } from "node:net";
import { threadId } from "node:worker_threads";
import { Fault } from "@odradek/base";
import type { GssCredentials, GssTarget, KeytabCredentials } from "@odradek/base/gss";
import { Turns } from "@odradek/base/turns";
import { type GssName, NativeContext } from "./context.ts";
import { initiatorFault } from "./explain.ts";
import { destroyCache, realmOfHost } from "./krb5.ts";
import type { GssLibrary } from "./library.ts";
import { ServiceTicket, type TicketCache, type TicketSource } from "./service_ticket.ts";

const BACKGROUND_CLOCK: TicketSource["clock"] = {
  now: () => Date.now(),
  schedule(ms, run) {
    const timer = setTimeout(run, ms).unref();
    return { cancel: () => clearTimeout(timer) };
  },
};

export class Initiator {
  readonly #library: GssLibrary;
  /** By credentials and target. */
  readonly #tickets = new Map<string, ServiceTicket>();
  /** These two are by credentials. */
  readonly #turns = new Turns();
  readonly #lastOutages = new Map<string, Fault>();
  #cacheCount = 0;

  constructor(library: GssLibrary) {
    this.#library = library;
  }

  initiate(
    own: GssCredentials,
    target: GssTarget,
    warn: TicketSource["warn"],
  ): Promise<NativeContext> {
    if (!("keytab" in own)) {
      const store = own.ticketCache ? { ccache: own.ticketCache } : {};
      return this.#withKdc(own, () => this.#context(own, target, store));
    }
    const ticket =
      this.#tickets.get(keyOf(own, target)) ??
      new ServiceTicket({
        clock: BACKGROUND_CLOCK,
        obtain: () => this.#withKdc(own, () => this.#obtain(own, target)),
        destroy: (cache) => destroyCache(this.#library, cache),
        warn,
      });
    this.#tickets.set(keyOf(own, target), ticket);
    return ticket.use((ccache) => this.#context(own, target, { ccache }));
  }

  rejected(own: KeytabCredentials, target: GssTarget): void {
    this.#tickets.get(keyOf(own, target))?.rejected();
  }

  /** A silent KDC holds one pool thread, and its timeout fails all calls that waited behind it. */
  #withKdc<T>(own: GssCredentials, call: () => Promise<T>): Promise<T> {
    const key = JSON.stringify(own);
    const before = this.#lastOutages.get(key);
    return this.#turns.take(key, async () => {
      if (this.#lastOutages.get(key) !== before) throw this.#lastOutages.get(key);
      try {
        return await call();
      } catch (error) {
        if (error instanceof Fault && error.kind === "network") this.#lastOutages.set(key, error);
        throw error;
      }
    });
  }

  async #obtain(own: KeytabCredentials, target: GssTarget): Promise<TicketCache> {
    const name = `MEMORY:odradek-${threadId}-${this.#cacheCount++}`;
    try {
      const store = { ccache: name, client_keytab: `FILE:${own.keytab}` };
      const context = await this.#context(own, target, store);
      context.close();
      return { name, expiresAtMs: Date.now() + 1000 * context.lifetimeSeconds };
    } catch (error) {
      await destroyCache(this.#library, name);
      throw error;
    }
  }

  async #context(
    own: GssCredentials,
    target: GssTarget,
    store: Readonly<Record<string, string>>,
  ): Promise<NativeContext> {
    const context = new NativeContext(this.#library);
    try {
      await context.acquire("initiate", own.principal, store);
      await context.initiate(await this.#nameOf(target));
      return context;
    } catch (error) {
      context.close();
      throw initiatorFault(error, own, `${target.service}/${target.host}`);
    }
  }

  /** Like Java, uses a qualified host name as it is. The library would replace it through DNS. */
  async #nameOf({ service, host }: GssTarget): Promise<GssName> {
    if (isIP(host) !== 0 || !host.includes(".")) {
      return { text: `${service}@${host}`, type: "GSS_C_NT_HOSTBASED_SERVICE" };
    }
    const name = host.toLowerCase().replace(/\.$/, "");
    const realm = await realmOfHost(this.#library, name);
    return { text: `${service}/${name}@${realm}`, type: "GSS_KRB5_NT_PRINCIPAL_NAME" };
  }
}

function keyOf({ principal, keytab }: KeytabCredentials, { service, host }: GssTarget): string {
  return JSON.stringify([principal, keytab, service, host]);
}
