// One fetch session: the partitions that its client reads, and what it was told of each. A fetch
// costs as much as there is to read:
//
// | a partition is | because                                             | it is read      |
// |----------------|-----------------------------------------------------|-----------------|
// | awake          | it was named, has moved, or may not rest            | with each fetch |
// | pending        | it rests, but something is to be told, or may be    | as if awake     |
// | at rest        | the client has everything, and knows that it has    | not             |
//
// A fetch that waits is woken by the first, not by the second. Where nobody puts partitions to
// rest, all are awake.

import { idKeyOf, keyOf } from "@odradek/base";
import type { Rest, Sleeper } from "../partitions/replica/rest.ts";
import type { Waking } from "../partitions/service.ts";
import { Waiters } from "../partitions/waiters.ts";
import type { SessionPartition, SessionRequest, PartitionReport } from "./session_request.ts";

const NOTHING_TOLD = -1;

export type SessionOptions = Pick<Session, "usesIds" | "isFollower" | "owner">;

export class Session {
  readonly id: number;
  readonly usesIds: boolean;
  /** A follower's: all that it reads is read again and again. */
  readonly isFollower: boolean;
  /** See `SessionRequest.owner`. */
  readonly owner: string | undefined;
  /** That the next request must name. */
  epoch = 1;
  /** Monotonic ms. */
  lastUsedMs = 0;
  readonly #entries = new Map<string, Entry>();
  readonly #awake = new Set<Entry>();
  readonly #pending = new Set<Entry>();
  readonly #waiters = new Waiters();
  #turns = 0;
  /** How often one was woken. */
  #wakings = 0;
  /** For whom partitions rest. */
  #reader: string | undefined;
  #isOver = false;

  constructor(id: number, { usesIds, isFollower, owner }: SessionOptions) {
    this.id = id;
    this.usesIds = usesIds;
    this.isFollower = isFollower;
    this.owner = owner;
  }

  get size(): number {
    return this.#entries.size;
  }

  /** Whether there are partitions that need not be read. */
  get hasRest(): boolean {
    return this.#awake.size < this.#entries.size;
  }

  /** What a request names is read from now on, as it says; what it forgets is not. */
  follow({ partitions, forgotten, reader }: SessionRequest): void {
    // What is quiet for one reader may not be for another.
    if (reader !== this.#reader) this.#wakeAll();
    this.#reader = reader;
    for (const partition of partitions) this.name(partition);
    for (const partition of forgotten) this.#forget(partition);
  }

  name(partition: SessionPartition): void {
    const key = this.#keyOf(partition);
    let entry = this.#entries.get(key);
    if (entry === undefined) {
      entry = new Entry(this, partition, this.#turns++);
      this.#entries.set(key, entry);
    }
    this.#rouse(entry);
    entry.partition = partition;
  }

  #forget(partition: Named): void {
    const key = this.#keyOf(partition);
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    this.#rouse(entry);
    this.#awake.delete(entry);
    this.#entries.delete(key);
  }

  /** In the order in which they are read: what had records comes last. */
  toRead(): SessionPartition[] {
    for (const entry of this.#pending) this.#rouse(entry);
    return [...this.#awake].sort((a, b) => a.turn - b.turn).map(({ partition }) => partition);
  }

  /** Remembers what the client is told of a partition, and whether there is anything to tell. */
  tell(partition: Named, told: PartitionReport): boolean {
    const entry = this.#entries.get(this.#keyOf(partition));
    if (entry === undefined) return true;
    const { hasRecords, hasError, isUrgent, highWatermark, logStartOffset } = told;
    const isNews = hasRecords || hasError || isUrgent || entry.highWatermark !== highWatermark ||
      entry.logStartOffset !== logStartOffset;
    if (hasRecords) entry.turn = this.#turns++;
    // After an error the partition is told again, whatever it has.
    entry.highWatermark = hasError ? NOTHING_TOLD : highWatermark;
    entry.logStartOffset = logStartOffset;
    return isNews;
  }

  /**
   * A read for this reader found nothing, or it was told what a read found: it may rest, if `begin`
   * lets it. Whether it does; if not, it is read again.
   */
  rest(partition: SessionPartition, begin: (sleeper: Sleeper) => Rest | undefined): boolean {
    const entry = this.#entries.get(this.#keyOf(partition));
    // It may have been named anew meanwhile, by another connection.
    if (this.#isOver || this.#reader === undefined || entry?.partition !== partition) return false;
    entry.rest ??= begin(entry);
    if (entry.rest === undefined) return false;
    this.#awake.delete(entry);
    entry.moved(entry.rest);
    return true;
  }

  /** For a fetch that waits: awake as soon as one of those at rest has woken. */
  nextWaking(): Waking {
    const before = this.#wakings;
    return { waiters: this.#waiters, isAwake: () => this.#wakings !== before };
  }

  /** No watcher outlives it. A fetch that waits still reads everything. */
  end(): void {
    this.#isOver = true;
    this.#wakeAll();
    this.#woken();
  }

  /** By its partition: there may be something to fetch. */
  wake(entry: Entry): void {
    this.#rouse(entry);
    this.#woken();
  }

  /** By its partition: there is something to tell, or not any more. */
  pend(entry: Entry, isPending: boolean): void {
    if (isPending) this.#pending.add(entry);
    else this.#pending.delete(entry);
  }

  #woken(): void {
    this.#wakings++;
    this.#waiters.wake();
  }

  #wakeAll(): void {
    if (!this.hasRest) return;
    for (const entry of this.#entries.values()) this.#rouse(entry);
  }

  #rouse(entry: Entry): void {
    entry.rest?.end();
    entry.rest = undefined;
    this.#pending.delete(entry);
    this.#awake.add(entry);
  }

  #keyOf(partition: Named): string {
    return this.usesIds ? idKeyOf(partition) : keyOf(partition);
  }
}

type Named = Pick<SessionPartition, "topic" | "topicId" | "partition">;

/** One partition of a session, and what the client was told of it last. */
class Entry implements Sleeper {
  partition: SessionPartition;
  turn: number;
  /** Of a partition that has just come into the session, whatever it has is news. */
  highWatermark = NOTHING_TOLD;
  logStartOffset = NOTHING_TOLD;
  /** Undefined: it is awake. */
  rest: Rest | undefined;
  readonly #session: Session;

  constructor(session: Session, partition: SessionPartition, turn: number) {
    this.#session = session;
    this.partition = partition;
    this.turn = turn;
  }

  get fetchedMs(): number {
    return this.#session.lastUsedMs;
  }

  moved({ partition: { highWatermark, log }, mayGoOn }: Rest): void {
    const isTold = this.highWatermark === highWatermark && this.logStartOffset === log.startOffset;
    this.#session.pend(this, !isTold || !mayGoOn);
  }

  wake(): void {
    this.rest = undefined;
    this.#session.wake(this);
  }
}
