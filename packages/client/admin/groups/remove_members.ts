// Removes members from a classic group or a consumer group before their sessions expire.

import { LeaveGroup } from "@odradek/protocol/messages/leave_group";
import type { Connections } from "../../cluster/connections.ts";
import { Coordinator } from "../../cluster/coordinator.ts";
import { noAnswer, refusalOf, throwIfRefused } from "../../refused.ts";
import type { Outcome } from "../outcome.ts";

export interface RemovedMember {
  readonly memberId: string;
  /** The `group.instance.id` of a static member. */
  readonly instanceId?: string | null;
}

/** A member that has already left is rejected with UNKNOWN_MEMBER_ID. */
export function removeGroupMembers<M extends RemovedMember>(
  cluster: Connections,
  groupId: string,
  members: readonly M[],
): Promise<Map<M, Outcome<true>>> {
  const coordinator = new Coordinator(cluster, groupId);
  const leaving = members.map(({ memberId, instanceId = null }) => ({
    memberId,
    groupInstanceId: instanceId,
    reason: "removed by an admin client",
  }));
  return coordinator.persist(async () => {
    const response = await coordinator.ask(LeaveGroup, { groupId, members: leaving });
    throwIfRefused(response.errorCode);
    // The response lists the members in the order of the request.
    return new Map(
      members.map((member, i) => {
        const result = response.members[i];
        return [member, result === undefined ? noAnswer() : (refusalOf(result.errorCode) ?? true)];
      }),
    );
  });
}
