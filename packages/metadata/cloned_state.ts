// Converts the metadata state to plain data that can be posted to another thread, and back. Unlike
// a snapshot, it includes an open transaction, so it can be taken at any offset.

import type { MetadataState } from "./fold.ts";
import type { ClusterImage } from "./image.ts";
import { PersistentMap } from "./persistent_map.ts";

interface ClonedImage {
  readonly plain: Partial<ClusterImage>;
  /** The entries of each `PersistentMap`, by the name of its field. */
  readonly maps: Readonly<Record<string, readonly (readonly [string, unknown])[]>>;
}

export interface ClonedState {
  readonly image: ClonedImage;
  readonly unfinished: ClonedImage | undefined;
}

export function cloneState({ image, unfinished }: MetadataState): ClonedState {
  return { image: cloneImage(image), unfinished: unfinished && cloneImage(unfinished) };
}

export function stateOfClone({ image, unfinished }: ClonedState): MetadataState {
  return { image: imageOfClone(image), unfinished: unfinished && imageOfClone(unfinished) };
}

function cloneImage(image: ClusterImage): ClonedImage {
  const plain: Record<string, unknown> = {};
  const maps: Record<string, [string, unknown][]> = {};
  for (const [name, value] of Object.entries(image)) {
    if (value instanceof PersistentMap) maps[name] = [...value];
    else plain[name] = value;
  }
  return { plain, maps };
}

function imageOfClone({ plain, maps }: ClonedImage): ClusterImage {
  const built = Object.entries(maps).map(([name, entries]) => [name, PersistentMap.from(entries)]);
  return { ...plain, ...Object.fromEntries(built) } as ClusterImage;
}
