// Commits the offsets of a member: at intervals, before it gives up partitions, and on request.
// Commits never use the member's own connection, where they would queue behind a join.

import { Fault, sleep } from "@odradek/base";
import type { Connections } from "../cluster/connections.ts";
import type { RecordEvents } from "../consumer/records/record_events.ts";
import type { RecordPlace } from "../record_error.ts";
import { BrokerRefused } from "../refused.ts";
import type { HeldPartitions } from "./held_partitions.ts";
import { type Membership, NotOwner } from "./membership.ts";
import { commitOffsets, type GroupOffset } from "./offsets.ts";
import { REPEAT_INTERVAL_MS_MIN, UnansweredCommits } from "./unanswered_commits.ts";

/** Timeout of an automatic commit, which holds up the next record. */
const PASSING_MS_MAX = 5000;
/** A commit can stay due, as during `run`, so an interval of 0 would be a busy loop. */
export const IDLE_INTERVAL_MS_MIN = 10;
/** Backoff of a commit whose generation or epoch is stale. The new one is usually in flight. */
export const CROSSED_BACKOFF_MS = 50;

/** Errors that a rebalance causes. The rebalance itself is reported. */
const REBALANCE_ERRORS: ReadonlySet<string> = new Set([
  "REBALANCE_IN_PROGRESS",
  "ILLEGAL_GENERATION",
  "STALE_MEMBER_EPOCH",
  "UNKNOWN_MEMBER_ID",
]);

export interface CommitsOptions {
  readonly cluster: Connections;
  readonly events: RecordEvents;
  readonly held: HeldPartitions;
  readonly membership: Membership;
  /** Time between automatic commits; false: only the program commits. */
  readonly autoCommitMs: number | false;
}

export interface CommitOptions {
  readonly timeoutMs?: number;
}

export class Commits {
  readonly #options: CommitsOptions;
  readonly #unanswered: UnansweredCommits;
  #lastMs = 0;
  #underWay: Promise<unknown> = Promise.resolve();

  constructor(options: CommitsOptions) {
    this.#options = options;
    this.#unanswered = new UnansweredCommits(options.cluster, options.held);
    this.restart();
  }

  /** Restarts the interval, as after a commit. */
  restart(): void {
    this.#lastMs = this.#options.cluster.clock.monotonic();
  }

