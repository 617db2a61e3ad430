// Reads and writes the registry's state. Every node does both, without electing a writer: a write
// catches up, decides, and appends on the condition that the log has not grown meanwhile. The
// partition's leader enforces that, so two nodes can never both act on the same state.

import { type Clock, type Random, randomUuid, sleep, unlessAborted } from "@odradek/base";
import { within } from "@odradek/base/async/deadline";
import { Turns } from "@odradek/base/turns";
import type { Logger } from "@odradek/network";
import { type ErrorName, errors } from "@odradek/protocol/errors";
import { SCHEMAS_TOPIC, type SchemaLog } from "@odradek/protocol/messages/odradek/schema_log";
import { Refusal } from "@odradek/protocol/refusal";
import { whenAnalyzed } from "../analysis/pending.ts";
import { type RegistryDecision, decideRepairs } from "../decide/repairs.ts";
import { RegistryError } from "../errors.ts";
import type { SchemasRecord } from "../state/records.ts";
import type { RegistryState } from "../state/state.ts";
import { FOREIGN_HEADER, LogFollower, throwIfFailed, WRITE_HEADER } from "./follower.ts";

export interface SchemaStoreOptions {
  readonly log: SchemaLog;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Pick<Logger, "info" | "warn" | "error">;
  /** Called after new records were applied. */
  readonly changed: (state: RegistryState) => void;
}

/** A synchronous function of the state. It may throw RegistryError, or Pending to be run again. */
export type Query<T> = (state: RegistryState) => T;

/** The interval at which an idle node reads the writes of others. */
const POLL_MS = 1000;
const RETRY_MS = 50;
/** How long a request waits for a leader; longer than a broker's default session timeout. */
const DEADLINE_MS = 15_000;
/** After an outage of this length, reads return what this node knows without waiting. */
const STALE_AFTER_MS = 2000;
const WARN_AFTER_MS = 10_000;
/** The longest pause that lets other nodes write when this one keeps winning. */
const YIELD_MS_MAX = 50;

/** An attempt to append, whose outcome is known for certain only once it is seen in the log. */
interface Attempt<T> {
  readonly reply: T;
  isWritten: boolean;
}

export class SchemaStore {
  /** The number of appends that lost against another node's, and were decided again. */
  conflicts = 0;
  readonly #options: SchemaStoreOptions;
  readonly #follower: LogFollower;
  readonly #writes = new Turns();
  readonly #attempts = new Map<string, Attempt<unknown>>();
  readonly #closing = new AbortController();
  #outage: { readonly sinceMs: number; error: unknown } | undefined;
  /** The leader's count of conflicts in its last response. */
  #leaderConflicts = 0;
  /** Monotonic. */
  #yieldUntilMs = Number.NEGATIVE_INFINITY;

  constructor(options: SchemaStoreOptions) {
    this.#options = options;
    const written = (writeId: string): void => {
      const attempt = this.#attempts.get(writeId);
      if (attempt !== undefined) attempt.isWritten = true;
    };
    this.#follower = new LogFollower({ ...options, written });
    void this.#poll();
  }

  /** Undefined until it is loaded. It may lack the latest writes of other nodes. */
  get state(): RegistryState | undefined {
    return this.#follower.state;
  }

  /** Whether the state is loaded and the last request to the leader has succeeded. */
  get isAvailable(): boolean {
    return this.state !== undefined && this.#outage === undefined;
  }

  /**
   * Runs a query on a state that has all acknowledged writes. During an outage it uses an older
   * state, but never reports from that one that something does not exist.
   */
  async read<T>(query: Query<T>): Promise<T> {
    const nowMs = this.#options.clock.monotonic();
    const staleAtMs = (this.#outage?.sinceMs ?? nowMs) + STALE_AFTER_MS;
    const isCurrent = await this.#catchUp(staleAtMs).then(
      () => true,
      () => false,
    );
    if (isCurrent) return await this.#run(query);
    return await this.#runOrCatchUp(query, () => this.#catchUp(nowMs + DEADLINE_MS));
  }

