// Distinguishes clusters that have the same cluster id, by the random ids in their metadata.

import type { Uuid } from "@odradek/base";
import type { ClusterImage } from "../image.ts";

const IDS_MAX = 128;

export function lineageOf(image: ClusterImage): Uuid[] {
  return randomIdsOf(image).take(IDS_MAX).toArray();
}

export function hasLineage(image: ClusterImage, lineage: readonly Uuid[]): boolean {
  const known = new Set(lineage);
  return randomIdsOf(image).some((id) => known.has(id));
}

/** It has ids of both kinds, because all disks can be replaced, or all topics deleted. */
function* randomIdsOf({ brokers, topics }: ClusterImage): Generator<Uuid> {
  for (const { directories } of brokers.values()) yield* directories.slice(0, 1);
  for (const { id } of topics.values()) yield id;
}
