// Rejects the directories of a Kafka broker that has replicas of tiered topics, before any file is
// changed. It reads the metadata log on disk. The broker repeats the check with current metadata.

import { Fault, type Files } from "@odradek/base";
import { rejectTieredReplicas, tieredReplicas } from "@odradek/broker/identity/tiered_topics";
import type { NodeConfig } from "@odradek/metadata/configs/mod";
import { Malformed } from "@odradek/protocol/wire/malformed";
import { storedImage } from "./stored_image.ts";

type Node = Pick<NodeConfig, "nodeId" | "logDirs" | "metadataLogDir">;

/**
 * Throws Fault "configuration". Only replicas on disk count, so that removing one that was
 * reassigned lets the node start and fetch newer metadata.
 */
export async function checkTieredReplicas(node: Node, files: Files): Promise<void> {
  const { nodeId, logDirs, metadataLogDir } = node;
  let stored: string[];
  try {
    const image = await storedImage(files, metadataLogDir);
    stored = tieredReplicas(image, nodeId).filter((name) =>
      logDirs.some((path) => files.modifiedMs(`${path}/${name}`) !== undefined),
    );
  } catch (error) {
    // The start itself repairs or reports damaged metadata and failed disks.
    if (error instanceof Fault || error instanceof Malformed) return;
    throw error;
  }
  rejectTieredReplicas(stored, nodeId);
}
