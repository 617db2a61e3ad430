// AlterShareGroupOffsets, DeleteShareGroupOffsets and DeleteGroups for share groups. Each needs an
// empty group, waits for the group's running operation, and is answered when its own has ended.

import { safeInteger, ZERO_UUID } from "@odradek/base";
import { topicNamed } from "@odradek/metadata";
import { errors } from "@odradek/protocol/errors";
import { Refusal } from "@odradek/protocol/refusal";
import { codeOf, type Refused } from "../../../calls/refused.ts";
import { deleteGroupRecords } from "../../decide/delete_group.ts";
import type { DecisionDraft, GroupReply } from "../../decision_draft.ts";
import type { ShareStateChangedCommand } from "../commands.ts";
import { requireShareGroup } from "../describe.ts";
import type { ShareGroup } from "../group.ts";
import { createShareGroup } from "../heartbeat.ts";
import type {
  AlterShareOffsetsCommand,
  DeleteShareOffsetsCommand,
  OperationResult,
  OperationTopic,
  ShareAdminCall,
  ShareAdminCommand,
} from "./operation.ts";
import {
  continueOperation,
  endOperation,
  startDeletion,
  startDueOperation,
  startInitialization,
  updateStateWork,
  wholeTopic,
} from "./progress.ts";

type Failures = OperationResult["failures"];

/** The number of admin requests that may wait per group. */
const QUEUE_MAX = 100;
/** A request that has waited longer is dropped, since its client has probably given up. */
const QUEUE_WAIT_MAX_MS = 30_000;
const NO_FAILURES: Failures = new Map();
const UNKNOWN_PARTITION: Refused = { refused: "UNKNOWN_TOPIC_OR_PARTITION" };

/** Throws Refusal with GROUP_ID_NOT_FOUND or NON_EMPTY_GROUP. */
export function decideShareAdmin(draft: DecisionDraft, command: ShareAdminCommand): void {
  const request = { command, call: draft.call, receivedMs: draft.now };
  const group = draft.groupOf("share", command.groupId);
  if (group?.work.operation === undefined) return begin(draft, request);
  requireEmpty(group);
  const { queue } = group.work;
  if (queue.length >= QUEUE_MAX) throw busy(group.id);
  updateStateWork(draft, group.id, { queue: [...queue, request] });
}

export function decideShareStateChanged(
  draft: DecisionDraft,
  { groupId, operation, result }: ShareStateChangedCommand,
): void {
  const work = draft.groupOf("share", groupId)?.work;
  if (work?.operation !== operation) return;
  if (result.keptVersions.size > 0) return continueOperation(draft, operation, result);
  updateStateWork(draft, groupId, { queue: [] });
  endOperation(draft, operation, result);
  const { requester, topics } = operation;
  // State from an earlier group with this id has a higher epoch; the next attempt exceeds it.
  const isRepeated = requester !== undefined && result.fencedBy > operation.stateEpoch;
  if (requester !== undefined && !isRepeated) {
    replyOnError(draft, requester, () => finish(draft, requester, { ...result, topics }));
  }
  beginQueued(draft, groupId, isRepeated ? [requester, ...work.queue] : work.queue);
}

/** Begins requests until one starts an operation. A request may delete or create the group. */
function beginQueued(
  draft: DecisionDraft,
  groupId: string,
  queue: readonly ShareAdminCall[],
): void {
  for (const [i, request] of queue.entries()) {
    replyOnError(draft, request, () => {
      if (draft.now - request.receivedMs > QUEUE_WAIT_MAX_MS) throw busy(groupId);
      begin(draft, request);
    });
    if (draft.groupOf("share", groupId)?.work.operation === undefined) continue;
    return updateStateWork(draft, groupId, { queue: queue.slice(i + 1) });
  }
  if (draft.groupOf("share", groupId) !== undefined) startDueOperation(draft, groupId);
}

/** `step` must throw Refusal only before it changes the draft. */
function replyOnError(draft: DecisionDraft, { call }: ShareAdminCall, step: () => void): void {
  try {
    step();
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    draft.reply(call, { errorCode: error.code, errorMessage: error.detail ?? null, responses: [] });
  }
}

