// What a broker must act on at once of the metadata, which its main thread else reads only when
// somebody asks: by the first record of each batch, so that it costs nothing to look.

import { type ClusterImage, hasDirectories, metadataBatchType } from "@odradek/metadata";
import type { NodeId } from "@odradek/base";
import { readBatches } from "@odradek/protocol/records/batch";

export interface News {
  /** The one that the last batch names. */
  readonly quorumEpoch: number;
  /** A broker wants to stop, is fenced or not any more; or something is configured otherwise. */
  readonly areUrgent: boolean;
}

const URGENT = new Set(["BrokerRegistrationChangeRecord", "ConfigRecord", "FeatureLevelRecord"]);

/** `bytes`: whole batches. */
export function newsIn(bytes: Uint8Array): News {
  let [quorumEpoch, areUrgent] = [-1, false];
  for (const batch of readBatches(bytes)) {
    quorumEpoch = batch.leaderEpoch;
    areUrgent ||= URGENT.has(metadataBatchType(batch) ?? "");
  }
  return { quorumEpoch, areUrgent };
}

/** Whether another broker waits until all know that it leads nothing any more. */
export function isSomebodyLeaving({ brokers }: ClusterImage, self: NodeId): boolean {
  return [...brokers.values()].some(({ id, isFenced, isInControlledShutdown }) =>
    id !== self && isInControlledShutdown && !isFenced
  );
}

/** Whether this broker has registered when the cluster did not keep log directories (KIP-858). */
export function lacksDirectories(image: ClusterImage, self: NodeId): boolean {
  return hasDirectories(image) && image.brokers.get(self)?.directories.length === 0;
}
