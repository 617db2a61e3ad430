// Describes, creates and deletes access control lists.

import {
  ACL_OPERATIONS,
  ACL_PATTERN_TYPES,
  ACL_PERMISSIONS,
  ACL_RESOURCE_TYPES,
} from "@odradek/protocol/acls";
import { CreateAcls } from "@odradek/protocol/messages/create_acls";
import { DeleteAcls } from "@odradek/protocol/messages/delete_acls";
import { DescribeAcls } from "@odradek/protocol/messages/describe_acls";
import type { Connections } from "../../cluster/connections.ts";
import { checkOptions, type OptionNames } from "../../options/check_options.ts";
import { noAnswer, refusalOf, throwIfRefused } from "../../refused.ts";
import { checkArray } from "../../settings.ts";
import { isNotYetDone, type Outcome, settle } from "../outcome.ts";

/** Types of resources, with their numbers in the protocol. */
const RESOURCE_TYPES = {
  "topic": ACL_RESOURCE_TYPES.Topic,
  "group": ACL_RESOURCE_TYPES.Group,
  "cluster": ACL_RESOURCE_TYPES.Cluster,
  "transactional-id": ACL_RESOURCE_TYPES.TransactionalId,
  "delegation-token": ACL_RESOURCE_TYPES.DelegationToken,
  "user": ACL_RESOURCE_TYPES.User,
} as const;

/** Types of patterns, with their numbers. The first two are for filters only. */
export const PATTERN_TYPES = {
  any: ACL_PATTERN_TYPES.Any,
  match: ACL_PATTERN_TYPES.Match,
  literal: ACL_PATTERN_TYPES.Literal,
  prefixed: ACL_PATTERN_TYPES.Prefixed,
} as const;

const OPERATIONS = {
  "all": ACL_OPERATIONS.All,
  "read": ACL_OPERATIONS.Read,
  "write": ACL_OPERATIONS.Write,
  "create": ACL_OPERATIONS.Create,
  "delete": ACL_OPERATIONS.Delete,
  "alter": ACL_OPERATIONS.Alter,
  "describe": ACL_OPERATIONS.Describe,
  "cluster-action": ACL_OPERATIONS.ClusterAction,
  "describe-configs": ACL_OPERATIONS.DescribeConfigs,
  "alter-configs": ACL_OPERATIONS.AlterConfigs,
  "idempotent-write": ACL_OPERATIONS.IdempotentWrite,
  "create-tokens": ACL_OPERATIONS.CreateTokens,
  "describe-tokens": ACL_OPERATIONS.DescribeTokens,
  "two-phase-commit": ACL_OPERATIONS.TwoPhaseCommit,
} as const;

const PERMISSIONS = { deny: ACL_PERMISSIONS.Deny, allow: ACL_PERMISSIONS.Allow } as const;

/** The number that matches everything, whatever a filter is about. */
const ANY = 1;

export type AclResourceType = keyof typeof RESOURCE_TYPES;
export type AclOperation = keyof typeof OPERATIONS;
export type AclPermission = keyof typeof PERMISSIONS;

export const ACL_OPERATION_NAMES = Object.keys(OPERATIONS) as readonly AclOperation[];

/** An ACL: allows or denies a principal an operation on resources. */
export interface Acl {
  readonly resourceType: AclResourceType;
  /** `*` matches all resources of the type; the cluster resource is named `kafka-cluster`. */
  readonly resourceName: string;
  /** `prefixed` applies to all names that start with `resourceName`. Default: `literal`. */
  readonly patternType?: "literal" | "prefixed";
  /** `User:name`; `User:*` matches all users. */
  readonly principal: string;
  /** A client IP address, a network such as `10.0.0.0/8`, or `*` (the default). */
  readonly host?: string;
  readonly operation: AclOperation;
  readonly permission: AclPermission;
}

/** Matches the ACLs that have all of these values. An omitted value matches everything. */
export interface AclFilter extends Partial<Omit<Acl, "patternType">> {
  /**
   * `match` selects every ACL that applies to the resource: literal, prefixed and wildcard. `any`,
   * the default, selects literal and prefixed ACLs with exactly this name.
   */
  readonly patternType?: keyof typeof PATTERN_TYPES;
}

const NAMES: OptionNames<AclFilter> = {
  of: "an ACL",
  known: {
    resourceType: true,
    resourceName: true,
    patternType: true,
    principal: true,
    host: true,
    operation: true,
    permission: true,
  },
  foreign: { resourcePatternType: "patternType", permissionType: "permission" },
};

