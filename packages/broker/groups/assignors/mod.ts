// The partition assignors of consumer groups, by the names that clients and operators use.

import type { ServerAssignor } from "./assignor.ts";
import { assignRackAware } from "./rack_aware.ts";
import { assignRange } from "./range.ts";
import { assignUniform } from "./uniform.ts";

export const ASSIGNORS: ReadonlyMap<string, ServerAssignor> = new Map([
  ["uniform", assignUniform],
  ["range", assignRange],
  ["rack-aware", assignRackAware],
]);

/** Kafka also accepts class names in `group.consumer.assignors`. */
const CLASS_NAMES: ReadonlyMap<string, string> = new Map([
  ["org.apache.kafka.coordinator.group.assignor.UniformAssignor", "uniform"],
  ["org.apache.kafka.coordinator.group.assignor.RangeAssignor", "range"],
]);

/** The assignor that an entry of `group.consumer.assignors` selects; undefined if it is unknown. */
export function assignorName(configured: string): string | undefined {
  return ASSIGNORS.has(configured) ? configured : CLASS_NAMES.get(configured);
}
