// The voters of a quorum: who they are, where they listen, which kraft versions they speak. A
// value: every change makes a new set. How many of them are enough, quorum.ts knows.

import { assert, type NodeId, type Uuid, ZERO_UUID } from "@odradek/base";

/**
 * A replica of the metadata log: a node id and a directory id, so that a node with a replaced disk
 * is a different replica (KIP-853). `ZERO_UUID` means that the directory is unknown.
 */
export interface ReplicaKey {
  readonly id: NodeId;
  readonly directoryId: Uuid;
}

export function isSameReplica(one: ReplicaKey, other: ReplicaKey): boolean {
  return one.id === other.id && one.directoryId === other.directoryId;
}

/** `1` or `1/<directory id>`. */
export function replicaText({ id, directoryId }: ReplicaKey): string {
  return directoryId === ZERO_UUID ? `${id}` : `${id}/${directoryId}`;
}

/** A voter's endpoint for other replicas, with its listener name. */
export interface RaftEndpoint {
  readonly name: string;
  readonly host: string;
  readonly port: number;
}

/** A voter without directory id comes from a static list of voters (kraft.version 0). */
export interface Voter extends ReplicaKey {
  readonly endpoints: readonly RaftEndpoint[];
  /** The inclusive range of kraft.version that this voter supports. */
  readonly kraftVersions: { readonly min: number; readonly max: number };
}

/** Whether the voters come from the log (kraft.version 1) rather than the configuration. */
export function isDynamic(voters: VoterSet): boolean {
  return voters.size > 0 && [...voters].every(({ directoryId }) => directoryId !== ZERO_UUID);
}

/** An immutable set of voters, sorted by id. Empty until a node has learned the voters. */
export class VoterSet {
  readonly #voters: ReadonlyMap<NodeId, Voter>;

  constructor(voters: Iterable<Voter>) {
    const sorted = [...voters].sort((a, b) => a.id - b.id);
    this.#voters = new Map(sorted.map((voter) => [voter.id, voter]));
    assert(this.#voters.size === sorted.length, "Every voter has its own id", { voters: this });
  }

  get size(): number {
    return this.#voters.size;
  }

  [Symbol.iterator](): Iterator<Voter> {
    return this.#voters.values();
  }

  get(id: NodeId): Voter | undefined {
    return this.#voters.get(id);
  }

  /** The directory is compared only where the voter's is known (KIP-853). */
  has(replica: ReplicaKey): boolean {
    const voter = this.#voters.get(replica.id);
    if (voter === undefined) return false;
    return voter.directoryId === ZERO_UUID || voter.directoryId === replica.directoryId;
  }

  isOnlyVoter(replica: ReplicaKey): boolean {
    return this.size === 1 && this.has(replica);
  }

  /** Returns undefined if the id is already a voter, even with another directory (KIP-853). */
  add(voter: Voter): VoterSet | undefined {
    return this.#voters.has(voter.id) ? undefined : new VoterSet([...this, voter]);
  }

  /**
   * Returns undefined if no voter has exactly this id and directory, or if it is the last voter: an
   * empty quorum could never commit again (KIP-853).
   */
  remove({ id, directoryId }: ReplicaKey): VoterSet | undefined {
    if (this.#voters.get(id)?.directoryId !== directoryId || this.size === 1) return undefined;
    return new VoterSet([...this].filter((voter) => voter.id !== id));
  }

  /**
   * Updates a voter's endpoints and versions, and its directory id if it had none. Returns
   * undefined if it is not a voter.
   */
  update(voter: Voter): VoterSet | undefined {
    if (!this.has(voter)) return undefined;
    return new VoterSet([...this].map((other) => (other.id === voter.id ? voter : other)));
  }

  /** The ids, for messages: `1, 2, 3`. */
  toString(): string {
    return [...this.#voters.keys()].join(", ");
  }
}
