// Fences brokers whose sessions are over: carries out what `broker_sessions.ts` finds due, while
// this controller is the active one.

import {
  type Address,
  addressText,
  type Clock,
  type NodeId,
  reason,
  sleep,
  type Timer,
  type Transport,
  Unreached,
  type UnreachedCause,
} from "@odradek/base";
import { connectWithin, type Logger, type RequestContext } from "@odradek/network";
import type { Controller } from "../controller.ts";
import type { SlicedDecision } from "../decide/decision.ts";
import { decideFenceBrokers } from "../decide/fence_broker.ts";
import type { BrokerPlaces, BrokerPlace } from "./broker_places.ts";
import {
  BrokerSessions,
  type Heard,
  type Predecessor,
  type SessionKey,
  type SessionLimits,
} from "./broker_sessions.ts";

export interface FencingOptions {
  readonly limits: SessionLimits;
  readonly places: Pick<BrokerPlaces, "look" | "of" | "stop">;
  readonly controller: Pick<Controller, "decide" | "image" | "isActive">;
  readonly transport: Transport;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface ExpiredSession extends SessionKey {
  readonly why: string;
  /** The last contact, in monotonic ms. */
  readonly sinceMs: number;
}

/** How often and at which intervals somebody is looked for. */
const PROBES = 3;
const PROBE_MS = 100;
/** The timer fires at least this often per session timeout, so that a late one reveals a pause. */
const TICKS_PER_SESSION = 8;
/** A timer that is later than this indicates a pause, not scheduling jitter. */
const PAUSE_MS_MIN = 100;

export class Fencing {
  readonly #options: FencingOptions;
  readonly #sessions: BrokerSessions;
  /** Of connections that heartbeats have come on: told once when they end. */
  readonly #watched = new Map<AbortSignal, number>();
  /** Brokers whose fencing is not committed yet, once for each decision. */
  readonly #beingFenced: NodeId[] = [];
  /** The sessions whose own decision has not begun, and that have had no heartbeat since. */
  readonly #queued = new Set<ExpiredSession>();
  /** The last offset of the decision that fenced each broker, since this controller is active. */
  readonly #fencedOffsets = new Map<NodeId, number>();
  /** The last offset at the activation, which bounds the fencings of earlier controllers. */
  #inheritedOffset = -1;
  readonly #stopping = new AbortController();
  #connections = 0;
  #lastFailoverMs = 0;
  #timer: Timer | undefined;
  /** When the timer should fire, monotonic ms. */
  #dueMs = Infinity;
  #isActive = false;

  constructor(options: FencingOptions) {
    this.#options = options;
    this.#sessions = new BrokerSessions(options.limits);
  }

  /** From the last sign of life of who was fenced last until others led for it; 0: nobody was. */
  get lastFailoverMs(): number {
    return this.#lastFailoverMs;
  }

  /** More is committed. */
  follow(): void {
    if (this.#options.limits.isEarly) this.#options.places.look();
  }

  /** This node has become the active controller, or has stopped being it. */
  activity(isActive: boolean, predecessor?: Predecessor): void {
    this.#isActive = isActive;
    this.#timer?.cancel();
    this.#dueMs = Infinity;
    if (!isActive) return;
    const { controller: { image }, clock } = this.#options;
    this.#fencedOffsets.clear();
    this.#inheritedOffset = image.endOffset - 1;
    this.#sessions.activate(image.brokers.values(), clock.monotonic(), predecessor);
    this.#schedule();
  }

  /** A registration has been accepted. */
  heard(key: SessionKey, { signal }: Pick<RequestContext, "signal">): void {
    if (this.#isActive) this.#renew(key, signal, {});
  }

  /**
   * A heartbeat has arrived. It counts at once, however long its decision takes to commit. Returns
   * the function to call when the response is ready.
   */
  arrived(
    key: SessionKey,
    { signal }: Pick<RequestContext, "signal">,
    readEndOffset: number,
  ): () => void {
    const isRegistered = this.#options.controller.image.brokers.get(key.id)?.epoch === key.epoch;
    if (!this.#isActive || !isRegistered) return () => undefined;
    // After a short network outage, a large cluster would go on fencing live brokers for minutes.
    for (const one of this.#queued) if (one.id === key.id) this.#queued.delete(one);
    const connection = this.#renew(key, signal, { readEndOffset, isWaiting: true });
    return () => {
      this.#sessions.responded(key, { connection, nowMs: this.#now() });
      this.#schedule();
    };
  }

  /** Returns the number of the connection. */
  #renew(key: SessionKey, signal: AbortSignal, heard: Partial<Heard>): number {
    const nowMs = this.#now();
    const connection = signal.aborted ? ++this.#connections : this.#connectionOf(signal);
    this.#sessions.heard(key, { ...heard, connection, nowMs });
    if (signal.aborted) this.#sessions.broke(connection, nowMs);
    this.#schedule();
    return connection;
  }

  /** Monotonic ms. If the timer is overdue, first extends all sessions by the delay. */
  #now(): number {
    const { clock, logger } = this.#options;
    const nowMs = clock.monotonic();
    const lateMs = nowMs - this.#dueMs;
    if (lateMs < PAUSE_MS_MIN) return nowMs;
    this.#dueMs = nowMs;
    this.#sessions.wasPaused(lateMs, nowMs);
    if (lateMs > this.#tickMs) {
      const pause = `The controller did not run for ${Math.round(lateMs)} ms`;
      logger.warn(`${pause}; broker sessions are extended by that time`);
    }
    return nowMs;
  }

  get #tickMs(): number {
    return this.#options.limits.sessionMs / TICKS_PER_SESSION;
  }

  /** It wants to stop: what it led has gone to others by now. */
  leaves(key: SessionKey): void {
    this.#sessions.leaves(key, this.#options.controller.image.endOffset);
  }

  isMissed(key: SessionKey, staying: readonly SessionKey[]): boolean {
    return this.#sessions.isMissed(key, staying);
  }

  /** It has been let go. */
  left(key: SessionKey): void {
    this.#sessions.ended(key);
  }

  isAlive(key: SessionKey): boolean {
    return this.#sessions.isAlive(key, this.#now());
  }

  isBeingFenced(id: NodeId): boolean {
    return this.#beingFenced.includes(id);
  }

  /** The metadata offset that a fenced broker must have applied before it is unfenced. */
  fencedOffset(id: NodeId): number {
    return this.#fencedOffsets.get(id) ?? this.#inheritedOffset;
  }

  isOver(key: SessionKey): boolean {
    return this.#sessions.isOver(key, this.#now());
  }

  stop(): void {
    this.#isActive = false;
    this.#timer?.cancel();
    this.#dueMs = Infinity;
    this.#stopping.abort();
    this.#options.places.stop();
  }

  #connectionOf(signal: AbortSignal): number {
    const known = this.#watched.get(signal);
    if (known !== undefined) return known;
    const connection = ++this.#connections;
    this.#watched.set(signal, connection);
    signal.addEventListener("abort", () => {
      this.#watched.delete(signal);
      this.#sessions.broke(connection, this.#now());
      this.#schedule();
    }, { once: true });
    return connection;
  }

