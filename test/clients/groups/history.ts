// What the members of one group have reported, in order, and the guarantees that it must satisfy.
// A partition is written `TOPIC:NUMBER`.
//
//   MEMBER assigned|revoked|lost PARTITION…   a rebalance callback
//   MEMBER record PARTITION OFFSET            the member processes a record
//   MEMBER committed PARTITION OFFSET         the coordinator has acknowledged a commit
//   MEMBER failed MESSAGE…                    a fatal error
//   MEMBER changing                           the member is about to start, close or be killed
//   MEMBER exited                             the member has closed, or was killed

export class GroupHistory {
  readonly problems: string[] = [];
  /** The revoked partitions, in order. */
  readonly revocations: string[] = [];
  /** Records that were processed again before their commit, which at-least-once allows. */
  redelivered = 0;
  /** Records that were processed again after a commit made during a rebalance. */
  overlapping = 0;
  readonly #hasCallbacks: boolean;
  readonly #owners = new Map<string, string>();
  readonly #committed = new Map<string, number>();
  #committedBeforeRebalance: ReadonlyMap<string, number> = new Map();
  /** The offset after the highest processed one. */
  readonly #processed = new Map<string, number>();

  /**
   * Without rebalance callbacks, a member cannot finish its records before it releases a partition.
   * Then ownership is not checked, and only commits from before a rebalance prevent redelivery.
   */
  constructor(hasCallbacks: boolean) {
    this.#hasCallbacks = hasCallbacks;
  }

  add(line: string): void {
    const [member = "", event, ...rest] = line.trim().split(" ");
    const [partition = "", offset = ""] = rest;
    if (event === "assigned") this.#assign(member, rest);
    else if (event === "revoked") this.#revoke(member, rest);
    else if (event === "record") this.#process(member, partition, Number(offset));
    else if (event === "committed") this.#commit(partition, Number(offset));
    else if (event === "changing") this.#committedBeforeRebalance = new Map(this.#committed);
    else if (event === "exited") this.#release(member, this.ownedBy(member));
    else if (event === "lost") this.#lose(member, rest);
    else this.problems.push(line);
  }

  /** Sorted. */
  ownedBy(member: string): string[] {
    const owned = [...this.#owners].filter(([, owner]) => owner === member);
    return owned.map(([partition]) => partition).sort();
  }

  committed(partition: string): number {
    return this.#committed.get(partition) ?? 0;
  }

  #assign(member: string, partitions: readonly string[]): void {
    for (const partition of partitions) {
      const owner = this.#owners.get(partition) ?? member;
      if (owner !== member) this.problems.push(`${member} got ${partition} while ${owner} had it`);
      this.#owners.set(partition, member);
    }
  }

  #revoke(member: string, partitions: readonly string[]): void {
    this.revocations.push(...partitions);
    this.#release(member, partitions);
  }

  /** No scenario lets the session of a running member expire. */
  #lose(member: string, partitions: readonly string[]): void {
    if (partitions.length > 0) this.problems.push(`${member} lost ${partitions.join(" ")}`);
    this.#release(member, partitions);
  }

  #release(member: string, partitions: readonly string[]): void {
    for (const partition of partitions) {
      if (this.#owners.get(partition) === member) this.#owners.delete(partition);
    }
  }

  #process(member: string, partition: string, offset: number): void {
    const what = `${member} processed ${partition} at ${offset}`;
    const next = this.#processed.get(partition) ?? 0;
    if (this.#hasCallbacks && this.#owners.get(partition) !== member) {
      this.problems.push(`${what} without owning it`);
    }
    if (offset > next) this.problems.push(`${what}, but offset ${next} was skipped`);
    const binding = this.#hasCallbacks ? this.#committed : this.#committedBeforeRebalance;
    if (offset < (binding.get(partition) ?? 0))
      this.problems.push(`${what} again after its commit`);
    else if (offset < this.committed(partition)) this.overlapping++;
    else if (offset < next) this.redelivered++;
    this.#processed.set(partition, Math.max(next, offset + 1));
  }

  #commit(partition: string, offset: number): void {
    if (offset > (this.#processed.get(partition) ?? 0)) {
      this.problems.push(`${partition} was committed at ${offset} before it was processed`);
    }
    this.#committed.set(partition, Math.max(this.committed(partition), offset));
  }
}