/** The rules that a filter selects. */
export function describeAcls(
  cluster: Connections,
  filter: AclFilter = {},
): Promise<Required<Acl>[]> {
  checkOptions(filter, NAMES);
  return cluster.persist(async () => {
    const answer = await cluster.ask("any", DescribeAcls, numbersOf(filter));
    throwIfRefused(answer.errorCode, answer.errorMessage);
    return answer.resources.flatMap(({ acls, ...resource }) =>
      acls.flatMap((acl) => ruleOf({ ...resource, ...acl })),
    );
  });
}

/** Creates rules. One that exists already is left as it is. */
export function createAcls<A extends Acl>(
  cluster: Connections,
  acls: readonly A[],
): Promise<Map<A, Outcome<true>>> {
  checkArray("acls", acls);
  for (const acl of acls) checkOptions<AclFilter>(acl, NAMES);
  const ask = async (items: readonly A[]) => {
    const { results } = await cluster.ask("any", CreateAcls, { creations: items.map(aclCodes) });
    return new Map(
      items.map((item, i): [A, Outcome<true>] => {
        const result = results[i];
        if (result === undefined) return [item, noAnswer()];
        return [item, refusalOf(result.errorCode, result.errorMessage) ?? true];
      }),
    );
  };
  return settle(cluster, { items: acls, ask, passes: isNotYetDone });
}

/** Deletes the rules that each filter selects, and returns them. */
export function deleteAcls<F extends AclFilter>(
  cluster: Connections,
  filters: readonly F[],
): Promise<Map<F, Outcome<Required<Acl>[]>>> {
  checkArray("filters", filters);
  for (const filter of filters) checkOptions<AclFilter>(filter, NAMES);
  const ask = async (items: readonly F[]) => {
    const { filterResults } = await cluster.ask("any", DeleteAcls, {
      filters: items.map(numbersOf),
    });
    return new Map(
      items.map((item, i): [F, Outcome<Required<Acl>[]>] => {
        const result = filterResults[i];
        if (result === undefined) return [item, noAnswer()];
        const { errorCode, errorMessage, matchingAcls } = result;
        const failed = matchingAcls.find((one) => one.errorCode !== 0);
        const refusal =
          refusalOf(errorCode, errorMessage) ??
          refusalOf(failed?.errorCode ?? 0, failed?.errorMessage);
        return [item, refusal ?? matchingAcls.flatMap(ruleOf)];
      }),
    );
  };
  return settle(cluster, { items: filters, ask, passes: isNotYetDone });
}

/** An ACL with the protocol's numbers. */
export function aclCodes({ patternType = "literal", host = "*", ...acl }: Acl) {
  return {
    resourceType: RESOURCE_TYPES[acl.resourceType],
    resourceName: acl.resourceName,
    resourcePatternType: PATTERN_TYPES[patternType],
    principal: acl.principal,
    host,
    operation: OPERATIONS[acl.operation],
    permissionType: PERMISSIONS[acl.permission],
  };
}

function numbersOf(filter: AclFilter) {
  const { resourceType, patternType = "any", operation, permission } = filter;
  return {
    resourceTypeFilter: resourceType === undefined ? ANY : RESOURCE_TYPES[resourceType],
    resourceNameFilter: filter.resourceName ?? null,
    patternTypeFilter: PATTERN_TYPES[patternType],
    principalFilter: filter.principal ?? null,
    hostFilter: filter.host ?? null,
    operation: operation === undefined ? ANY : OPERATIONS[operation],
    permissionType: permission === undefined ? ANY : PERMISSIONS[permission],
  };
}

interface NumberedAcl {
  readonly resourceType: number;
  readonly resourceName: string;
  readonly patternType: number;
  readonly principal: string;
  readonly host: string;
  readonly operation: number;
  readonly permissionType: number;
}

/** Empty for a rule with a number that only newer clients know. */
function ruleOf(acl: NumberedAcl): Required<Acl>[] {
  const resourceType = nameOf(RESOURCE_TYPES, acl.resourceType);
  const patternType = nameOf(PATTERN_TYPES, acl.patternType);
  const operation = nameOf(OPERATIONS, acl.operation);
  const permission = nameOf(PERMISSIONS, acl.permissionType);
  if (resourceType === undefined || operation === undefined || permission === undefined) return [];
  if (patternType !== "literal" && patternType !== "prefixed") return [];
  const { resourceName, principal, host } = acl;
  return [{ resourceType, resourceName, patternType, principal, host, operation, permission }];
}

function nameOf<Name extends string>(
  numbers: Readonly<Record<Name, number>>,
  number: number,
): Name | undefined {
  return (Object.keys(numbers) as Name[]).find((name) => numbers[name] === number);
}
