// The hash of a group's topics, which Kafka stores in the group record: a change of it raises the
// group epoch. It equals Kafka's, so a group does not rebalance when it moves between the two.

import { uuidToBytes } from "@odradek/base";
import { xxh3 } from "@odradek/base/xxh3";
import { type ClusterImage, type TopicImage, topicNamed } from "@odradek/metadata";

type Brokers = ClusterImage["brokers"];

/** The first byte of a topic's input. */
const FORMAT_VERSION = 0;
const NO_RACK = new Uint8Array(0);

const hashes = new WeakMap<TopicImage, { readonly brokers: Brokers; readonly hash: bigint }>();

/** A signed 64-bit hash of distinct topics. Missing topics are skipped; without any it is 0. */
export function metadataHash(topicNames: Iterable<string>, image: ClusterImage): bigint {
  const topics = [...topicNames].sort().flatMap((name) => topicNamed(image, name) ?? []);
  if (topics.length === 0) return 0n;
  const input = Buffer.alloc(8 * topics.length);
  for (const [i, topic] of topics.entries()) {
    let known = hashes.get(topic);
    if (known?.brokers !== image.brokers) {
      known = { brokers: image.brokers, hash: topicHash(topic, image.brokers) };
      hashes.set(topic, known);
    }
    input.writeBigInt64LE(known.hash, 8 * i);
  }
  return xxh3(input);
}

/** Covers the id, name and partition count, and the sorted replica racks of each partition. */
function topicHash({ id, name, partitions }: TopicImage, brokers: Brokers): bigint {
  const racksByReplicas = new Map<string, Uint8Array>();
  const hasRacks = [...brokers.values()].some(({ rack }) => rack !== null);
  const racks = partitions.map(({ replicas }) => {
    if (!hasRacks) return NO_RACK;
    const key = replicas.join();
    let encoded = racksByReplicas.get(key);
    if (encoded === undefined) {
      const names = replicas.flatMap((replica) => brokers.get(replica)?.rack ?? []).sort();
      encoded = Buffer.concat(names.flatMap((rack) => [int32(rack.length), javaString(rack)]));
      racksByReplicas.set(key, encoded);
    }
    return encoded;
  });
  const head = Buffer.concat([
    Uint8Array.of(FORMAT_VERSION),
    Buffer.from(uuidToBytes(id)).swap64(),
    javaString(name),
    int32(partitions.length),
  ]);
  const input = Buffer.alloc(racks.reduce((sum, { length }) => sum + 4 + length, head.length));
  let at = head.copy(input);
  for (const [partition, encoded] of racks.entries()) {
    input.writeInt32LE(partition, at);
    input.set(encoded, at + 4);
    at += 4 + encoded.length;
  }
  return xxh3(input);
}

/** UTF-16 code units, followed by their count. */
function javaString(value: string): Uint8Array {
  return Buffer.concat([Buffer.from(value, "utf16le"), int32(value.length)]);
}

function int32(value: number): Uint8Array {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32LE(value);
  return bytes;
}
