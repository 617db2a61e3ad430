// Runs the state machine of a loaded share partition: its timer, its writes to the share
// coordinator, and its dead letters.
//
// One write is in flight at a time, and it begins at the end of an event loop turn. So all changes
// of a turn, or of the time that the previous write took, share one write.

import type { Timer } from "@odradek/base";
import type { SharePartitionRef } from "../../../coordinators/share_state.ts";
import type { Replica } from "../../../replica/replica.ts";
import { includesProgress, type StoredProgress } from "../state_batches.ts";
import { type CallOutcome, isRefused, type Refused } from "../../../calls/refused.ts";
import type { MaybePromise } from "../../../partitions/service.ts";
import type { ShareContext } from "./context.ts";
import { clientErrorOf, type LoadedShareState, NOT_LEADER, type WriteEpochs } from "./loading.ts";
import type { Acknowledged } from "./service.ts";
import { type PauseDetector, STALL_MS } from "./pauses.ts";
import type { Acknowledgements } from "./state/acknowledgement.ts";
import type { Grant } from "./state/acquisition.ts";
import type {
  DeadLetters,
  EventContext,
  InFlightRecords,
  StateChanges,
} from "./state/in_flight.ts";
import { NEVER, type OffsetSpan } from "./state/ranges.ts";

export interface StateDriverOptions {
  readonly ref: SharePartitionRef;
  readonly context: ShareContext;
  readonly pauses: PauseDetector;
  readonly replica: Pick<Replica, "beginRequest" | "endRequest">;
  /** Called when records may have become acquirable, or the state idle. */
  readonly changed: () => void;
  /** Called when the stored state is no longer the one that was loaded. */
  readonly fenced: () => void;
}

interface Write extends Omit<PromiseWithResolvers<CallOutcome<Acknowledged>>, "reject"> {
  readonly deadline: Timer;
}

export const DONE: Acknowledged = {};
const RETRY_BACKOFF_MS = 1000;
/**
 * A member has one request in flight per broker. It must get the response to an acknowledgement in
 * time to renew its other locks, and before a client's default timeout of 30 s.
 */
const WAIT_FRACTION_OF_LOCK = 0.6;
const WAIT_MS_MAX = 18_000;
const TIMED_OUT: Refused = {
  refused: "COORDINATOR_NOT_AVAILABLE",
  detail: "The share coordinator has not stored the acknowledgements yet",
};
/** While a dead letter takes longer than this, the group may have been deleted and recreated. */
const SLOW_DEAD_LETTER_MS = 1000;
/** After these errors the state has been reset or deleted, or another leader has loaded it. */
const FENCING = new Set<Refused["refused"]>([
  "FENCED_LEADER_EPOCH",
  "FENCED_STATE_EPOCH",
  "INVALID_REQUEST",
  "UNKNOWN_TOPIC_OR_PARTITION",
]);

export class StateDriver {
  readonly records: InFlightRecords;
  readonly epochs: WriteEpochs;
  /** As in `LoadedShareState`. */
  confirmed: StoredProgress;
  readonly #options: StateDriverOptions;
  readonly #closing = new AbortController();
  #isClosed = false;
  /** The write that has not begun yet, and the one in flight. */
  #next: Write | undefined;
  #current: Write | undefined;
  #hasFailed = false;
  /** When a write last failed or timed out, in monotonic ms. */
  #failedMs = Number.NEGATIVE_INFINITY;
  #verifying: Promise<void> | undefined;
  #hasWrittenSinceSweep = false;
  #deadLetterWrites = 0;
  /** One timer serves all locks. Acknowledging leaves it set, since that is cheaper. */
  #timer: Timer | undefined;
  #timerDueMs = NEVER;

  constructor({ records, epochs, confirmed }: LoadedShareState, options: StateDriverOptions) {
    this.records = records;
    this.epochs = epochs;
    this.confirmed = confirmed;
    this.#options = options;
    this.#setTimer(records.nextDueMs);
    for (const range of records.deadLetters) void this.#writeDeadLetters(range);
  }

