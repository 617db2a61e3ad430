// Decides which replica each partition continues from when some brokers have lost their data. Pure.
//
// A lost broker must not stay in the ISR, the ELR or the last known ELR: the partition would wait
// for it, and then follow its empty log.

import { NO_NODE, type NodeId, type Uuid } from "@odradek/base";
import { type ClusterImage, isOnDisk, type PartitionImage } from "@odradek/metadata";
import type { PartitionChangeDraft } from "@odradek/metadata/apply/topics";
import { canLead, keepsEligible } from "../decide/election_rules.ts";
import type { IsrHistory } from "./isr_history.ts";

export interface ReplicaLoss {
  /** The brokers whose log directories are gone. */
  readonly lost: readonly NodeId[];
  /** The node whose metadata log is recovered. */
  readonly survivor: NodeId;
  readonly history: IsrHistory;
}

export type PartitionFate =
  /** `replicas` have all committed records. */
  | { readonly kind: "complete"; readonly replicas: readonly NodeId[] }
  /** `replica` is out of sync since `sinceMs`, and lacks the records written after that. */
  | { readonly kind: "stale"; readonly replica: NodeId; readonly sinceMs: number | undefined }
  | { readonly kind: "lost" }
  /** It has no replica on a lost broker. */
  | { readonly kind: "unaffected" };

export class SurvivingReplicas {
  readonly #image: ClusterImage;
  readonly #loss: ReplicaLoss;

  constructor(image: ClusterImage, loss: ReplicaLoss) {
    this.#image = image;
    this.#loss = loss;
  }

  fateOf(topicId: Uuid, partition: PartitionImage): PartitionFate {
    const { lost, history } = this.#loss;
    const { replicas, isr, eligibleLeaderReplicas } = partition;
    if (!replicas.some((id) => lost.includes(id))) return { kind: "unaffected" };
    const complete = [...isr, ...eligibleLeaderReplicas].filter((id) => !lost.includes(id));
    if (complete.length > 0) return { kind: "complete", replicas: complete };
    const replica = this.#newestReplica(topicId, partition);
    if (replica === undefined) return { kind: "lost" };
    const sinceMs = history.exitOf(topicId, partition.partition, replica)?.timestampMs;
    return { kind: "stale", replica, sinceMs };
  }

  /** The lost brokers must be fenced in the image already. */
  records(): PartitionChangeDraft[] {
    return [...this.#image.topics.values()].flatMap(({ id: topicId, partitions }) =>
      partitions.flatMap((partition) => {
        const fields = this.#changedFields(topicId, partition);
        const partitionId = partition.partition;
        return fields ? [{ type: "PartitionChangeRecord", topicId, partitionId, ...fields }] : [];
      }),
    );
  }

  #changedFields(
    topicId: Uuid,
    partition: PartitionImage,
  ): Omit<PartitionChangeDraft, "type" | "topicId" | "partitionId"> | undefined {
    const fate = this.fateOf(topicId, partition);
    const hasElr = keepsEligible(this.#image);
    if (fate.kind === "stale") {
      const only = [fate.replica];
      if (!canLead(this.#image, fate.replica, partition)) {
        return hasElr ? { eligibleLeaderReplicas: only, lastKnownElr: only } : { isr: only };
      }
      const cleared = hasElr ? { eligibleLeaderReplicas: [], lastKnownElr: [] } : {};
      return { leader: fate.replica, isr: only, ...cleared };
    }
    if (fate.kind !== "complete" || !hasElr) return undefined;
    const isLost = (id: NodeId): boolean => this.#loss.lost.includes(id);
    const { eligibleLeaderReplicas, lastKnownElr, leader } = partition;
    if (!eligibleLeaderReplicas.some(isLost) && !lastKnownElr.some(isLost)) return undefined;
    const needsLastKnown = leader === NO_NODE && lastKnownElr.some(isLost);
    return {
      eligibleLeaderReplicas: eligibleLeaderReplicas.filter((id) => !isLost(id)),
      lastKnownElr: needsLastKnown
        ? fate.replicas.slice(0, 1)
        : lastKnownElr.filter((id) => !isLost(id)),
    };
  }

  /** The surviving replica that left the ISR last. One that is still being added comes last. */
  #newestReplica(topicId: Uuid, partition: PartitionImage): NodeId | undefined {
    const { lost, survivor, history } = this.#loss;
    const isStored = (id: NodeId): boolean => {
      const broker = this.#image.brokers.get(id);
      return broker !== undefined && !lost.includes(id) && isOnDisk(partition, broker);
    };
    const ahead = (a: NodeId, b: NodeId, rankOf: (id: NodeId) => number | boolean): number =>
      Number(rankOf(b)) - Number(rankOf(a));
    return partition.replicas
      .filter(isStored)
      .sort(
        (a, b) =>
          ahead(a, b, (id) => partition.lastKnownElr.includes(id)) ||
          ahead(a, b, (id) => !partition.adding.includes(id)) ||
          ahead(a, b, (id) => history.exitOf(topicId, partition.partition, id)?.offset ?? -1) ||
          ahead(a, b, (id) => id === survivor),
      )[0];
  }
}
