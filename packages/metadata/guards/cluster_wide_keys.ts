// The dynamic broker configs that cannot be set for a single broker.

import { EXTENSION_STATE } from "../extensions/table.ts";
import { MAINTENANCE_KEY } from "../maintenance.ts";
import { EXEMPT_KEY } from "./check.ts";
import { PAUSED_TOPICS_KEY } from "./paused_topics.ts";
import { POLICIES_KEY } from "./policies.ts";

/** Operations write these keys. Users do not edit them, and exports and restores omit them. */
export const OPERATION_KEYS: readonly string[] = [
  MAINTENANCE_KEY,
  EXTENSION_STATE.balancerMoves.key,
  EXTENSION_STATE.operations.key,
  PAUSED_TOPICS_KEY,
];

export const CLUSTER_WIDE_KEYS: readonly string[] = [...OPERATION_KEYS, POLICIES_KEY, EXEMPT_KEY];
