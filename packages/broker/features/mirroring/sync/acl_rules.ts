// Decides which of a source's ACLs a link copies, and which of its earlier copies it removes. Pure.
//
// A prefixed or wildcard ACL is copied unchanged only if the link selects all that it matches.
// Otherwise it becomes one literal ACL for each selected resource. Once it is here, it stays until
// the source removes it, since applications that have moved may create topics under it.
// Revocations reach every copy, except those of promoted topics.

import type { Uuid } from "@odradek/base";
import { LinearPattern } from "@odradek/base/patterns/linear_pattern";
import { forEachInSteps, type Steps } from "@odradek/base/steps";
import { type AclImage, type ClusterImage, topicNamed } from "@odradek/metadata";
import { AclIndex } from "@odradek/metadata/access/acl_index";
import { type AclContent, aclKey, isDeny, prefixOf } from "@odradek/metadata/access/acl_patterns";
import { ANY_PRINCIPAL } from "@odradek/metadata/access/acls";
import { COPY_EPOCH_GAP } from "@odradek/metadata/copies";
import { ownsAcl } from "@odradek/metadata/mirroring/acl_owner";
import { groupFilter, topicFilter } from "@odradek/metadata/mirroring/selection";
import {
  detachedTopics,
  isSameTopic,
  type MirrorLink,
  mirroredTopics,
  mirrorOf,
} from "@odradek/metadata/mirroring/state";
import { ACL_OPERATIONS, ACL_PATTERN_TYPES, ACL_RESOURCE_TYPES } from "@odradek/protocol/acls";
import type { AclPlan } from "@odradek/protocol/messages/odradek/mirror_sync";
import { Refusal } from "@odradek/protocol/refusal";
import { coversResources, forEachOverlap } from "./acl_denies.ts";

export interface AclSource {
  readonly acls: readonly AclContent[];
  /** Topic ids by name. */
  readonly topics: ReadonlyMap<string, Uuid>;
  /** Needed only if the link does not select all groups. */
  readonly groupIds: readonly string[];
}

export interface AclTarget {
  readonly image: ClusterImage;
  readonly link: MirrorLink;
  /** `allow.everyone.if.no.acl.found`. */
  readonly isOpenWithoutAcls: boolean;
}

/** What an ACL's pattern matches. */
interface Reach {
  /** The known resources whose ACLs follow the source. */
  readonly names: readonly string[];
  /** Whether it matches such a resource, or one that would be. */
  readonly isSelected: boolean;
  /** Whether it matches nothing else. */
  readonly isExact: boolean;
}

const { Topic, Group, TransactionalId } = ACL_RESOURCE_TYPES;
const ACLS_MAX = 500_000;
/** A selection that matches a prefix with all of these is taken to match every suffix. */
const SUFFIXES = [..."azZ9._-"].map((first) => `${first}zZ9._-any`);

