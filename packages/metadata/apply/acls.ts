// ACLs are created and removed.

import type { Uuid } from "@odradek/base";
import type { MetadataRecord } from "@odradek/protocol/schemas/metadata/mod";
import type { AclImage } from "../access/acls.ts";
import type { ClusterImage } from "../image.ts";
import type { Edit } from "../persistent_map.ts";
import { sharedString } from "./alike.ts";

type AclRecord = Extract<MetadataRecord, { readonly type: "AccessControlEntryRecord" }>;

export function applyAcl(image: ClusterImage, record: AclRecord, edit?: Edit): ClusterImage {
  // A literal takes much less memory than the result of a spread.
  const acl: AclImage = {
    id: record.id,
    resourceType: record.resourceType,
    resourceName: sharedString(record.resourceName),
    patternType: record.patternType,
    principal: sharedString(record.principal),
    host: sharedString(record.host),
    operation: record.operation,
    permissionType: record.permissionType,
  };
  return { ...image, acls: image.acls.with(acl.id, acl, edit) };
}

export function applyRemoveAcl(image: ClusterImage, id: Uuid): ClusterImage {
  return { ...image, acls: image.acls.without(id) };
}
