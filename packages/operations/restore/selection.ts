// Which parts of a point a restore takes, and which of the point's exceptions concern them.

import { matchesAny } from "@odradek/metadata/configs/key_pattern";
import { SCHEMAS_TOPIC } from "@odradek/protocol/messages/odradek/schema_log";
import type { BackupPoint, PointException } from "@odradek/protocol/schemas/backup";

export const RESTORE_PARTS = ["users", "acls", "quotas", "configs", "offsets"] as const;
export type RestorePart = (typeof RESTORE_PARTS)[number];

export interface RestoreSelection {
  /** Absent: the whole cluster. */
  readonly topic?: string | undefined;
  /** Whether the group offsets of `topic` are restored. Those of a cluster always are. */
  readonly withOffsets?: boolean | undefined;
  /** Patterns with `*` that limit the topics of a cluster. `_schemas` is always included. */
  readonly include?: readonly string[] | undefined;
  readonly exclude?: readonly string[] | undefined;
  /** Restores no topic, and only these parts, into any cluster. */
  readonly only?: readonly RestorePart[] | undefined;
}

export function isSelected(
  { topic, include, exclude = [] }: RestoreSelection,
  name: string,
): boolean {
  if (topic !== undefined) return name === topic;
  const isIncluded = include === undefined || name === SCHEMAS_TOPIC || matchesAny(include, name);
  return isIncluded && !matchesAny(exclude, name);
}

export function restoresOffsets({ topic, withOffsets, only }: RestoreSelection): boolean {
  return only?.includes("offsets") ?? (topic === undefined || withOffsets === true);
}

export function exceptionsOf(
  { exceptions }: Pick<BackupPoint, "exceptions">,
  selection: RestoreSelection,
): PointException[] {
  return exceptions.filter(({ topic }) => {
    if (topic === "__consumer_offsets") return restoresOffsets(selection);
    // Without its coordinator's state, a committed transaction may lack its markers.
    const hasRecords = topic === "__transaction_state" || isSelected(selection, topic);
    return hasRecords && selection.only === undefined;
  });
}
