// A partition at rest for a fetch session: its client has everything that there is for it, so
// fetches skip the partition until it changes. `sessions/session.ts` puts partitions to rest.
//
// Only the leader does so. A follower has to see that consumers still read from it
// (`Replica.hasReaders`).
//
// For a follower's session a partition rests only while the follower is in sync and everything is
// committed. Until then each fetch may move the high watermark, even one without news.

import { nodeId } from "@odradek/base";
import { isSettled } from "../isr/followers.ts";
import type { Replica } from "../replica.ts";
import { type FetchTerms, type FetchWish, isQuiet } from "./fetch.ts";
import type { Watcher } from "../../calls/waiters.ts";

/** Watches a partition that has nothing to fetch, on this reactor or another. */
export interface Resting {
  readonly highWatermark: number;
  readonly logStartOffset: number;
  /** Whether the next fetch may skip the partition too. */
  readonly mayGoOn: boolean;
  end(): void;
}

/** The entry of a session for which a partition rests. */
export interface Sleeper {
  /** When the client last fetched any partition, in monotonic ms. */
  readonly fetchedMs: number;
  /** Called when the partition has changed, but has nothing to fetch. */
  moved(rest: Resting): void;
  /** Called when the rest has ended, because there may be something to fetch. */
  wake(): void;
}

export interface RestWish {
  readonly terms: FetchTerms;
  readonly sleeper: Sleeper;
}

export class Rest implements Resting, Watcher {
  readonly partition: Replica;
  readonly #wish: FetchWish;
  readonly #terms: FetchTerms;
  readonly #sleeper: Sleeper;
  readonly #leaderEpoch: number;
  #hasEnded = false;

  private constructor(partition: Replica, wish: FetchWish, { terms, sleeper }: RestWish) {
    this.partition = partition;
    this.#wish = wish;
    this.#terms = terms;
    this.#sleeper = sleeper;
    this.#leaderEpoch = partition.leaderEpoch;
    this.#watched().waiters.add(this);
  }

  /** Returns undefined if the partition may not rest now. */
  static of(partition: Replica, wish: FetchWish, more: RestWish): Rest | undefined {
    return mayRest(partition, wish, more.terms) ? new Rest(partition, wish, more) : undefined;
  }

  look(): void {
    const isSameEpoch = this.partition.leaderEpoch === this.#leaderEpoch;
    if (isSameEpoch && isQuiet(this.partition, this.#wish, this.#terms)) {
      this.#tellLeader();
      this.#sleeper.moved(this);
      return;
    }
    this.end();
    this.#sleeper.wake();
  }

  get highWatermark(): number {
    return this.partition.highWatermark;
  }

  get logStartOffset(): number {
    return this.partition.log.logStartOffset;
  }

  get mayGoOn(): boolean {
    return mayRest(this.partition, this.#wish, this.#terms);
  }

  end(): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#watched().waiters.remove(this);
    this.#tellLeader();
  }

  /**
   * Tells the leader that the follower has kept up during the rest. Otherwise this could happen:
   * (1) a partition rests for a minute; (2) a record is appended; (3) the leader checks its in-sync
   * replicas before the follower has fetched the record; (4) the follower seems to have been behind
   * for a minute, and drops out.
   */
  #tellLeader(): void {
    const { replicaId, brokerEpoch = -1 } = this.#terms;
    if (replicaId < 0 || this.partition.leaderEpoch !== this.#leaderEpoch) return;
    const atMs = this.#sleeper.fetchedMs;
    this.partition.leadership?.keptUp(nodeId(replicaId), { atMs, brokerEpoch });
  }

  #watched(): Pick<Replica, "waiters"> {
    return this.#terms.replicaId < 0 ? this.partition : this.partition.followers;
  }
}

function mayRest(partition: Replica, wish: FetchWish, terms: FetchTerms): boolean {
  if (!partition.isLeader || !isQuiet(partition, wish, terms)) return false;
  if (terms.replicaId < 0) return true;
  return partition.highWatermark === partition.log.endOffset &&
    isSettled(partition, nodeId(terms.replicaId));
}
