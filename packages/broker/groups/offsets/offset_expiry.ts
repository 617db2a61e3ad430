// The audit event of committed offsets that have expired. It lists them, so they can be restored.

import type { AuditEvent } from "@odradek/network/audit/event";
import type { GroupEffect } from "../commands.ts";

export function expiryEvent(effect: Extract<GroupEffect, { type: "offsetsExpired" }>): AuditEvent {
  const { groupId: group, retentionMs, offsets } = effect;
  const reason = offsets.every(({ expiresMs }) => expiresMs >= 0)
    ? "retention time of the commit"
    : `offsets.retention.minutes=${retentionMs / 60_000}`;
  return {
    kind: "retention",
    api: "ExpireOffsets",
    outcome: "success",
    details: { group, reason },
    resources: offsets.map(({ topic: name, partition, offset }) => ({
      type: "Topic",
      name,
      partition,
      values: { offset },
    })),
  };
}
