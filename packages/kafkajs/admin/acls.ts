// Creates, describes and deletes ACLs.

import { type Cluster, throwIfRefused } from "@odradek/client/internal";
import { CreateAcls } from "@odradek/protocol/messages/create_acls";
import { DeleteAcls } from "@odradek/protocol/messages/delete_acls";
import { DescribeAcls } from "@odradek/protocol/messages/describe_acls";
import type {
  AclEntry,
  AclFilter,
  DeleteAclResponse,
  DescribeAclResponse,
} from "../types/admin/acls.ts";
import {
  AclOperationTypes,
  AclPermissionTypes,
  AclResourceTypes,
  ResourcePatternTypes,
} from "../types/enums.ts";
import { type AdminCalls, controllerOf, isPassing } from "./admin_calls.ts";
import { check, checkNumbers } from "./checks.ts";

/** In the order in which kafkajs checks them. */
const NUMBERS = [
  ["operation", { known: AclOperationTypes, what: "operation type" }],
  ["resourcePatternType", { known: ResourcePatternTypes, what: "resource pattern type" }],
  ["permissionType", { known: AclPermissionTypes, what: "permission type" }],
  ["resourceType", { known: AclResourceTypes, what: "resource type" }],
] as const;

/** What is text. */
const TEXTS = ["principal", "host", "resourceName"] as const;

export async function createAcls(
  calls: AdminCalls,
  { acl }: { readonly acl: readonly AclEntry[] },
): Promise<boolean> {
  checkAll(acl, { what: "ACL", mayLack: false });
  await calls.call("create ACL", async (cluster) => {
    const answer = await cluster.ask(await controllerOf(cluster), CreateAcls, {
      creations: acl.map((entry) => ({
        resourceType: entry.resourceType,
        resourceName: entry.resourceName,
        resourcePatternType: entry.resourcePatternType,
        principal: entry.principal,
        host: entry.host,
        operation: entry.operation,
        permissionType: entry.permissionType,
      })),
    });
    for (const { errorCode } of answer.results) throwIfRefused(errorCode);
  });
  return true;
}

export async function deleteAcls(
  calls: AdminCalls,
  { filters }: { readonly filters: readonly AclFilter[] },
): Promise<DeleteAclResponse> {
  checkAll(filters, { what: "ACL Filter", mayLack: true });
  const filterResponses = await calls.call("delete ACL", async (cluster) => {
    const draft = { filters: filters.map(sentFilter) };
    const answer = await cluster.ask(await controllerOf(cluster), DeleteAcls, draft);
    for (const { errorCode, matchingAcls } of answer.filterResults) {
      throwIfRefused(errorCode);
      for (const matching of matchingAcls) throwIfRefused(matching.errorCode);
    }
    return answer.filterResults.map(({ errorCode, errorMessage, matchingAcls }) => ({
      ...refusal(errorCode, errorMessage),
      matchingAcls: matchingAcls.map((one) => ({
        ...refusal(one.errorCode, one.errorMessage),
        resourceType: one.resourceType,
        resourceName: one.resourceName,
        resourcePatternType: one.patternType,
        principal: one.principal,
        host: one.host,
        operation: one.operation,
        permissionType: one.permissionType,
      })),
    }));
  });
  return { filterResponses, throttleTime: 0 };
}

/** The types of kafkajs promise a text or nothing; what it returns is null. */
function refusal(errorCode: number, errorMessage: string | null) {
  return { errorCode, errorMessage: errorMessage as string };
}

export async function describeAcls(
  calls: AdminCalls,
  filter: AclFilter,
): Promise<DescribeAclResponse> {
  for (const field of TEXTS) {
    const isText = filter[field] === undefined || typeof filter[field] === "string";
    check(isText, `Invalid ${field}, the ${field} have to be a valid string`);
  }
  for (const [field, { known, what }] of NUMBERS) {
    const name = field === "resourcePatternType" ? "resource pattern filter type" : what;
    const isKnown = (Object.values(known) as unknown[]).includes(filter[field]);
    check(isKnown, `Invalid ${name} ${filter[field]}`);
  }
  const ask = async (cluster: Cluster) => {
    const answer = await cluster.ask(await controllerOf(cluster), DescribeAcls, sentFilter(filter));
    throwIfRefused(answer.errorCode);
    return answer.resources.map(({ resourceType, resourceName, patternType, acls }) => ({
      resourceType,
      resourceName,
      resourcePatternType: patternType,
      acls: acls.map(({ principal, host, operation, permissionType }) => ({
        principal,
        host,
        operation,
        permissionType,
      })),
    }));
  };
  const resources = await calls.call("describe ACL", ask, isPassing);
  return { resources, errorCode: 0, throttleTime: 0 };
}

function sentFilter(filter: AclFilter) {
  return {
    resourceTypeFilter: filter.resourceType,
    resourceNameFilter: filter.resourceName ?? null,
    patternTypeFilter: filter.resourcePatternType,
    principalFilter: filter.principal ?? null,
    hostFilter: filter.host ?? null,
    operation: filter.operation,
    permissionType: filter.permissionType,
  };
}

/** `mayLack`: whether the texts may be left out. */
function checkAll(
  items: readonly AclFilter[],
  { what, mayLack }: { readonly what: string; readonly mayLack: boolean },
): void {
  check(Array.isArray(items), `Invalid ${what} array ${items}`);
  check(items.length > 0, `Empty ${what} array`);
  for (const field of TEXTS) {
    const isText = (item: AclFilter) =>
      typeof item[field] === "string" || (mayLack && item[field] === undefined);
    check(items.every(isText), `Invalid ${what} array, the ${field}s have to be a valid string`);
  }
  for (const [field, about] of NUMBERS) checkNumbers(items, field, about);
}
