// Makes the ACLs and quotas of a link follow its source.

import { runInSlices } from "@odradek/base/async/slices";
import { mapInSteps, type Steps } from "@odradek/base/steps";
import { AclIndex } from "@odradek/metadata/access/acl_index";
import { isSameTopic, mirroredTopics, mirrorOf } from "@odradek/metadata/mirroring/state";
import { ACL_PERMISSIONS, ACL_RESOURCE_TYPES } from "@odradek/protocol/acls";
import type { MirrorProblem, MirrorUpdate } from "@odradek/protocol/messages/odradek/mirrors";
import { type MirrorContext, problemsOf, updateMirror } from "../context.ts";
import type { SourceCluster } from "../source/source_cluster.ts";
import { readAcls, readQuotas } from "../source/topics.ts";
import type { SyncRound } from "./group_sync.ts";

/** Both sides of the last update of ACLs and of quotas. It is repeated only after a change. */
export type SentAccess = Map<string, { readonly source: string; readonly local: object }>;

export async function syncAccess(
  context: MirrorContext,
  cluster: SourceCluster,
  round: SyncRound & { readonly sent: SentAccess },
): Promise<Record<"aclProblems" | "quotaProblems", MirrorProblem[]>> {
  const { link, sent } = round;
  const { settings, isClosed } = link;
  const copy = async (kind: "acls" | "clientQuotas", update: Partial<MirrorUpdate>) => {
    const [source, local] = [JSON.stringify([link, update]), context.metadata.image[kind]];
    if (sent.get(kind)?.source === source && sent.get(kind)?.local === local) return [];
    await updateMirror(context, link, update).catch(async (error: unknown) => {
      // An ACL that this cluster rejects must not keep revoked permissions alive.
      if (kind === "acls") await updateMirror(context, link, { ...update, revokesOnly: true });
      throw error;
    });
    sent.set(kind, { source, local });
    return [];
  };
  const copyAcls = async () => {
    const { acls } = await readAcls(cluster);
    const retained = await runInSlices(retainedAcls(context, round), context.clock);
    return await copy("acls", { acls: [...(acls ?? []), ...retained] });
  };
  const copyQuotas = async () => await copy("clientQuotas", await readQuotas(cluster));
  return {
    aclProblems: settings.copiesAcls && !isClosed ? await problemsOf("copy ACLs", copyAcls()) : [],
    quotaProblems:
      settings.copiesQuotas && !isClosed ? await problemsOf("copy quotas", copyQuotas()) : [],
  };
}

/** A mirror outlives its source topic, so it keeps the ACLs whose removal could expose it. */
function* retainedAcls(
  context: MirrorContext,
  { link, metadata }: SyncRound,
): Steps<NonNullable<MirrorUpdate["acls"]>> {
  const { image } = context.metadata;
  const ids = new Map(metadata.topics.map(({ name, topicId }) => [name, topicId]));
  const isOpenWithoutAcls = context.config().value("allow.everyone.if.no.acl.found");
  const stopped = mirroredTopics(image, link.name).filter(({ name }) => {
    const [mirror, id] = [mirrorOf(image, name), ids.get(name)];
    return !(mirror && id && isSameTopic(mirror, id) && mirror.haltReason === undefined);
  });
  if (stopped.length === 0) return [];
  const index = yield* AclIndex.build(image.acls);
  const retained = yield* mapInSteps(stopped, ({ name }) => {
    const own = index.covering(ACL_RESOURCE_TYPES.Topic, name).flatMap((acls) => [...acls]);
    const denials = own.filter(({ permissionType }) => permissionType === ACL_PERMISSIONS.Deny);
    if (denials.length > 0 || !isOpenWithoutAcls) return denials;
    // One Allow keeps it closed to others. The longest name affects the fewest other topics.
    return own.sort((a, b) => b.resourceName.length - a.resourceName.length).slice(0, 1);
  });
  const distinct = [...new Set(retained.flat())];
  return distinct.map((acl) => ({ ...acl, resourcePatternType: acl.patternType }));
}
