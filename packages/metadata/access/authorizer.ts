// Decides who may do what, in the order of Kafka's own authorizer: super users, then ACLs that
// deny, then ACLs that allow, then the default.

import { hostText } from "@odradek/base/texts/ip_address";
import {
  ACL_OPERATIONS,
  ACL_PATTERN_TYPES,
  ACL_RESOURCE_TYPES,
  type AccessOperation,
  type AccessResourceType,
  GROUP_PREFIX,
  type PrincipalGroups,
} from "@odradek/protocol/acls";
import type { AclIndex } from "./acl_index.ts";
import { type AclImage, ANY_HOST, ANY_NAME, ANY_PRINCIPAL } from "./acls.ts";
import {
  type AclAttempt,
  isAbout,
  isDenial,
  type ResourceAcls,
  stronger,
} from "./resource_acls.ts";

export interface AccessRules {
  /** Principals that may do everything, such as `User:admin`. */
  readonly superUsers: ReadonlySet<string>;
  /** Whether everybody may use a resource that no ACL covers. */
  readonly isOpenWithoutAcls: boolean;
  readonly acls: AclIndex;
}

/** A principal's request for an operation on resources of one type. */
export interface AccessQuestion {
  readonly principal: {
    readonly type: string;
    readonly name: string;
    readonly groups?: PrincipalGroups | undefined;
  };
  /** The client's IP address. */
  readonly host: string;
  readonly operation: AccessOperation;
  readonly resource: { readonly type: AccessResourceType; readonly name: string };
}

export interface AccessDecision {
  readonly isAllowed: boolean;
  /** The ACL that has decided, or what decides without one. */
  readonly rule: AclImage | "SuperUser" | "DefaultAllow" | "DefaultDeny";
}

const SUPER_USER: AccessDecision = { isAllowed: true, rule: "SuperUser" };
const DEFAULT_ALLOW: AccessDecision = { isAllowed: true, rule: "DefaultAllow" };
const DEFAULT_DENY: AccessDecision = { isAllowed: false, rule: "DefaultDeny" };

export function decide(rules: AccessRules, question: AccessQuestion): AccessDecision {
  const { type, name } = question.resource;
  return decideFor(rules, attemptOf(question), { type: ACL_RESOURCE_TYPES[type], name });
}

export function isSuperUser(
  { superUsers }: AccessRules,
  { type, name }: AccessQuestion["principal"],
): boolean {
  return superUsers.has(`${type}:${name}`);
}

/** The ACLs that apply to a principal: its own, those of all users, and those of its groups. */
export function aclsOf(
  acls: AclIndex,
  { type, name, groups = [] }: AccessQuestion["principal"],
): Iterable<AclImage>[] {
  const own = [acls.ofPrincipal(`${type}:${name}`), acls.ofPrincipal(ANY_PRINCIPAL)];
  if (groups === "unknown") return [...own, acls.groupDenials];
  return [...own, ...groups.map((group) => acls.ofPrincipal(GROUP_PREFIX + group))];
}

/** A name that no resource has: only ACLs on all resources, or on a prefix of it, cover it. */
const NOBODYS = "\0";

/** Whether a principal may perform an operation on any resource of a type. */
export function decideForSome(
  rules: AccessRules,
  question: Omit<AccessQuestion, "resource"> & { readonly type: AccessResourceType },
): boolean {
  const attempt = attemptOf(question);
  const type = ACL_RESOURCE_TYPES[question.type];
  const isAllowed = (name: string) => decideFor(rules, attempt, { type, name }).isAllowed;
  if (isAllowed(NOBODYS)) return true;
  for (const some of aclsOf(rules.acls, question.principal)) {
    for (const acl of some) {
      const mayAllow =
        acl.resourceType === type && !isDenial(acl) && isAbout(acl, attempt.operation);
      if (mayAllow && isAllowed(coveredName(acl))) return true;
    }
  }
  return false;
}

/**
 * Whether a principal may perform an operation on every present and future resource of a type, from
 * every host. Only an ACL on all resources counts, since any new ACL can end a default permission.
 */