  /** Monotonic ms of the next automatic commit; infinite: there is nothing to commit. */
  get dueMs(): number {
    const { autoCommitMs, held } = this.#options;
    if (autoCommitMs === false) return Number.POSITIVE_INFINITY;
    if (!held.hasUncommitted) {
      if (this.#unanswered.isEmpty) return Number.POSITIVE_INFINITY;
      return this.#lastMs + Math.max(autoCommitMs, REPEAT_INTERVAL_MS_MIN);
    }
    const minMs = held.settling === undefined ? 0 : IDLE_INTERVAL_MS_MIN;
    return this.#lastMs + Math.max(autoCommitMs, minMs);
  }

  /**
   * Commits automatically, and ignores refusals: some records will then be read again. `inHand`:
   * the first record that the program still works on.
   */
  async inPassing(inHand?: RecordPlace): Promise<void> {
    const { autoCommitMs, membership, events } = this.#options;
    this.restart();
    if (autoCommitMs === false || membership.isLost) return;
    try {
      const options = { timeoutMs: PASSING_MS_MAX };
      await this.commitAll(options, inHand);
      if (this.#unanswered.isEmpty) return;
      await this.exclusively(() => this.#prepare(this.#unanswered.takeDue(), options)());
    } catch (error) {
      if (!isPassing(error)) throw error;
      // The retries may have taken the whole interval, in which no record was delivered.
      this.restart();
      if (!(error instanceof BrokerRefused) || REBALANCE_ERRORS.has(error.error)) return;
      events.warn("ODRADEK_REFUSED", `Auto-commit failed with ${error.error}: ${error.message}`);
    }
  }

  /** Commits all that is read. Throws as `commit`. `inHand`: as for `inPassing`. */
  commitAll(options: CommitOptions = {}, inHand?: RecordPlace): Promise<void> {
    const { held } = this.#options;
    // A transaction that is under way may commit more, and this must not set the group back.
    if (held.settling !== undefined) {
      return this.exclusively(() => this.#prepare(held.uncommitted(), options)());
    }
    return this.commit(held.uncommitted(inHand), options);
  }

  /**
   * Commits these offsets, after earlier commits have ended: a retry of those would set the group
   * back. Throws BrokerRefused if the partitions are no longer assigned to the member.
   */
  commit(offsets: readonly GroupOffset[], options: CommitOptions = {}): Promise<void> {
    return this.exclusively(this.#prepare(offsets, options));
  }

  /** Runs an action that commits by itself, after earlier commits and before later ones. */
  exclusively(action: () => Promise<void>): Promise<void> {
    const acting = this.#underWay.then(action);
    this.#underWay = acting.catch(() => undefined);
    return acting;
  }

  /** Copies the offsets, and binds them to the current assignment of their partitions. */
  #prepare(offsets: readonly GroupOffset[], options: CommitOptions): () => Promise<void> {
    const { held } = this.#options;
    const copies = offsets.map((offset) => held.withEpoch({ ...offset }));
    const assignments = copies.map((offset) => held.get(offset));
    // In a later generation the coordinator would accept offsets of partitions that have moved.
    const isOwner = (): boolean =>
      copies.every((one, i) => assignments[i] === undefined || assignments[i] === held.get(one));
    return () => this.#commit(copies, isOwner, options);
  }

  async #commit(
    offsets: readonly GroupOffset[],
    isOwner: () => boolean,
    options: CommitOptions,
  ): Promise<void> {
    if (offsets.length === 0) return;
    const { autoCommitMs, cluster, held, membership } = this.#options;
    const { clock } = cluster;
    const { aside } = membership;
    const deadlineMs = clock.monotonic() + (options.timeoutMs ?? cluster.settings.callTimeoutMs);
    const topicIds = this.#unanswered.topicIds(offsets);
    let sentAs = membership.committer;
    const attempt = async (): Promise<void> => {
      if (membership.isLost || !isOwner()) throw notOurs(aside.key);
      sentAs = membership.committer;
      const outcomes = await commitOffsets(aside, offsets, sentAs).catch((error: unknown) => {
        const mayArriveLate = autoCommitMs !== false && isNetworkFailure(error);
        if (mayArriveLate) this.#unanswered.add(offsets, topicIds);
        throw error;
      });
      for (const [offset, outcome] of outcomes) if (outcome === true) held.committed(offset);
      for (const [, outcome] of outcomes) if (outcome !== true) throw outcome;
    };
    for (;;) {
      try {
        return await aside.persist(attempt, { timeoutMs: deadlineMs - clock.monotonic() });
      } catch (error) {
        const isStale = membership.hasCrossedJoin(error, sentAs) || membership.hasStaleEpoch(error);
        if (clock.monotonic() >= deadlineMs || !isStale) {
          membership.note(error, sentAs);
          throw error;
        }
      }
      await sleep(clock, CROSSED_BACKOFF_MS);
    }
  }
}

/**
 * Refuses a commit of a member that was dropped. An empty group would accept it, since it would
 * come without a member, and be set back by it.
 */
export function notOurs(groupId: string): BrokerRefused {
  const what = `Cannot commit for group "${groupId}": the partitions were reassigned`;
  return new NotOwner("UNKNOWN_MEMBER_ID", what);
}

/** Ignores refusals and network failures of `action`. */
export async function passing(action: () => Promise<void>): Promise<void> {
  try {
    await action();
  } catch (error) {
    if (!isPassing(error)) throw error;
  }
}

function isPassing(error: unknown): boolean {
  return error instanceof BrokerRefused || isNetworkFailure(error);
}

function isNetworkFailure(error: unknown): boolean {
  return error instanceof Fault && error.kind === "network";
}
