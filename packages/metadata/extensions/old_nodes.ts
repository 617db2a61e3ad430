// Finds the existing extension state that a node of Kafka or an older release does not implement.

import type { NodeId } from "@odradek/base";
import type { NodeRole } from "@odradek/protocol/node_apis";
import { EXTENSIONS_FEATURE, isUnsupportedRelease, UPGRADE_RULE } from "../compatibility.ts";
import type { ClusterImage } from "../image.ts";
import { allState, type StateEntry } from "./stored.ts";
import { EXTENSIONS_LEVEL } from "./table.ts";

/** Hides the names that the reader of a message may not see. */
type Redaction = (state: StateEntry) => StateEntry;

/** Why electing this controller would endanger existing state; undefined if it would not. */
export function oldVoterProblem(
  image: ClusterImage,
  id: NodeId,
  redact?: Redaction,
): string | undefined {
  const level = image.controllers.get(id)?.features.get(EXTENSIONS_FEATURE)?.max ?? 0;
  const conflict = conflictOf(image, { role: "controller", level }, redact);
  return conflict && `Controller ${id} must not be a voter ${conflict}`;
}

/** Undefined if the controller last registered with a supported release, or as Kafka. */
export function unsupportedVoterProblem(image: ClusterImage, id: NodeId): string | undefined {
  const level = image.controllers.get(id)?.features.get(EXTENSIONS_FEATURE)?.max;
  if (!isUnsupportedRelease(level)) return undefined;
  return `Controller ${id} runs a release before 0.5.0: ${UPGRADE_RULE}`;
}

/** The end of a message about a node with this level of the extensions feature. */
export function conflictOf(
  image: ClusterImage,
  { role, level }: { readonly role: NodeRole; readonly level: number },
  redact?: Redaction,
): string | undefined {
  if (level >= EXTENSIONS_LEVEL) return undefined;
  for (const state of allState(image)) {
    const { kind } = state;
    if (kind?.requires === undefined) continue;
    const { requires, rollback } = kind;
    if (level >= requires.level || !requires.roles.includes(role)) continue;
    const { resource, resourceName } = redact?.(state) ?? state;
    const alternative = rollback.effect === "none" ? "" : `. Before a rollback: ${rollback.remedy}`;
    return (
      `while ${resource} ${resourceName} ${requires.condition}, ` +
      `because it runs Kafka or an older release: upgrade it${alternative}`
    );
  }
  return undefined;
}
