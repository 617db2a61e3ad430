// Divides a node's memory for requests and responses into pools, so that traffic of one kind cannot
// block another.

import { MemoryPool } from "./pool.ts";

/** Shares of the memory for requests. `SPARE_SHARE` completes them. */
const REQUEST_SHARES = {
  /** Produce requests, until their batches are in the log. */
  produce: 6 / 16,
  /** Other requests of clients, until they have a response. */
  general: 2 / 16,
  /** Requests of clients that exceed `OVERSIZED_BYTES`, and those before authentication. */
  oversized: 2 / 16,
  /** The decoders, encoders and results of batches that are too large to decompress at once. */
  compression: 1 / 16,
  /** Requests of the cluster's own nodes. */
  cluster: 1 / 16,
  /** Small requests and read-ahead. While it is full, a connection has only its own allowance. */
  pipelined: 2 / 16,
};
/** Request buffers that are kept for reuse. */
export const SPARE_SHARE = 2 / 16;

/** Shares of the memory for responses. */
const RESPONSE_SHARES = {
  /** Records that fetches have copied. */
  records: 3 / 4,
  /** Everything else that clients have not read yet. */
  unread: 1 / 4,
};

export type PoolName = keyof typeof REQUEST_SHARES | keyof typeof RESPONSE_SHARES;
export type MemoryPools = Readonly<Record<PoolName, MemoryPool>>;
export type PoolsMemory = Readonly<Record<PoolName, SharedArrayBuffer>>;

export function allocatePools(requestBytes: number, responseBytes: number): PoolsMemory {
  return {
    ...mapValues(REQUEST_SHARES, (share) => MemoryPool.allocate(share * requestBytes)),
    ...mapValues(RESPONSE_SHARES, (share) => MemoryPool.allocate(share * responseBytes)),
  };
}

export function openPools(memory: PoolsMemory): MemoryPools {
  return mapValues(memory, (buffer) => new MemoryPool(buffer));
}

function mapValues<K extends string, V, R>(all: Record<K, V>, map: (value: V) => R): Record<K, R> {
  const entries = Object.entries<V>(all).map(([key, value]) => [key, map(value)]);
  return Object.fromEntries(entries) as Record<K, R>;
}
