// The numbers and names that all packages share. Brands keep an offset from being passed as an
// epoch; at run time they are plain numbers and strings.

import { assert } from "./assert.ts";

declare const brand: unique symbol;
type Branded<T, Name extends string> = T & { readonly [brand]: Name };

/** The position of a record in a partition's log, from 0. A safe integer. */
export type Offset = Branded<number, "Offset">;
/** The leader epoch of a partition or quorum; it increases with each election. -1: none. */
export type Epoch = Branded<number, "Epoch">;
/** The id of a broker or controller. -1: none. */
export type NodeId = Branded<number, "NodeId">;
/** A UUID as Kafka prints it: 22 characters of URL-safe base64 without padding. */
export type Uuid = Branded<string, "Uuid">;

export interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

/** A partition, identified by the id of its topic. */
export interface PartitionRef {
  readonly topicId: Uuid;
  readonly partition: number;
}

/** The key of a partition in maps. */
export function keyOf({ topic, partition }: TopicPartition): string {
  return `${topic} ${partition}`;
}

/** Sorts by topic name, then by partition. */
export function byPartition(a: TopicPartition, b: TopicPartition): number {
  return a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1;
}

/** The key of a partition in maps by topic id. */
export function idKeyOf({ topicId, partition }: PartitionRef): string {
  return `${topicId} ${partition}`;
}

/** Asserts that a number is a safe integer. */
export function offset(value: number): Offset {
  assert(Number.isSafeInteger(value), "An offset is a safe integer", { value });
  return value as Offset;
}

/**
 * Converts an int64 of the protocol to a number. A value beyond the safe integers becomes the
 * nearest safe one: as an offset or a timestamp, both lie outside of every log.
 */
export function safeInteger(value: bigint): number {
  if (value > MAX_SAFE) return Number.MAX_SAFE_INTEGER;
  if (value < MIN_SAFE) return Number.MIN_SAFE_INTEGER;
  int64Bytes.setBigInt64(0, value);
  const high = int64Bytes.getInt32(0);
  const low = int64Bytes.getInt32(4);
  return high === low >> 31 ? low : high * WORD + (low >>> 0);
}

/** Converts any integer to an int64. The largest int64 rounds to 2^63, which would wrap around. */
export function saturatedInt64(value: number): bigint {
  return value >= 2 ** 63 ? 2n ** 63n - 1n : BigInt(value);
}

/** Converts a safe integer to an int64 of the protocol. */
export function int64Of(value: number): bigint {
  int64Bytes.setInt32(0, Math.floor(value / WORD));
  int64Bytes.setInt32(4, value);
  return int64Bytes.getBigInt64(0);
}

/** V8 compiles conversions through a DataView, whereas `Number` and `BigInt` call its runtime. */
const int64Bytes = new DataView(new ArrayBuffer(8));
const WORD = 2 ** 32;
const MAX_SAFE = BigInt(Number.MAX_SAFE_INTEGER);
const MIN_SAFE = BigInt(Number.MIN_SAFE_INTEGER);

export function epoch(value: number): Epoch {
  return value as Epoch;
}

export function nodeId(value: number): NodeId {
  return value as NodeId;
}

export const NO_NODE = -1 as NodeId;

/** Kafka's value for an absent UUID. */
export const ZERO_UUID = "AAAAAAAAAAAAAAAAAAAAAA" as Uuid;
/** The topic id of `__cluster_metadata`. */
export const METADATA_TOPIC_ID = "AAAAAAAAAAAAAAAAAAAAAQ" as Uuid;
export const METADATA_TOPIC = "__cluster_metadata";

/** Converts the 16 bytes of a UUID. */
export function uuidFromBytes(bytes: Uint8Array): Uuid {
  assert(bytes.length === UUID_BYTES, "A uuid has 16 bytes", { length: bytes.length });
  let bits = 0;
  let count = 0;
  let to = 0;
  for (let i = 0; i < UUID_BYTES; i++) {
    bits = (bits << 8) | (bytes[i] as number);
    for (count += 8; count >= 6; to++) {
      count -= 6;
      characters[to] = ALPHABET.charCodeAt((bits >>> count) & 63);
    }
  }
  characters[to] = ALPHABET.charCodeAt((bits << (6 - count)) & 63);
  return String.fromCharCode(...characters) as Uuid;
}

export function uuidToBytes(uuid: Uuid): Uint8Array {
  const bytes = new Uint8Array(UUID_BYTES);
  writeUuid(uuid, bytes, 0);
  return bytes;
}

/** Writes a UUID's 16 bytes at `at`, without allocating an array. */
export function writeUuid(uuid: Uuid, bytes: Uint8Array, at: number): void {
  const isWhole = uuid.length === UUID_CHARACTERS;
  if (!isWhole) assert(isWhole, "A uuid has 22 characters", { uuid });
  let bits = 0;
  let count = 0;
  let to = at;
  for (let i = 0; i < UUID_CHARACTERS; i++) {
    // Bits above the last byte are lost beyond 32, as they should be.
    bits = (bits << 6) | (SIX_BITS[uuid.charCodeAt(i)] as number);
    count += 6;
    if (count < 8) continue;
    count -= 8;
    bytes[to++] = bits >>> count;
  }
}

const UUID_BYTES = 16;
const UUID_CHARACTERS = 22;
/** The character codes of the UUID that is being converted to text. */
const characters = new Array<number>(UUID_CHARACTERS).fill(0);
const ALPHABET = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
/** The six bits that a character stands for, by its code. */
const SIX_BITS = new Uint8Array(128);
for (let i = 0; i < ALPHABET.length; i++) SIX_BITS[ALPHABET.charCodeAt(i)] = i;

/** Whether a string is a UUID in Kafka's form. */
export function isUuid(text: string): text is Uuid {
  // The last character carries 2 bits only.
  return /^[A-Za-z0-9_-]{21}[AQgw]$/.test(text);
}
