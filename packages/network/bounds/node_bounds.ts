// How much of a node its clients use, and how often each bound on that was met: in memory that all
// threads share. Connections, bytes and fetch sessions are one budget for the node, whichever
// reactor has them.

import { assert } from "@odradek/base";
import { allocatePools, type MemoryPools, openPools, type PoolsMemory } from "../memory/pools.ts";
import { type UsageMemory, UsageTable, type UsageTerms } from "../quotas/usage_table.ts";

/** The limits, by configuration key, as metrics and log lines name them. */
export const BOUNDS = [
  "max.connections",
  "max.connections.per.ip",
  "max.connection.creation.rate",
  "socket.listen.backlog.size",
  "connections.max.idle.ms",
  "socket.request.max.bytes",
  "sasl.server.max.receive.size",
  "queued.max.request.bytes",
  "odradek.connection.queued.max.request.bytes",
  "odradek.connection.queued.max.response.bytes",
  "odradek.connection.stalled.max.ms",
  "max.incremental.fetch.session.cache.slots",
  "group.max.size",
  "group.consumer.max.size",
  "group.share.max.size",
  "group.streams.max.size",
  "odradek.producer.states.max",
  "odradek.transactional.ids.max",
  "connection_creation_rate",
  "request_elements",
  "large_requests",
  "response_memory",
  "malformed",
] as const;
/** The last four have no configuration key. */
export type Bound = (typeof BOUNDS)[number];

export interface NodeAllowance {
  /** The memory for requests. */
  readonly requestBytesMax: number;
  /** The memory for responses. Default: unlimited. */
  readonly responseBytesMax?: number;
  /** The most connections that the OS allows the process, regardless of `max.connections`. */
  readonly connectionsMax: number;
  /** How quota usage is measured. Default: Kafka's windows, with capacity for few clients. */
  readonly usage?: UsageTerms;
}

/** The memory that the threads of a node share. */
export interface NodeBoundsMemory {
  readonly counts: SharedArrayBuffer;
  readonly usage: UsageMemory;
  readonly pools: PoolsMemory;
  /** As `NodeAllowance.requestBytesMax`. */
  readonly requestBytesMax: number;
}

const UNLIMITED: NodeAllowance = {
  requestBytesMax: Number.MAX_SAFE_INTEGER,
  connectionsMax: Number.MAX_SAFE_INTEGER,
};

const INT_MAX = 2 ** 31 - 1;

// The memory: int32 gauges, then int64 counters, then the rows of addresses.
const [CONNECTIONS, CONNECTIONS_MAX] = [0, 1];
const [FETCH_SESSIONS, FOLLOWER_SESSIONS, ELEMENTS, LISTENERS] = [2, 3, 4, 5];
const LISTENERS_MAX = 60;
const PRODUCER_STATES = LISTENERS + LISTENERS_MAX;
const PRODUCER_STATES_MAX = PRODUCER_STATES + 1;
const GAUGES = PRODUCER_STATES_MAX + 1;
/** Addresses are counted in several rows of cells, each by another hash; the least counts. */
const ROWS = 4;
const CELLS = 4096;
/** Int64s begin at a multiple of their size. */
const COUNTERS_AT = Math.ceil(GAUGES / 2) * BigInt64Array.BYTES_PER_ELEMENT;
/** Each limit has its count, and then each has the wall-clock time at which it was last reached. */
const COUNTERS = 2 * BOUNDS.length;
const ROWS_AT = COUNTERS_AT + COUNTERS * BigInt64Array.BYTES_PER_ELEMENT;
const BYTES = ROWS_AT + ROWS * CELLS * Int32Array.BYTES_PER_ELEMENT;

export class NodeBounds {
  /** Handed to the other threads. */
  readonly memory: NodeBoundsMemory;
  /** The quota usage of clients. */
  readonly usage: UsageTable;
  readonly pools: MemoryPools;
  readonly #gauges: Int32Array<SharedArrayBuffer>;
  readonly #counters: BigInt64Array<SharedArrayBuffer>;
  readonly #cells: Int32Array<SharedArrayBuffer>;

  constructor(memory: NodeBoundsMemory) {
    const { counts, usage } = memory;
    this.memory = memory;
    this.usage = new UsageTable(usage);
    this.pools = openPools(memory.pools);
    this.#gauges = new Int32Array(counts, 0, GAUGES);
    this.#counters = new BigInt64Array(counts, COUNTERS_AT, COUNTERS);
    this.#cells = new Int32Array(counts, ROWS_AT, ROWS * CELLS);
  }

  static of(allowance: NodeAllowance = UNLIMITED): NodeBounds {
    const { requestBytesMax, responseBytesMax = Infinity, connectionsMax, usage } = allowance;
    const bounds = new NodeBounds({
      counts: new SharedArrayBuffer(BYTES),
      usage: UsageTable.of(usage).memory,
      pools: allocatePools(requestBytesMax, responseBytesMax),
      requestBytesMax,
    });
    bounds.#gauges[CONNECTIONS_MAX] = Math.min(connectionsMax, INT_MAX);
    return bounds;
  }

