// The ACLs that a filter finds, as brokers and controllers answer DescribeAcls.

import type { DescribeAclsResponse } from "@odradek/protocol/messages/describe_acls";
import { Refusal } from "@odradek/protocol/refusal";
import type { ClusterImage } from "../image.ts";
import { type AclQuery, matchesAcl } from "./acl_query.ts";

type Resources = DescribeAclsResponse["resources"];

/** One entry for each resource. Throws Refusal for a filter that means nothing. */
export function describeAcls({ acls }: ClusterImage, filter: AclQuery): Resources {
  checkGiven(filter);
  const found = [...acls.values()].filter((acl) => matchesAcl(filter, acl));
  const byResource = Map.groupBy(
    found,
    ({ resourceType, patternType, resourceName }) =>
      `${resourceType} ${patternType} ${resourceName}`,
  );
  return [...byResource.values()].flatMap(([first, ...others]) => {
    if (first === undefined) return [];
    const { resourceType, resourceName, patternType } = first;
    return { resourceType, resourceName, patternType, acls: [first, ...others] };
  });
}

/** Newer clients may know more codes, of which no ACL can have any yet. Zero is never one. */
function checkGiven(filter: AclQuery): void {
  const { resourceTypeFilter, patternTypeFilter, operation, permissionType } = filter;
  const codes = [resourceTypeFilter, patternTypeFilter, operation, permissionType];
  if (codes.includes(0))
    throw new Refusal("INVALID_REQUEST", "Invalid ACL filter: it contains an UNKNOWN (0) element");
}
