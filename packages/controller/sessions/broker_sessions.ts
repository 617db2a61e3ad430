// Which brokers live, as the active controller sees it: a session lasts as long as heartbeats come.
// Pure: events and times in, what is to be done out.
//
// A session ends by time (`broker.session.timeout.ms`), or early: the connection of its heartbeats
// broke, and nobody is left where the broker was reached before (`broker_places.ts`). Guards, so
// that a controller that is cut off itself does not fence a healthy cluster: a broker is fenced
// early once per session timeout, and nobody is while more than half of the brokers that it hears
// broke within a second, or are silent since they broke.
//
// Only silence that is the broker's own counts: a session does not expire while the controller owes
// the response to a heartbeat, and time in which the controller did not run is added to it.

import type { NodeId } from "@odradek/base";

export interface SessionLimits {
  readonly sessionMs: number;
  /** `odradek.early.fencing`. */
  readonly isEarly: boolean;
}

/** Of one registration. */
interface Session {
  readonly epoch: number;
  /** Of the last heartbeat, or of when this controller took over; monotonic ms. */
  heardMs: number;
  /** Below it, it has applied the metadata, as it has said; 0: it has not said so yet. */
  readonly readEndOffset: number;
  /** What others must have read before it may stop; undefined: it does not want to. */
  leavesAtOffset: number | undefined;
  /** On which the last heartbeat came; undefined: none has come to this controller. */
  connection: number | undefined;
  /** When that connection ended, monotonic ms. */
  brokeMs: number | undefined;
  /** When it is looked whether anybody is there, monotonic ms. */
  probeAtMs: number | undefined;
  isProbed: boolean;
  /** The last heartbeat has no response yet, so the broker cannot send the next one. */
  isWaiting: boolean;
}

export interface RegisteredBroker {
  readonly id: NodeId;
  readonly epoch: number;
  readonly isFenced: boolean;
}

/** A registration by which a broker is told from its next life. */
export interface SessionKey {
  readonly id: NodeId;
  readonly epoch: number;
}

/** The previous active controller, and when this node last heard from it, in monotonic ms. */
export interface Predecessor {
  readonly id: NodeId;
  readonly heardMs: number;
}

/** What comes with a heartbeat, or a registration. */
export interface Heard {
  readonly connection: number;
  readonly nowMs: number;
  readonly readEndOffset?: number;
  /** The response is outstanding until `responded` is called. */
  readonly isWaiting?: boolean;
}

/** How long a new controller waits for the first heartbeat before it looks for a broker, ms. */
const FIRST_HEARTBEAT_MS = 300;
/** After which it is looked again for who was there but is not heard, ms. */
const AGAIN_MS = 1000;
/**
 * The name of a killed container resolves until the engine has removed its network. For this long
 * after a connection broke, probes follow each other sooner, because failover waits for them.
 */
const TEARDOWN_MS = 3000;
const TEARDOWN_AGAIN_MS = 200;
/** Connections that break within this time are counted together, ms. */
const TOGETHER_MS = 1000;

export class BrokerSessions {
  readonly #limits: SessionLimits;
  #sessions = new Map<NodeId, Session>();
  /** When a broker was fenced early last, monotonic ms. */
  readonly #early = new Map<NodeId, number>();
  #breaks: { readonly id: NodeId; readonly atMs: number }[] = [];

  constructor(limits: SessionLimits) {
    this.#limits = limits;
  }

