// Which copied configs follow the brokers' defaults again when a mirror becomes writable. A mirror
// stores the effective values of its source, even those that the source only inherits. Pure.

import type { SourceTopic } from "@odradek/protocol/messages/odradek/mirrors";
import type { ClusterImage } from "../image.ts";
import { COPIED_CONFIGS } from "./selection.ts";
import { linkNamed, type Mirror, mirrorOf } from "./state.ts";

/**
 * A failback must know how the promoted topic was compacted. The controller records that only for
 * a topic's own configs, so those two stay.
 */
export const INHERITABLE_CONFIGS: readonly string[] = COPIED_CONFIGS.filter(
  (key) => key !== "cleanup.policy" && key !== "delete.retention.ms",
);

/** In a fixed order. Undefined if the sender does not report them. */
export function inheritedKeysOf({ inherited }: SourceTopic): string[] | undefined {
  return inherited ? INHERITABLE_CONFIGS.filter((key) => inherited.keys.includes(key)) : undefined;
}

export function hasInheritanceChanged(
  { inheritedKeys = [] }: Mirror,
  source: SourceTopic,
): boolean {
  const keys = inheritedKeysOf(source);
  return keys !== undefined && keys.join() !== inheritedKeys.join();
}

/** The configs of a mirror that no user has set. Each may go if it equals the local default. */
export function implicitConfigsOf(image: ClusterImage, topic: string): string[] {
  const {
    link = "",
    inheritedKeys = [],
    formerlyInheritedKeys = [],
  } = mirrorOf(image, topic) ?? {};
  const overrides = linkNamed(image, link)?.settings.topicConfigs ?? [];
  return [...new Set([...inheritedKeys, ...formerlyInheritedKeys])].filter(
    (key) => !overrides.some(({ name }) => name === key),
  );
}
