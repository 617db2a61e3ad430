// A client may alter a hidden key only to repair it: to replace or delete an unreadable value, or
// to restore a tiering id that an older controller's AlterConfigs has dropped, or to correct one.

import {
  type ClusterImage,
  isTieredByKafka,
  isTieredConfig,
  storedTopicConfigs,
  topicNamed,
} from "@odradek/metadata";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import {
  type StateOwner,
  isHiddenKey,
  kindOf,
  stateResourceOf,
} from "@odradek/metadata/extensions/keys";
import { resourceState } from "@odradek/metadata/extensions/stored";
import { EXTENSION_STATE } from "@odradek/metadata/extensions/table";
import { EXEMPT_KEY } from "@odradek/metadata/guards/check";
import { Refusal } from "@odradek/protocol/refusal";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";

interface ConfigChange extends StateOwner {
  readonly name: string;
  readonly value: string | null;
}

export function checkAlterable(
  image: ClusterImage,
  change: Omit<ConfigChange, "value">,
  config: ResolvedConfig,
): void {
  const { name: key, resourceName } = change;
  if (!isHiddenKey(key) || resourceState(image, change).get(key)?.decoded.ok === false) return;
  const message = `Cannot alter ${key}: the controller maintains it`;
  const isTieringId = kindOf(stateResourceOf(change), key) === EXTENSION_STATE.tieringId;
  const configs = storedTopicConfigs(image, resourceName);
  if (!isTieringId || !isTieredConfig(configs)) throw new Refusal("INVALID_CONFIG", message);
  // A wildcard that is meant for topics must not disable this check.
  if (isTieredByKafka(configs) || config.value(EXEMPT_KEY).includes(key)) return;
  const remedy = `To correct a mistyped id, set ${EXEMPT_KEY}=${key}, and delete that afterwards`;
  throw new Refusal("INVALID_CONFIG", `${message}. ${remedy}`);
}

/** Validates a change of a hidden key, and returns the records that must accompany it. */
export function decideRepair(image: ClusterImage, change: ConfigChange): MetadataRecordDraft[] {
  const { name: key, value } = change;
  if (!isHiddenKey(key)) return [];
  const kind = kindOf(stateResourceOf(change), key);
  if (value === null) {
    return kind === EXTENSION_STATE.mirror ? newEpochRecords(image, change.resourceName) : [];
  }
  const decoded = kind?.codec.decode(value, kind.version);
  if (decoded?.ok) return [];
  const problem = decoded?.problem ?? "this release can only delete the key";
  throw new Refusal("INVALID_CONFIG", `Invalid value for ${key}: ${problem}`);
}

/** A copy becomes writable in a new epoch, which its leaders record, and which ends the copying. */
export function newEpochRecords(image: ClusterImage, name: string): MetadataRecordDraft[] {
  const topic = topicNamed(image, name);
  if (topic === undefined) return [];
  return topic.partitions.map(({ partition: partitionId, leader }) => {
    return { type: "PartitionChangeRecord", topicId: topic.id, partitionId, leader };
  });
}