  /** Whether it can be dropped without a loss. */
  get isIdle(): boolean {
    return this.#current === undefined && this.#next === undefined && this.records.isIdle;
  }

  /** Whether its pending work, if any, is likely to end within the time that a move may take. */
  get isMovable(): boolean {
    return !this.#hasFailed && this.#deadLetterWrites === 0;
  }

  acquire(grants: readonly Grant[], memberId: string, lockDurationMs: number): void {
    const dueMs = this.#options.context.clock.monotonic() + lockDurationMs;
    this.records.acquire(grants, memberId, dueMs);
    this.#setTimer(dueMs);
  }

  acknowledge(request: Acknowledgements): MaybePromise<CallOutcome<Acknowledged>> {
    const event = this.#event();
    const result = this.records.acknowledge(request, event);
    if (typeof result !== "boolean") return result;
    // A renewed lock can end earlier than before, if the lock duration was lowered.
    this.#setTimer(event.nowMs + event.config.lockDurationMs);
    return result ? this.#write() : DONE;
  }

  releaseMember(memberId: string): MaybePromise<CallOutcome<Acknowledged>> {
    this.records.releaseMember(memberId, this.#lockEnd());
    return this.records.hasChanges ? this.#write() : DONE;
  }

  followLogStart(offset: number): void {
    this.records.followLogStart(offset);
    this.#writeChanges();
  }

  skip(spans: readonly OffsetSpan[]): void {
    this.records.skip(spans);
    this.#writeChanges();
  }

  /** Stores a start offset that has moved without an acknowledgement to follow. */
  storeStartOffset(): void {
    this.records.hasChanges = true;
    void this.#write();
  }

  /** Checks that the group's offsets were not reset or deleted since the load. Never rejects. */
  verify(): Promise<void> {
    return (this.#verifying ??= this.#verify());
  }

  /**
   * Verifies state that has had no write since the last call. The coordinator can fence it only
   * until the record that recreated it is pruned, which takes a cold snapshot interval.
   */
  async verifyIfIdle(): Promise<void> {
    const isDue = !this.#hasWrittenSinceSweep && this.#verifying === undefined;
    this.#hasWrittenSinceSweep = false;
    if (isDue) await this.verify();
  }

  async #verify(): Promise<void> {
    const { context, ref, fenced } = this.#options;
    const { leaderEpoch, stateEpoch, loadedVersion } = this.epochs;
    const { confirmed } = this;
    const stored = await context.stateClient.read({ ...ref, leaderEpoch, loadedVersion });
    this.#verifying = undefined;
    // A recreated group can have the same epoch, and Kafka and older releases ignore the version.
    const isStale = isRefused(stored)
      ? FENCING.has(stored.refused)
      : stored.stateEpoch !== stateEpoch || !includesProgress(stored, confirmed);
    if (isStale && !this.#isClosed) fenced();
  }

  /** Fails all waiting acknowledgements. Those of the write in flight may still be stored. */
  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#closing.abort();
    for (const write of [this.#current, this.#next]) {
      if (write !== undefined) this.#settle(write, NOT_LEADER);
    }
    this.#current = undefined;
    this.#next = undefined;
  }

  #event(): EventContext {
    const { context, ref } = this.#options;
    const config = context.configOf(ref.groupId);
    const hasDeadLetters = config.deadLetters !== undefined && context.supportsDeadLetters();
    return { nowMs: context.clock.monotonic(), config, hasDeadLetters };
  }

  #lockEnd(): EventContext {
    const event = this.#event();
    const elapsedMs = event.nowMs - Math.max(this.#failedMs, this.#options.pauses.resumedMs);
    // A renewal that waited for the end of the stall has extended the lock once more.
    return { ...event, followsStall: elapsedMs <= event.config.lockDurationMs + STALL_MS };
  }

  #writeChanges(): void {
    if (this.records.hasChanges) void this.#write();
  }

  /** Resolves with the outcome of the next write. */
  #write(): Write["promise"] {
    if (this.#next === undefined) {
      this.#next = this.#newWrite();
      this.#options.replica.beginRequest();
      if (this.#current === undefined) this.#options.context.clock.soon(this.#beginWrite);
    }
    return this.#next.promise;
  }

