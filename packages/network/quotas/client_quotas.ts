// The quotas of clients, as one thread applies them: what each client may use, and what all threads
// together have counted.

import type { Clock } from "@odradek/base";
import type { ConnectionFacts, Principal } from "../context.ts";
import type { Usage, UsageKind } from "./usage.ts";
import { UsageAccount, type UsageTable } from "./usage_table.ts";

/** The identity of a client for quotas. */
export interface QuotaClient {
  readonly user: string;
  readonly clientId: string;
}

/** A quota that applies to a client. `user` or `clientId` is empty if all of them share it. */
export interface ClientLimit extends QuotaClient {
  /** Bytes, percent of a thread, or partitions, a second. */
  readonly limit: number;
}

/** The quota of a kind that applies to a client; undefined if it is unlimited. */
export type ClientLimits = (kind: UsageKind, client: QuotaClient) => ClientLimit | undefined;

/** What quotas need to know of a request. */
export interface QuotaContext {
  readonly connection: Pick<ConnectionFacts, "principal" | "login">;
  readonly clientId: string | null;
}

type QuotaClock = Pick<Clock, "monotonic">;

interface Allowance {
  readonly limit: number;
  readonly account: UsageAccount;
}

type Allowances = Map<UsageKind, Allowance | undefined>;

/** A thread forgets whom it has looked up when their names are longer together. */
const NAMES_LENGTH_MAX = 1_500_000;
/** Added to each, for what is known of the client. */
const CLIENT_LENGTH = 100;
const S = 1000;
const PERCENT = 100;
/** Quotas of addresses count before anybody logs in. */
const NOBODY: Principal = { type: "User", name: "" };

export class ClientQuotas {
  /** Whether any client has a quota. Nothing is counted while none has. */
  isOn = false;
  readonly #table: UsageTable;
  readonly #clock: QuotaClock;
  readonly #exempt: UsageAccount;
  #limits: ClientLimits = () => undefined;
  /** By client id, by user. */
  readonly #clients = new Map<string, Map<string, Allowances>>();
  #namesLength = 0;

  constructor(table: UsageTable, clock: QuotaClock) {
    this.#table = table;
    this.#clock = clock;
    this.#exempt = new UsageAccount(table, { kind: "ExemptRequest", user: "", clientId: "" });
  }

  /** Sets the quotas that apply from now on; undefined: there are none. */
  follow(limits: ClientLimits | undefined): void {
    this.isOn = limits !== undefined;
    this.#limits = limits ?? (() => undefined);
    this.#forget();
  }

  /** Counts a produce request. Returns the throttle time in ms. */
  produced(context: QuotaContext, bytes: number): number {
    return this.#count("Produce", context, bytes);
  }

  /** The most bytes that a fetch may return: more would throttle a client that was idle. */
  fetchBytesMax(context: QuotaContext): number {
    const { samples, windowMs } = this.#table.memory.terms.clients;
    const limit = this.#allowance("Fetch", context)?.limit ?? Number.POSITIVE_INFINITY;
    return Math.floor((limit * (samples - 1) * windowMs) / S);
  }

  /**
   * Counts a Fetch response. Returns 0, or the throttle time in ms: then the response must not be
   * sent, and is not counted.
   *
   * `isOversized` marks a single batch above `fetchBytesMax`, which no window could ever admit. It
   * is sent when the client is within its quota, and later fetches wait until it is paid off.
   */
  fetched(context: QuotaContext, bytes: number, isOversized = false): number {
    const allowance = this.#allowance("Fetch", context);
    if (allowance === undefined) return 0;
    const { limit, account } = allowance;
    const { samples, windowMs } = this.#table.memory.terms.clients;
    const nowMs = this.#clock.monotonic();
    return account.use(nowMs, (usage) => {
      const { bucket, rate } = usage;
      bucket.follow({ perSecond: limit, burstSeconds: 0 });
      // A client that is not read for longer than its request timeout would reconnect.
      const debtMs = Math.min(bucket.debtMs(nowMs), samples * windowMs);
      if (debtMs > 0) {
        usage.throttled(debtMs, nowMs);
        return debtMs;
      }
      if (!isOversized) return addUnlessOver(usage, { amount: bytes, limit, nowMs });
      const ms = addTo(usage, { amount: 0, limit, nowMs });
      if (ms > 0) return ms;
      rate.add(bytes, nowMs);
      bucket.take(bytes, nowMs);
      return 0;
    });
  }

  /**
   * Counts a ShareFetch response, which is always sent because its records are locked. The client
   * is throttled by its next fetch instead, which calls `fetched` with no bytes before it acquires.
   */
  sent(context: QuotaContext, bytes: number): void {
    const allowance = this.#allowance("Fetch", context);
    if (allowance === undefined) return;
    const isOversized = bytes > this.fetchBytesMax(context);
    const nowMs = this.#clock.monotonic();
    allowance.account.use(nowMs, ({ bucket, rate }) => {
      rate.add(bytes, nowMs);
      if (isOversized) bucket.take(bytes, nowMs);
    });
  }

