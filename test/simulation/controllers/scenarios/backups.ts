// File-level copies of a simulated node's data directory.

import type { ControlPlane } from "./control_plane.ts";

/** File contents by path; undefined stands for a directory, which precedes its entries. */
export type Backup = ReadonlyMap<string, Uint8Array | undefined>;

/** Works on a running node too. */
export function backUp(cluster: ControlPlane, id: number, root = "/data"): Backup {
  const { tree } = cluster.machine(id).disk;
  const backup = new Map<string, Uint8Array | undefined>();
  const visit = (path: string): void => {
    const node = tree.find(path);
    backup.set(path, node?.kind === "file" ? node.content.slice(0, node.size) : undefined);
    if (node?.kind !== "directory") return;
    for (const name of node.entries.keys()) visit(`${path}/${name}`);
  };
  visit(root);
  return backup;
}

/** Kills the node and gives it a new disk with the copy. */
export async function restore(cluster: ControlPlane, id: number, backup: Backup): Promise<void> {
  cluster.replace(id);
  const files = cluster.machine(id).disk.mount();
  const write = async (): Promise<void> => {
    for (const [path, content] of backup) {
      await (content === undefined ? files.makeDirectory(path) : files.writeWhole(path, content));
    }
  };
  await cluster.world.runFor(write(), 10_000);
}

/** Kills the node and deletes a directory. */
export async function remove(cluster: ControlPlane, id: number, path: string): Promise<void> {
  cluster.kill(id);
  await cluster.world.runFor(cluster.machine(id).disk.mount().remove(path), 10_000);
}
