// The partitioners that programs choose from.

import { systemRandom } from "@odradek/base";
import { murmur2 } from "@odradek/client/internal";
import type { ICustomPartitioner, Message } from "../types/producer.ts";
import { legacyMurmur2 } from "./legacy_murmur2.ts";

const positive = (value: number): number => value & 0x7fff_ffff;

export function keyBytes(key: unknown): Uint8Array {
  return Buffer.isBuffer(key) ? key : Buffer.from(String(key));
}

/** By the message's own partition, or its key's hash, or in turn over those with a leader. */
function partitionerBy(hash: (bytes: Uint8Array) => number): ICustomPartitioner {
  return () => {
    /** By topic. Programs that start together begin at different partitions. */
    const turns = new Map<string, number>();
    const nextTurn = (topic: string): number => {
      const turn = (turns.get(topic) ?? systemRandom.below(0x7fff_ffff)) + 1;
      turns.set(topic, turn);
      return positive(turn);
    };
    return ({ topic, partitionMetadata, message }) => {
      const { partition, key }: Partial<Message> = message;
      if (partition !== undefined && partition !== null) return partition;
      const count = partitionMetadata.length;
      if (key !== undefined && key !== null) return positive(hash(keyBytes(key))) % count;
      const led = partitionMetadata.filter(({ leader }) => leader >= 0);
      if (led.length === 0) return nextTurn(topic) % count;
      return (led[nextTurn(topic) % led.length] as { partitionId: number }).partitionId;
    };
  };
}

const DefaultPartitioner = partitionerBy(murmur2);

export const Partitioners: {
  /** Partitions keys like Kafka's Java client. */
  DefaultPartitioner: ICustomPartitioner;
  /** Partitions keys like kafkajs before 2.0. */
  LegacyPartitioner: ICustomPartitioner;
  /** @deprecated use DefaultPartitioner */
  JavaCompatiblePartitioner: ICustomPartitioner;
} = {
  DefaultPartitioner,
  LegacyPartitioner: partitionerBy(legacyMurmur2),
  JavaCompatiblePartitioner: DefaultPartitioner,
};
