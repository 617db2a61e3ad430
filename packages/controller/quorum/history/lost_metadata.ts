// A node's partitions prove that its cluster exists. If its metadata log is empty, the log was lost
// or its volume is not mounted, and a new cluster would take all those partitions for strays.

import { Fault, type Files } from "@odradek/base";
import { replicaNames } from "@odradek/log/directories/mod";
import type { NodeConfig } from "@odradek/metadata/configs/mod";

const OVERRIDE_KEY = "odradek.quorum.abandon.partitions";

export const LOST_METADATA_REMEDY: string =
  "Mount the volume with the metadata log, or correct metadata.log.dir and log.dirs. To start a " +
  `new, empty cluster instead, set ${OVERRIDE_KEY}=true for one start`;

/** The path of a partition that forbids a new cluster; undefined if there is none. */
export async function heldPartition(
  { logDirs, metadataLogDir, config }: NodeConfig,
  files: Files,
): Promise<string | undefined> {
  if (config.value(OVERRIDE_KEY)) return undefined;
  for (const path of new Set([...logDirs, metadataLogDir])) {
    try {
      const [name] = replicaNames(await files.list(path));
      if (name !== undefined) return `${path}/${name}`;
    } catch (error) {
      // The node has reported this directory as offline, and leaves its partitions alone.
      if (!(error instanceof Fault)) throw error;
    }
  }
  return undefined;
}

/** The startup error of a node that is the only voter, so that it cannot fetch the log. */
export function lostMetadataFault(metadataLogDir: string, partition: string): Fault {
  return new Fault(
    "configuration",
    `Cannot start a new cluster: "${metadataLogDir}" has no metadata log, but this node has ` +
      `partitions such as "${partition}". ${LOST_METADATA_REMEDY}`,
  );
}
