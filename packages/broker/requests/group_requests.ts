// The authorization and checks that requests to groups have in common.

import {
  GROUP_OPERATIONS,
  type Operation,
  operationBits,
  type RequestContext,
} from "@odradek/network";
import { Refusal } from "@odradek/protocol/refusal";
import type { Services } from "./services.ts";

export type GroupServices = Pick<Services, "groups" | "hooks">;
/** For requests that list groups. */
export type GroupListServices = GroupServices & Pick<Services, "clock">;

/** Refuses with GROUP_AUTHORIZATION_FAILED. */
export function authorizeGroup(
  { hooks }: Pick<Services, "hooks">,
  context: RequestContext,
  { operation, groupId }: { readonly operation: Operation; readonly groupId: string },
): void {
  if (hooks.authorize(context, operation, { type: "Group", name: groupId })) return;
  throw new Refusal("GROUP_AUTHORIZATION_FAILED");
}

/** Refuses with INVALID_GROUP_ID. Requests for offsets alone may still use the empty name. */
export function checkGroupId(groupId: string): void {
  if (groupId === "") throw new Refusal("INVALID_GROUP_ID");
}

/** A description with the operations that the caller may perform on the group (KIP-430). */
export function withAuthorizedOperations<Described extends { readonly groupId: string }>(
  { hooks }: Pick<Services, "hooks">,
  context: RequestContext,
  group: Described,
): Described {
  const resource = { type: "Group", name: group.groupId } as const;
  const allows = (operation: Operation): boolean => hooks.allows(context, operation, resource);
  return { ...group, authorizedOperations: operationBits(GROUP_OPERATIONS, allows) };
}
