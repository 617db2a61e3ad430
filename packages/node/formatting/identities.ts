// Checks to which node log directories belong. Those of another cluster or node are refused, and so
// are unformatted ones that are not empty.

import { Fault, type Files, METADATA_TOPIC, type Uuid } from "@odradek/base";
import { BOOTSTRAP_FILE } from "@odradek/controller";
import { META_FILE, readIdentity, type StoredIdentity } from "@odradek/log/directories/mod";
import type { NodeConfig } from "@odradek/metadata/configs/mod";
import { parseKeptLogName } from "@odradek/network/report/kept_log_files";
import { isSameCluster } from "./cluster_ids.ts";

/** All directories of a node, that of the metadata log included. */
export function directoriesOf({
  logDirs,
  metadataLogDir,
}: Pick<NodeConfig, "logDirs" | "metadataLogDir">): string[] {
  return [...new Set([...logDirs, metadataLogDir])];
}

/**
 * The identities of formatted directories, by path; the others are empty. Throws Fault
 * "configuration", with the remedy, if a directory belongs to another node or has other files.
 */
export async function readIdentities(
  node: NodeConfig,
  files: Files,
): Promise<Map<string, StoredIdentity>> {
  const found = new Map<string, StoredIdentity>();
  for (const path of directoriesOf(node)) {
    const identity = await readIdentity(files, path);
    if (identity !== undefined) found.set(path, identity);
    else await checkEmpty(files, path);
  }
  checkIdentities(node, found);
  const [old] = [...found].find(([, { isOfZooKeeper }]) => isOfZooKeeper) ?? [];
  if (old !== undefined && !(await hasMetadata(files, node.metadataLogDir))) refuseZooKeeper(old);
  return found;
}

/** Whether a directory has metadata, so that its node has been part of a cluster. */
export async function hasMetadata(files: Files, metadataLogDir: string): Promise<boolean> {
  const entries = (await files.list(`${metadataLogDir}/${METADATA_TOPIC}-0`)) ?? [];
  return entries.some(({ name }) => name.endsWith(".log"));
}

/** Refuses a directory of a broker with ZooKeeper, whose topics the cluster would remove. */
function refuseZooKeeper(path: string): never {
  throw new Fault(
    "configuration",
    `Log directory "${path}" belongs to a Kafka broker in ZooKeeper mode, so it has no topic ` +
      "metadata; first migrate the cluster to KRaft with Kafka 3.9, or set log.dirs to an empty " +
      "directory and copy the records",
  );
}

async function checkEmpty(files: Files, path: string): Promise<void> {
  const entries = (await files.list(path)) ?? [];
  // Formatting that was interrupted may have left all files but the last.
  const unfinished = (await hasMetadata(files, path))
    ? []
    : [BOOTSTRAP_FILE, `${METADATA_TOPIC}-0`, `${META_FILE}.tmp`];
  const harmless = new Set(["lost+found", ...unfinished]);
  // Hidden files are ignored: Finder, git and file systems create them.
  const other = entries.find(
    ({ name }) =>
      !name.startsWith(".") && !harmless.has(name) && parseKeptLogName(name) === undefined,
  );
  if (other === undefined) return;
  throw new Fault(
    "configuration",
    `Cannot use log directory "${path}": it contains "${other.name}" but no meta.properties; ` +
      "set log.dirs to an empty directory, or move its contents elsewhere",
  );
}

function checkIdentities(node: NodeConfig, found: ReadonlyMap<string, StoredIdentity>): void {
  const expected = node.clusterId ?? [...found.values()][0]?.clusterId ?? "";
  const seen = new Map<Uuid, string>();
  for (const [path, { clusterId, nodeId, directoryId }] of found) {
    if (!isSameCluster(clusterId, expected)) {
      throw new Fault(
        "configuration",
        `Log directory "${path}" belongs to cluster ${clusterId}, this node to ${expected}: ` +
          `set cluster.id to ${clusterId}, or log.dirs to another directory`,
      );
    }
    if (nodeId !== node.nodeId) {
      throw new Fault(
        "configuration",
        `Log directory "${path}" belongs to node ${nodeId}, but this is node ${node.nodeId}: ` +
          `set node.id to ${nodeId}, or log.dirs to another directory`,
      );
    }
    if (directoryId === undefined) continue;
    const twin = seen.get(directoryId);
    if (twin !== undefined) {
      throw new Fault(
        "configuration",
        `Log directories "${twin}" and "${path}" have the same id ${directoryId}: one is a ` +
          "copy of the other; remove it",
      );
    }
    seen.set(directoryId, path);
  }
}
