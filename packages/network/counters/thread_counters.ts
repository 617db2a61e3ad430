// What one thread of a node counts, in memory that the main thread reads whenever it is asked for
// metrics: requests, connections, and how late the thread is. Counting never waits, and reading
// disturbs nobody. Every thread has memory of its own.

import { DURATION_BUCKETS, durationBucket } from "./durations.ts";
import { RequestCounters } from "./request_counters.ts";

/** As many as `NodeBounds` has. */
const LISTENERS_MAX = 60;

const [BEAT_MS, BUGS, IS_WATCHED, DENIALS, LOGS_TO_OPEN] = [0, 1, 2, 3, 4];
const [DISABLED_MECHANISMS, FAILED_KEY_REFRESHES, WRONG_NODES, POLICY_VIOLATIONS] = [5, 6, 7, 8];
const [QUEUED, JOURNAL_OVERFLOWS] = [9, 10];
const COLLECTIONS_AT = 11;
/** Kinds of collections of garbage, as Prometheus' client names them. */
export const COLLECTIONS = ["minor", "major", "incremental", "weakcb"] as const;
/** Of each how many there were, and how many ms they took. */
const LAGS_AT = COLLECTIONS_AT + 2 * COLLECTIONS.length;
const OPENED_AT = LAGS_AT + DURATION_BUCKETS;
const CLOSED_AT = OPENED_AT + LISTENERS_MAX;
const MOVED_AT = CLOSED_AT + LISTENERS_MAX;
const LOGINS_AT = MOVED_AT + LISTENERS_MAX;
/** Authentication outcomes, as the metrics of Kafka's socket server count them. */
export const LOGIN_RESULTS = [
  "successful authentication",
  "failed authentication",
  "successful reauthentication",
  "failed reauthentication",
  "expired",
] as const;
export type LoginResult = (typeof LOGIN_RESULTS)[number];
const SYNCS_AT = LOGINS_AT + LOGIN_RESULTS.length * LISTENERS_MAX;
/** What lies in others is counted with the last. */
const DIRECTORIES_MAX = 8;
/** Two cells per TLS listener of the broker and the controller: the state, and the expiry. */
const TLS_AT = SYNCS_AT + DIRECTORIES_MAX * DURATION_BUCKETS;
const [TLS_NOT_LOADED, TLS_CURRENT, TLS_RELOAD_FAILED] = [0, 1, 2];
const UNKNOWN_GROUPS = TLS_AT + 2 * (2 * LISTENERS_MAX);
/** What the SASL mechanisms of a listener depend on. */
const MECHANISM_SOURCES = ["jwks", "keytab", "config"] as const;
export type MechanismSource = (typeof MECHANISM_SOURCES)[number];
/** "stale": it works with keys that cannot be refreshed. */
const MECHANISM_STATES = [undefined, "working", "stale", "failing"] as const;
export type MechanismState = (typeof MECHANISM_STATES)[number];
const MECHANISMS_AT = UNKNOWN_GROUPS + 1;
const REQUESTS_AT = MECHANISMS_AT + MECHANISM_SOURCES.length * (2 * LISTENERS_MAX);
const CELLS = REQUESTS_AT + RequestCounters.CELLS;

/** The state of a listener's TLS material on one thread. */
export interface TlsStatus {
  /** When the first certificate in use expires: wall clock, ms. Undefined without a keystore. */
  readonly expiryMs: number | undefined;
  /** Whether the files or the configuration have something that is not in use. */
  readonly hasReloadFailed: boolean;
}

export class ThreadCounters {
  /** Shared with the main thread. Pages that are never written take no physical memory. */
  readonly memory: SharedArrayBuffer;
  readonly requests: RequestCounters;
  readonly #cells: Float64Array;

