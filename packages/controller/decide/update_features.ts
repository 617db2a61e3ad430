// Feature levels are raised and lowered (KIP-584): all that are asked for, or none.

import type { NodeId } from "@odradek/base";
import {
  type ClusterImage,
  ELIGIBLE_LEADERS,
  finalizedFeatures,
  hasRecordType,
  KRAFT_VERSION,
  losesMetadata,
  METADATA_VERSION,
  problemOfDependency,
  SUPPORTED_FEATURES,
  type SupportedRange,
} from "@odradek/metadata";
import type { UpdateFeaturesRequest } from "@odradek/protocol/messages/update_features";
import { Refusal } from "@odradek/protocol/refusal";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import { clusterMinIsrRecords } from "./cluster_min_isr.ts";
import type { Circumstances, MetadataDecision } from "./decision.ts";

export interface UpdateFeaturesCommand {
  readonly updates: readonly FeatureUpdate[];
  readonly validateOnly: boolean;
  /** Of the controller that decides. */
  readonly nodeId: NodeId;
  /** The quorum's voters, which must all have registered their supported levels. */
  readonly voters?: readonly NodeId[];
}

export interface FeatureUpdate {
  readonly feature: string;
  readonly level: number;
  readonly way: UpgradeWay;
}

export type UpgradeWay = "upgrade" | "safe downgrade" | "unsafe downgrade" | "unknown";

const WAYS: readonly UpgradeWay[] = ["unknown", "upgrade", "safe downgrade", "unsafe downgrade"];

/** Whatever the version of the request. */
export function featureUpdates({ featureUpdates }: UpdateFeaturesRequest): FeatureUpdate[] {
  return featureUpdates.map(({ feature, maxVersionLevel, upgradeType, allowDowngrade }) => ({
    feature,
    level: maxVersionLevel,
    way: allowDowngrade ? "safe downgrade" : WAYS[upgradeType] ?? "unknown",
  }));
}

/** Refuses with INVALID_UPDATE_VERSION if one of them cannot be. */
export function decideUpdateFeatures(
  next: ClusterImage,
  { updates, validateOnly, nodeId, voters = [] }: UpdateFeaturesCommand,
  { config }: Pick<Circumstances, "config">,
): MetadataDecision<undefined> {
  const proposed = new Map([
    ...next.features,
    ...updates.map(({ feature, level }) => [feature, level] as const),
  ]);
  const records = updates.flatMap((update): MetadataRecordDraft[] => {
    const problem = problemOf(next, update, { nodeId, voters, proposed }) ??
      problemOfVoters(next, update, voters);
    if (problem !== undefined) {
      const all = "The update failed for all features since the following feature had an error";
      throw new Refusal("INVALID_UPDATE_VERSION", `${all}: ${problem}`);
    }
    const { feature: name, level: featureLevel } = update;
    // The quorum stores kraft.version in a control record.
    if (name === KRAFT_VERSION || featureLevel === levelOf(next, name)) return [];
    return [{ type: "FeatureLevelRecord", name, featureLevel }];
  });
  if (updates.some(({ feature, level }) => feature === ELIGIBLE_LEADERS && level > 0)) {
    records.push(...clusterMinIsrRecords(next, config));
  }
  return { records: validateOnly ? [] : records, reply: undefined };
}

function levelOf(image: ClusterImage, feature: string): number {
  return finalizedFeatures(image).get(feature) ?? 0;
}

/** Undefined: it may be. */
function problemOf(
  image: ClusterImage,
  { feature, level, way }: FeatureUpdate,
  { nodeId, voters, proposed }: {
    readonly nodeId: NodeId;
    readonly voters: readonly NodeId[];
    readonly proposed: ReadonlyMap<string, number>;
  },
): string | undefined {
  const present = levelOf(image, feature);
  const what = `Invalid update version ${level} for feature ${feature}.`;
  if (way === "unknown") return `${what} The controller does not support the given upgrade type.`;
  if (level < 0) return `${what} A feature version cannot be less than 0.`;
  const unsupported = problemOfSupport(image, { feature, level }, { nodeId, voters });
  if (unsupported !== undefined) return `${what} ${unsupported}`;
  if (level < present && way === "upgrade") {
    const without = "without setting the upgrade type to either safe or unsafe downgrade.";
    return `${what} Can't downgrade the version of this feature ${without}`;
  }
  if (level > present && way !== "upgrade") return `${what} Can't downgrade to a newer version.`;
  if (feature === METADATA_VERSION && losesMetadata(present, level)) {
    const why = way === "safe downgrade"
      ? "Refusing to perform the requested downgrade because it might delete metadata information."
      : "Unsafe metadata downgrade is not supported in this version.";
    return `Unsupported metadata.version downgrade from ${present} to ${level}. ${why}`;
  }
  const dependency = problemOfDependency(feature, level, proposed);
  return dependency === undefined ? undefined : `${what} ${dependency}`;
}

/** A voter that has not registered may be a Kafka controller that would exit at the new level. */
function problemOfVoters(
  image: ClusterImage,
  { feature, level }: FeatureUpdate,
  voters: readonly NodeId[],
): string | undefined {
  const isRaised = level > levelOf(image, feature);
  if (!isRaised || !hasRecordType(image, "RegisterControllerRecord")) return undefined;
  const unknown = voters.find((id) => !image.controllers.has(id));
  if (unknown === undefined) return undefined;
  const why = `Controller ${unknown} has not registered its supported levels: start it first.`;
  return `Invalid update version ${level} for feature ${feature}. ${why}`;
}

/** Every node must be able to read what is written at the level. */
function problemOfSupport(
  image: ClusterImage,
  { feature, level }: { readonly feature: string; readonly level: number },
  { nodeId, voters }: { readonly nodeId: NodeId; readonly voters: readonly NodeId[] },
): string | undefined {
  const local = problemOfRange(SUPPORTED_FEATURES.get(feature), level);
  if (local !== undefined) return `Local controller ${nodeId} ${local}`;
  if (feature === KRAFT_VERSION && level <= image.kraftVersion) {
    if (level === image.kraftVersion) return undefined;
    return "Can't downgrade the version of this feature.";
  }
  if (level === 0) return undefined;
  for (const { id, features } of image.brokers.values()) {
    const problem = problemOfRange(features.get(feature), level);
    if (problem !== undefined) return `Broker ${id} ${problem}`;
  }
  for (const { id, features } of image.controllers.values()) {
    const problem = problemOfRange(features.get(feature), level);
    if (problem === undefined) continue;
    const remedy = voters.includes(id) ? "" : ` (${removedControllerRemedy(image, id)})`;
    return `Controller ${id} ${problem}${remedy}`;
  }
  return undefined;
}

/** A registration outlives its controller, and older metadata versions cannot remove it. */
function removedControllerRemedy(image: ClusterImage, id: NodeId): string {
  const remedy = hasRecordType(image, "UnregisterControllerRecord")
    ? `run odradek cluster unregister-controller ${id}`
    : `start a controller of this release with node.id=${id} once, to replace its registration`;
  return `it is not a voter; if it was removed, ${remedy}`;
}

function problemOfRange(range: SupportedRange | undefined, level: number): string | undefined {
  if (range === undefined) return "does not support this feature.";
  const { min, max } = range;
  return level >= min && level <= max ? undefined : `only supports versions ${min}-${max}`;
}
