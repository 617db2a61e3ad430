// The checksum of a row. Their sum is that of a store partition, which each commit records, so it
// is part of the stored formats.

import { crc32 } from "node:zlib";
import { type Binary, NEVER, type RowEntry, type RowId } from "./row.ts";

/** Up to this length, a loop is faster than a native call. */
const SHORT_LENGTH = 64;

/** A signed 32-bit integer; 0 for a row that does not exist. */
export function checksumOf({ key, time, sequence }: RowId, entry: RowEntry | undefined): number {
  if (entry === undefined) return 0;
  let hash = mixBytes(mixBytes(entry.fires ? 1 : 2, key), entry.value);
  hash = mixLong(mixLong(hash, time), sequence);
  return mixLong(mixLong(hash, entry.timestamp), entry.due === NEVER ? -1 : entry.due);
}

/** A bijection of each argument, so that one changed word always changes the result. */
function mix(hash: number, word: number): number {
  const product = Math.imul(hash ^ word, 0x5bd1e995);
  return product ^ (product >>> 15);
}

function mixLong(hash: number, integer: number): number {
  return mix(mix(hash, integer | 0), (integer / 2 ** 32) | 0);
}

function mixBytes(seed: number, bytes: Binary): number {
  let hash = mix(mix(seed, 0), bytes.length);
  if (bytes.length > SHORT_LENGTH) return mix(hash, crc32(bytes));
  for (let i = 0; i < bytes.length; i++) hash = mix(hash, bytes.charCodeAt(i));
  return hash;
}