  /** Like `read`, for a result that never changes once it exists: a hit needs no request. */
  readImmutable<T>(query: Query<T>): Promise<T> {
    const deadlineMs = this.#options.clock.monotonic() + DEADLINE_MS;
    return this.#runOrCatchUp(query, () => this.#catchUp(deadlineMs));
  }

  /** Resolves with the reply once the records are committed. Throws RegistryError. */
  async write<T>(decide: Query<RegistryDecision<T>>, signal: AbortSignal): Promise<T> {
    const deadlineMs = this.#options.clock.monotonic() + DEADLINE_MS;
    const attempts = new Map<string, Attempt<T>>();
    const inTurn = () => this.#decideAndAppend(decide, { attempts, deadlineMs, signal });
    try {
      // A decision that waits for the analyzer gives up its turn meanwhile.
      return await whenAnalyzed(() => this.#writes.take("", inTurn));
    } finally {
      for (const writeId of attempts.keys()) this.#attempts.delete(writeId);
    }
  }

  close(): void {
    this.#closing.abort(new RegistryError("STORE_FAILED", "The schema registry is shutting down"));
  }

  #run<T>(query: Query<T>): Promise<T> {
    return whenAnalyzed(() => query(this.state as RegistryState));
  }

  async #runOrCatchUp<T>(query: Query<T>, catchUp: () => Promise<void>): Promise<T> {
    try {
      if (this.state !== undefined) return await this.#run(query);
    } catch (error) {
      if (!(error instanceof RegistryError) || error.status >= 500) throw error;
    }
    await catchUp();
    return await this.#run(query);
  }

  async #decideAndAppend<T>(
    decide: Query<RegistryDecision<T>>,
    call: { attempts: Map<string, Attempt<T>>; deadlineMs: number; signal: AbortSignal },
  ): Promise<T> {
    const { attempts, deadlineMs, signal } = call;
    const { clock, random } = this.#options;
    const yieldMs = this.#yieldUntilMs - clock.monotonic();
    if (yieldMs > 0) await sleep(clock, yieldMs);
    for (;;) {
      signal.throwIfAborted();
      await this.#catchUp(deadlineMs);
      const written = [...attempts.values()].find(({ isWritten }) => isWritten);
      if (written !== undefined) return written.reply;
      // No await may come between the decision and the append, which reads the state's offset.
      const state = this.state as RegistryState;
      const { records, reply } = decide(state);
      const all = [...decideRepairs(state), ...records];
      if (all.length === 0) return reply;
      const [writeId, attempt] = [randomUuid(random), { reply, isWritten: false }];
      attempts.set(writeId, attempt);
      this.#attempts.set(writeId, attempt);
      if (await this.#append(all, { writeId, deadlineMs })) {
        // Reads that skip the leader must see it too. If this fails, the next poll applies it.
        await this.#catchUp(clock.monotonic() + STALE_AFTER_MS).catch(() => undefined);
        return reply;
      }
    }
  }

  /** False: another write came first, or the outcome is unknown and it is worth trying again. */
  async #append(
    records: readonly SchemasRecord[],
    { writeId, deadlineMs }: { readonly writeId: string; readonly deadlineMs: number },
  ): Promise<boolean> {
    const { log, clock } = this.#options;
    const { topicId, offset } = this.#follower.position;
    const headers = [{ key: WRITE_HEADER, value: encode(writeId) }];
    const encoded = records.map(({ key, value, isForeign }) => ({
      key: encode(key),
      value: value === null ? null : encode(value),
      headers: isForeign ? [...headers, { key: FOREIGN_HEADER, value: encode("") }] : headers,
    }));
    const beganMs = clock.monotonic();
    try {
      const response = await log.append({ topicId, offset: BigInt(offset), records: encoded });
      throwIfFailed(response);
      const { isAppended, conflicts } = response;
      if (isAppended && conflicts !== this.#leaderConflicts) {
        // The node nearest to the leader would win every race, and starve the others.
        const nowMs = clock.monotonic();
        this.#yieldUntilMs = nowMs + Math.min(YIELD_MS_MAX, 2 * (nowMs - beganMs));
      }
      this.#leaderConflicts = conflicts;
      if (!isAppended) this.conflicts++;
      return isAppended;
    } catch (error) {
      await this.#backOff(error, deadlineMs);
      return false;
    }
  }

  /** Retries until the monotonic deadline. Throws RegistryError. */
  async #catchUp(deadlineMs: number): Promise<void> {
    const { clock } = this.#options;
    for (;;) {
      const leftMs = deadlineMs - clock.monotonic();
      if (leftMs <= 0) throw unavailable(this.#outage?.error);
      try {
        if (await within(clock, leftMs, this.#catchUpOnce())) return;
        // The last retry may have only an instant, so the outage's cause is the better report.
        throw unavailable(this.#outage?.error);
      } catch (error) {
        await this.#backOff(error, deadlineMs);
      }
    }
  }

  async #catchUpOnce(): Promise<void> {
    const sinceMs = this.#options.clock.monotonic();
    try {
      await this.#follower.catchUp();
      this.#outage = undefined;
    } catch (error) {
      this.#outage = { sinceMs: this.#outage?.sinceMs ?? sinceMs, error };
      throw error;
    }
  }

  /** Waits before the next attempt, or throws RegistryError if there should be none. */
  async #backOff(error: unknown, deadlineMs: number): Promise<void> {
    const { clock } = this.#options;
    if (!isTransient(error) || clock.monotonic() + RETRY_MS >= deadlineMs) throw unavailable(error);
    await sleep(clock, RETRY_MS, this.#closing.signal);
  }

  async #poll(): Promise<void> {
    const { clock, logger } = this.#options;
    const { signal } = this.#closing;
    let logged: string | undefined;
    while (!signal.aborted) {
      try {
        await unlessAborted(this.#catchUpOnce(), signal);
        if (decideRepairs(this.state as RegistryState).length > 0) {
          await this.write(() => ({ records: [], reply: undefined }), signal);
        }
        if (logged !== undefined) logger.info("The schema registry is available again");
        logged = undefined;
      } catch (error) {
        const isBrief = clock.monotonic() - (this.#outage?.sinceMs ?? 0) < WARN_AFTER_MS;
        const { message } = unavailable(error);
        if (!signal.aborted && message !== logged && !(isBrief && isTransient(error))) {
          logger.warn(message);
          logged = message;
        }
      }
      const waitMs = this.state === undefined && logged === undefined ? RETRY_MS : POLL_MS;
      await sleep(clock, waitMs, signal).catch(() => undefined);
    }
  }
}

const encoder = new TextEncoder();

function encode(text: string): Uint8Array {
  return encoder.encode(text);
}

function isTransient(error: unknown): boolean {
  if (!(error instanceof Refusal)) return false;
  // The next fetch finds out that the log has changed, and reloads it.
  return error.error === "OFFSET_OUT_OF_RANGE" || errors[error.error].retriable;
}

const LEADERLESS: ReadonlySet<ErrorName> = new Set([
  "LEADER_NOT_AVAILABLE",
  "NOT_LEADER_OR_FOLLOWER",
  "OFFSET_NOT_AVAILABLE",
]);

/** `cause`: undefined if time ran out without an error. */
function unavailable(cause: unknown = new Refusal("REQUEST_TIMED_OUT")): RegistryError {
  if (cause instanceof RegistryError) return cause;
  const message = `The schema registry cannot use ${SCHEMAS_TOPIC}: ${(cause as Error).message}`;
  if (!(cause instanceof Refusal)) return new RegistryError("STORE_FAILED", message);
  if (cause.error === "REQUEST_TIMED_OUT") return new RegistryError("TIMED_OUT", message);
  return new RegistryError(LEADERLESS.has(cause.error) ? "NO_LEADER" : "STORE_FAILED", message);
}
