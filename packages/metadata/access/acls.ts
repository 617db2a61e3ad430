// Access control lists as the image holds them.

import {
  ACL_OPERATIONS,
  ACL_PATTERN_TYPES,
  ACL_PERMISSIONS,
  ACL_RESOURCE_TYPES,
  aclCodeName,
} from "@odradek/protocol/acls";
import type { AccessControlEntryRecord } from "@odradek/protocol/schemas/metadata/mod";

/** One ACL. All numbers are the protocol's codes. */
export type AclImage = AccessControlEntryRecord;

/** The name of an ACL that covers all resources of its type. */
export const ANY_NAME = "*";
/** The host of an ACL that covers all clients. */
export const ANY_HOST = "*";
/** The principal of an ACL that covers all users. */
export const ANY_PRINCIPAL = "User:*";

/** An ACL as Kafka's logs and its metadata shell show it. */
export function aclText(acl: AclImage): string {
  const fields = [
    `resourceType=${aclCodeName(ACL_RESOURCE_TYPES, acl.resourceType)}`,
    `resourceName=${acl.resourceName}`,
    `patternType=${aclCodeName(ACL_PATTERN_TYPES, acl.patternType)}`,
    `principal=${acl.principal}`,
    `host=${acl.host}`,
    `operation=${aclCodeName(ACL_OPERATIONS, acl.operation)}`,
    `permissionType=${aclCodeName(ACL_PERMISSIONS, acl.permissionType)}`,
  ];
  return `StandardAcl(${fields.join(", ")})`;
}