  met(bound: Bound, nowMs = 0): void {
    const index = BOUNDS.indexOf(bound);
    Atomics.add(this.#counters, index, 1n);
    Atomics.store(this.#counters, BOUNDS.length + index, BigInt(Math.floor(nowMs)));
  }

  /** When the limit was last reached, on the wall clock; undefined if it never was. */
  lastMetMs(bound: Bound): number | undefined {
    if (this.count(bound) === 0) return undefined;
    return Number(Atomics.load(this.#counters, BOUNDS.length + BOUNDS.indexOf(bound)));
  }

  /** How often the limit was reached since startup. */
  count(bound: Bound): number {
    return Number(Atomics.load(this.#counters, BOUNDS.indexOf(bound)));
  }

  /** The used bytes of all pools. */
  get heldBytes(): number {
    return Object.values(this.pools).reduce((sum, pool) => sum + pool.usedBytes, 0);
  }

  /** Pairs of a producer id and a replica. */
  get producerStates(): number {
    return this.#gauge(PRODUCER_STATES);
  }

  addProducerStates(change: number): void {
    Atomics.add(this.#gauges, PRODUCER_STATES, change);
  }

  /** 0: there is no limit. */
  get producerStatesMax(): number {
    return this.#gauge(PRODUCER_STATES_MAX);
  }

  set producerStatesMax(max: number) {
    Atomics.store(this.#gauges, PRODUCER_STATES_MAX, max);
  }

  get connectionsMax(): number {
    return this.#gauge(CONNECTIONS_MAX);
  }

  get connections(): number {
    return this.#gauge(CONNECTIONS);
  }

  connectionsOf(listener: number): number {
    return this.#gauge(LISTENERS + listener);
  }

  /** A connection has begun (1) or ended (-1). `listener`: its number in this node. */
  connected(listener: number, change: 1 | -1): void {
    assert(listener < LISTENERS_MAX, `A node has at most ${LISTENERS_MAX} listeners`);
    Atomics.add(this.#gauges, CONNECTIONS, change);
    Atomics.add(this.#gauges, LISTENERS + listener, change);
  }

  get fetchSessions(): number {
    return this.#gauge(FETCH_SESSIONS) + this.#gauge(FOLLOWER_SESSIONS);
  }

  /** Counts one more fetch session; false if there are `max` of its kind already. */
  takeFetchSession(max: number, isFollower = false): boolean {
    return this.#take(isFollower ? FOLLOWER_SESSIONS : FETCH_SESSIONS, 1, max);
  }

  /** Counts the elements of a large request in flight; false: the total would exceed `max`. */
  takeElements(count: number, max: number): boolean {
    return this.#take(ELEMENTS, count, max);
  }

  releaseElements(count: number): void {
    Atomics.sub(this.#gauges, ELEMENTS, count);
  }

  endFetchSession(isFollower: boolean): void {
    Atomics.sub(this.#gauges, isFollower ? FOLLOWER_SESSIONS : FETCH_SESSIONS, 1);
  }

  /**
   * Counts one more connection from an address; returns false if there are `max` already. If
   * threads race for the last slot, one gets it.
   */
  takeFrom(address: string, max: number): boolean {
    const [first, ...others] = cellsOf(address) as [number, ...number[]];
    for (const cell of others) Atomics.add(this.#cells, cell, 1);
    // Whoever was here before is in all other rows as well, and so is this one.
    const isTaken = Atomics.add(this.#cells, first, 1) < max ||
      others.some((cell) => Atomics.load(this.#cells, cell) <= max);
    if (!isTaken) this.leftFrom(address);
    return isTaken;
  }

  leftFrom(address: string): void {
    for (const cell of cellsOf(address)) Atomics.add(this.#cells, cell, -1);
  }

  /** Never undercounts; overcounts only if the address collides with others in every row. */
  connectionsFrom(address: string): number {
    return Math.min(...cellsOf(address).map((cell) => Atomics.load(this.#cells, cell)));
  }

  #take(at: number, count: number, max: number): boolean {
    for (;;) {
      const used = this.#gauge(at);
      if (used + count > max) return false;
      if (Atomics.compareExchange(this.#gauges, at, used, used + count) === used) return true;
    }
  }

  #gauge(at: number): number {
    return Atomics.load(this.#gauges, at);
  }
}

/** One of each row. */
function cellsOf(address: string): number[] {
  // FNV-1a, then a step of its generator for each further row.
  let hash = 0x811c9dc5;
  for (let i = 0; i < address.length; i++) {
    hash = Math.imul(hash ^ address.charCodeAt(i), 0x01000193);
  }
  return Array.from({ length: ROWS }, (_, row) => {
    hash = Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d) + row;
    return row * CELLS + ((hash ^ (hash >>> 13)) >>> 0) % CELLS;
  });
}
