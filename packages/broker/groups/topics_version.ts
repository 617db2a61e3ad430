// Lets a group notice cheaply that topics may have changed since it last hashed their metadata.

import type { ClusterImage } from "@odradek/metadata";

const VERSIONS = new WeakMap<ClusterImage["topics"], object>();

/** An object that differs after any topic has changed. Keeping it does not keep the image alive. */
export function topicsVersion({ topics }: ClusterImage): object {
  return VERSIONS.getOrInsert(topics, {});
}
