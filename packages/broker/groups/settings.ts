// The configuration that group decisions follow: the broker's, and what a group overrides.

import { type ClusterImage, CONFIG_RESOURCE, configKey } from "@odradek/metadata";
import type { OverridableSetting } from "@odradek/metadata/configs/mod";

export interface GroupSettings {
  readonly initialRebalanceDelayMs: number;
  /** The maximum number of members in a classic group. */
  readonly membersMax: number;
  /** The maximum number of characters in the metadata of an offset. */
  readonly metadataLengthMax: number;
  readonly retentionMs: number;
}

/** The configs that are set for a group, by name. */
export function groupOverrides(
  image: ClusterImage,
  groupId: string,
): ReadonlyMap<string, string> | undefined {
  return image.configs.get(configKey(CONFIG_RESOURCE.group, groupId));
}

/** A group's own value, limited to the broker's current range, or else the broker's value. */
export function groupSetting(
  image: ClusterImage,
  groupId: string,
  { name, inherited, min, max }: OverridableSetting,
): number {
  const own = Number(groupOverrides(image, groupId)?.get(name));
  return Number.isNaN(own) ? inherited : Math.min(Math.max(own, min), max);
}
