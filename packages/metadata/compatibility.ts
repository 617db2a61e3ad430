// Rules for a cluster that contains Kafka nodes or nodes of another release. A node applies them
// when it starts and while it runs; the migration check applies them to a Kafka cluster.

import type { NodeId } from "@odradek/base";
import { validateTopicConfig } from "./configs/topic_config.ts";
import { EXTENSIONS_LEVEL } from "./extensions/table.ts";
import { SUPPORTED_FEATURES } from "./features.ts";
import type { ClusterImage } from "./image.ts";

/**
 * A feature that only appears in registrations and is never finalized. It marks the nodes that
 * implement this project's extensions. Kafka accepts an unknown feature whose minimum level is 0.
 */
export const EXTENSIONS_FEATURE = "odradek.extensions";

export interface RegisteredFeature {
  readonly name: string;
  readonly minSupportedVersion: number;
  readonly maxSupportedVersion: number;
}

/** The features with which this node registers as a broker or controller. */
export function registeredFeatures(): RegisteredFeature[] {
  const extensions = [EXTENSIONS_FEATURE, { min: 0, max: EXTENSIONS_LEVEL }] as const;
  return [...SUPPORTED_FEATURES, extensions].map(([name, { min, max }]) => ({
    name,
    minSupportedVersion: min,
    maxSupportedVersion: max,
  }));
}

/** The level of `EXTENSIONS_FEATURE` in release 0.5.0. */
const OLDEST_PEER_LEVEL = 5;

export const UPGRADE_RULE =
  "a rolling upgrade starts from 0.5.0, so stop all older nodes, or upgrade to 0.5.0 first";

/** Whether a node with this level of `EXTENSIONS_FEATURE` is too old. Kafka has no level. */
export function isUnsupportedRelease(level = 0): boolean {
  return level > 0 && level < OLDEST_PEER_LEVEL;
}

/** The brokers that last registered without the extensions, as Kafka does, even if stopped. */
export function brokersWithoutExtensions({ brokers }: Pick<ClusterImage, "brokers">): NodeId[] {
  return [...brokers.values()]
    .filter(({ features }) => !features.has(EXTENSIONS_FEATURE))
    .map(({ id }) => id);
}

/** The finalized levels that this release does not implement, each as `name=level`. */
export function unsupportedFeatures(finalized: ReadonlyMap<string, number>): string[] {
  return [...finalized]
    .filter(([name, level]) => {
      const { min, max } = SUPPORTED_FEATURES.get(name) ?? { min: 0, max: 0 };
      return level < min || level > max;
    })
    .map(([name, level]) => `${name}=${level}`);
}

/** Whether a topic with these configs uses tiered storage (KIP-405). */
export function isTieredConfig(configs: ReadonlyMap<string, string> | undefined): boolean {
  return configs?.get("remote.storage.enable")?.trim().toLowerCase() === "true";
}

/** A space that `String.trim` removes but Java's does not, at the edge of a value or list entry. */
const UNICODE_SPACE = /(?:^|,)[\0- ]*([^\S\0- ])|([^\S\0- ])[\0- ]*(?:,|$)/;

/**
 * Why Kafka would read a config differently, or undefined. Odradek ignores such a space, but a
 * Kafka broker fails to parse the value, and then does not start.
 */
export function unicodeSpaceProblem(name: string, value: string | null): string | undefined {
  const space = UNICODE_SPACE.exec(value ?? "")
    ?.slice(1)
    .join("");
  if (space === undefined) return undefined;
  const code = space.charCodeAt(0).toString(16).toUpperCase().padStart(4, "0");
  return `The value of ${name} has the invisible character U+${code}, which Kafka does not trim`;
}

export interface IgnoredConfig {
  readonly name: string;
  readonly problem: string;
}

/** The stored configs of a topic that Kafka accepted, but that have no effect in this release. */
export function ignoredTopicConfigs(configs: ReadonlyMap<string, string>): IgnoredConfig[] {
  return [...configs].flatMap(([name, value]) => {
    const problem = validateTopicConfig(name, value)?.message;
    return problem === undefined ? [] : [{ name, problem }];
  });
}
