// The cluster-wide `min.insync.replicas`. Eligible leader replicas (KIP-966) need one value for all
// brokers, so it is a dynamic config, which the controller derives from the nodes' files.
//
// A file can only raise it. Lowering it must clear the eligible leaders, and during a full restart
// those are the only replicas that can be elected.

import type { NodeId } from "@odradek/base";
import {
  type ClusterImage,
  CONFIG_RESOURCE,
  configKey,
  ELIGIBLE_LEADERS,
  type RegisteredFeature,
} from "@odradek/metadata";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { readState, stateRecord } from "@odradek/metadata/extensions/stored";
import { EXTENSION_STATE } from "@odradek/metadata/extensions/table";
import {
  clusterMinIsr,
  isClusterMinIsrChosen,
  MIN_ISR_FEATURE,
  MIN_ISR_KEY,
  registeredMinIsrs,
} from "@odradek/metadata/redundancy";
import { Refusal } from "@odradek/protocol/refusal";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import type { MetadataDecision } from "./decision.ts";

const ALL_BROKERS = "";

/** The decision of each new active controller. */
export function decideClusterMinIsr(
  next: ClusterImage,
  config: ResolvedConfig,
): MetadataDecision<undefined> {
  const records = hasEligibleFeature(next) ? clusterMinIsrRecords(next, config) : [];
  return { records, reply: undefined };
}

/** Stores the highest value of any file unless one was chosen, and removes per-broker values. */
export function clusterMinIsrRecords(
  image: ClusterImage,
  config: ResolvedConfig,
): MetadataRecordDraft[] {
  const highest = Math.max(config.value(MIN_ISR_KEY), ...registeredMinIsrs(image));
  const stored = clusterMinIsr(image);
  const stays = stored !== undefined && (stored === highest || isClusterMinIsrChosen(image));
  const perBroker = [...image.brokers.keys()]
    .map(String)
    .filter((id) => image.configs.get(configKey(CONFIG_RESOURCE.broker, id))?.has(MIN_ISR_KEY))
    .map((id) => minIsrRecord(id, null));
  return stays ? perBroker : [minIsrRecord(ALL_BROKERS, `${highest}`), ...perBroker];
}

export interface RegisteringNode {
  readonly id: number;
  readonly features: readonly RegisteredFeature[];
  /** The features of its last registration; undefined for a new node. */
  readonly previous: ReadonlyMap<string, unknown> | undefined;
}

/**
 * Applies the value in the file of a node that registers, or throws INVALID_CONFIG. A value that
 * the cluster has seen before was overridden by a later dynamic change, which takes precedence.
 */
export function registeredMinIsrRecords(
  image: ClusterImage,
  { id, features, previous }: RegisteringNode,
): MetadataRecordDraft[] {
  const wanted = features.find(({ name }) => name === MIN_ISR_FEATURE)?.maxSupportedVersion ?? 0;
  const stored = clusterMinIsr(image);
  if (!hasEligibleFeature(image) || stored === undefined) return [];
  if (wanted === 0 || wanted === stored) return [];
  // Kafka and older releases do not register the value, so it is assumed to be unchanged.
  const isSeen =
    previous?.has(MIN_ISR_FEATURE) === false || registeredMinIsrs(image).includes(wanted);
  if (isSeen && isClusterMinIsrChosen(image)) return [];
  if (wanted > stored) return [minIsrRecord(ALL_BROKERS, `${wanted}`)];
  throw new Refusal(
    "INVALID_CONFIG",
    `Node ${id} has ${MIN_ISR_KEY}=${wanted}, but the cluster has ${stored}: remove the key from ` +
      "the node's configuration. To lower the cluster's value, run odradek configs alter " +
      `--broker-defaults ${MIN_ISR_KEY}=${wanted}`,
  );
}

/** The warning for a broker whose file a later dynamic change has overridden. */
export function overriddenMinIsrText(image: ClusterImage, id: NodeId): string | undefined {
  const own = image.brokers.get(id)?.features.get(MIN_ISR_FEATURE)?.max ?? 0;
  const stored = clusterMinIsr(image) ?? own;
  if (own === 0 || own === stored) return undefined;
  return (
    `The cluster-wide ${MIN_ISR_KEY}=${stored} overrides the ${own} in the configuration of ` +
    `broker ${id}: remove the key there, or change the value with odradek configs alter`
  );
}

/** Keeps a 1 that a client sets distinct from the 1 that the controller stores by itself. */
export function chosenMinIsrRecords(
  image: ClusterImage,
  altered: readonly MetadataRecordDraft[],
): MetadataRecordDraft[] {
  const record = altered
    .filter((one) => one.type === "ConfigRecord")
    .filter((one) => one.resourceType === CONFIG_RESOURCE.broker)
    .find(({ resourceName, name }) => resourceName === ALL_BROKERS && name === MIN_ISR_KEY);
  if (record === undefined) return [];
  const kind = EXTENSION_STATE.chosenMinIsr;
  const isOne = Number(record.value) === 1;
  if (isOne === (readState(image, kind) !== undefined)) return [];
  return [stateRecord(image, kind, { value: isOne ? "true" : null })];
}

function hasEligibleFeature({ features }: ClusterImage): boolean {
  return (features.get(ELIGIBLE_LEADERS) ?? 0) > 0;
}

function minIsrRecord(resourceName: string, value: string | null): MetadataRecordDraft {
  const resourceType = CONFIG_RESOURCE.broker;
  return { type: "ConfigRecord", resourceType, resourceName, name: MIN_ISR_KEY, value };
}
