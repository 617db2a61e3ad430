// Keeps a group's list of partitions with state in step with the share coordinators.
//
// An operation is recorded (initializing, deleting), carried out once that record is committed, and
// then recorded as done. A group runs one operation at a time, so its own calls cannot overtake one
// another. An initialization whose outcome is unknown may still arrive late and would erase
// progress, so the next one uses a higher state epoch, which fences it.
//
// Epochs restart when a group is deleted, so they do not protect a new group with the same id. An
// operation therefore learns the versions of existing state, commits a record, and then changes
// only those versions. The commit proves that no other coordinator had taken over before it.

import type { Uuid } from "@odradek/base";
import { exponentialBackoff } from "@odradek/base/async/backoff";
import { type TopicImage, topicNamed } from "@odradek/metadata";
import {
  differenceOf,
  type KeyedPartitions,
  overlaps,
  parseAssignment,
  unionOf,
} from "../../assignments/assignment.ts";
import type { DecisionDraft } from "../../decision_draft.ts";
import { RESTART_EPOCH } from "../../epochs/group.ts";
import { hasUnfinishedState, type ShareGroup, type StatePartitions } from "../group.ts";
import { setShareEpoch } from "../members.ts";
import { statePartitionsRecord } from "../records.ts";
import type { OperationResult, OperationTopic, StateOperation, StateWork } from "./operation.ts";

/** The start offset that leaves the choice to `share.auto.offset.reset`. */
const UNDECIDED = -1;
/** The backoff after the first failure; it doubles with each further one. */
const BACKOFF_MS = 100;
const STATE_EPOCH_MAX = 2 ** 31 - 1;
/** For a group with more topics or partitions, a heartbeat has done enough work by hashing them. */
const INLINE_TOPICS_MAX = 20;
const INLINE_PARTITIONS_MAX = 2000;

type OperationPlan = Pick<StateOperation, "groupId" | "topics" | "requester">;

export function updateStateWork(
  draft: DecisionDraft,
  groupId: string,
  change: Partial<StateWork>,
): void {
  const group = draft.latest("share", groupId);
  draft.put({ ...group, work: { ...group.work, ...change } });
}

/** After loading. It writes no record, since the log may reject one; the timer retries. */
export function resumeStateWork(draft: DecisionDraft, group: ShareGroup): void {
  if (!hasUnfinishedState(group)) return;
  updateStateWork(draft, group.id, { minStateEpoch: group.epoch + 1 });
  backOff(draft, group.id, 0);
}

function backOff(draft: DecisionDraft, groupId: string, afterMs: number): void {
  updateStateWork(draft, groupId, { isBackingOff: true });
  draft.schedule(`share state ${groupId}`, afterMs, { type: "shareStateDue", groupId });
}

export function decideShareStateDue(draft: DecisionDraft, groupId: string): void {
  if (draft.groupOf("share", groupId) === undefined) return;
  updateStateWork(draft, groupId, { isBackingOff: false });
  startDueOperation(draft, groupId);
}

/** As `startDueOperation`, but a large group continues in a later decision. */
export function startDueOperationSoon(draft: DecisionDraft, groupId: string): void {
  const { topicCounts, work } = draft.latest("share", groupId);
  if (work.operation !== undefined || work.isBackingOff) return;
  let count = 0;
  const isSmall =
    topicCounts.size <= INLINE_TOPICS_MAX &&
    [...topicCounts].every(([name]) => {
      count += topicNamed(draft.image, name)?.partitions.length ?? 0;
      return count <= INLINE_PARTITIONS_MAX;
    });
  if (isSmall) return startDueOperation(draft, groupId);
  updateStateWork(draft, groupId, { isBackingOff: true });
  draft.effects.push({ type: "decideLater", command: { type: "shareStateDue", groupId } });
}

/** Initializes subscribed partitions that have no state, or else completes a deletion. */
export function startDueOperation(draft: DecisionDraft, groupId: string): void {
  const group = draft.latest("share", groupId);
  const { work, statePartitions } = group;
  if (work.operation !== undefined || work.isBackingOff) return;
  const { initializing, initialized, deleting } = statePartitions;
  // An interrupted AlterShareGroupOffsets leaves the old state or the new; both are valid.
  if (overlaps(initializing, initialized)) {
    const rest = differenceOf(initializing, initialized);
    draft.write(statePartitionsRecord(groupId, { ...statePartitions, initializing: rest }));
  }
  const topics = topicsWithoutState(draft, group);
  if (topics.length > 0)
    return startInitialization(draft, { groupId, topics, requester: undefined });
  const undeleted = [...deleting].flatMap((topicId) => draft.image.topics.get(topicId) ?? []);
  if (undeleted.length === 0) return;
  startDeletion(draft, { groupId, topics: undeleted.map(wholeTopic), requester: undefined });
}

function topicsWithoutState({ image }: DecisionDraft, group: ShareGroup): OperationTopic[] {
  const topics: OperationTopic[] = [];
  for (const [name] of group.topicCounts) {
    const topic = topicNamed(image, name);
    if (topic === undefined) continue;
    const known = group.statePartitions.initialized.get(topic.id);
    if (known !== undefined && known.size >= topic.partitions.length) continue;
    const partitions = wholeTopic(topic).partitions.filter((one) => known?.has(one) !== true);
    // Partitions that were added to a topic of the group skip nothing (KAFKA-20742).
    const startOffsets = known === undefined ? UNDECIDED : 0;
    if (partitions.length > 0) topics.push({ id: topic.id, name, partitions, startOffsets });
  }
  return topics;
}

export function wholeTopic({ id, name, partitions }: TopicImage): OperationTopic {
  return { id, name, partitions: partitions.map((_, index) => index), startOffsets: UNDECIDED };
}