  /**
   * A new active controller grants every broker a whole session, and probes those that send no
   * heartbeat. A broker in the predecessor's process has been silent since before the election, so
   * that time counts. It keeps two thirds of a session, in case only its controller has failed.
   */
  activate(brokers: Iterable<RegisteredBroker>, nowMs: number, predecessor?: Predecessor): void {
    const earliestMs = nowMs - this.#limits.sessionMs / 3;
    this.#sessions = new Map();
    this.#breaks = [];
    for (const { id, epoch, isFenced } of brokers) {
      if (isFenced) continue;
      const isSuspect = this.#limits.isEarly && id === predecessor?.id;
      this.#sessions.set(id, {
        epoch,
        heardMs: isSuspect ? Math.max(predecessor.heardMs, earliestMs) : nowMs,
        readEndOffset: 0,
        leavesAtOffset: undefined,
        connection: undefined,
        brokeMs: undefined,
        probeAtMs: this.#limits.isEarly ? nowMs + FIRST_HEARTBEAT_MS : undefined,
        isProbed: false,
        isWaiting: false,
      });
    }
  }

  heard({ id, epoch }: SessionKey, heard: Heard): void {
    const { connection, nowMs, readEndOffset = 0, isWaiting = false } = heard;
    const before = this.#sessions.get(id);
    this.#sessions.set(id, {
      epoch,
      heardMs: nowMs,
      readEndOffset,
      leavesAtOffset: before?.epoch === epoch ? before.leavesAtOffset : undefined,
      connection,
      brokeMs: undefined,
      probeAtMs: undefined,
      isProbed: false,
      isWaiting,
    });
  }

  /** The heartbeat that arrived on this connection has its response: the timeout starts now. */
  responded({ id, epoch }: SessionKey, { connection, nowMs }: Heard): void {
    const session = this.#sessions.get(id);
    if (session?.epoch === epoch && session.connection === connection) stopWaiting(session, nowMs);
  }

  /** The controller did not run for `ms` before `nowMs`, and could not read heartbeats. */
  wasPaused(ms: number, nowMs: number): void {
    for (const session of this.#sessions.values()) {
      session.heardMs = Math.min(session.heardMs + ms, nowMs);
    }
  }

  /** It wants to stop, and what it led has gone to others below an offset of the metadata. */
  leaves({ id, epoch }: SessionKey, endOffset: number): void {
    const session = this.#sessions.get(id);
    if (session?.epoch === epoch) session.leavesAtOffset ??= endOffset;
  }

  /** Whether those who stay know that it leads nothing any more, and send no client there. */
  isMissed(key: SessionKey, staying: readonly SessionKey[]): boolean {
    const leavesAt = this.#sessions.get(key.id)?.leavesAtOffset ?? Infinity;
    return staying.some(({ id, epoch }) => {
      const session = this.#sessions.get(id);
      return session?.epoch !== epoch || session.readEndOffset < leavesAt;
    });
  }

  /** The connection has ended: who lived on it is looked for at once. */
  broke(connection: number, nowMs: number): void {
    for (const [id, session] of this.#sessions) {
      if (session.connection !== connection || session.brokeMs !== undefined) continue;
      session.brokeMs = nowMs;
      stopWaiting(session, nowMs);
      this.#breaks = this.#breaks.filter(({ atMs }) => nowMs - atMs < TOGETHER_MS);
      this.#breaks.push({ id, atMs: nowMs });
      if (this.#limits.isEarly) session.probeAtMs = nowMs;
    }
  }

  /**
   * Whether a registration lives, so that no other process may take its place: it has been heard
   * in time, on a connection that still is.
   */
  isAlive({ id, epoch }: SessionKey, nowMs: number): boolean {
    const session = this.#sessions.get(id);
    if (session === undefined || session.epoch !== epoch) return false;
    if (session.connection === undefined || session.brokeMs !== undefined) return false;
    return nowMs < this.#endMs(session);
  }

  /** Whether a registration has not been heard for too long. */
  isOver({ id, epoch }: SessionKey, nowMs: number): boolean {
    const session = this.#sessions.get(id);
    if (session === undefined || session.epoch !== epoch) return true;
    return nowMs >= this.#endMs(session);
  }

  /** Who must be looked for now; each is told once. */
  toProbe(nowMs: number): SessionKey[] {
    const due: SessionKey[] = [];
    for (const [id, session] of this.#sessions) {
      if (session.isProbed || (session.probeAtMs ?? Infinity) > nowMs) continue;
      session.isProbed = true;
      due.push({ id, epoch: session.epoch });
    }
    return due;
  }

  /** Somebody was: it may be a process that takes its time to end, so it is looked for again. */
  isThere({ id, epoch }: SessionKey, nowMs: number): void {
    const session = this.#sessions.get(id);
    if (session?.epoch !== epoch || !session.isProbed) return;
    session.isProbed = false;
    const isRecent = session.brokeMs !== undefined && nowMs - session.brokeMs < TEARDOWN_MS;
    session.probeAtMs = nowMs + (isRecent ? TEARDOWN_AGAIN_MS : AGAIN_MS);
  }

  /** Nobody was there each time. Whether the session ends by that. */
  isGone({ id, epoch }: SessionKey, nowMs: number): boolean {
    const session = this.#sessions.get(id);
    if (session?.epoch !== epoch || !session.isProbed) return false;
    const lastMs = this.#early.get(id);
    if (lastMs !== undefined && nowMs - lastMs < this.#limits.sessionMs) return false;
    const together = new Set(this.#breaks.filter(({ atMs }) => nowMs - atMs < TOGETHER_MS)
      .map((one) => one.id));
    // However long ago: who is silent since may have been cut off by what cuts off this one.
    for (const [other, { brokeMs }] of this.#sessions) {
      if (brokeMs !== undefined) together.add(other);
    }
    // Who has not been heard yet, since this controller took over, cannot speak for it.
    const heard = [...this.#sessions.values()].filter((one) => one.connection !== undefined);
    // Most of them at once: then it is this controller that is cut off.
    if (this.#sessions.size > 1 && together.size * 2 > heard.length) return false;
    this.#early.set(id, nowMs);
    return true;
  }

  /** Who has not been heard for too long. */
  expired(nowMs: number): SessionKey[] {
    return [...this.#sessions].filter(([, session]) => nowMs >= this.#endMs(session))
      .map(([id, { epoch }]) => ({ id, epoch }));
  }

  /** Since when there has been no sign of life, monotonic ms; undefined: it has no session. */
  silentSinceMs({ id, epoch }: SessionKey): number | undefined {
    const session = this.#sessions.get(id);
    return session?.epoch === epoch ? session.brokeMs ?? session.heardMs : undefined;
  }

  ended({ id, epoch }: SessionKey): void {
    if (this.#sessions.get(id)?.epoch === epoch) this.#sessions.delete(id);
  }

  /** When something is due, monotonic ms; Infinity: nothing is. */
  get nextMs(): number {
    const times = [...this.#sessions.values()].map((session) =>
      Math.min(this.#endMs(session), session.isProbed ? Infinity : session.probeAtMs ?? Infinity)
    );
    return Math.min(...times);
  }

  /** One sum for all: rounded otherwise, what is due would not be over yet, again and again. */
  #endMs({ heardMs, isWaiting }: Session): number {
    return isWaiting ? Infinity : heardMs + this.#limits.sessionMs;
  }
}

function stopWaiting(session: Session, nowMs: number): void {
  if (session.isWaiting) session.heardMs = nowMs;
  session.isWaiting = false;
}
