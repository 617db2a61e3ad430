// Implements the GSS port with MIT Kerberos. Each authentication acquires its credentials anew, so
// the library sees a replaced keytab, and replaces tickets that are past half of their lifetime.

import { isIP } from "node:net";
import { threadId } from "node:worker_threads";
import { Fault } from "@odradek/base";
import type {
  AcceptedContext,
  Gss,
  GssCredentials,
  GssTarget,
  InitiatedContext,
  KeytabCredentials,
} from "@odradek/base/gss";
import { Turns } from "@odradek/base/turns";
import { atMost } from "../at_most.ts";
import { type GssName, NativeContext } from "./context.ts";
import { acceptorFault, initiatorFault, keytabFault } from "./explain.ts";
import { defaultRealm, destroyCache, realmOfHost } from "./krb5.ts";
import { GssLibrary } from "./library.ts";

/** The thread pool also serves the disks. */
const ACCEPTING_MAX = 2;
const WAITING_MAX = 1024;
/** A failure is reused for so long, or each queued connection would wait for a silent KDC. */
const FAILURE_MS = 1000;

export class MitGss implements Gss {
  readonly #library = new GssLibrary();
  readonly #accepting = atMost(ACCEPTING_MAX);
  #waitingCount = 0;
  /** By ticket cache. */
  readonly #turns = new Turns();
  /** By ticket cache and target. */
  readonly #failures = new Map<string, unknown>();

  defaultRealm(): Promise<string> {
    return defaultRealm(this.#library);
  }

  async checkKeytab(credentials: KeytabCredentials): Promise<void> {
    (await this.#acceptor(credentials)).close();
  }

  async accept(credentials: KeytabCredentials, token: Uint8Array): Promise<AcceptedContext> {
    if (this.#waitingCount >= WAITING_MAX) {
      throw new Fault("network", `${WAITING_MAX} Kerberos authentications are already waiting`);
    }
    this.#waitingCount++;
    return await this.#accepting(async () => {
      this.#waitingCount--;
      const context = await this.#acceptor(credentials);
      try {
        await context.accept(token);
        return context;
      } catch (error) {
        context.close();
        throw acceptorFault(error, credentials);
      }
    });
  }

  initiate(credentials: GssCredentials, target: GssTarget): Promise<InitiatedContext> {
    const cache = cacheOf(credentials);
    const key = `${cache} ${target.service} ${target.host}`;
    return this.#turns.take(cache, async () => {
      if (this.#failures.has(key)) throw this.#failures.get(key);
      try {
        return await this.#initiate(credentials, target);
      } catch (error) {
        this.#failures.set(key, error);
        setTimeout(() => this.#failures.delete(key), FAILURE_MS).unref();
        throw error;
      }
    });
  }

  discardTickets(credentials: KeytabCredentials): Promise<void> {
    const cache = cacheOf(credentials);
    return this.#turns.take(cache, () => destroyCache(this.#library, cache));
  }

  async #acceptor(credentials: KeytabCredentials): Promise<NativeContext> {
    const { principal, keytab } = credentials;
    const context = new NativeContext(this.#library);
    try {
      await context.acquire("accept", principal, { keytab: `FILE:${keytab}` });
      return context;
    } catch (error) {
      context.close();
      throw keytabFault(error, credentials);
    }
  }

  async #initiate(credentials: GssCredentials, target: GssTarget): Promise<NativeContext> {
    const ccache = cacheOf(credentials);
    const context = new NativeContext(this.#library);
    try {
      await context.acquire("initiate", credentials.principal, {
        ...(ccache !== "" && { ccache }),
        ...("keytab" in credentials && { client_keytab: `FILE:${credentials.keytab}` }),
      });
      await context.initiate(await this.#nameOf(target));
      return context;
    } catch (error) {
      context.close();
      // The library reports an unusable keytab as an empty ticket cache.
      if ("keytab" in credentials) await this.checkKeytab(credentials);
      throw initiatorFault(error, credentials, `${target.service}/${target.host}`);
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

/** Empty for the default cache. Threads share none in memory, since a renewal first empties it. */
function cacheOf(credentials: GssCredentials): string {
  if (!("keytab" in credentials)) return credentials.ticketCache ?? "";
  return `MEMORY:${threadId} ${credentials.principal} ${credentials.keytab}`;
}