  constructor(memory = new SharedArrayBuffer(CELLS * Float64Array.BYTES_PER_ELEMENT)) {
    this.memory = memory;
    this.#cells = new Float64Array(memory);
    this.requests = new RequestCounters(this.#cells.subarray(REQUESTS_AT));
  }

  /** `listener`: its number in this node. */
  opened(listener: number): void {
    this.#add(OPENED_AT + listener);
  }

  closed(listener: number): void {
    this.#add(CLOSED_AT + listener);
  }

  /** A connection has come from another thread (1), or has gone to one (-1). */
  moved(listener: number, change: 1 | -1): void {
    this.#cells[MOVED_AT + listener] = this.#cell(MOVED_AT + listener) + change;
  }

  /** Connections that are open now. */
  openCount(listener: number): number {
    const stayed = this.openedCount(listener) - this.closedCount(listener);
    return stayed + this.#cell(MOVED_AT + listener);
  }

  /** Connections since the start. */
  openedCount(listener: number): number {
    return this.#cell(OPENED_AT + listener);
  }

  closedCount(listener: number): number {
    return this.#cell(CLOSED_AT + listener);
  }

  /** A connection has joined (1) or left (-1) the queue of `TimeSlices`. */
  queued(change: 1 | -1): void {
    this.#cells[QUEUED] = this.#cell(QUEUED) + change;
  }

  get queuedCount(): number {
    return this.#cell(QUEUED);
  }

  /** Counts an operation that the ACLs do not allow a client. */
  denied(): void {
    this.#add(DENIALS);
  }

  get denials(): number {
    return this.#cell(DENIALS);
  }

  /** Counts a change that a guard or a topic policy has rejected. */
  violatedPolicy(): void {
    this.#add(POLICY_VIOLATIONS);
  }

  get policyViolations(): number {
    return this.#cell(POLICY_VIOLATIONS);
  }

  /** Counts an outgoing connection that has reached the wrong node. */
  reachedWrongNode(): void {
    this.#add(WRONG_NODES);
  }

  get wrongNodes(): number {
    return this.#cell(WRONG_NODES);
  }

  /** Counts an append that a journal could not take. */
  journalOverflowed(): void {
    this.#add(JOURNAL_OVERFLOWS);
  }

  get journalOverflows(): number {
    return this.#cell(JOURNAL_OVERFLOWS);
  }

  /** Sets how many logs of the thread's replicas are not open yet. */
  set logsToOpen(count: number) {
    this.#cells[LOGS_TO_OPEN] = count;
  }

  get logsToOpen(): number {
    return this.#cell(LOGS_TO_OPEN);
  }

  /**
   * Counts an authentication, by SASL or by a TLS client certificate. "expired": a connection was
   * closed because it did not re-authenticate in time.
   */
  loggedIn(listener: number, result: LoginResult): void {
    this.#add(loginsAt(listener, result));
  }

  /** Authentications with this result since startup. */
  loginCount(listener: number, result: LoginResult): number {
    return this.#cell(loginsAt(listener, result));
  }

  /** A listener of this thread does not offer a SASL mechanism because of a dynamic config. */
  disabledMechanism(): void {
    this.#add(DISABLED_MECHANISMS);
  }

  get disabledMechanisms(): number {
    return this.#cell(DISABLED_MECHANISMS);
  }

  /** A listener of this thread could not read the keys of its OAuth provider. */
  failedKeyRefresh(): void {
    this.#add(FAILED_KEY_REFRESHES);
  }

  get failedKeyRefreshes(): number {
    return this.#cell(FAILED_KEY_REFRESHES);
  }

  /** Counts a token whose groups claim is missing, truncated or malformed. */
  metUnknownGroups(): void {
    this.#add(UNKNOWN_GROUPS);
  }

  get unknownGroups(): number {
    return this.#cell(UNKNOWN_GROUPS);
  }

  /** `listener`: its index in the node's `listeners`. */
  setMechanismState(listener: number, source: MechanismSource, state: MechanismState): void {
    this.#cells[mechanismAt(listener, source)] = MECHANISM_STATES.indexOf(state);
  }

  /** Undefined if this thread does not use the source for the listener. */
  mechanismState(listener: number, source: MechanismSource): MechanismState {
    return MECHANISM_STATES[this.#cell(mechanismAt(listener, source))];
  }

  /** `listener`: its index in `nodeTls`. */
  setTls(listener: number, { expiryMs = Number.NaN, hasReloadFailed }: TlsStatus): void {
    this.#cells[TLS_AT + 2 * listener + 1] = expiryMs;
    this.#cells[TLS_AT + 2 * listener] = hasReloadFailed ? TLS_RELOAD_FAILED : TLS_CURRENT;
  }

  /** Undefined if this thread has not loaded the listener's material. */
  tls(listener: number): TlsStatus | undefined {
    const state = this.#cell(TLS_AT + 2 * listener);
    if (state === TLS_NOT_LOADED) return undefined;
    const expiryMs = this.#cell(TLS_AT + 2 * listener + 1);
    return {
      expiryMs: Number.isNaN(expiryMs) ? undefined : expiryMs,
      hasReloadFailed: state === TLS_RELOAD_FAILED,
    };
  }

  /** A file in a directory, by its number, was synced. */
  synced(directory: number, ms: number): void {
    this.#add(syncsAt(directory) + durationBucket(ms));
  }

  /** A copy of the histogram of sync durations. See `durations.ts`. */
  syncs(directory: number): Float64Array {
    const at = syncsAt(directory);
    return this.#cells.slice(at, at + DURATION_BUCKETS);
  }

  /** Whether the metrics that are expensive to collect are being read. */
  get isWatched(): boolean {
    return this.#cell(IS_WATCHED) === 1;
  }

  watch(): void {
    this.#cells[IS_WATCHED] = 1;
  }

  /** Counts a garbage collection; `kind` is an index into `COLLECTIONS`. */
  collected(kind: number, ms: number): void {
    this.#add(COLLECTIONS_AT + 2 * kind);
    this.#cells[COLLECTIONS_AT + 2 * kind + 1] = this.#cell(COLLECTIONS_AT + 2 * kind + 1) + ms;
  }

  collections(kind: number): { readonly count: number; readonly ms: number } {
    const at = COLLECTIONS_AT + 2 * kind;
    return { count: this.#cell(at), ms: this.#cell(at + 1) };
  }

  /** Counts a request that failed because of a bug. */
  metBug(): void {
    this.#add(BUGS);
  }

  get bugs(): number {
    return this.#cell(BUGS);
  }

  /** Records a heartbeat at monotonic time `nowMs`, `lateMs` after it was due. */
  beat(nowMs: number, lateMs: number): void {
    this.#cells[BEAT_MS] = nowMs;
    this.#add(LAGS_AT + durationBucket(lateMs));
  }

  /** The thread has shut down, so its missing pulse is no stall. */
  endPulse(): void {
    this.#cells[BEAT_MS] = 0;
  }

  /** Monotonic ms of the last pulse; 0 before the first one and after `endPulse`. */
  get beatAtMs(): number {
    return this.#cell(BEAT_MS);
  }

  /** A copy of the histogram of event loop lag. See `durations.ts`. */
  get lags(): Float64Array {
    return this.#cells.slice(LAGS_AT, OPENED_AT);
  }

  #add(at: number): void {
    this.#cells[at] = this.#cell(at) + 1;
  }

  #cell(at: number): number {
    return this.#cells[at] ?? 0;
  }
}

function loginsAt(listener: number, result: LoginResult): number {
  return LOGINS_AT + LOGIN_RESULTS.indexOf(result) * LISTENERS_MAX + listener;
}

function mechanismAt(listener: number, source: MechanismSource): number {
  return MECHANISMS_AT + listener * MECHANISM_SOURCES.length + MECHANISM_SOURCES.indexOf(source);
}

function syncsAt(directory: number): number {
  return SYNCS_AT + Math.min(directory, DIRECTORIES_MAX - 1) * DURATION_BUCKETS;
}
