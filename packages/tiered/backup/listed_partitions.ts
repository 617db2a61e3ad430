// Checks the objects of all partitions of a point with one listing, which costs a request for every
// thousand objects.

import { runAtMost } from "@odradek/base/async/at_most";
import { hasKind } from "../failure.ts";
import { type ListedObject, listPages } from "../objects/objects.ts";
import { type BackupLocation, logsPrefix } from "./format.ts";
import { digestOf, type InventoryCache } from "./inventory_cache.ts";
import type { PointPartition } from "./reader.ts";

/** The manifests that are read at a time. */
export const MANIFEST_READS_MAX = 16;

/** Groups the objects of a listing by the prefix of their partition. */
export function byPartition(page: readonly ListedObject[]): Map<string, ListedObject[]> {
  return Map.groupBy(page, ({ key }) => key.replace(/[^/]*\/[^/]*$/, ""));
}

/** Returns the partitions that have all their objects, with the right sizes and not archived. */
export async function findListed(
  location: BackupLocation,
  partitions: readonly PointPartition[],
  inventories: InventoryCache,
): Promise<Set<PointPartition>> {
  const byPrefix = new Map(partitions.map((one) => [one.log.prefix, one]));
  const foundCounts = new Map<string, number>();
  const listed = new Set<PointPartition>();
  const check = async (prefix: string, objects: readonly ListedObject[]): Promise<void> => {
    const partition = byPrefix.get(prefix);
    if (!partition?.manifest) return;
    try {
      const sizes = await inventories.objectsOf(partition.log, partition.manifest);
      const found = objects.filter(
        ({ key, sizeBytes, isArchived }) => !isArchived && sizes.get(digestOf(key)) === sizeBytes,
      );
      const count = (foundCounts.get(prefix) ?? 0) + found.length;
      foundCounts.set(prefix, count);
      if (count === sizes.size) listed.add(partition);
    } catch (error) {
      // The partition's leader finds the damage again, and reports it.
      if (!hasKind(error, "missing", "corrupt")) throw error;
    }
  };
  for await (const page of listPages(location.objects, logsPrefix(location))) {
    const checks = Array.from(byPartition(page), (group) => () => check(...group));
    await runAtMost(MANIFEST_READS_MAX, checks);
  }
  return listed;
}
