// The replication factor and `min.insync.replicas` of a new topic while those keys are unset. Both
// are stored with the topic, so existing topics do not change, and Kafka and older releases agree.

import { brokersWithoutExtensions, type RegisteredFeature } from "./compatibility.ts";
import type { ResolvedConfig } from "./configs/resolved_config.ts";
import { isCordoned } from "./directories.ts";
import { readState } from "./extensions/stored.ts";
import { EXTENSION_STATE } from "./extensions/table.ts";
import { type ClusterImage, CONFIG_RESOURCE, configKey } from "./image.ts";

export const MIN_ISR_KEY = "min.insync.replicas";
export const REDUNDANT_REPLICAS = 3;
export const REDUNDANT_MIN_ISR = 2;

/** A node registers the `min.insync.replicas` of its file as the maximum of this feature. */
export const MIN_ISR_FEATURE = "odradek.min.insync.replicas";
const FEATURE_LEVEL_MAX = 2 ** 15 - 1;

/** `config` is the node's static configuration. The maximum is 0 if the key is unset. */
export function minIsrFeature(config: ResolvedConfig): RegisteredFeature {
  const value = config.isSet(MIN_ISR_KEY) ? config.value(MIN_ISR_KEY) : 0;
  const maxSupportedVersion = Math.min(value, FEATURE_LEVEL_MAX);
  return { name: MIN_ISR_FEATURE, minSupportedVersion: 0, maxSupportedVersion };
}

/** The values in the files of the registered nodes. */
export function registeredMinIsrs({ brokers, controllers }: ClusterImage): number[] {
  return [...brokers.values(), ...controllers.values()]
    .map(({ features }) => features.get(MIN_ISR_FEATURE)?.max ?? 0)
    .filter((value) => value > 0);
}

/** The cluster-wide dynamic value, which always exists with eligible leader replicas. */
export function clusterMinIsr({ configs }: ClusterImage): number | undefined {
  const text = configs.get(configKey(CONFIG_RESOURCE.broker, ""))?.get(MIN_ISR_KEY);
  return text === undefined ? undefined : Number(text);
}

/** False for the 1 that the controller stores because eligible leader replicas need a value. */
export function isClusterMinIsrChosen(image: ClusterImage): boolean {
  const isMarked = readState(image, EXTENSION_STATE.chosenMinIsr) !== undefined;
  return isMarked || (clusterMinIsr(image) ?? 1) > 1;
}

/** Counts stopped brokers too, so that a restart does not weaken the topics created during it. */
export function defaultReplicationFactor(image: ClusterImage, config: ResolvedConfig): number {
  const key = "default.replication.factor";
  if (config.isSet(key) || hasKafkaBrokers(image)) return config.value(key);
  const brokers = [...image.brokers.values()].filter((broker) => !isCordoned(broker));
  return Math.max(1, Math.min(REDUNDANT_REPLICAS, brokers.length));
}

/** The value to store with a topic that has none. Undefined: it inherits the cluster's. */
export function defaultMinIsr(
  image: ClusterImage,
  config: ResolvedConfig,
  replicationFactor: number,
): number | undefined {
  if (replicationFactor < REDUNDANT_REPLICAS || hasKafkaBrokers(image)) return undefined;
  return isMinIsrSet(image, config) ? undefined : REDUNDANT_MIN_ISR;
}

function isMinIsrSet(image: ClusterImage, config: ResolvedConfig): boolean {
  const isSetFor = (id: number): boolean =>
    image.configs.get(configKey(CONFIG_RESOURCE.broker, String(id)))?.has(MIN_ISR_KEY) === true;
  return (
    config.settings.has(MIN_ISR_KEY) ||
    isClusterMinIsrChosen(image) ||
    registeredMinIsrs(image).length > 0 ||
    [...image.brokers.keys()].some(isSetFor)
  );
}

/** A mixed cluster keeps Kafka's defaults, or they would change with the active controller. */
function hasKafkaBrokers(image: ClusterImage): boolean {
  return brokersWithoutExtensions(image).length > 0;
}
