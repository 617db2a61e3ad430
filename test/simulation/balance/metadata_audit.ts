// Checks every committed change of a replica assignment against the rules of continuous balancing.

import type { MetadataFollower } from "@odradek/controller/controller";
import {
  applyRecord,
  type ClusterImage,
  EMPTY_IMAGE,
  isActive,
  metadataBatches,
  type PartitionImage,
} from "@odradek/metadata";

export class MetadataAudit implements MetadataFollower {
  readonly violations: string[] = [];
  image: ClusterImage = EMPTY_IMAGE;
  started = 0;
  cancelled = 0;
  #endOffset = 0;
  /** Each partition and live broker that it has left. */
  readonly #departures = new Set<string>();

  follow(bytes: Uint8Array): void {
    for (const { records, endOffset } of metadataBatches(bytes)) {
      if (endOffset <= this.#endOffset) continue;
      this.#endOffset = endOffset;
      const atStart = this.image;
      for (const record of records) {
        if (/TransactionRecord$/.test(record.type)) continue;
        const before = this.image;
        this.image = applyRecord(before, record);
        if (record.type !== "PartitionChangeRecord") continue;
        const [from, to] = [before, this.image].map(
          ({ topics }) => topics.get(record.topicId)?.partitions[record.partitionId],
        );
        if (from !== undefined && to !== undefined) this.#check(atStart, from, to);
      }
    }
  }

  /** The audit has seen everything that a snapshot contains. */
  restore(): void {}

  #check(image: ClusterImage, before: PartitionImage, after: PartitionImage): void {
    if (before.replicas.join() === after.replicas.join()) return;
    const expect = (holds: boolean, rule: string): void => {
      if (!holds) this.violations.push(`${rule}: ${JSON.stringify({ before, after })}`);
    };
    const isUp = (id: number): boolean =>
      [...image.brokers.values()].some((one) => one.id === id && isActive(one));
    const racks = ({ replicas, adding }: PartitionImage): number => {
      const settled = replicas.filter((id) => !adding.includes(id));
      return new Set(settled.map((id) => image.brokers.get(id)?.rack)).size;
    };
    expect(after.isr.length >= before.isr.length, "the ISR shrinks");
    expect(racks(after) >= racks(before), "the rack spread shrinks");
    const left = before.replicas.filter((id) => !after.replicas.includes(id));
    if (left.some((id) => before.adding.includes(id))) this.cancelled++;
    for (const id of left.filter((one) => before.removing.includes(one) && isUp(one))) {
      this.#departures.add(`${after.partition} ${id}`);
    }
    if (after.adding.length === 0) return;
    this.started++;
    const isRepair = after.removing.every((id) => !isUp(id));
    const all = [...image.topics.values()].flatMap(({ partitions }) => partitions);
    const isHealthy = all.every(({ replicas, adding, isr }) =>
      replicas.every((id) => isr.includes(id) || adding.includes(id) || (isRepair && !isUp(id))),
    );
    expect(isHealthy, "a move starts while a partition is under-replicated");
    const returns = after.adding.some((id) => this.#departures.has(`${after.partition} ${id}`));
    expect(isRepair || !returns, "a replica returns to a broker that it has left");
  }
}
