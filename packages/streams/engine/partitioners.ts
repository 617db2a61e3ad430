// The functions by which producers select the partition of a key.

import { crc32 } from "node:zlib";
import { partitionOfKey } from "@odradek/client";
import { wrongArgument } from "@odradek/client/internal";

export type PartitionFunction = (key: Uint8Array, partitions: number) => number;

/**
 * "murmur2" is the default of Java, kafkajs 2 and this client; "crc32" that of librdkafka. With
 * "manual", producers keep each key in one partition, but the key alone does not say in which.
 */
export type KeyPartitioner = "murmur2" | "crc32" | "manual" | PartitionFunction;

/** More misplaced keys indicate another partitioner, which misplaces at least half of them. */
export const STRAY_SHARE_MAX = 0.2;

export const byCrc32: PartitionFunction = (key, partitions) => crc32(key) % partitions;

/** Throws Fault "configuration", as does the function if it selects no partition. */
export function partitionFunctionOf(given: KeyPartitioner = "murmur2"): PartitionFunction {
  if (given === "murmur2" || given === "manual") return partitionOfKey;
  if (given === "crc32") return byCrc32;
  if (typeof given !== "function") {
    throw wrongArgument("partitioner", given, '"murmur2", "crc32", "manual" or a function');
  }
  return (key, partitions) => {
    const result = given(key, partitions);
    if (Number.isInteger(result) && result >= 0 && result < partitions) return result;
    throw wrongArgument("partitioner result", result, `0 to ${partitions - 1}`);
  };
}
