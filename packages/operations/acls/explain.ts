// Explains why a principal may or may not perform an operation, for `odradek acls --explain` and
// the console. Every verdict comes from the brokers' own authorizer.

import { Fault } from "@odradek/base";
import { parseIpAddress } from "@odradek/base/texts/ip_address";
import { type Acl, BrokerRefused, type Cluster } from "@odradek/client";
import {
  type AccessDecision,
  type AccessQuestion,
  decide,
} from "@odradek/metadata/access/authorizer";
import {
  type AccessOperation,
  type AccessResourceType,
  GROUP_PREFIX,
  type PrincipalGroups,
} from "@odradek/protocol/acls";
import { rulesOf } from "../assessment/acl_lockouts.ts";
import { GROUPS_IGNORED, isOfGroup, RESOURCE_OPERATIONS } from "../assessment/ineffective_acls.ts";
import { type ClusterPrincipals, readPrincipals } from "../assessment/reads.ts";
import { ABSENCE_TEXTS, readUserAbsence } from "./users.ts";

export interface AccessQuery extends Pick<Acl, "resourceType" | "resourceName" | "operation"> {
  /** `User:name`, or `Group:name` for a member who has no ACLs of their own. */
  readonly principal: string;
  /** Brokers do not store memberships, so the caller supplies those of the user's token. */
  readonly groups?: PrincipalGroups | undefined;
  /** Default: an address that no ACL names. */
  readonly host?: string | undefined;
}

/** In the order in which they are listed. */
const EFFECTS = ["denies", "allows", "other host", "other operation", "other principal"] as const;
const LISTED_MAX = 100;

export interface ExplainedAcl extends Required<Acl> {
  readonly effect: (typeof EFFECTS)[number];
}

export interface AccessExplanation {
  readonly isAllowed: boolean;
  /** Such as `User:bob does not have Read on topic orders`. */
  readonly verdict: string;
  readonly reason: string;
  /** The ACLs on the resource, the relevant ones first. */
  readonly acls: readonly ExplainedAcl[];
  /** The number of further ACLs on the resource. */
  readonly omitted: number;
  /** What could make the brokers decide otherwise. */
  readonly caveats: readonly string[];
}

/** Undefined if the query is valid. */
export function problemOfQuery(query: AccessQuery): string | undefined {
  const { principal, host, operation, resourceType } = query;
  if (!/^(User|Group):./.test(principal)) {
    return `Invalid principal ${principal}: expected User:name or Group:name`;
  }
  if (host !== undefined && parseIpAddress(host) === undefined) {
    return `Invalid host ${host}: expected an IP address`;
  }
  const operations: string[] = RESOURCE_OPERATIONS[resourceType].filter((one) => one !== "all");
  if (operations.includes(operation)) return undefined;
  const expected = operations.map(pascalCase).join(", ");
  return `Invalid operation ${pascalCase(operation)} for a ${resourceType}: expected ${expected}`;
}

/** Needs Describe on the cluster. Throws Fault "configuration" for an invalid query. */
export async function explainAccess(
  cluster: Cluster,
  query: AccessQuery,
): Promise<AccessExplanation> {
  const problem = problemOfQuery(query);
  if (problem !== undefined) throw new Fault("configuration", problem);
  const { resourceType, resourceName } = query;
  try {
    const acls = await cluster.admin.describeAcls({
      resourceType,
      resourceName,
      patternType: "match",
    });
    const principals = await readPrincipals(cluster);
    const explanation = explanationOf(query, acls, principals);
    if (!explanation.isAllowed) return explanation;
    const absence = (await readUserAbsence(cluster, principals))(query.principal);
    if (absence === undefined) return explanation;
    const text = `${query.principal} ${ABSENCE_TEXTS[absence]}`;
    if (absence === "unverified")
      return { ...explanation, caveats: [...explanation.caveats, text] };
    const reason = `${text}. With credentials, it would be allowed`;
    return { ...explanation, ...verdictFor(query, false), reason };
  } catch (error) {
    if (!(error instanceof BrokerRefused && error.error === "SECURITY_DISABLED")) throw error;
    const reason = "The cluster has no authorizer, so every client has all permissions";
    return { ...verdictFor(query, true), reason, acls: [], omitted: 0, caveats: [] };
  }
}

