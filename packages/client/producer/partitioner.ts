// Chooses the partition of a record as Kafka's default partitioner does: by the hash of its key.
// Records without a key go to one partition for a batch's worth of bytes, then to another (KIP-480,
// KIP-794).

import type { Random } from "@odradek/base";
import type { TopicView } from "../cluster/view.ts";
import { wrongArgument } from "../settings.ts";
import { murmur2 } from "./murmur2.ts";
import type { TypedRecord } from "./record.ts";

/**
 * A custom partitioner for records without a `partition`; undefined selects the default. It
 * receives the record that the application passed, and the serialized key.
 */
export type PartitionChoice = (
  record: TypedRecord<unknown, unknown>,
  topic: TopicView,
  key: Uint8Array | null,
) => number | undefined;

export interface PartitionerOptions {
  readonly random: Random;
  /** Bytes after which records without a key go to another partition. */
  readonly stickyBytes: number;
  /** The program's own. */
  readonly choose?: PartitionChoice | undefined;
}

/** What a partition is chosen by. */
export interface PartitionedRecord {
  /** The key's bytes come first. */
  readonly key: Uint8Array;
  /** -1: there is no key. */
  readonly keyLength: number;
  /** The record's size. */
  readonly bytesMax: number;
}

interface Sticky {
  readonly partition: number;
  bytes: number;
}

export class Partitioner {
  readonly #options: PartitionerOptions;
  readonly #present = new Map<string, Sticky>();

  constructor(options: PartitionerOptions) {
    this.#options = options;
  }

  /** Whether the program chooses. */
  get isOwn(): boolean {
    return this.#options.choose !== undefined;
  }

  /**
   * `source`: the record as the program has passed it. Throws Fault "configuration" if the
   * program's own choice is no partition.
   */
  partition(
    topic: TopicView,
    record: PartitionedRecord,
    source?: TypedRecord<unknown, unknown>,
  ): number {
    const { choose } = this.#options;
    const { keyLength, bytesMax } = record;
    if (choose === undefined || source === undefined) {
      if (keyLength < 0) return this.#sticky(topic, bytesMax);
      return partitionOfHash(murmur2(record.key, keyLength), topic.partitions.length);
    }
    // A copy: `record` may be another one when the program has chosen.
    const key = keyLength < 0 ? null : record.key.slice(0, keyLength);
    const chosen = choose(source, topic, key);
    if (chosen !== undefined) return checkedChoice(chosen, topic);
    return key === null
      ? this.#sticky(topic, bytesMax)
      : partitionOfKey(key, topic.partitions.length);
  }

  #sticky(topic: TopicView, bytes: number): number {
    const now = this.#present.get(topic.name);
    const isOver = now === undefined || now.bytes >= this.#options.stickyBytes ||
      now.partition >= topic.partitions.length;
    if (!isOver) {
      now.bytes += bytes;
      return now.partition;
    }
    const partition = this.#other(topic, now?.partition);
    this.#present.set(topic.name, { partition, bytes });
    return partition;
  }

  /** Another partition, with a leader if possible. */
  #other(topic: TopicView, present: number | undefined): number {
    const all = topic.partitions.map(({ partition }) => partition);
    const led = topic.partitions.filter(({ leader }) => leader !== undefined)
      .map(({ partition }) => partition);
    const others = (led.length > 0 ? led : all).filter((one) => one !== present);
    if (others.length === 0) return present ?? 0;
    return others[this.#options.random.below(others.length)] as number;
  }
}

/** The partition of a key: murmur2 of its bytes, as in Kafka's Java client. */
export function partitionOfKey(key: Uint8Array, partitionCount: number): number {
  return partitionOfHash(murmur2(key), partitionCount);
}

function partitionOfHash(hash: number, partitionCount: number): number {
  return (hash & 0x7fff_ffff) % partitionCount;
}

function checkedChoice(partition: number, { name, partitions }: TopicView): number {
  if (partitions[partition] !== undefined) return partition;
  const takes = `a number below ${partitions.length}, the partition count of topic ${name}`;
  throw wrongArgument("partitioner result", partition, takes);
}
