// One fetch session (KIP-227): the partitions that a client reads, and what it last received for
// each. A fetch only visits the partitions that have changed:
//
// | state   | meaning                                                   | read by a fetch |
// |---------|-----------------------------------------------------------|-----------------|
// | awake   | it was named, has new records, or may not rest            | yes             |
// | pending | it has no records, but the client has outdated offsets    | yes             |
// | resting | the client has everything                                 | no              |
//
// A waiting fetch ends when a partition becomes awake, but not when it becomes pending. An entry
// that is not awake watches its partition (`replica/reading/rest.ts`), and wakes on new records,
// a new leader epoch, and when the partition is deleted or moves to another reactor.

import { type CallOutcome, isReadRefused } from "../calls/refused.ts";
import type { Resting, Sleeper } from "../replica/reading/rest.ts";
import type { FetchAnswer, Waking } from "../partitions/service.ts";
import { Waiters } from "../calls/waiters.ts";
import {
  isSameReader,
  type PartitionName,
  type SessionPartition,
  type SessionReader,
  type SessionRequest,
} from "./session_request.ts";

const NOT_REPORTED = -1;

type ReportedOffsets = readonly [highWatermark: number, logStartOffset: number];

/** A session as a plain value, from which it is created or moved to another reactor. */
export interface SessionSnapshot {
  readonly id: number;
  /** The epoch that the next request must have. */
  readonly epoch: number;
  readonly usesIds: boolean;
  readonly isFollower: boolean;
  /** See `SessionRequest.owner`. */
  readonly owner: string;
  /** Monotonic ms. Absent for a new session. */
  readonly createdMs?: number;
  /** In the order in which they are read. */
  readonly partitions: readonly SessionPartition[];
  /** The offsets in the last response, for each of `partitions`. Absent for a new session. */
  readonly reported?: readonly ReportedOffsets[];
}

export class Session {
  readonly id: number;
  readonly usesIds: boolean;
  readonly isFollower: boolean;
  readonly owner: string;
  /** The epoch that the next request must have. */
  epoch: number;
  /** Monotonic ms. */
  createdMs = 0;
  /** Monotonic ms. */
  lastUsedMs = 0;
  /** By topic id or name, and partition. */
  readonly #topics = new Map<string, Map<number, SessionEntry>>();
  /** All awake and pending entries, and those that have stopped being so since the last read. */
  #listed: SessionEntry[] = [];
  readonly #waiters = new Waiters();
  #size = 0;
  #restingCount = 0;
  #turns = 0;
  #wakeups = 0;
  #reader: SessionReader | undefined;
  #hasEnded = false;

  constructor({ id, epoch, usesIds, isFollower, owner, partitions, reported }: SessionSnapshot) {
    this.id = id;
    this.epoch = epoch;
    this.usesIds = usesIds;
    this.isFollower = isFollower;
    this.owner = owner;
    for (const [i, partition] of partitions.entries()) {
      const entry = this.#name(partition);
      entry.reported = reported?.[i] ?? entry.reported;
    }
  }

  get size(): number {
    return this.#size;
  }

  /** Whether some partitions are not awake. */
  get hasRest(): boolean {
    return this.#restingCount > 0;
  }

  get snapshot(): SessionSnapshot {
    const { id, epoch, usesIds, isFollower, owner, createdMs } = this;
    const entries = this.#entries();
    sortByTurn(entries);
    const partitions = entries.map((one) => one.asked);
    const reported = entries.map((one) => one.reported);
    return { id, epoch, usesIds, isFollower, owner, createdMs, partitions, reported };
  }

