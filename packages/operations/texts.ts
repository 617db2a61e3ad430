// Words that findings share.

import type { TopicPartition } from "@odradek/client";

const NAMED = 5;

/** By convention, the topics and groups of Kafka and its tools begin with an underscore. */
function ownFirst(names: readonly string[]): string[] {
  return names.toSorted((a, b) => Number(a.startsWith("_")) - Number(b.startsWith("_")));
}

/** The distinct topics, with internal ones last. */
export function topicsOf(partitions: readonly { readonly topic: string }[]): string[] {
  return ownFirst([...new Set(partitions.map(({ topic }) => topic))]);
}

/** `3 partitions (a-0, a-1, b-0)`, with no more than five names. Internal ones come last. */
export function counted(what: string, names: readonly string[]): string {
  const more = names.length > NAMED ? `, and ${names.length - NAMED} more` : "";
  const plural = names.length === 1 ? what : `${what}s`;
  return `${names.length} ${plural} (${ownFirst(names).slice(0, NAMED).join(", ")}${more})`;
}

export function placeName({ topic, partition }: TopicPartition): string {
  return `${topic}-${partition}`;
}

/** `node 1`, `nodes 1 and 2`, `nodes 1, 2 and 3`. */
export function nodeNames(ids: readonly (number | string)[]): string {
  if (ids.length <= 1) return `node ${ids.join("")}`;
  return `nodes ${ids.slice(0, -1).join(", ")} and ${ids.at(-1)}`;
}

export function percent(part: number): string {
  return `${Math.round(100 * part)} %`;
}

const SIZES = ["bytes", "kB", "MB", "GB", "TB"] as const;

export function sizeText(bytes: number): string {
  let [value, size] = [bytes, 0];
  while (value >= 1024 && size < SIZES.length - 1) [value, size] = [value / 1024, size + 1];
  return `${size === 0 || value >= 100 ? Math.round(value) : value.toFixed(1)} ${SIZES[size]}`;
}

/** `40 s`, `5 min`, `3 h`, `12 days`. */
export function durationText(ms: number): string {
  const seconds = Math.max(0, Math.round(ms / 1000));
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 120 * 60) return `${Math.round(seconds / 60)} min`;
  const hours = Math.round(seconds / 3600);
  return hours < 48 ? `${hours} h` : `${Math.round(hours / 24)} days`;
}