export function startInitialization(draft: DecisionDraft, plan: OperationPlan): void {
  const { groupId, topics } = plan;
  const group = draft.latest("share", groupId);
  const { initializing, initialized, deleting, names } = group.statePartitions;
  const partitions = partitionsOf(topics);
  // Only a higher epoch fences a leader that has the replaced state in memory.
  const { lastStateEpoch = group.epoch, minStateEpoch } = group.work;
  const replacing = overlaps(partitions, initialized) ? lastStateEpoch + 1 : 0;
  const stateEpoch = Math.min(Math.max(group.epoch, minStateEpoch, replacing), STATE_EPOCH_MAX);
  // Stored state can have an epoch from before the group's epochs were restarted.
  if (stateEpoch > group.epoch && stateEpoch < RESTART_EPOCH) {
    setShareEpoch(draft, group, stateEpoch);
  }
  const next: StatePartitions = {
    initializing: unionOf(initializing, partitions),
    initialized,
    deleting: deleting.difference(idsOf(topics)),
    names: new Map([...names, ...topics.map(({ id, name }) => [id, name] as const)]),
  };
  draft.write(statePartitionsRecord(groupId, next));
  updateStateWork(draft, groupId, { lastStateEpoch: stateEpoch });
  start(draft, { ...plan, kind: "initialize", stateEpoch });
}

export function startDeletion(draft: DecisionDraft, plan: OperationPlan): void {
  const { statePartitions, epoch } = draft.latest("share", plan.groupId);
  const topicIds = idsOf(plan.topics);
  const rest = withoutTopics(statePartitions, topicIds);
  const next = { ...rest, deleting: rest.deleting.union(topicIds) };
  draft.write(statePartitionsRecord(plan.groupId, next));
  start(draft, { ...plan, kind: "delete", stateEpoch: epoch });
}

/** Starts the next round of an operation. Its record changes nothing; only the commit matters. */
export function continueOperation(
  draft: DecisionDraft,
  operation: StateOperation,
  result: OperationResult,
): void {
  const { groupId } = operation;
  draft.write(statePartitionsRecord(groupId, draft.latest("share", groupId).statePartitions));
  const round = (operation.previous?.round ?? 0) + 1;
  start(draft, { ...operation, previous: { ...result, round } });
}

function start(draft: DecisionDraft, operation: StateOperation): void {
  updateStateWork(draft, operation.groupId, { operation });
  draft.effects.push({ type: "changeShareState", operation });
}

/** Records what the group's operation has achieved, and sets the backoff after a failure. */
export function endOperation(
  draft: DecisionDraft,
  operation: StateOperation,
  { failures, fencedBy }: OperationResult,
): void {
  const { groupId, stateEpoch } = operation;
  const { statePartitions, work } = draft.latest("share", groupId);
  const next =
    operation.kind === "initialize"
      ? afterInitialization(statePartitions, operation, failures)
      : withoutTopics(statePartitions, idsOf(operation.topics).difference(failures));
  draft.write(statePartitionsRecord(groupId, next));
  if (failures.size === 0) {
    return updateStateWork(draft, groupId, { operation: undefined, failureCount: 0 });
  }
  const { failureCount } = work;
  updateStateWork(draft, groupId, {
    operation: undefined,
    failureCount: failureCount + 1,
    minStateEpoch: Math.max(work.minStateEpoch, stateEpoch + 1, fencedBy + 1),
  });
  const { stateBackoffMaxMs } = draft.settings.share;
  backOff(draft, groupId, exponentialBackoff(failureCount, BACKOFF_MS, stateBackoffMaxMs));
}

function afterInitialization(
  before: StatePartitions,
  { topics, requester }: StateOperation,
  failures: OperationResult["failures"],
): StatePartitions {
  // A topic that was deleted meanwhile is no longer listed.
  const listed = topics.filter(({ id }) => before.initializing.has(id));
  const succeeded = listed.flatMap((topic) => {
    const failed = failures.get(topic.id);
    if (failed === undefined) return [topic];
    // The retry must not take the failed partitions for added ones, which would start at offset 0.
    if (requester === undefined) return [];
    return [{ ...topic, partitions: topic.partitions.filter((one) => !failed.has(one)) }];
  });
  const initialized = unionOf(before.initialized, partitionsOf(succeeded));
  return { ...before, initialized, initializing: differenceOf(before.initializing, initialized) };
}

/** Removes deleted topics from the list. The share coordinators delete their state themselves. */
export function forgetShareTopics(
  draft: DecisionDraft,
  { id: groupId, statePartitions }: ShareGroup,
  isDeleted: (topicId: Uuid) => boolean,
): void {
  const deleted = new Set(statePartitions.names.keys().filter(isDeleted));
  if (deleted.size === 0) return;
  draft.write(statePartitionsRecord(groupId, withoutTopics(statePartitions, deleted)));
}

function withoutTopics(before: StatePartitions, topicIds: ReadonlySet<Uuid>): StatePartitions {
  const without = (topics: KeyedPartitions<Uuid>): KeyedPartitions<Uuid> =>
    new Map(topics.entries().filter(([topicId]) => !topicIds.has(topicId)));
  return {
    initializing: without(before.initializing),
    initialized: without(before.initialized),
    deleting: before.deleting.difference(topicIds),
    names: before.names,
  };
}

function partitionsOf(topics: readonly OperationTopic[]): KeyedPartitions<Uuid> {
  return parseAssignment(topics, ({ id }) => id);
}

function idsOf(topics: readonly OperationTopic[]): Set<Uuid> {
  return new Set(topics.map(({ id }) => id));
}