  /** Applies an incremental request. */
  follow({ partitions, forgotten, reader }: SessionRequest): void {
    if (!isSameReader(reader, this.#reader)) {
      this.#wakeAll();
      this.#reader = reader;
    }
    for (const partition of partitions) this.#name(partition);
    for (const partition of forgotten) this.#forget(partition);
  }

  /** The entries that a fetch has to read. Those that had records most recently come last. */
  toRead(): readonly SessionEntry[] {
    const entries: SessionEntry[] = [];
    for (const entry of this.#listed) {
      if (entry.state === "pending") this.#rouse(entry);
      entry.isListed = entry.state === "awake";
      if (entry.isListed) entries.push(entry);
    }
    sortByTurn(entries);
    this.#listed = entries;
    return entries.slice();
  }

  /** Records the result of a read. Returns whether the response has to include the partition. */
  report(entry: SessionEntry, outcome: CallOutcome<FetchAnswer>): boolean {
    if (!isReadRefused(outcome) && outcome.sizeBytes > 0) entry.turn = this.#turns++;
    return entry.report(outcome) || this.#hasEnded || entry.state === "forgotten";
  }

  /**
   * Lets an entry rest after a read of `asked` has found nothing, if `watch` returns a watcher for
   * it. Returns whether it rests.
   */
  rest(
    entry: SessionEntry,
    asked: SessionPartition,
    watch: (sleeper: Sleeper) => Resting | undefined,
  ): boolean {
    // Another connection may have named or forgotten it meanwhile.
    const isCurrent = entry.asked === asked && entry.state !== "forgotten";
    if (this.#hasEnded || this.#reader === undefined || !isCurrent) return false;
    if (entry.rest === undefined) {
      entry.rest = watch(entry);
      if (entry.rest === undefined) return false;
      this.#restingCount++;
    }
    entry.moved(entry.rest);
    return true;
  }

  /** Counts how often a resting partition has woken. */
  get wakeups(): number {
    return this.#wakeups;
  }

  /** For a fetch that waits: awake as soon as `wakeups` differs from `before`. */
  nextWaking(before = this.#wakeups): Waking {
    return { waiters: this.#waiters, isAwake: () => this.#wakeups !== before };
  }

  /** Removes all watchers. A fetch that is waiting reads all partitions, and responds. */
  end(): void {
    this.#hasEnded = true;
    this.#wakeAll();
    this.#woken();
  }

  /** Called by an entry whose partition may have something to fetch. */
  wake(entry: SessionEntry): void {
    this.#rouse(entry);
    this.#woken();
  }

  /** Called by an entry that has become pending. */
  list(entry: SessionEntry): void {
    if (!entry.isListed) this.#listed.push(entry);
    entry.isListed = true;
  }

  #name(asked: SessionPartition): SessionEntry {
    const key = this.usesIds ? asked.topicId : asked.topic;
    let topic = this.#topics.get(key);
    if (topic === undefined) this.#topics.set(key, (topic = new Map()));
    let entry = topic.get(asked.partition);
    if (entry === undefined) {
      entry = new SessionEntry(this, asked, this.#turns++);
      topic.set(asked.partition, entry);
      this.#size++;
    }
    this.#rouse(entry);
    entry.asked = asked;
    return entry;
  }

  #forget({ topic: name, topicId, partition }: PartitionName): void {
    const key = this.usesIds ? topicId : name;
    const topic = this.#topics.get(key);
    const entry = topic?.get(partition);
    if (topic === undefined || entry === undefined) return;
    this.#rouse(entry);
    entry.state = "forgotten";
    this.#size--;
    topic.delete(partition);
    if (topic.size === 0) this.#topics.delete(key);
  }

  #entries(): SessionEntry[] {
    return [...this.#topics.values()].flatMap((topic) => [...topic.values()]);
  }

  #woken(): void {
    this.#wakeups++;
    this.#waiters.wake();
  }

  #wakeAll(): void {
    if (this.hasRest) for (const entry of this.#entries()) this.#rouse(entry);
  }

  #rouse(entry: SessionEntry): void {
    const { rest } = entry;
    if (rest !== undefined) {
      entry.rest = undefined;
      this.#restingCount--;
      rest.end();
    }
    entry.state = "awake";
    this.list(entry);
  }
}

/** Up to this length, an insertion sort is cheaper than setting up `Array.sort`. */
const INSERTION_SORT_MAX = 16;

function sortByTurn(entries: SessionEntry[]): void {
  if (entries.length > INSERTION_SORT_MAX) return void entries.sort((a, b) => a.turn - b.turn);
  for (let i = 1; i < entries.length; i++) {
    const entry = entries[i] as SessionEntry;
    let at = i;
    for (; at > 0 && (entries[at - 1] as SessionEntry).turn > entry.turn; at--) {
      entries[at] = entries[at - 1] as SessionEntry;
    }
    entries[at] = entry;
  }
}

/** One partition of a session. Only the session changes it. */
export class SessionEntry implements Sleeper {
  /** The partition as the client named it last. */
  asked: SessionPartition;
  /** Its position in the order of reads. */
  turn: number;
  state: "awake" | "pending" | "resting" | "forgotten" = "awake";
  isListed = false;
  /** The watcher of a pending or resting entry. */
  rest: Resting | undefined;
  readonly #session: Session;
  /** The offsets in the last response. */
  #highWatermark = NOT_REPORTED;
  #logStartOffset = NOT_REPORTED;

  constructor(session: Session, asked: SessionPartition, turn: number) {
    this.#session = session;
    this.asked = asked;
    this.turn = turn;
  }

  get fetchedMs(): number {
    return this.#session.lastUsedMs;
  }

  get reported(): ReportedOffsets {
    return [this.#highWatermark, this.#logStartOffset];
  }

  set reported(offsets: ReportedOffsets) {
    [this.#highWatermark, this.#logStartOffset] = offsets;
  }

  /** Remembers the offsets of a result. Returns whether it has news for the client. */
  report(outcome: CallOutcome<FetchAnswer>): boolean {
    if (isReadRefused(outcome)) {
      // The client also has to learn that the error is over.
      this.#highWatermark = NOT_REPORTED;
      return true;
    }
    const { highWatermark, logStartOffset, sizeBytes, diverging, nearer } = outcome;
    const isKnown = this.#isReported(highWatermark, logStartOffset);
    this.#highWatermark = highWatermark;
    this.#logStartOffset = logStartOffset;
    if (!isKnown || sizeBytes > 0 || diverging !== undefined || nearer !== undefined) return true;
    // A follower ignores a high watermark above its log end, so it may need the same one again.
    const { highWatermark: ofFollower, fetchOffset } = this.asked;
    return ofFollower !== undefined && ofFollower < Math.min(highWatermark, fetchOffset);
  }

  moved({ highWatermark, logStartOffset, mayGoOn }: Resting): void {
    const isPending = !mayGoOn || !this.#isReported(highWatermark, logStartOffset);
    this.state = isPending ? "pending" : "resting";
    if (isPending) this.#session.list(this);
  }

  wake(): void {
    this.#session.wake(this);
  }

  #isReported(highWatermark: number, logStartOffset: number): boolean {
    return this.#highWatermark === highWatermark && this.#logStartOffset === logStartOffset;
  }
}