  /** Counts the time that a thread has worked for a request. Returns as `produced`. */
  worked(context: QuotaContext, workedMs: number): number {
    const { windowMs } = this.#table.memory.terms.clients;
    return Math.min(windowMs, this.#count("Request", context, (workedMs * PERCENT) / S));
  }

  /** How many partitions a client may still create and delete within its quota. */
  changesLeft(context: QuotaContext): number {
    return (
      this.#onChanges(context, ({ bucket }, nowMs) => bucket.fill(nowMs)) ??
      Number.POSITIVE_INFINITY
    );
  }

  /**
   * Counts partitions that a client has created or deleted. Returns the throttle time in ms if
   * `isThrottled`; other clients may exceed their quota without being throttled.
   */
  changed(context: QuotaContext, partitions: number, isThrottled: boolean): number {
    return (
      this.#onChanges(context, (usage, nowMs) => {
        usage.rate.add(partitions, nowMs);
        usage.bucket.take(partitions, nowMs);
        const ms = isThrottled ? usage.bucket.debtMs(nowMs) : 0;
        if (ms > 0) usage.throttled(ms, nowMs);
        return ms;
      }) ?? 0
    );
  }

  /**
   * Counts a new connection from an address. Returns 0, or the throttle time in ms: then the
   * connection must not be served, and is not counted.
   */
  connected(address: string): number {
    const context = { connection: { principal: NOBODY }, clientId: address };
    const { windowMs } = this.#table.memory.terms.clients;
    return Math.min(windowMs, this.#countUnlessOver("Connection", context, 1));
  }

  /** Counts the time for a request that is never throttled, for metrics. */
  workedExempt(workedMs: number): void {
    const nowMs = this.#clock.monotonic();
    this.#exempt.use(nowMs, ({ rate }) => rate.add((workedMs * PERCENT) / S, nowMs));
  }

  /** For how long a thread has worked: call it before and after. Monotonic ms. */
  get timeMs(): number {
    return this.#clock.monotonic();
  }

  #count(kind: UsageKind, context: QuotaContext, amount: number): number {
    const allowance = this.#allowance(kind, context);
    if (allowance === undefined) return 0;
    const { limit, account } = allowance;
    const nowMs = this.#clock.monotonic();
    return account.use(nowMs, (usage) => addTo(usage, { amount, limit, nowMs }));
  }

  #countUnlessOver(kind: UsageKind, context: QuotaContext, amount: number): number {
    const allowance = this.#allowance(kind, context);
    if (allowance === undefined) return 0;
    const { limit, account } = allowance;
    const nowMs = this.#clock.monotonic();
    return account.use(nowMs, (usage) => addUnlessOver(usage, { amount, limit, nowMs }));
  }

  #onChanges(
    context: QuotaContext,
    action: (usage: Usage, nowMs: number) => number,
  ): number | undefined {
    const allowance = this.#allowance("ControllerMutation", context);
    if (allowance === undefined) return undefined;
    const { samples, windowMs } = this.#table.memory.terms.mutations;
    const terms = { perSecond: allowance.limit, burstSeconds: (samples * windowMs) / S };
    const nowMs = this.#clock.monotonic();
    return allowance.account.use(nowMs, (usage) => {
      usage.bucket.follow(terms);
      return action(usage, nowMs);
    });
  }

  #allowance(kind: UsageKind, { connection, clientId }: QuotaContext): Allowance | undefined {
    if (!this.isOn) return undefined;
    const client = { user: connection.principal.name, clientId: clientId ?? "" };
    const known = this.#allowances(client);
    if (known.has(kind)) return known.get(kind);
    const found = this.#limits(kind, client);
    const allowance = found && {
      limit: found.limit,
      account: new UsageAccount(this.#table, { kind, user: found.user, clientId: found.clientId }),
    };
    known.set(kind, allowance);
    return allowance;
  }

  #allowances({ user, clientId }: QuotaClient): Allowances {
    const known = this.#clients.get(user)?.get(clientId);
    if (known !== undefined) return known;
    // Clients choose their ids, of up to 32 KiB.
    if (this.#namesLength >= NAMES_LENGTH_MAX) this.#forget();
    this.#namesLength += CLIENT_LENGTH + user.length + clientId.length;
    const allowances: Allowances = new Map();
    this.#clients.getOrInsertComputed(user, () => new Map()).set(clientId, allowances);
    return allowances;
  }

  #forget(): void {
    this.#clients.clear();
    this.#namesLength = 0;
  }
}

interface QuotaUse {
  readonly amount: number;
  readonly limit: number;
  readonly nowMs: number;
}

/** Like `addTo`, but takes the amount back if the client has to wait. */
function addUnlessOver(usage: Usage, use: QuotaUse): number {
  const ms = addTo(usage, use);
  if (ms > 0) usage.rate.add(-use.amount, use.nowMs);
  return ms;
}

/** Adds what a client has used. Returns for how long it has to wait, in ms. */
function addTo(usage: Usage, { amount, limit, nowMs }: QuotaUse): number {
  usage.rate.add(amount, nowMs);
  const ms = usage.rate.excessMs(limit, nowMs);
  if (ms > 0) usage.throttled(ms, nowMs);
  return ms;
}
