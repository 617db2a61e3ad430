// Checks names of topics. Two names may not differ only in "." and "_", since both become "_" in
// the names of metrics.

import type { ClusterImage } from "./image.ts";

const LENGTH_MAX = 249;
const INTERNAL = new Set(["__consumer_offsets", "__transaction_state", "__share_group_state"]);

/** Whether the brokers keep their own state in a topic of this name. */
export function isInternalTopicName(name: string): boolean {
  return INTERNAL.has(name);
}

/** The reason why a name is invalid; undefined: it is valid. */
export function problemOfTopicName(name: string): string | undefined {
  if (name === "") return "the empty string is not allowed";
  if (name === "." || name === "..") return `'${name}' is not allowed`;
  if (name.length > LENGTH_MAX) {
    return `the length of '${name}' is longer than the max allowed length ${LENGTH_MAX}`;
  }
  if (/^[a-zA-Z0-9._-]+$/.test(name)) return undefined;
  return `'${name}' contains one or more characters other than ASCII alphanumerics, ` +
    `'.', '_' and '-'`;
}

/** A topic whose name differs from this one in "." and "_" only. */
export function collidingTopic(image: ClusterImage, name: string): string | undefined {
  if (!/[._]/.test(name)) return undefined;
  const folded = name.replaceAll(".", "_");
  return image.topicIds.similarKeys(name)
    .find((other) => other !== name && other.replaceAll(".", "_") === folded);
}
