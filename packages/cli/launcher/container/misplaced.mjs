// Finds a node's log directory in a volume that is mounted at the wrong path.

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

/** Bitnami's volume has its data in kafka/data. */
const DEPTH_MAX = 2;
const DIRECTORIES_MAX = 200;

/**
 * Several nodes can share a volume, so only directories with this id count.
 * @param {string} volume @param {string} nodeId
 */
export function logDirsIn(volume, nodeId) {
  const found = [];
  const queue = [{ dir: volume, depth: 0 }];
  for (const { dir, depth } of queue) {
    try {
      const entries = readdirSync(dir, { withFileTypes: true });
      if (entries.some((entry) => entry.isFile() && entry.name === "meta.properties")) {
        const text = readFileSync(join(dir, "meta.properties"), "utf8");
        if (/^(?:node|broker)\.id=(\d+)/m.exec(text)?.[1] === nodeId) found.push(dir);
      } else if (depth < DEPTH_MAX) {
        const folders = entries.filter((entry) => entry.isDirectory());
        for (const { name } of folders.slice(0, DIRECTORIES_MAX - queue.length)) {
          queue.push({ dir: join(dir, name), depth: depth + 1 });
        }
      }
    } catch {
      // Mounts also include single files, and secrets that this user may not read.
    }
  }
  return found;
}
