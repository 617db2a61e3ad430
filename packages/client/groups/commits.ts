// Commits the offsets of a member: at intervals, before it gives up partitions, and when the
// program asks for it.

import { type Clock, Fault } from "@odradek/base";
import type { RecordPlace } from "../record_error.ts";
import { BrokerRefused } from "../refused.ts";
import type { HeldPartitions } from "./held_partitions.ts";
import type { Membership } from "./membership.ts";
import { commitOffsets, type GroupOffset } from "./offsets.ts";

/** Timeout of an automatic commit, which holds up the next record. */
const PASSING_MS_MAX = 5000;

export interface CommitsOptions {
  readonly clock: Clock;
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
  #lastMs = 0;
  #underWay: Promise<unknown> = Promise.resolve();

  constructor(options: CommitsOptions) {
    this.#options = options;
    this.restart();
  }

  /** Restarts the interval, as after a commit. */
  restart(): void {
    this.#lastMs = this.#options.clock.monotonic();
  }

  /** Monotonic ms of the next automatic commit; infinite: there is nothing to commit. */
  get dueMs(): number {
    const { autoCommitMs, held } = this.#options;
    const isWanted = autoCommitMs !== false && held.hasUncommitted;
    return isWanted ? this.#lastMs + autoCommitMs : Number.POSITIVE_INFINITY;
  }

  /**
   * Commits automatically, and ignores refusals: some records will then be read again. `inHand`:
   * the first record that the program still works on.
   */
  async inPassing(inHand?: RecordPlace): Promise<void> {
    const { autoCommitMs, membership } = this.#options;
    if (autoCommitMs === false || membership.isLost) return;
    this.restart();
    const timeoutMs = PASSING_MS_MAX;
    await passing(() => this.commitAll({ timeoutMs }, inHand));
  }

  /** Commits all that is read. Throws as `commit`. `inHand`: as for `inPassing`. */
  commitAll(options: CommitOptions = {}, inHand?: RecordPlace): Promise<void> {
    const { held } = this.#options;
    // A transaction that is under way may commit more, and this must not set the group back.
    if (held.settling !== undefined) {
      return this.exclusively(() => this.#commit(held.uncommitted(), options));
    }
    return this.commit(held.uncommitted(inHand), options);
  }

  /**
   * Commits these offsets, after earlier commits have ended: a retry of those would set the group
   * back. Throws BrokerRefused if the partitions are no longer assigned to the member.
   */
  commit(offsets: readonly GroupOffset[], options: CommitOptions = {}): Promise<void> {
    return this.exclusively(() => this.#commit(offsets, options));
  }

  /** Runs an action that commits by itself, after earlier commits and before later ones. */
  exclusively(action: () => Promise<void>): Promise<void> {
    const acting = this.#underWay.then(action);
    this.#underWay = acting.catch(() => undefined);
    return acting;
  }

  async #commit(offsets: readonly GroupOffset[], options: CommitOptions): Promise<void> {
    if (offsets.length === 0) return;
    const { held, membership } = this.#options;
    const { coordinator } = membership;
    const known = offsets.map((offset) => held.withEpoch(offset));
    try {
      await coordinator.persist(async () => {
        if (membership.isLost) throw notOurs(coordinator.key);
        const outcomes = [...await commitOffsets(coordinator, known, membership.committer)];
        for (const [offset, outcome] of outcomes) if (outcome === true) held.committed(offset);
        for (const [, outcome] of outcomes) if (outcome !== true) throw outcome;
      }, options);
    } catch (error) {
      membership.note(error);
      throw error;
    }
  }
}

/**
 * Refuses a commit of a member that was dropped. An empty group would accept it, since it would
 * come without a member, and be set back by it.
 */
export function notOurs(groupId: string): BrokerRefused {
  const what = `Cannot commit for group "${groupId}": the partitions were reassigned`;
  return new BrokerRefused("UNKNOWN_MEMBER_ID", what);
}

/** Ignores refusals and network failures of `action`. */
export async function passing(action: () => Promise<void>): Promise<void> {
  try {
    await action();
  } catch (error) {
    const isPassing = error instanceof BrokerRefused ||
      (error instanceof Fault && error.kind === "network");
    if (!isPassing) throw error;
  }
}
