// With allow.everyone.if.no.acl.found, the first ACL of a resource denies all its other users.

import type { Acl, Cluster } from "@odradek/client";
import { counted } from "../texts.ts";
import type { ChangeFindings } from "./change.ts";
import { principalsAt, unlessRejected } from "./reads.ts";

/** `acl_lockouts.ts` covers the cluster resource. */
export async function assessFirstAcls(
  cluster: Cluster,
  created: readonly Required<Acl>[],
  { consequences }: ChangeFindings,
): Promise<void> {
  const acls = created.filter(({ resourceType }) => resourceType !== "cluster");
  if (acls.length === 0) return;
  if (!(await cluster.persist(() => principalsAt(cluster, "any")))?.isOpenWithoutAcls) return;
  const existing = await unlessRejected(cluster.admin.describeAcls());
  if (existing === undefined) return;
  const closed = new Set(existing.map(patternOf));
  const names = new Set(acls.filter((acl) => !isCovered(acl, closed)).map(patternOf));
  if (names.size === 0) return;
  const message =
    `These are the first ACLs of ${counted("resource", [...names])}. Clients that rely on ` +
    "allow.everyone.if.no.acl.found lose their access";
  consequences.push({ kind: "lockout", needsOverride: false, message });
}

/** The wildcard has the same form as an empty prefix. */
function patternOf({ resourceType, resourceName, patternType }: Acl): string {
  return `${resourceType} ${resourceName}${patternType === "prefixed" ? "*" : ""}`;
}

function isCovered(acl: Acl, patterns: ReadonlySet<string>): boolean {
  for (let length = 0; length <= acl.resourceName.length; length++) {
    if (patterns.has(`${acl.resourceType} ${acl.resourceName.slice(0, length)}*`)) return true;
  }
  return patterns.has(patternOf(acl));
}
