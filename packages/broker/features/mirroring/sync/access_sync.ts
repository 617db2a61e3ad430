// Makes the ACLs and quotas of a link follow its source.

import { runInSlices } from "@odradek/base/async/slices";
import { mapInSteps } from "@odradek/base/steps";
import { type AclContent, isDeny, prefixOf } from "@odradek/metadata/access/acl_patterns";
import type { MirrorLink } from "@odradek/metadata/mirroring/state";
import { ACL_RESOURCE_TYPES } from "@odradek/protocol/acls";
import type { AclPlan, MirroredAcl } from "@odradek/protocol/messages/odradek/mirror_sync";
import type { MirrorProblem } from "@odradek/protocol/messages/odradek/mirrors";
import { failureText, type MirrorContext, problem, problemsOf, updateMirror } from "../context.ts";
import { listGroups } from "../source/groups.ts";
import type { SourceCluster } from "../source/source_cluster.ts";
import { readAcls, readQuotas } from "../source/topics.ts";
import { planAcls } from "./acl_rules.ts";
import type { SyncRound } from "./group_sync.ts";
import { syncMirror } from "./sync_request.ts";

/** Both sides of the last update of quotas. It is repeated only after a change. */
export type SentAccess = Map<"quotas", { readonly source: string; readonly local: object }>;

/** So many fit in the audit event of their request. */
const ACLS_PER_REQUEST = 100;

export async function syncAccess(
  context: MirrorContext,
  cluster: SourceCluster,
  round: SyncRound & { readonly sent: SentAccess },
): Promise<Record<"aclProblems" | "quotaProblems", MirrorProblem[]>> {
  const { link, sent } = round;
  const { settings, isClosed } = link;
  const copyAcls = async () => applyAcls(context, link, await readAclPlan(context, cluster, round));
  const copyQuotas = async () => {
    const update = await readQuotas(cluster);
    const [source, local] = [JSON.stringify([link, update]), context.metadata.image.clientQuotas];
    if (sent.get("quotas")?.source === source && sent.get("quotas")?.local === local) return [];
    await updateMirror(context, link, update);
    sent.set("quotas", { source, local });
    return [];
  };
  return {
    aclProblems: settings.copiesAcls && !isClosed ? await problemsOf("copy ACLs", copyAcls()) : [],
    quotaProblems:
      settings.copiesQuotas && !isClosed ? await problemsOf("copy quotas", copyQuotas()) : [],
  };
}

/** What a link with these settings would do; null if it copies no ACLs, or cannot read them. */
export async function previewAcls(
  context: MirrorContext,
  cluster: SourceCluster,
  { settings: given, metadata }: Pick<MirrorLink, "settings"> & Pick<SyncRound, "metadata">,
): Promise<{ acls: AclPlan | null; aclProblems: MirrorProblem[] }> {
  if (!given.copiesAcls) return { acls: null, aclProblems: [] };
  const settings = { ...given, sourceClusterId: metadata.clusterId ?? "" };
  const link = { name: cluster.name, settings, isPaused: false, isClosed: false };
  try {
    return { acls: await readAclPlan(context, cluster, { link, metadata }), aclProblems: [] };
  } catch (error) {
    return { acls: null, aclProblems: [problem(`Cannot copy the ACLs: ${failureText(error)}`)] };
  }
}

export async function readSourceAcls(
  { clock }: Pick<MirrorContext, "clock">,
  cluster: SourceCluster,
): Promise<AclContent[]> {
  const converting = mapInSteps((await readAcls(cluster)).acls ?? [], (one) => {
    const { resourcePatternType: patternType, ...rest } = one;
    return { ...rest, patternType };
  });
  return await runInSlices(converting, clock);
}

async function readAclPlan(
  { metadata: local, config, clock }: MirrorContext,
  cluster: SourceCluster,
  { link, metadata }: Pick<SyncRound, "link" | "metadata">,
): Promise<AclPlan> {
  const acls = await readSourceAcls({ clock }, cluster);
  const { groupPattern, excludedGroupPattern } = link.settings;
  const needsGroups =
    groupPattern !== "" &&
    (groupPattern !== ".*" || Boolean(excludedGroupPattern)) &&
    acls.some(
      (one) => one.resourceType === ACL_RESOURCE_TYPES.Group && prefixOf(one) !== undefined,
    );
  const brokers = needsGroups ? metadata.brokers : [];
  const groups = await Promise.all(
    brokers.map(({ nodeId }) => cluster.broker(nodeId).then(listGroups)),
  );
  const groupIds = groups.flat().map(({ groupId }) => groupId);
  const topics = new Map(metadata.topics.map(({ name, topicId }) => [name ?? "", topicId]));
  const isOpenWithoutAcls = config().value("allow.everyone.if.no.acl.found");
  const target = { image: local.image, link, isOpenWithoutAcls };
  return await runInSlices(planAcls({ acls, topics, groupIds }, target), clock);
}

/** In this order, no intermediate state grants what neither the old nor the new ACLs do. */
async function applyAcls(
  context: MirrorContext,
  link: MirrorLink,
  { added, removed }: AclPlan,
): Promise<[]> {
  const send = async (field: "addedAcls" | "removedAcls", acls: readonly MirroredAcl[]) => {
    for (let first = 0; first < acls.length; first += ACLS_PER_REQUEST) {
      await syncMirror(context, link, { [field]: acls.slice(first, first + ACLS_PER_REQUEST) });
    }
  };
  const isAllow = (acl: MirroredAcl): boolean => !isDeny(acl);
  try {
    await send("addedAcls", [...added.filter(isDeny), ...added.filter(isAllow)]);
  } finally {
    // An ACL that this cluster rejects must not keep revoked permissions alive.
    await send("removedAcls", removed.filter(isAllow));
  }
  await send("removedAcls", removed.filter(isDeny));
  return [];
}
