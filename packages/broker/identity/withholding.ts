// Decides whether an incomplete replica, one that may lack records that it had, must be withheld
// from elections. The controller never elects a replica that is assigned to the LOST directory.
//
// | the partition has | the replica is withheld                                                   |
// |-------------------|---------------------------------------------------------------------------|
// | another leader    | while it is an eligible leader (KIP-966), until it has caught up          |
// | no leader         | unless it is next in line and all other replicas are withheld as well     |
// |                   | or, with unclean.leader.election.enable, unless no other replica can lead |
//
// Replicas that could not be elected are withheld too while there is no leader. That is how the one
// next in line learns that nobody has more, as after all nodes were restored from live copies.

import type { NodeId } from "@odradek/base";
import {
  type ClusterImage,
  isActive,
  isOnDisk,
  LOST_DIRECTORY,
  type PartitionImage,
} from "@odradek/metadata";

/** `complete`: the replica is an ordinary one from now on. */
export type Withholding = "withheld" | "released" | "complete";

export interface IncompleteStatus {
  readonly nodeId: NodeId;
  readonly image: PartitionImage;
  readonly brokers: ClusterImage["brokers"];
  /** The log has reached the high watermark of a leader. */
  readonly hasCaughtUp: boolean;
  readonly allowsUnclean: boolean;
}

export function verdictOf(status: IncompleteStatus): Withholding {
  const { nodeId, image, brokers, hasCaughtUp, allowsUnclean } = status;
  const { leader, replicas, directories, isr, eligibleLeaderReplicas, lastKnownElr } = image;
  if (hasCaughtUp || replicas.length === 1) return "complete";
  if (leader >= 0 && isr.includes(nodeId)) return "complete";
  const isNext = [...isr, ...eligibleLeaderReplicas, ...lastKnownElr].includes(nodeId);
  if (leader >= 0) return isNext ? "withheld" : "released";
  const isOtherLost = (id: NodeId, i: number): boolean =>
    id === nodeId || directories[i] === LOST_DIRECTORY;
  if (isNext && replicas.every(isOtherLost)) return "released";
  const canOtherLead = replicas.some((id) => {
    const broker = id === nodeId ? undefined : brokers.get(id);
    return broker !== undefined && isActive(broker) && isOnDisk(image, broker);
  });
  return allowsUnclean && !canOtherLead ? "released" : "withheld";
}