function explanationOf(
  query: AccessQuery,
  covering: readonly Required<Acl>[],
  principals: ClusterPrincipals,
): AccessExplanation {
  const ignoresGroups = principals.isReported && !principals.usesGroups;
  const rules = rulesOf(covering, principals);
  const asked = questionOf(query, ignoresGroups);
  const lookup = { ...asked, operation: "Describe" } as const;
  const isHidden =
    needsDescribe(asked) && decide(rules, asked).isAllowed && !decide(rules, lookup).isAllowed;
  const question = isHidden ? lookup : asked;
  const decision = decide(rules, question);
  const lead = isHidden ? `A client needs Describe to find the ${query.resourceType}. ` : "";
  const onlyAcls = { ...principals, superUsers: [] };
  const matches = (acl: Acl) => typeof decide(rulesOf([acl], onlyAcls), question).rule !== "string";
  const effectOf = (acl: Acl): ExplainedAcl["effect"] => {
    if (!matches({ ...acl, host: "*", operation: "all" })) return "other principal";
    if (!matches({ ...acl, host: "*" })) return "other operation";
    if (!matches(acl)) return "other host";
    return acl.permission === "deny" ? "denies" : "allows";
  };
  const acls = covering
    .map((acl) => ({ ...acl, effect: effectOf(acl) }))
    .sort((a, b) => EFFECTS.indexOf(a.effect) - EFFECTS.indexOf(b.effect));
  const caveats: string[] = [];
  if (!principals.isReported) {
    caveats.push(
      "super.users, allow.everyone.if.no.acl.found and odradek.oauth.groups.claim were not " +
        "checked: that needs Odradek brokers and Alter on the cluster",
    );
  }
  if (acls.some(isOfGroup) && question.principal.groups === undefined) {
    caveats.push(ignoresGroups ? GROUPS_IGNORED : "Groups have ACLs here, but no group was given");
  }
  if (query.host === undefined && acls.some(({ effect }) => effect === "other host")) {
    caveats.push("An ACL for this operation names a host, but no host was given");
  }
  return {
    ...verdictFor(query, decision.isAllowed),
    reason: lead + reasonOf(decision, question, acls.length),
    acls: acls.slice(0, LISTED_MAX),
    omitted: Math.max(0, acls.length - LISTED_MAX),
    caveats,
  };
}

/** Clients first look up a topic's leaders, or the coordinator of a group or a transactional id. */
export function needsDescribe({
  operation,
  resource,
}: Pick<AccessQuestion, "operation" | "resource">): boolean {
  const isLookedUp = ["Topic", "Group", "TransactionalId"].includes(resource.type);
  return isLookedUp && ["Read", "Write", "Delete", "Alter"].includes(operation);
}

function questionOf(query: AccessQuery, ignoresGroups: boolean): AccessQuestion {
  const { principal, host = "*" } = query;
  let { groups } = query;
  if (isOfGroup(query) && groups !== "unknown") {
    groups = [principal.slice(GROUP_PREFIX.length), ...(groups ?? [])];
  }
  const name = isOfGroup(query) ? "*" : principal.slice("User:".length);
  return {
    principal: { type: "User", name, groups: ignoresGroups ? undefined : groups },
    host,
    operation: pascalCase(query.operation) as AccessOperation,
    resource: {
      type: pascalCase(query.resourceType) as AccessResourceType,
      name: query.resourceName,
    },
  };
}

function verdictFor(query: AccessQuery, isAllowed: boolean) {
  const { principal, operation, resourceType, resourceName } = query;
  const resource = resourceType === "cluster" ? "the cluster" : `${resourceType} ${resourceName}`;
  const verb = isAllowed ? "has" : "does not have";
  return { isAllowed, verdict: `${principal} ${verb} ${pascalCase(operation)} on ${resource}` };
}

function reasonOf(
  { rule, isAllowed }: AccessDecision,
  { principal }: AccessQuestion,
  count: number,
): string {
  if (rule === "SuperUser") return "It is in super.users, so no ACL applies to it";
  if (rule === "DefaultAllow") {
    return "The resource has no ACL, and allow.everyone.if.no.acl.found is true";
  }
  if (rule === "DefaultDeny") return count === 0 ? "The resource has no ACL" : "No ACL allows it";
  if (isAllowed) return `An ACL for ${rule.principal} allows it, and none denies it`;
  const isAssumed = principal.groups === "unknown" && isOfGroup(rule);
  const why = isAssumed ? "applies because the groups are unknown" : "overrides every Allow";
  return `A Deny for ${rule.principal} ${why}`;
}

function pascalCase(name: string): string {
  return name.replace(/(?:^|-)(.)/g, (_, letter: string) => letter.toUpperCase());
}
