// Distinguishes Odradek from Kafka by a node's configs, since both list the same APIs.

import type { ConfigEntry } from "@odradek/client";

export const ODRADEK_KEY = "odradek.reactors";

/** Kafka also lists the key if its file has it, but as sensitive, like every unknown key. */
export function isOdradekConfig(
  entries: readonly Pick<ConfigEntry, "name" | "isSensitive">[],
): boolean {
  return entries.some(({ name, isSensitive }) => name === ODRADEK_KEY && !isSensitive);
}
