// The operations that each type of resource knows, and the bit fields of them in answers.

import { ACL_OPERATIONS } from "@odradek/protocol/acls";
import { CLUSTER, type Hooks, type Operation, type RequestContext } from "./context.ts";

export const TOPIC_OPERATIONS: readonly Operation[] = [
  "Read",
  "Write",
  "Create",
  "Delete",
  "Alter",
  "Describe",
  "DescribeConfigs",
  "AlterConfigs",
];

export const GROUP_OPERATIONS: readonly Operation[] = [
  "Read",
  "Delete",
  "Describe",
  "DescribeConfigs",
  "AlterConfigs",
];

export const CLUSTER_OPERATIONS: readonly Operation[] = [
  "Create",
  "Alter",
  "Describe",
  "ClusterAction",
  "DescribeConfigs",
  "AlterConfigs",
  "IdempotentWrite",
];

/** The bit field if the request did not include authorized operations, or the item is rejected. */
export const OPERATIONS_NOT_ASKED = -2147483648;

/** The bit field of the operations that are allowed. */
export function operationBits(
  operations: readonly Operation[],
  isAllowed: (operation: Operation) => boolean,
): number {
  return operations
    .filter(isAllowed)
    .reduce((bits, operation) => bits | (1 << ACL_OPERATIONS[operation]), 0);
}

/** Empty without Describe. That is not logged as a denial: clients query it to avoid denials. */
export function clusterOperationBits(hooks: Hooks, context: RequestContext): number {
  if (!hooks.allows(context, "Describe", CLUSTER)) return 0;
  return operationBits(CLUSTER_OPERATIONS, (one) => hooks.allows(context, one, CLUSTER));
}
