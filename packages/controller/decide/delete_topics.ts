// Topics are deleted, by name or by id; one that cannot be does not keep the others.

import { type Uuid, ZERO_UUID } from "@odradek/base";
import { type ClusterImage, storedTopicConfigs, topicNamed } from "@odradek/metadata";
import { copySourceOf, isMirror, readOnlyMessage } from "@odradek/metadata/copies";
import { checkReadable, resourceState } from "@odradek/metadata/extensions/stored";
import { checkTopicChanges, GuardViolation } from "@odradek/metadata/guards/check";
import { CONFIG_RESOURCE } from "@odradek/metadata/image";
import type {
  DeleteTopicsRequest,
  DeleteTopicsResponse,
} from "@odradek/protocol/messages/delete_topics";
import { errors } from "@odradek/protocol/errors";
import { Refusal } from "@odradek/protocol/refusal";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import { ChangeBudget } from "./change_budget.ts";
import type { Circumstances, SlicedDecision } from "./decision.ts";
import { withSweeps } from "./tiering/transitions.ts";

type Deleted = DeleteTopicsResponse["responses"][number];

export interface DeleteTopicsCommand {
  readonly request: DeleteTopicsRequest;
  /** The rights of the requester on a topic of this name, whether there is one or not. */
  readonly rightsOn: (name: string) => TopicRights;
  /** Absent: the requester has no quota. */
  readonly budget?: ChangeBudget;
}

export interface TopicRights {
  readonly mayDescribe: boolean;
  readonly mayDelete: boolean;
}

interface Wanted {
  readonly name: string | null;
  readonly topicId: Uuid;
}

export function* decideDeleteTopics(
  next: ClusterImage,
  { request, rightsOn, budget = ChangeBudget.unlimited() }: DeleteTopicsCommand,
  { config }: Pick<Circumstances, "config">,
): SlicedDecision<readonly Deleted[]> {
  const wanted: Wanted[] = [
    ...request.topicNames.map((name) => ({ name, topicId: ZERO_UUID })),
    ...request.topics,
  ];
  const records: MetadataRecordDraft[] = [];
  const violations: GuardViolation[] = [];
  const reply: Deleted[] = [];
  const given = {
    names: counted(wanted.flatMap(({ name }) => (name === null ? [] : [name]))),
    ids: counted(wanted.flatMap(({ name, topicId }) => (name === null ? [topicId] : []))),
    rightsOn,
  };
  for (const one of eachOnce(next, wanted, given)) {
    yield;
    try {
      const { id, name, partitions } = find(next, one, given);
      if (!rightsOn(name).mayDelete) throw new Refusal("TOPIC_AUTHORIZATION_FAILED");
      checkDeletion(next, name, config);
      budget.take(partitions.length);
      records.push({ type: "RemoveTopicRecord", topicId: id });
      reply.push({ name, topicId: id, errorCode: errors.NONE.code, errorMessage: null });
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      if (error instanceof GuardViolation) violations.push(error);
      const isDenied = error.error === "TOPIC_AUTHORIZATION_FAILED";
      const name = isDenied ? one.name ?? visibleName(next, one.topicId, given) : one.name;
      reply.push({ ...one, name, errorCode: error.code, errorMessage: error.message });
    }
  }
  return { records: withSweeps(next, records), reply, violations };
}

/** Throws Refusal if the topic is a mirror, or if a guard or policy protects it. */
export function checkDeletion(
  next: ClusterImage,
  name: string,
  config: Circumstances["config"],
): void {
  const resource = { resourceType: CONFIG_RESOURCE.topic, resourceName: name };
  checkReadable(resourceState(next, resource).values());
  if (isMirror(storedTopicConfigs(next, name))) {
    throw new Refusal("POLICY_VIOLATION", readOnlyMessage(name));
  }
  // Deleting an incomplete copy cancels its restore, and loses nothing.
  const isCopy = copySourceOf(storedTopicConfigs(next, name)) !== undefined;
  if (!isCopy) checkTopicChanges(name, [{ kind: "delete" }], config);
}

/** How often each name is given, and each id without a name. */
interface Given {
  readonly names: ReadonlyMap<string, number>;
  readonly ids: ReadonlyMap<Uuid, number>;
  readonly rightsOn: DeleteTopicsCommand["rightsOn"];
}

/** The name of a topic that was named by id, for those who may know it. */
function visibleName(next: ClusterImage, id: Uuid, { rightsOn }: Given): string | null {
  const name = next.topics.get(id)?.name;
  return name !== undefined && rightsOn(name).mayDescribe ? name : null;
}

function counted<T>(values: readonly T[]): Map<T, number> {
  const counts = new Map<T, number>();
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1);
  return counts;
}

/** One for each topic: a topic that is there twice is refused once. */
function eachOnce(next: ClusterImage, wanted: readonly Wanted[], given: Given): Wanted[] {
  const each = new Map(wanted.map((one) => [JSON.stringify([one.name, one.topicId]), one]));
  return [...each.values()]
    // What is named as well is answered once, with both.
    .filter(({ name, topicId }) => name !== null || !isNamedAsWell(next, topicId, given))
    .map(({ name, topicId }) => ({ name, topicId: idAlsoGiven(next, name, given) ?? topicId }));
}

function isNamedAsWell(next: ClusterImage, id: Uuid, { names, rightsOn }: Given): boolean {
  const topic = next.topics.get(id);
  return topic !== undefined && names.has(topic.name) && isOpenTo(rightsOn(topic.name));
}

function idAlsoGiven(
  next: ClusterImage,
  name: string | null,
  { ids, rightsOn }: Given,
): Uuid | undefined {
  const id = name === null ? undefined : topicNamed(next, name)?.id;
  // That a name belongs to an id is not for everybody.
  if (name === null || id === undefined || !ids.has(id)) return undefined;
  return isOpenTo(rightsOn(name)) ? id : undefined;
}

function isOpenTo({ mayDescribe, mayDelete }: TopicRights): boolean {
  return mayDescribe && mayDelete;
}

function find(next: ClusterImage, { name, topicId }: Wanted, given: Given) {
  if (idAlsoGiven(next, name, given) !== undefined) {
    const why = "The provided topic name maps to an ID that was already supplied.";
    throw new Refusal("INVALID_REQUEST", why);
  }
  if (name !== null && topicId !== ZERO_UUID) {
    throw new Refusal("INVALID_REQUEST", "You may not specify both topic name and topic id.");
  }
  if (name === null && topicId === ZERO_UUID) {
    throw new Refusal("INVALID_REQUEST", "Neither topic name nor id were specified.");
  }
  if (name !== null && (given.names.get(name) ?? 0) > 1) {
    throw new Refusal("INVALID_REQUEST", "Duplicate topic name.");
  }
  if (name === null && (given.ids.get(topicId) ?? 0) > 1) {
    throw new Refusal("INVALID_REQUEST", "Duplicate topic id.");
  }
  if (name !== null && !given.rightsOn(name).mayDescribe) {
    throw new Refusal("TOPIC_AUTHORIZATION_FAILED");
  }
  const topic = name === null ? next.topics.get(topicId) : topicNamed(next, name);
  if (topic === undefined) {
    throw new Refusal(name === null ? "UNKNOWN_TOPIC_ID" : "UNKNOWN_TOPIC_OR_PARTITION");
  }
  return topic;
}