/** Throws Refusal beyond `ACLS_MAX`. */
export function* planAcls(source: AclSource, target: AclTarget): Steps<AclPlan> {
  const { image, link } = target;
  const existing = new Set<string>();
  const own = new Map<string, AclImage>();
  yield* forEachInSteps(image.acls.values(), (acl) => {
    existing.add(aclKey(acl));
    if (ownsAcl(link, acl)) own.set(aclKey(acl), acl);
  });
  const scopes = scopesOf(source, target, [...own.values()]);
  const wanted = new Map<string, AclContent>();
  const want = (acl: AclContent): void => {
    if (wanted.set(aclKey(acl), acl).size <= ACLS_MAX) return;
    const remedy = "select whole prefixes, or create the wildcard ACLs here yourself";
    throw new Refusal("POLICY_VIOLATION", `The link needs over ${ACLS_MAX} ACLs: ${remedy}`);
  };
  const patterns: [AclContent, readonly string[]][] = [];
  const selected: AclContent[] = [];
  yield* forEachInSteps(source.acls, (acl) => {
    const reach = scopes.get(acl.resourceType)?.(acl);
    if (reach?.isSelected) selected.push(acl);
    if (reach?.isExact || own.has(aclKey(acl))) want(acl);
    else if (reach?.isSelected && !existing.has(aclKey(acl))) patterns.push([acl, reach.names]);
  });
  for (const [acl, names] of patterns) {
    const patternType = ACL_PATTERN_TYPES.Literal;
    yield* forEachInSteps(names, (resourceName) => want({ ...acl, resourceName, patternType }));
    yield;
  }
  yield* forEachInSteps(transactionAcls(source.acls, selected), want);
  const isPromoted = promotedFilter(target);
  const isUnselected = (acl: AclContent): boolean =>
    scopes.get(acl.resourceType)?.(acl).isSelected === false;
  const isCovered = coverageFilter(source.acls);
  const abandoned: AclContent[] = [];
  yield* forEachInSteps(own, ([key, acl]) => {
    if (!isUnselected(acl) || !(wanted.has(key) || isPromoted(acl) || isCovered(acl))) return;
    abandoned.push(acl);
    want(acl);
  });
  yield* forEachInSteps(yield* limitingDenies(source.acls, wanted), (deny) => {
    if (own.has(aclKey(deny)) || !isPromoted(deny)) want(deny);
  });
  const retained = yield* retainedAcls(source, target);
  const [added, removed]: [AclContent[], AclContent[]] = [[], []];
  // After a reversal, the link adopts equal ACLs, so that the new source can revoke them.
  const present = link.isReversed ? own : existing;
  yield* forEachInSteps(wanted, ([key, acl]) => present.has(key) || added.push(acl));
  yield* forEachInSteps(own, ([key, acl]) => {
    if (!wanted.has(key) && !retained.has(acl)) removed.push(acl);
  });
  return { added, removed, abandoned, narrowed: patterns.map(([acl]) => acl) };
}

/** The parts of the source's other Denies that limit a copied Allow. */
function* limitingDenies(
  all: readonly AclContent[],
  wanted: ReadonlyMap<string, AclContent>,
): Steps<AclContent[]> {
  const denies = all.filter((acl) => isDeny(acl) && !wanted.has(aclKey(acl)));
  const allows = [...wanted.values()].filter((acl) => !isDeny(acl));
  const parts = new Map<string, AclContent>();
  yield* forEachOverlap(allows, denies, (deny, { principal }) => {
    const part = deny.principal === ANY_PRINCIPAL ? { ...deny, principal } : deny;
    // Beyond the limit, the plan is rejected.
    if (!wanted.has(aclKey(deny)) && parts.size <= ACLS_MAX) parts.set(aclKey(part), part);
  });
  return [...parts.values()];
}

/** Whether the source has an ACL with a wider pattern, but the same effect. */
function coverageFilter(all: readonly AclContent[]): (acl: AclContent) => boolean {
  const ruleOf = (acl: AclContent): string => aclKey({ ...acl, resourceName: "", patternType: 0 });
  const patterns = Map.groupBy(
    all.filter((acl) => prefixOf(acl) !== undefined),
    ruleOf,
  );
  return (acl) => patterns.get(ruleOf(acl))?.some((one) => coversResources(one, acl)) === true;
}

/** Whether an ACL matches a promoted topic. Leader epochs also identify those of a deleted link. */
function promotedFilter({ image, link }: AclTarget): (acl: AclContent) => boolean {
  const detached = [...detachedTopics(image, link.name)].filter(([, one]) => one.isPromoted);
  const names = new Set(detached.map(([name]) => name));
  for (const { name, partitions } of image.topics.values()) {
    const wasCopied = (partitions[0]?.leaderEpoch ?? 0) >= COPY_EPOCH_GAP;
    if (wasCopied && mirrorOf(image, name) === undefined) names.add(name);
  }
  return (acl) => {
    const prefix = prefixOf(acl);
    if (acl.resourceType !== Topic) return false;
    if (prefix === undefined) return names.has(acl.resourceName);
    return names.values().some((name) => name.startsWith(prefix));
  };
}

