// The timers of members in the group types that are coordinated by epochs.

import type { MemberTimeoutCommand } from "../commands.ts";
import type { DecisionDraft } from "../decision_draft.ts";

export type MemberTimer = Omit<MemberTimeoutCommand, "type">;

const KINDS: readonly MemberTimer["kind"][] = ["session", "rebalance", "join", "sync"];

/** Starts a timer, or restarts it if it is running. */
export function startMemberTimer(draft: DecisionDraft, timer: MemberTimer, afterMs: number): void {
  const { kind, groupId, memberId } = timer;
  const command = { type: "memberTimeout", kind, groupId, memberId } as const;
  draft.schedule(keyOf(timer), Math.max(afterMs, 0), command);
}

export function cancelMemberTimer(draft: DecisionDraft, timer: MemberTimer): void {
  draft.cancel(keyOf(timer));
}

export function cancelMemberTimers(draft: DecisionDraft, groupId: string, memberId: string): void {
  for (const kind of KINDS) cancelMemberTimer(draft, { kind, groupId, memberId });
}

/** Clients choose both ids, so the length keeps the keys of different groups apart. */
function keyOf({ kind, groupId, memberId }: MemberTimer): string {
  return `member ${kind} ${groupId.length} ${groupId}${memberId}`;
}
