// The group epoch of a streams group, which rises whenever an input of the assignor changes: the
// members, the topics of the topology, or the configuration.

import type { ClusterImage } from "@odradek/metadata";
import { Refusal } from "@odradek/protocol/refusal";
import { metadataHash } from "../../assignors/metadata_hash.ts";
import type { DecisionDraft } from "../../decision_draft.ts";
import { groupOverrides, groupSetting } from "../../settings.ts";
import { topicsVersion } from "../../topics_version.ts";
import type { CheckedTopology, StreamsGroup } from "../group.ts";
import { streamsGroupRecord, topologyRecord } from "../records.ts";
import { planTopology } from "../topology/plan.ts";
import { isSameTopology, requiredTopics, type Topology } from "../topology/topology.ts";

/** The keys of the assignment configs in the group record. */
const STANDBY_REPLICAS = "num.standby.replicas";
const REQUIRED_TAGS = "rack.aware.assignment.tags";

/** Stores the topology of the first member, and compares that of later ones. Throws Refusal. */
export function acceptTopology(draft: DecisionDraft, group: StreamsGroup, sent: Topology): void {
  const { id, topology } = group;
  if (topology === undefined) return draft.write(topologyRecord(id, sent));
  if (sent.epoch < topology.epoch || isSameTopology(sent, topology)) return;
  throw new Refusal(
    "INVALID_REQUEST",
    `The topology differs from that of streams group ${id}, which cannot change: use another ` +
      "application.id, or stop the application and delete the group",
  );
}

/** The group's plan for the current topics. Throws Refusal if the topology cannot have one. */
export function checkTopology(group: StreamsGroup, image: ClusterImage): CheckedTopology {
  const { topology, checked } = group;
  const version = topicsVersion(image);
  if (checked?.version === version) return checked;
  if (topology === undefined) {
    throw new Refusal("FENCED_MEMBER_EPOCH", `Group ${group.id} has no topology; join again`);
  }
  const hash = metadataHash(requiredTopics(topology.subtopologies), image);
  const plan = checked?.metadataHash === hash ? checked.plan : planTopology(topology, image);
  return { version, metadataHash: hash, plan };
}

/** Raises the epoch if a member, a topic or the configuration has changed. Throws Refusal. */
export function updateGroupEpoch(
  draft: DecisionDraft,
  group: StreamsGroup,
  hasMemberChanged: boolean,
): CheckedTopology {
  const checked = checkTopology(group, draft.image);
  if (checked !== group.checked) draft.put({ ...group, checked });
  const { metadata, topology } = group;
  const isReady = checked.plan.problem === undefined;
  const validatedTopologyEpoch = isReady && topology !== undefined ? topology.epoch : -1;
  const configs = assignmentConfigs(draft, group.id);
  const isUnchanged =
    !hasMemberChanged &&
    checked.metadataHash === metadata.metadataHash &&
    validatedTopologyEpoch === metadata.validatedTopologyEpoch &&
    configs.length === metadata.lastAssignmentConfigs?.length &&
    configs.every(({ key, value }) => storedConfig(group, key) === value);
  if (isUnchanged) return checked;
  const changed = {
    epoch: metadata.epoch + 1,
    metadataHash: checked.metadataHash,
    validatedTopologyEpoch,
    lastAssignmentConfigs: configs,
  };
  draft.write(streamsGroupRecord(group.id, { ...metadata, ...changed }));
  return checked;
}

function assignmentConfigs({ image, settings }: DecisionDraft, groupId: string) {
  const replicas = groupSetting(image, groupId, settings.streams.standbyReplicas);
  const own = groupOverrides(image, groupId)?.get("streams.rack.aware.assignment.tags");
  const tags = own?.split(",").map((tag) => tag.trim()) ?? settings.streams.requiredTags;
  const configs = [{ key: STANDBY_REPLICAS, value: `${replicas}` }];
  if (tags.join() !== "") configs.push({ key: REQUIRED_TAGS, value: tags.join() });
  return configs;
}

function storedConfig({ metadata }: StreamsGroup, name: string): string | undefined {
  return metadata.lastAssignmentConfigs?.find(({ key }) => key === name)?.value;
}

/** The number of standby replicas at the group's epoch. */
export function standbyReplicasOf(group: StreamsGroup): number {
  return Number(storedConfig(group, STANDBY_REPLICAS) ?? 0);
}

/** The client tags that members are expected to have at the group's epoch. */
export function requiredTagsOf(group: StreamsGroup): string[] {
  return storedConfig(group, REQUIRED_TAGS)?.split(",") ?? [];
}