/** By resource type. */
function scopesOf(
  source: AclSource,
  { image, link }: AclTarget,
  own: readonly AclContent[],
): Map<number, (acl: AclContent) => Reach> {
  const [isSelected, detached] = [topicFilter(link.settings), detachedTopics(image, link.name)];
  // Fencing the old producers of a promoted topic at the source must not lock them out here.
  const followsTopic = (name: string): boolean =>
    topicNamed(image, name) === undefined
      ? isSelected(name) && !detached.get(name)?.isPromoted
      : mirrorOf(image, name)?.link === link.name;
  const local = [...image.topics.values()].map(({ name }) => name);
  const topics = [...source.topics.keys(), ...local].filter((name) => !name.startsWith("__"));
  // A group that one listing misses must keep its ACLs.
  const named = own.filter((acl) => acl.resourceType === Group && prefixOf(acl) === undefined);
  const groups = [...source.groupIds, ...named.map(({ resourceName }) => resourceName)];
  return new Map<number, (acl: AclContent) => Reach>([
    [Topic, scopeOf(topics, followsTopic, link.settings.excludedTopicPattern)],
    [Group, scopeOf(groups, groupFilter(link.settings), link.settings.excludedGroupPattern)],
  ]);
}

function scopeOf(known: readonly string[], follows: (name: string) => boolean, exclusion = "") {
  const excluded = exclusion === "" ? undefined : new LinearPattern(exclusion);
  const distinct = [...new Set(known)];
  const byPrefix = new Map<string, Reach>();
  const reachOf = (prefix: string): Reach => {
    const matched = distinct.filter((name) => name.startsWith(prefix));
    const [names, probes] = [matched.filter(follows), SUFFIXES.map((one) => follows(prefix + one))];
    // An excluded name need not be known: it may be a local group, or be created later.
    const followsNew = probes.every(Boolean) && !excluded?.mayStartWith(prefix);
    const isExact = followsNew && names.length === matched.length;
    return { names, isSelected: probes.some(Boolean) || names.length > 0, isExact };
  };
  return (acl: AclContent): Reach => {
    const prefix = prefixOf(acl);
    if (prefix === undefined) {
      const isSelected = follows(acl.resourceName);
      return { names: [], isSelected, isExact: isSelected };
    }
    return byPrefix.getOrInsertComputed(prefix, reachOf);
  };
}

/** A link selects no transactional ids, so it copies the ACLs of its topics' producers. */
function transactionAcls(
  all: readonly AclContent[],
  selected: readonly AclContent[],
): AclContent[] {
  const writes: readonly number[] = [ACL_OPERATIONS.Write, ACL_OPERATIONS.All];
  const writers = new Set(
    selected
      .filter((acl) => acl.resourceType === Topic && writes.includes(acl.operation) && !isDeny(acl))
      .map(({ principal }) => principal),
  );
  const isWriter = ({ principal }: AclContent): boolean =>
    writers.has(principal) || writers.has(ANY_PRINCIPAL) || principal === ANY_PRINCIPAL;
  // An Allow without its Deny would grant more than the source does.
  const isCopied = (acl: AclContent): boolean => writers.size > 0 && (isDeny(acl) || isWriter(acl));
  return all.filter((acl) => acl.resourceType === TransactionalId && isCopied(acl));
}

/** A mirror outlives its source topic, so it keeps the ACLs whose removal could expose it. */
function* retainedAcls(
  { topics }: AclSource,
  { image, link, isOpenWithoutAcls }: AclTarget,
): Steps<Set<AclImage>> {
  const stopped = mirroredTopics(image, link.name).filter(({ name }) => {
    const [mirror, id] = [mirrorOf(image, name), topics.get(name)];
    return !(mirror && id && isSameTopic(mirror, id) && mirror.haltReason === undefined);
  });
  const retained = new Set<AclImage>();
  if (stopped.length === 0) return retained;
  const index = yield* AclIndex.build(image.acls);
  yield* forEachInSteps(stopped, ({ name }) => {
    const all = index.covering(Topic, name).flatMap((acls) => [...acls]);
    // One Allow keeps it closed to others. The longest name affects the fewest other topics.
    const longest = all.sort((a, b) => b.resourceName.length - a.resourceName.length).slice(0, 1);
    const kept = all.some(isDeny) || !isOpenWithoutAcls ? all.filter(isDeny) : longest;
    for (const acl of kept) retained.add(acl);
  });
  return retained;
}
