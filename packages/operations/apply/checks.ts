// The safety checks of `apply`: the assessment of its changes, and what --prune cannot know.

import type { Cluster } from "@odradek/client";
import { isStateTopic } from "@odradek/metadata/guards/state_topics";
import { assessChange } from "../assessment/assess.ts";
import {
  type ChangeAssessment,
  judgeConsequences,
  type OverrideOptions,
} from "../assessment/change.ts";
import { missingPermissions } from "../assessment/permissions.ts";
import { findHiddenTopics } from "../snapshot/hidden_topics.ts";
import { ReachabilityProbe } from "../snapshot/reachability.ts";
import { NO_QUORUM, type Unknown, type UnknownOptions, withUnknown } from "../snapshot/unknown.ts";
import { counted } from "../texts.ts";
import type { ApplyAction, Requests } from "./actions.ts";
import type { DifferenceOptions } from "./difference.ts";
import { type ClusterState, CONFIG_TYPES, type DeclaredState } from "./state.ts";

export interface ApplyCheckOptions
  extends OverrideOptions,
    UnknownOptions,
    Pick<DifferenceOptions, "prune"> {
  /** A plan or a check changes nothing, so it only warns of what would reject an execution. */
  readonly mode: "plan" | "check" | "execute";
}

interface ComparedState {
  readonly manifest: DeclaredState;
  readonly state: ClusterState;
  readonly actions: readonly ApplyAction[];
}

export async function checkApply(
  cluster: Cluster,
  compared: ComparedState,
  options: ApplyCheckOptions,
): Promise<ChangeAssessment & Record<"warnings" | "obstacles", string[]>> {
  const { manifest, actions } = compared;
  const { mode, prune } = options;
  const change = changeOfActions(actions);
  const assessment = await assessChange(cluster, change, { isPreview: true });
  const judged = judgeConsequences(assessment.consequences, options);
  const isDenied = await isDenialCertain(cluster, change, assessment);
  judged[isDenied ? "obstacles" : "warnings"].push(...assessment.missingPermissions);
  if (manifest.strimziClusters.size > 1) {
    const clusters = counted("Strimzi cluster", [...manifest.strimziClusters]);
    const message = `The resources belong to ${clusters}. Select one or more with --strimzi`;
    judged[actions.length > 0 ? "obstacles" : "warnings"].push(message);
  }
  const pruned = actions.filter(({ declared }) => declared === undefined);
  // A deletion that times out would be applied when the quorum returns.
  if (pruned.length > 0 && (await isQuorumLost(cluster))) judged.obstacles.push(NO_QUORUM.message);
  const unseen = prune === undefined ? [] : await unseenResources(cluster, compared, prune.prefix);
  const unknown = [...assessment.unknown, ...unknownDeclarations(manifest, pruned)];
  const risks = withUnknown(judged, unknown, options);
  const rejections = risks.obstacles.map((text) => `--execute would be rejected: ${text}`);
  const checks =
    mode === "execute" ? risks : { warnings: [...risks.warnings, ...rejections], obstacles: [] };
  // A check must not report a match while resources exist that it could not compare.
  const isFalseMatch = actions.length === 0 && unseen.some(({ names }) => names.length > 0);
  const needsFullView = mode === "execute" ? pruned.length > 0 : mode === "check" && isFalseMatch;
  return {
    ...assessment,
    ...withUnknown(checks, unseen, needsFullView ? options : { allowUnknown: true }),
    unknown: [...unknown, ...unseen],
  };
}

async function isQuorumLost(cluster: Cluster): Promise<boolean> {
  using probe = new ReachabilityProbe(cluster);
  const { nodes } = await cluster.admin.describeCluster();
  return (await probe.read(nodes)).includes(NO_QUORUM);
}

function changeOfActions(actions: readonly ApplyAction[]) {
  const all = <K extends keyof Requests>(kind: K): Requests[K][] =>
    actions.flatMap(({ requests }): readonly Requests[K][] => requests[kind] ?? []);
  return {
    createTopic: all("createTopic"),
    addPartitions: all("addPartitions"),
    deleteTopic: all("deleteTopic"),
    alterConfig: all("alterConfig"),
    alterQuota: all("alterQuota"),
    setCredential: all("setCredential"),
    deleteCredential: all("deleteCredential"),
    createAcl: all("createAcl"),
    deleteAcl: all("deleteAcl"),
  };
}

/**
 * A user with Alter on the cluster may be able to delete topics without Delete on them: through an
 * ACL that this run creates, or through All on the cluster, which brokers do not report.
 */
async function isDenialCertain(
  cluster: Cluster,
  { deleteTopic }: { readonly deleteTopic: readonly string[] },
  assessment: ChangeAssessment,
): Promise<boolean> {
  if (deleteTopic.length === 0 || assessment.missingPermissions.length === 0) return true;
  return (await missingPermissions(cluster, [{ operation: "Alter" }])).length > 0;
}

/** The hidden topics that a manifest could declare under `prefix`. */
export async function hiddenTopicsOf(cluster: Cluster, prefix = ""): Promise<Unknown[]> {
  const [hidden] = await findHiddenTopics(cluster);
  if (hidden === undefined) return [];
  if (hidden.names.length === 0) {
    // Without their names, a prefix counts as visible if an arbitrary name below it is.
    const probe = { operation: "Describe", topic: `${prefix}odradek-permission-probe` } as const;
    return prefix !== "" && (await missingPermissions(cluster, [probe])).length === 0
      ? []
      : [hidden];
  }
  const names = hidden.names.filter((name) => name.startsWith(prefix) && !isStateTopic(name));
  const message = `This user may not describe ${counted("topic", names)}`;
  return names.length === 0 ? [] : [{ ...hidden, names, message }];
}

/** What is in the scope of --prune, but could not be read. */
async function unseenResources(
  cluster: Cluster,
  { manifest, state }: ComparedState,
  prefix: string,
): Promise<Unknown[]> {
  const unseen = manifest.sections.has("topics") ? await hiddenTopicsOf(cluster, prefix) : [];
  const names = state.unavailableBrokers.map(String);
  if (names.length > 0 && prefix === "") {
    const message = `The configs of ${counted("unavailable broker", names)} were not compared`;
    unseen.push({ subject: "brokers", cause: "response", names, message });
  }
  for (const section of state.deniedSections) {
    const message = `This user may not describe ${section}, so those of KafkaUsers are kept`;
    unseen.push({ subject: "configs", cause: "permission", names: [], message });
  }
  return unseen;
}

/** The reasons why a pruned resource may be absent from the files by accident. */
function unknownDeclarations(manifest: DeclaredState, pruned: readonly ApplyAction[]): Unknown[] {
  if (pruned.length === 0) return [];
  const unknown = manifest.unreadable.map((problem): Unknown => {
    const message = `Skipped input may declare what --prune deletes. ${problem}`;
    return { subject: "configs", cause: "response", names: [], message };
  });
  for (const [subject, origin] of manifest.incomplete) {
    const names = pruned
      .map(({ change }) => change)
      .filter(({ kind }) => kind === CONFIG_TYPES[subject])
      .filter(({ kind, action }) => kind === "broker" || action === "delete")
      .map(({ name }) => name);
    const omitted = counted(CONFIG_TYPES[subject], names);
    const message = `${origin}: this export is incomplete, so it may have omitted ${omitted}`;
    const cause = subject === "topics" ? "permission" : "response";
    if (names.length > 0) unknown.push({ subject, cause, names, message });
  }
  return unknown;
}
