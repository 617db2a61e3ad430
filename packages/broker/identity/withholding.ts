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
// next in line learns that no replica has more, as after all nodes were restored from live copies.
// An intact replica that could not be written is LOST too, until its broker sees that the partition
// has no leader. So LOST counts as withheld only on a broker that has been running for a while.
//
// A replica whose log directory is missing is not released that way. If the volumes were only not
// mounted, each replica that got its volume back would truncate it to the empty leader's log.
// A partition's only replica also waits for its directory, or for an unclean election.

import type { NodeId } from "@odradek/base";
import {
  type ClusterImage,
  isActive,
  isElectable,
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
  /** The log has reached an end offset that a leader has reported. */
  readonly hasCaughtUp: boolean;
  readonly allowsUnclean: boolean;
  /** Its records are in a missing log directory, which an operator may bring back. */
  readonly mayReturn: boolean;
  /** For how long `areOthersLost` has been true; 0 if it is false. */
  readonly othersLostMs: number;
}

/** Ample time for a running broker to assign an intact replica to its directory again. */
const OTHERS_LOST_MS_MIN = 5000;

/** Whether there is no leader, and all other replicas are LOST although their brokers run. */
export function areOthersLost(
  { leader, replicas, directories }: PartitionImage,
  { nodeId, brokers }: Pick<IncompleteStatus, "nodeId" | "brokers">,
): boolean {
  const isLost = (id: NodeId, i: number): boolean => {
    const broker = brokers.get(id);
    return directories[i] === LOST_DIRECTORY && broker !== undefined && isActive(broker);
  };
  return leader < 0 && replicas.every((id, i) => id === nodeId || isLost(id, i));
}

export function verdictOf(status: IncompleteStatus): Withholding {
  const { nodeId, image, brokers, hasCaughtUp, allowsUnclean, othersLostMs } = status;
  const { leader, replicas, isr } = image;
  if (hasCaughtUp || (replicas.length === 1 && !status.mayReturn)) return "complete";
  if (leader >= 0 && isr.includes(nodeId)) return "complete";
  const isNext = isElectable(image, nodeId);
  if (leader >= 0) return isNext ? "withheld" : "released";
  if (isNext && !status.mayReturn && othersLostMs >= OTHERS_LOST_MS_MIN) return "released";
  const canOtherLead = replicas.some((id) => {
    const broker = id === nodeId ? undefined : brokers.get(id);
    return broker !== undefined && isActive(broker) && isOnDisk(image, broker);
  });
  return allowsUnclean && !canOtherLead ? "released" : "withheld";
}
