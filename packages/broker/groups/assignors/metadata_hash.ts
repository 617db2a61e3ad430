// The hash of a group's topics, which Kafka stores in the group record: a change of it raises the
// group epoch. It equals Kafka's, so a group does not rebalance when it moves between the two.

import { type Uuid, uuidToBytes } from "@odradek/base";
import { xxh3 } from "@odradek/base/xxh3";
import { type ClusterImage, type TopicImage, topicNamed } from "@odradek/metadata";

type Brokers = ClusterImage["brokers"];

/** The first byte of a topic's input. */
const FORMAT_VERSION = 0;

/** The racks of a partition's replicas, and the lists with one more replica, by its rack. */
interface RackList {
  readonly names: readonly string[];
  readonly bytes: Uint8Array;
  readonly longer: Map<string, RackList>;
}

interface HashedTopic {
  /** The latest version of the topic that has this hash. */
  topic: TopicImage;
  /** See `racksOf`. */
  readonly racks: string;
  readonly hash: bigint;
}

/** Hashing is expensive, so results outlive the changes of leaders, ISRs and broker states. */
const hashes = new Map<Uuid, HashedTopic>();
/** Deleted topics leave `hashes` when it has this many entries more than there are topics. */
const SURPLUS_MAX = 1000;
const racksByBrokers = new WeakMap<Brokers, string>();

/** A signed 64-bit hash of distinct topics. Missing topics are skipped; without any it is 0. */
export function metadataHash(topicNames: Iterable<string>, image: ClusterImage): bigint {
  const topics = [...topicNames].sort().flatMap((name) => topicNamed(image, name) ?? []);
  if (topics.length === 0) return 0n;
  if (hashes.size > image.topics.size + SURPLUS_MAX) {
    for (const id of hashes.keys()) if (!image.topics.has(id)) hashes.delete(id);
  }
  const racks = racksOf(image.brokers);
  const noRacks = rackList([]);
  const input = Buffer.alloc(8 * topics.length);
  for (const [i, topic] of topics.entries()) {
    let known = hashes.get(topic.id);
    if (known?.racks !== racks || !hasSameReplicas(known.topic, topic)) {
      known = { topic, racks, hash: topicHash(topic, image.brokers, noRacks) };
      hashes.set(topic.id, known);
    }
    known.topic = topic;
    input.writeBigInt64LE(known.hash, 8 * i);
  }
  return xxh3(input);
}

/** A string that changes only when the rack of a broker does. */
function racksOf(brokers: Brokers): string {
  let racks = racksByBrokers.get(brokers);
  if (racks === undefined) {
    const pairs = [...brokers.values()].flatMap(({ id, rack }) =>
      rack === null ? [] : [id, rack],
    );
    racks = JSON.stringify(pairs);
    racksByBrokers.set(brokers, racks);
  }
  return racks;
}

function hasSameReplicas(a: TopicImage, b: TopicImage): boolean {
  if (a === b) return true;
  if (a.name !== b.name || a.partitions.length !== b.partitions.length) return false;
  return a.partitions.every(({ replicas }, partition) => {
    const others = b.partitions[partition]?.replicas ?? [];
    if (replicas === others) return true;
    return replicas.length === others.length && replicas.every((id, i) => id === others[i]);
  });
}

/** Covers the id, name and partition count, and the sorted replica racks of each partition. */
function topicHash(topic: TopicImage, brokers: Brokers, noRacks: RackList): bigint {
  const { id, name, partitions } = topic;
  let size = 1 + 16 + 2 * name.length + 4 + 4;
  const racks = partitions.map(({ replicas }) => {
    let list = noRacks;
    for (const replica of replicas) list = withRack(list, brokers.get(replica)?.rack ?? null);
    size += 4 + list.bytes.length;
    return list.bytes;
  });
  const input = Buffer.allocUnsafe(size);
  input[0] = FORMAT_VERSION;
  input.set(uuidToBytes(id), 1);
  input.subarray(1, 17).swap64();
  let at = 17 + input.write(name, 17, "utf16le");
  at = input.writeInt32LE(name.length, at);
  at = input.writeInt32LE(partitions.length, at);
  for (let partition = 0; partition < racks.length; partition++) {
    const bytes = racks[partition] as Uint8Array;
    at = input.writeInt32LE(partition, at);
    if (bytes.length > 0) input.set(bytes, at);
    at += bytes.length;
  }
  return xxh3(input);
}

function withRack(list: RackList, rack: string | null): RackList {
  if (rack === null) return list;
  let longer = list.longer.get(rack);
  if (longer === undefined) {
    longer = rackList([...list.names, rack].sort());
    list.longer.set(rack, longer);
  }
  return longer;
}

function rackList(names: readonly string[]): RackList {
  const bytes = Buffer.concat(names.flatMap((rack) => [int32(rack.length), javaString(rack)]));
  return { names, bytes, longer: new Map() };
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
