// Finds who gains or loses access through a restore, by comparing the point's ACLs with the
// cluster's.

import type { Cluster } from "@odradek/client";
import { type AclContent, aclKey, coversName } from "@odradek/metadata/access/acl_patterns";
import { ACL_PERMISSIONS, ACL_RESOURCE_TYPES } from "@odradek/protocol/acls";
import { liftsGroupDenial, readAcls, verdictOf } from "../assessment/access_changes.ts";
import { addExposure, noAuthorizer, openWithoutAcls } from "../assessment/exposure.ts";
import { principalsAt } from "../assessment/reads.ts";
import { counted } from "../texts.ts";
import type { RestoreFindings, RestoreRequest } from "./source.ts";

/** A restore of one topic changes no ACL, so its records get those that match its name now. */
export async function assessTopicAccess(
  cluster: Cluster,
  request: RestoreRequest,
  findings: RestoreFindings,
): Promise<void> {
  const { source, topic = "", as: name = topic } = request;
  const { warnings } = findings;
  if (source.image.acls.size === 0) return;
  const before = [...source.image.acls.values()].filter(
    (acl) => acl.resourceType === ACL_RESOURCE_TYPES.Topic && coversName(acl, topic),
  );
  const now = await readAcls(cluster, name);
  if (now === undefined) return addExposure(noAuthorizer("backup"), request, findings);
  const losesAcls = before.length > 0 && now.length === 0;
  if (losesAcls && (await isOpenWithoutAcls(cluster))) {
    addExposure({ risk: openWithoutAcls(name), remedy: "First add its ACLs" }, request, findings);
  }
  const principals = [...new Set([...before, ...now].map(({ principal }) => principal))].sort();
  for (const operation of ["Read", "Write"] as const) {
    const was = (one: string): string => verdictOf(before, one, operation);
    const is = (one: string): string => verdictOf(now, one, operation);
    const gaining = principals.filter(
      (one) => is(one).startsWith("allowed") && was(one) !== "allowed" && was(one) !== is(one),
    );
    const losing = principals.filter(
      (one) => was(one).startsWith("allowed") && !is(one).startsWith("allowed"),
    );
    // Without any ACL, allow.everyone.if.no.acl.found decides.
    const isOpen = (one: string): boolean =>
      now.length === 0 || gaining.includes(one) || liftsGroupDenial([before, now], one, operation);
    const denied = principals.filter((one) => was(one) === "denied" && isOpen(one));
    const change = (verb: string, some: string[]): string =>
      `By the current ACLs, ${counted("principal", some)} will ${verb} ${operation} on ${name}`;
    // The ACLs of the same name were written for these records, but those of another were not.
    if (gaining.length > 0 && operation === "Read" && name !== topic) {
      const exposure = { risk: change("gain", gaining), remedy: "Choose another name" };
      addExposure(exposure, request, findings);
    } else if (gaining.length > 0) warnings.push(change("gain", gaining));
    if (losing.length > 0) warnings.push(change("lose", losing));
    if (operation !== "Read" || denied.length === 0) continue;
    const past = `In the backup, an ACL denies Read to ${counted("principal", denied)}`;
    const risk = `${past}, but none does for ${name} now`;
    const remedy = "First add it with odradek acls add --deny-principal";
    addExposure({ risk, remedy }, request, findings);
  }
}

async function isOpenWithoutAcls(cluster: Cluster): Promise<boolean> {
  const principals = await cluster.persist(() => principalsAt(cluster, "any"));
  return Boolean(principals?.isOpenWithoutAcls);
}

/** A restore adds the point's ACLs, including those that were deleted since, and removes none. */
export async function assessRestoredAcls(
  cluster: Cluster,
  restored: readonly AclContent[],
  { warnings }: RestoreFindings,
): Promise<void> {
  if (restored.length === 0) return;
  const current = (await readAcls(cluster)) ?? [];
  const principalsOf = (
    acls: readonly AclContent[],
    others: readonly AclContent[],
    permission: number,
  ) => {
    const known = new Set(others.map(aclKey));
    const own = acls.filter((acl) => acl.permissionType === permission && !known.has(aclKey(acl)));
    return [...new Set(own.map(({ principal }) => principal))].sort();
  };
  const { Allow, Deny } = ACL_PERMISSIONS;
  const changes = [
    ["The restored ACLs give more access to", principalsOf(restored, current, Allow)],
    ["The restored ACLs deny more access to", principalsOf(restored, current, Deny)],
    ["ACLs that the backup lacks stay, and give access to", principalsOf(current, restored, Allow)],
  ] as const;
  for (const [text, principals] of changes) {
    if (principals.length > 0) warnings.push(`${text} ${counted("principal", principals)}`);
  }
}