  #schedule(): void {
    if (!this.#isActive) return;
    const { clock } = this.#options;
    this.#timer?.cancel();
    const nowMs = this.#now();
    const { nextMs } = this.#sessions;
    this.#dueMs = Infinity;
    if (nextMs === Infinity) return;
    const inMs = Math.max(Math.ceil(Math.min(nextMs - nowMs, this.#tickMs)), 0);
    this.#dueMs = nowMs + inMs;
    this.#timer = clock.schedule(inMs, () => this.#carryOut());
  }

  #carryOut(): void {
    const nowMs = this.#now();
    for (const key of this.#sessions.toProbe(nowMs)) void this.#probe(key);
    for (const key of this.#sessions.expired(nowMs)) {
      void this.#fence(key, `no heartbeat for ${this.#options.limits.sessionMs} ms`);
    }
    this.#schedule();
  }

  /** Nobody there, each of the times: then its process has ended, and not only a connection. */
  async #probe(key: SessionKey): Promise<void> {
    const { clock, controller: { image }, places } = this.#options;
    const place = places.of(key);
    if (place === undefined || image.brokers.get(key.id)?.isInControlledShutdown !== false) return;
    for (let i = 0; i < PROBES; i++) {
      if (i > 0) await sleep(clock, PROBE_MS, this.#stopping.signal).catch(() => undefined);
      if (this.#stopping.signal.aborted) return;
      if (await this.#isThere(place)) {
        this.#sessions.isThere(key, clock.monotonic());
        return this.#schedule();
      }
    }
    if (!this.#isActive || !this.#sessions.isGone(key, clock.monotonic())) return;
    await this.#fence(key, `it no longer listens on ${addressText(place.address)}`);
  }

  /** Whether anybody may still be where the broker was reached. */
  async #isThere({ address, host }: BrokerPlace): Promise<boolean> {
    const why = await this.#tryOut({ host, port: address.port });
    if (why === undefined || why === "refused") return why === undefined;
    // It is silent, which says nothing by itself. A container that is gone took its name along.
    return host === address.host || await this.#tryOut(address) !== "no such host";
  }

  /** Undefined: somebody is there. */
  async #tryOut(address: Address): Promise<UnreachedCause | undefined> {
    const { clock, transport } = this.#options;
    const { signal } = this.#stopping;
    try {
      (await connectWithin(PROBE_MS, { transport, clock, address, signal })).destroy();
      return undefined;
    } catch (error) {
      return error instanceof Unreached ? error.why : "other";
    }
  }

  /**
   * A decision also fences the brokers that are queued after it, as when a zone is lost. They keep
   * their own decisions, because an older heartbeat in the queue may unfence them in between.
   */
  async #fence(key: SessionKey, why: string): Promise<void> {
    const { controller, clock, logger } = this.#options;
    const own = { ...key, why, sinceMs: this.#sessions.silentSinceMs(key) ?? clock.monotonic() };
    this.#sessions.ended(key);
    this.#beingFenced.push(key.id);
    this.#queued.add(own);
    try {
      let expired: readonly ExpiredSession[] = [];
      const fenced = await controller.decide((next, given) => {
        expired = [...this.#queued];
        this.#queued.delete(own);
        return this.#recordOffsets(decideFenceBrokers(next, expired, given), given.nextOffset);
      });
      for (const one of expired.filter(({ id }) => fenced.includes(id))) {
        this.#lastFailoverMs = clock.monotonic() - one.sinceMs;
        logger.info(`Broker ${one.id} is fenced: ${one.why}`);
      }
    } catch (error) {
      // The next active controller gives the broker a new session, which expires in turn.
      logger.warn({ err: error }, `Broker ${key.id} could not be fenced: ${reason(error)}`);
    } finally {
      this.#queued.delete(own);
      this.#beingFenced.splice(this.#beingFenced.indexOf(key.id), 1);
    }
  }

  *#recordOffsets(
    deciding: SlicedDecision<readonly NodeId[]>,
    nextOffset: number,
  ): SlicedDecision<readonly NodeId[]> {
    const decision = yield* deciding;
    const lastOffset = nextOffset + decision.records.length - 1;
    for (const id of decision.reply) this.#fencedOffsets.set(id, lastOffset);
    return decision;
  }
}
