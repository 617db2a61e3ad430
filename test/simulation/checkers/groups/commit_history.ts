// The offset commits of one group. Each has a unique offset, so a fetched offset names its commit.
//
// - `fenced_commit`: a former owner's commit is not accepted after a commit of a newer owner.
// - `committed_offsets`: a fetch returns the last acknowledged commit or one that may be later.

import type { World } from "../../world/world.ts";

export interface CommitSource {
  /** The partition. */
  readonly key: string;
  readonly member: string;
  /** When the member received the assignment on which the commit is based. */
  readonly assignedMs: number;
}

export interface Commit extends CommitSource {
  readonly offset: number;
  readonly sentMs: number;
  /** Infinite until it is acknowledged: without a response, it can take effect at any time. */
  acknowledgedMs: number;
  isRejected: boolean;
  isByOwner: boolean;
}

export interface CommitterState {
  /** Whether the member has considered itself the owner from the commit until its response. */
  readonly isOwner: boolean;
  /** Whether the protocol requires a rejection if the partition has had another owner since. */
  readonly isFenceable: boolean;
}

export class CommitHistory {
  readonly #world: World;
  readonly #groupId: string;
  readonly #commits = new Map<string, Commit[]>();
  #lastOffset = 0;

  constructor(world: World, groupId: string) {
    this.#world = world;
    this.#groupId = groupId;
  }

  /** Records a commit that is sent now. */
  begin(source: CommitSource): Commit {
    const commit = {
      ...source,
      offset: ++this.#lastOffset,
      sentMs: this.#world.clock.monotonic(),
      acknowledgedMs: Number.POSITIVE_INFINITY,
      isRejected: false,
      isByOwner: false,
    };
    this.#commits.set(source.key, [...this.#commitsOf(source.key), commit]);
    return commit;
  }

  acknowledge(commit: Commit, { isOwner, isFenceable }: CommitterState): void {
    commit.acknowledgedMs = this.#world.clock.monotonic();
    commit.isByOwner = isOwner;
    const newer = isFenceable ? this.#newerOwnersCommit(commit) : undefined;
    if (newer === undefined) return;
    this.#world.fail(
      "fenced_commit",
      `${commit.member} has committed ${commit.key} = ${commit.offset} over the offset ` +
        `${newer.offset} of its newer owner ${newer.member}`,
    );
  }

  /** Returns whether the commit would have overwritten that of a newer owner. */
  reject(commit: Commit): boolean {
    commit.isRejected = true;
    return this.#newerOwnersCommit(commit) !== undefined;
  }

  /** `offset` is -1 if there is none. `sentMs` is when the fetch was sent. */
  checkFetched(key: string, offset: number, sentMs: number): void {
    const commits = this.#commitsOf(key);
    const fetched = commits.find((commit) => commit.offset === offset);
    const fail = (problem: string): void =>
      this.#world.fail("committed_offsets", `${this.#groupId} has ${key} = ${offset}, ${problem}`);
    if (offset !== -1 && (fetched?.isRejected ?? true)) return fail("which was never accepted");
    const storedMs = fetched?.acknowledgedMs ?? Number.NEGATIVE_INFINITY;
    const later = commits.findLast((one) => one.sentMs > storedMs && one.acknowledgedMs < sentMs);
    if (later !== undefined) fail(`but ${later.offset} of ${later.member} was acknowledged later`);
  }

  #newerOwnersCommit({ key, member, assignedMs, sentMs }: Commit): Commit | undefined {
    return this.#commitsOf(key).findLast(
      (other) =>
        other.isByOwner &&
        other.member !== member &&
        other.sentMs > assignedMs &&
        other.acknowledgedMs < sentMs,
    );
  }

  #commitsOf(key: string): readonly Commit[] {
    return this.#commits.get(key) ?? [];
  }
}
