// The ACLs that a filter finds, as brokers and controllers answer DescribeAcls.

import { type Steps, WorkMeter } from "@odradek/base/steps";
import type { DescribeAclsResponse } from "@odradek/protocol/messages/describe_acls";
import { Refusal } from "@odradek/protocol/refusal";
import type { ClusterImage } from "../image.ts";
import type { AclIndex } from "./acl_index.ts";
import { type AclQuery, matchesAcl } from "./acl_query.ts";
import type { AclImage } from "./acls.ts";

type Resources = DescribeAclsResponse["resources"];
type Resource = Resources[number] & { readonly acls: AclImage[] };

/** The work of matching and grouping one ACL, for `WorkMeter`. */
const ACL_UNITS = 8;

/**
 * Returns one entry for each resource. Throws Refusal for an invalid filter. `index` must be that
 * of the image; without it, all ACLs are visited.
 */
export function* describeAcls(
  image: ClusterImage,
  filter: AclQuery,
  index?: AclIndex,
): Steps<Resources> {
  checkGiven(filter);
  const meter = new WorkMeter();
  const resources: Resource[] = [];
  const byName = new Map<string, Resource[]>();
  for (const acl of indexed(filter, index) ?? image.acls.values()) {
    if (meter.isDue(ACL_UNITS)) yield;
    if (!matchesAcl(filter, acl)) continue;
    const { resourceType, resourceName, patternType } = acl;
    const named = byName.get(resourceName) ?? [];
    const known = named.find(
      (one) => one.resourceType === resourceType && one.patternType === patternType,
    );
    if (known !== undefined) known.acls.push(acl);
    else {
      const resource = { resourceType, resourceName, patternType, acls: [acl] };
      byName.set(resourceName, named.concat(resource));
      resources.push(resource);
    }
  }
  return resources;
}

/** Returns a superset of the matches. It is a copy, since the index changes between steps. */
function indexed(filter: AclQuery, index: AclIndex | undefined): AclImage[] | undefined {
  const { resourceNameFilter: name, principalFilter: principal } = filter;
  if (index === undefined) return undefined;
  if (name !== null) return [...index.coveringAny(name)];
  return principal === null ? undefined : [...index.ofPrincipal(principal)];
}

/** Newer clients may know more codes, of which no ACL can have any yet. Zero is never one. */
function checkGiven(filter: AclQuery): void {
  const { resourceTypeFilter, patternTypeFilter, operation, permissionType } = filter;
  const codes = [resourceTypeFilter, patternTypeFilter, operation, permissionType];
  if (codes.includes(0))
    throw new Refusal("INVALID_REQUEST", "Invalid ACL filter: it contains an UNKNOWN (0) element");
}
