// Keeps the topics of a group's regular expressions up to date. A heartbeat's reply asks its
// handler to match them with the caller's permissions; the result comes back as a command.

import { errors } from "@odradek/protocol/errors";
import { isSameSet } from "../assignments/counts.ts";
import type { DecisionDraft } from "../decision_draft.ts";
import type { PatternsResolvedCommand } from "./commands.ts";
import type { ConsumerGroup } from "./group.ts";
import { deleteUnusedPatterns, updateEpoch } from "./members.ts";
import { patternRecord } from "./records.ts";

/** The minimum time between two scans of a group, as in Kafka. */
const SCAN_INTERVAL_MS = 10_000;
/** A scan without a result after this time is started again. */
const SCAN_TIMEOUT_MS = 30_000;

/** Marks a scan as running and returns its patterns; undefined: none is due. */
export function startPatternScan(draft: DecisionDraft, group: ConsumerGroup): string[] | undefined {
  if (group.patternCounts.size === 0 || !isScanDue(draft, group)) return undefined;
  const { endOffset, topicIds, acls } = draft.image;
  const image = { endOffset, topicIds, acls };
  draft.put({ ...group, patternScan: { isRunning: true, startedMs: draft.now, image } });
  return [...group.patternCounts].map(([pattern]) => pattern);
}

function isScanDue({ now, image, settings }: DecisionDraft, group: ConsumerGroup): boolean {
  const { patternScan: scan, resolved } = group;
  // Absolute differences, since the wall clock can be set back.
  if (scan?.isRunning === true) return Math.abs(now - scan.startedMs) >= SCAN_TIMEOUT_MS;
  const lastMs = resolved.values().reduce((last, one) => Math.max(last, one.resolvedMs), -Infinity);
  const ageMs = Math.abs(now - lastMs);
  if (ageMs <= SCAN_INTERVAL_MS) return false;
  return (
    ageMs > settings.consumer.patternRefreshMs ||
    scan?.image?.topicIds !== image.topicIds ||
    scan.image.acls !== image.acls ||
    [...group.patternCounts].some(([pattern]) => !resolved.has(pattern))
  );
}

export function decidePatternsResolved(
  draft: DecisionDraft,
  { groupId, matches, metadataEndOffset }: PatternsResolvedCommand,
): void {
  draft.reply(draft.call, { errorCode: errors.NONE.code });
  const group = draft.groupOf("consumer", groupId);
  if (group === undefined) return;
  let isOutdated = false;
  for (const { pattern, topics: matched } of matches) {
    if (!group.patternCounts.has(pattern)) continue;
    const before = group.resolved.get(pattern)?.topics;
    const topics = matched ?? [...(before ?? [])].sort();
    const stamp = { metadataOffset: metadataEndOffset - 1, resolvedMs: draft.now };
    draft.write(patternRecord(groupId, pattern, { topics, ...stamp }));
    if (before !== undefined) isOutdated ||= !isSameSet(before, new Set(topics));
    else isOutdated ||= topics.length > 0 || hasTargets(group, pattern);
  }
  deleteUnusedPatterns(draft, groupId);
  const { startedMs = draft.now, image } = group.patternScan ?? {};
  // The handler's reactor can be behind this one.
  const isCurrent = image !== undefined && metadataEndOffset >= image.endOffset;
  const patternScan = { isRunning: false, startedMs, image: isCurrent ? image : undefined };
  const updated = { ...draft.latest("consumer", groupId), patternScan, checkedTopics: undefined };
  draft.put(updated);
  updateEpoch(draft, updated, isOutdated);
}

/** A member that has switched to the pattern may have a target from its earlier subscription. */
function hasTargets({ members, targets }: ConsumerGroup, pattern: string): boolean {
  return members
    .values()
    .some((member) => member.pattern === pattern && (targets.get(member.id)?.size ?? 0) > 0);
}
