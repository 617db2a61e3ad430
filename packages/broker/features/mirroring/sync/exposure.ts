// Finds the protection of a source's ACLs that this cluster would not give to the mirrors.
//
// It does not compare Allow ACLs, because the two clusters may name their principals differently.

import { runInSlices } from "@odradek/base/async/slices";
import { forEachInSteps, type Steps } from "@odradek/base/steps";
import { type AclContent, isDeny, prefixOf } from "@odradek/metadata/access/acl_patterns";
import { ANY_PRINCIPAL } from "@odradek/metadata/access/acls";
import { hasAuthorizer } from "@odradek/metadata/access/live_authorizer";
import { PrefixTree } from "@odradek/metadata/access/prefix_tree";
import { ACL_OPERATIONS, ACL_RESOURCE_TYPES } from "@odradek/protocol/acls";
import type {
  CheckMirror,
  LinkSettings,
  MirrorResult,
} from "@odradek/protocol/messages/odradek/mirrors";
import { Refusal } from "@odradek/protocol/refusal";
import type { MirrorContext } from "../context.ts";
import type { SourceCluster } from "../source/source_cluster.ts";
import { readSourceAcls } from "./access_sync.ts";

type Result = MirrorResult<typeof CheckMirror>;
type Covering = (topic: string) => AclContent[];

const READS: readonly number[] = [ACL_OPERATIONS.Read, ACL_OPERATIONS.All];
/** The source has no authorizer, or no ACLs in Kafka's sense. */
const WITHOUT_ACLS = ["SECURITY_DISABLED", "UNSUPPORTED_VERSION"];

export async function findExposure(
  context: MirrorContext,
  cluster: SourceCluster,
  { settings, topics }: Pick<Result, "topics"> & { readonly settings: LinkSettings },
): Promise<Result["exposure"]> {
  const { config, metadata, clock } = context;
  const isEnforcing = hasAuthorizer(config());
  if (isEnforcing && settings.copiesAcls) return null;
  // A source that rejects the request may have ACLs on any topic.
  const acls = await readSourceAcls(context, cluster).catch((error: unknown) => {
    if (!(error instanceof Refusal)) throw error;
    return WITHOUT_ACLS.includes(error.error) ? [] : undefined;
  });
  if (acls?.length === 0) return null;
  const exposure = { hasAuthorizer: isEnforcing, openTopics: [], undeniedTopics: [] };
  if (!isEnforcing) return exposure;
  const isOpen = config().value("allow.everyone.if.no.acl.found");
  const atSource = acls && (await runInSlices(indexByTopic(acls), clock));
  const atMirror = await runInSlices(indexByTopic(metadata.image.acls.values()), clock);
  const [openTopics, undeniedTopics]: [string[], string[]] = [[], []];
  const comparing = forEachInSteps(topics, ({ name }) => {
    const [source, local] = [atSource?.(name), atMirror(name)];
    if (isOpen && local.length === 0 && source?.length !== 0) openTopics.push(name);
    if (source !== undefined && liftsDenial(source, local)) undeniedTopics.push(name);
  });
  await runInSlices(comparing, clock);
  const isExposed = openTopics.length + undeniedTopics.length > 0;
  return isExposed ? { ...exposure, openTopics, undeniedTopics } : null;
}

function* indexByTopic(acls: Iterable<AclContent>): Steps<Covering> {
  const [byName, byPrefix] = [new Map<string, AclContent[]>(), new Map<string, AclContent[]>()];
  yield* forEachInSteps(acls, (acl) => {
    if (acl.resourceType !== ACL_RESOURCE_TYPES.Topic) return;
    const prefix = prefixOf(acl);
    (prefix === undefined ? byName : byPrefix)
      .getOrInsert(prefix ?? acl.resourceName, [])
      .push(acl);
  });
  const prefixes = new PrefixTree<AclContent[]>();
  yield* forEachInSteps(byPrefix, ([prefix, own]) => prefixes.set(prefix, own));
  return (topic) => [byName.get(topic) ?? [], ...prefixes.along(topic)].flat();
}

/** Whether the local ACLs of a topic allow Read to a principal that the source's deny it. */
function liftsDenial(source: readonly AclContent[], local: readonly AclContent[]): boolean {
  const readers = (acls: readonly AclContent[], denies: boolean): Set<string> =>
    new Set(
      acls
        .filter((acl) => READS.includes(acl.operation) && isDeny(acl) === denies)
        .map(({ principal }) => principal),
    );
  const [denied, allowed] = [readers(local, true), readers(local, false)];
  if (denied.has(ANY_PRINCIPAL)) return false;
  const isAllowed = (principal: string): boolean =>
    principal === ANY_PRINCIPAL
      ? allowed.size > 0
      : allowed.has(principal) || allowed.has(ANY_PRINCIPAL);
  return readers(source, true).difference(denied).values().some(isAllowed);
}