  #newWrite(): Write {
    const { context, ref } = this.#options;
    const { promise, resolve } = Promise.withResolvers<CallOutcome<Acknowledged>>();
    const waitMs = context.configOf(ref.groupId).lockDurationMs * WAIT_FRACTION_OF_LOCK;
    const deadline = context.clock.schedule(Math.ceil(Math.min(waitMs, WAIT_MS_MAX)), () => {
      this.#failedMs = context.clock.monotonic();
      resolve(TIMED_OUT);
    });
    return { promise, resolve, deadline };
  }

  readonly #beginWrite = (): void => {
    if (this.#isClosed) return;
    const { ref, context } = this.#options;
    this.#current = this.#next;
    this.#next = undefined;
    const changes = this.records.beginWrite(this.#event());
    const written = context.stateClient.write({
      groupId: ref.groupId,
      topicId: ref.topicId,
      partition: ref.partition,
      stateEpoch: this.epochs.stateEpoch,
      leaderEpoch: this.epochs.leaderEpoch,
      loadedVersion: this.epochs.loadedVersion,
      startOffset: changes.startOffset,
      deliveryCompleteCount: changes.deliveryCompleteCount,
      stateBatches: changes.stateBatches,
    });
    void written.then((outcome) => this.#endWrite(changes, outcome));
  };

  #endWrite(changes: StateChanges, outcome: CallOutcome<Acknowledged>): void {
    if (this.#isClosed) return;
    const { context, changed, fenced } = this.#options;
    const write = this.#current as Write;
    this.#current = undefined;
    this.#hasFailed = isRefused(outcome);
    if (isRefused(outcome)) {
      this.#settle(write, clientErrorOf(outcome));
      if (FENCING.has(outcome.refused)) return fenced();
      this.records.failWrite(changes);
      this.#failedMs = context.clock.monotonic();
      this.#setTimer(this.#failedMs + RETRY_BACKOFF_MS);
    } else {
      this.confirmed = changes;
      this.#hasWrittenSinceSweep = true;
      const event = this.#event();
      for (const range of this.records.commitWrite(event)) void this.#writeDeadLetters(range);
      if (event.config.backoffMs > 0) this.#setTimer(this.records.nextDueMs);
      this.#settle(write, DONE);
    }
    if (this.#next !== undefined) context.clock.soon(this.#beginWrite);
    changed();
  }

  #settle(write: Write, outcome: CallOutcome<Acknowledged>): void {
    this.#options.replica.endRequest();
    write.deadline.cancel();
    write.resolve(outcome);
  }

  async #writeDeadLetters(range: DeadLetters): Promise<void> {
    const { context, ref } = this.#options;
    const startMs = context.clock.monotonic();
    this.#deadLetterWrites++;
    const isWritten = await context.deadLetters.write({ ...ref, ...range }, this.#closing.signal);
    const isSlow = context.clock.monotonic() - startMs > SLOW_DEAD_LETTER_MS;
    if (isWritten && isSlow && !this.#isClosed) await this.verify();
    this.#deadLetterWrites--;
    if (!isWritten || this.#isClosed) return;
    this.records.archive(range);
    this.#writeChanges();
  }

  /** Makes the timer fire by that time. */
  #setTimer(dueMs: number): void {
    if (dueMs >= this.#timerDueMs) return;
    const { clock } = this.#options.context;
    this.#timer?.cancel();
    this.#timerDueMs = dueMs;
    this.#timer = clock.schedule(Math.ceil(dueMs - clock.monotonic()), this.#expire);
  }

  readonly #expire = (): void => {
    const { context, changed } = this.#options;
    this.#timerDueMs = NEVER;
    // Without a failed write, nothing else is left to retry.
    this.#hasFailed &&= this.records.hasChanges;
    context.counts.shareLockTimeouts += this.records.expire(this.#lockEnd());
    this.#writeChanges();
    this.#setTimer(this.records.nextDueMs);
    changed();
  };
}