export function decideForAll(
  rules: AccessRules,
  question: Pick<AccessQuestion, "principal" | "operation"> & { readonly type: AccessResourceType },
): boolean {
  const { principal, operation, type } = question;
  if (isSuperUser(rules, principal)) return true;
  let isAllowed = false;
  for (const some of aclsOf(rules.acls, principal)) {
    for (const acl of some) {
      if (acl.resourceType !== ACL_RESOURCE_TYPES[type]) continue;
      if (!isAbout(acl, ACL_OPERATIONS[operation])) continue;
      if (isDenial(acl)) return false;
      const isOnAll =
        acl.resourceName === ANY_NAME ||
        (type === "Cluster" && acl.resourceName === "kafka-cluster");
      isAllowed ||=
        isOnAll && acl.patternType === ACL_PATTERN_TYPES.Literal && acl.host === ANY_HOST;
    }
  }
  return isAllowed;
}

/** A name that an ACL covers, and as few others as possible. */
function coveredName({ patternType, resourceName }: AclImage): string {
  if (patternType !== ACL_PATTERN_TYPES.Literal) return resourceName + NOBODYS;
  return resourceName === ANY_NAME ? NOBODYS : resourceName;
}

/** A client's principal and host as ACLs spell them, and the address that `host` was made from. */
interface ClientNames {
  readonly principal: string;
  readonly host: string;
  readonly address: string;
  readonly membership: Membership | undefined;
}

/** The resources for which one client's verdicts are cached. */
const CACHED_RESOURCES_MAX = 256;

/** A client's groups, and its verdicts on the resources that have many ACLs. */
class Membership {
  readonly groups: AclAttempt["groups"];
  /** By operation. Null: no ACL applies. */
  readonly #rules = new Map<ResourceAcls, (AclImage | null)[]>();
  #revision = -1;

  constructor(groups: PrincipalGroups) {
    this.groups = groups === "unknown" ? groups : new Set(groups.map((one) => GROUP_PREFIX + one));
  }

  /** `revision` is that of the index which has `acls`. */
  find(acls: ResourceAcls, attempt: AclAttempt, revision: number): AclImage | undefined {
    if (!acls.isLarge) return acls.find(attempt);
    if (revision !== this.#revision || this.#rules.size > CACHED_RESOURCES_MAX) this.#rules.clear();
    this.#revision = revision;
    let rules = this.#rules.get(acls);
    if (rules === undefined) this.#rules.set(acls, (rules = []));
    const { operation } = attempt;
    if (rules[operation] === undefined) rules[operation] = acls.find(attempt) ?? null;
    return rules[operation] ?? undefined;
  }
}

type ClientAttempt = AclAttempt & Pick<ClientNames, "membership">;

/** Building and hashing these strings costs more than the rest of a decision. */
const clientNames = new WeakMap<AccessQuestion["principal"], ClientNames>();

function attemptOf(request: Omit<AccessQuestion, "resource">): ClientAttempt {
  const { principal, host: address, operation } = request;
  let names = clientNames.get(principal);
  if (names === undefined || names.address !== address) {
    const text = names?.principal ?? `${principal.type}:${principal.name}`;
    const membership = principal.groups && new Membership(principal.groups);
    names = { principal: text, host: hostText(address), address, membership };
    clientNames.set(principal, names);
  }
  return {
    principal: names.principal,
    host: names.host,
    operation: ACL_OPERATIONS[operation],
    groups: names.membership?.groups,
    membership: names.membership,
  };
}

/** Creating or describing a user's delegation token yields its password, even a super user's. */
function grantsIdentity(type: number): boolean {
  return type === ACL_RESOURCE_TYPES.User || type === ACL_RESOURCE_TYPES.DelegationToken;
}

function decideFor(
  { superUsers, isOpenWithoutAcls, acls }: AccessRules,
  attempt: ClientAttempt,
  { type, name }: { readonly type: number; readonly name: string },
): AccessDecision {
  if (superUsers.has(attempt.principal)) return SUPER_USER;
  const covering = acls.covering(type, name);
  if (covering.length === 0) {
    return isOpenWithoutAcls && !grantsIdentity(type) ? DEFAULT_ALLOW : DEFAULT_DENY;
  }
  let rule: AclImage | undefined;
  const { membership } = attempt;
  for (const one of covering) {
    const found = membership ? membership.find(one, attempt, acls.revision) : one.find(attempt);
    rule = stronger(rule, found);
  }
  return rule === undefined ? DEFAULT_DENY : { isAllowed: !isDenial(rule), rule };
}