function begin(draft: DecisionDraft, requester: ShareAdminCall): void {
  const { command } = requester;
  const { groupId } = command;
  if (command.type === "alterShareOffsets") {
    if (draft.group(groupId) !== undefined) requireEmpty(requireShareGroup(draft.state, groupId));
    const topics = topicsToAlter(draft, command);
    if (topics.length === 0) return finish(draft, requester, { topics, failures: NO_FAILURES });
    createShareGroup(draft, groupId);
    return startInitialization(draft, { groupId, topics, requester });
  }
  const group = requireEmpty(requireShareGroup(draft.state, groupId));
  const named = command.type === "deleteGroup" ? undefined : new Set(command.topicNames);
  const topics = [...group.statePartitions.names.keys()]
    .flatMap((topicId) => draft.image.topics.get(topicId) ?? [])
    .filter(({ name }) => named?.has(name) ?? true)
    .map(wholeTopic);
  if (topics.length === 0) return finish(draft, requester, { topics, failures: NO_FAILURES });
  startDeletion(draft, { groupId, topics, requester });
}

/** The existing topics of the request, with their existing partitions. The last mention counts. */
function topicsToAlter(
  { image }: DecisionDraft,
  command: AlterShareOffsetsCommand,
): OperationTopic[] {
  const byName = Map.groupBy(command.topics, ({ topicName }) => topicName);
  return [...byName].flatMap(([name, mentions]) => {
    const topic = topicNamed(image, name);
    if (topic === undefined) return [];
    const offsets = new Map<number, number>();
    for (const { partitionIndex, startOffset } of mentions.flatMap((one) => one.partitions)) {
      if (topic.partitions[partitionIndex] === undefined) continue;
      offsets.set(partitionIndex, safeInteger(startOffset));
    }
    return [
      { id: topic.id, name, partitions: [...offsets.keys()], startOffsets: [...offsets.values()] },
    ];
  });
}

/** What an operation was to change, and where that failed. */
interface Attempted {
  readonly topics: readonly OperationTopic[];
  readonly failures: Failures;
}

function finish(draft: DecisionDraft, { command, call }: ShareAdminCall, done: Attempted): void {
  if (command.type === "alterShareOffsets") return draft.reply(call, alterReply(command, done));
  if (command.type === "deleteShareOffsets") return draft.reply(call, deleteReply(command, done));
  const [failure] = done.failures.values().flatMap((byPartition) => byPartition.values());
  if (failure !== undefined) throw new Refusal(failure.refused, failure.detail);
  // A member that has joined meanwhile keeps the group, whose partitions are initialized anew.
  requireEmpty(requireShareGroup(draft.state, command.groupId));
  deleteGroupRecords(draft, command.groupId);
  draft.reply(call, { errorCode: errors.NONE.code });
}

function alterReply(command: AlterShareOffsetsCommand, done: Attempted): GroupReply {
  const altered = new Map(
    done.topics.map(({ id, name, partitions }) => [name, { id, partitions: new Set(partitions) }]),
  );
  const responses = command.topics.map(({ topicName, partitions }) => {
    const topic = altered.get(topicName);
    const failureOf = (partition: number): Refused | undefined =>
      topic?.partitions.has(partition)
        ? done.failures.get(topic.id)?.get(partition)
        : UNKNOWN_PARTITION;
    return {
      topicName,
      topicId: topic?.id ?? ZERO_UUID,
      partitions: partitions.map(({ partitionIndex }) => ({
        partitionIndex,
        ...errorFields(failureOf(partitionIndex)),
      })),
    };
  });
  return { errorCode: errors.NONE.code, responses };
}

function deleteReply(command: DeleteShareOffsetsCommand, done: Attempted): GroupReply {
  const deleted = new Map(done.topics.map(({ id, name }) => [name, id]));
  const responses = [...new Set(command.topicNames)].map((topicName) => {
    const topicId = deleted.get(topicName);
    if (topicId === undefined) {
      const detail = `Group ${command.groupId} has no offsets for topic ${topicName}`;
      return { topicName, topicId: ZERO_UUID, ...errorFields({ ...UNKNOWN_PARTITION, detail }) };
    }
    const [failure] = done.failures.get(topicId)?.values() ?? [];
    return { topicName, topicId, ...errorFields(failure) };
  });
  return { errorCode: errors.NONE.code, responses };
}

/** The error fields of a response's topic or partition. */
export function errorFields(failure: Refused | undefined): {
  errorCode: number;
  errorMessage: string | null;
} {
  if (failure === undefined) return { errorCode: errors.NONE.code, errorMessage: null };
  const errorMessage = failure.detail ?? errors[failure.refused].message;
  return { errorCode: codeOf(failure), errorMessage };
}

function requireEmpty(group: ShareGroup): ShareGroup {
  if (group.members.size === 0) return group;
  throw new Refusal("NON_EMPTY_GROUP");
}

function busy(groupId: string): Refusal {
  const detail = `Group ${groupId} is waiting for a share coordinator: retry later`;
  return new Refusal("COORDINATOR_NOT_AVAILABLE", detail);
}
