// New ACLs (KIP-140). Each is checked for itself, and one that is refused does not keep the others
// from being created.

import { randomUuid } from "@odradek/base";
import { mapInSteps } from "@odradek/base/steps";
import { parseIpNetwork } from "@odradek/base/texts/ip_address";
import { type AclImage, type ClusterImage, hasNetworkAcls } from "@odradek/metadata";
import type { AclIndex } from "@odradek/metadata/access/acl_index";
import { ANY_HOST } from "@odradek/metadata/access/acls";
import {
  ACL_OPERATIONS,
  ACL_PATTERN_TYPES,
  ACL_PERMISSIONS,
  ACL_RESOURCE_TYPES,
} from "@odradek/protocol/acls";
import { errors } from "@odradek/protocol/errors";
import type { CreateAclsRequest, CreateAclsResponse } from "@odradek/protocol/messages/create_acls";
import { Refusal } from "@odradek/protocol/refusal";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import { BATCH_RECORDS_MAX, type Circumstances, type SlicedDecision } from "./decision.ts";

type Creation = CreateAclsRequest["creations"][number];
type Answer = CreateAclsResponse["results"][number];

export interface CreateAclsCommand {
  readonly creations: readonly Creation[];
  /** Finds ACLs of the image. The decision brings it to the newest one. */
  readonly index: AclIndex;
}

const CLUSTER_NAME = "kafka-cluster";

export function* decideCreateAcls(
  next: ClusterImage,
  { creations, index }: CreateAclsCommand,
  { random }: Pick<Circumstances, "random">,
): SlicedDecision<readonly Answer[]> {
  checkConcrete(creations);
  index.follow(next.acls);
  const created = new Map<string, MetadataRecordDraft>();
  const reply = yield* mapInSteps(creations, (creation): Answer => {
    try {
      const acl = aclOf(creation, next);
      const key = JSON.stringify(acl);
      if (!index.has(acl) && !created.has(key)) {
        created.set(key, { type: "AccessControlEntryRecord", id: randomUuid(random), ...acl });
      }
      return { errorCode: errors.NONE.code, errorMessage: null };
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      return { errorCode: error.code, errorMessage: error.message };
    }
  });
  if (created.size > BATCH_RECORDS_MAX) {
    throw new Refusal("INVALID_REQUEST", `More than ${BATCH_RECORDS_MAX} ACLs in one request`);
  }
  return { records: [...created.values()], reply };
}

/** Refuses the whole request for an ACL with a code that only filters have, as Kafka does. */
function checkConcrete(creations: readonly Creation[]): void {
  const { Any, Match } = ACL_PATTERN_TYPES;
  for (const { resourceType, resourcePatternType, operation, permissionType } of creations) {
    const codes = [resourceType, resourcePatternType, operation, permissionType];
    if (!codes.includes(Any) && resourcePatternType !== Match) continue;
    throw new Refusal(
      "UNKNOWN_SERVER_ERROR",
      "ANY and MATCH are valid only in filters, not in ACLs",
    );
  }
}

function aclOf(creation: Creation, next: ClusterImage): Omit<AclImage, "id"> {
  const { resourcePatternType: patternType, ...rest } = creation;
  const acl = { ...rest, patternType };
  const { resourceType, resourceName, principal, host, operation, permissionType } = acl;
  if (resourceType === ACL_RESOURCE_TYPES.Cluster && resourceName !== CLUSTER_NAME) {
    throw invalid(`The only valid name for the CLUSTER resource is ${CLUSTER_NAME}`);
  }
  if (resourceName === "") throw invalid("Invalid empty resource name");
  checkCode("resourceType", resourceType, ACL_RESOURCE_TYPES);
  checkCode("patternType", patternType, ACL_PATTERN_TYPES);
  checkCode("operation", operation, ACL_OPERATIONS);
  checkCode("permissionType", permissionType, ACL_PERMISSIONS);
  if (!principal.includes(":")) {
    const why = "no colon is present separating the principal type from the principal name";
    throw invalid(`Could not parse principal from \`${principal}\` (${why})`);
  }
  checkHost(host, next);
  return acl;
}

function checkCode(field: string, code: number, codes: Readonly<Record<string, number>>): void {
  if (!Object.values(codes).includes(code)) throw invalid(`Invalid ${field} UNKNOWN`);
}

/** Names of hosts are taken as well, but no client has one. */
function checkHost(host: string, next: ClusterImage): void {
  if (host === "") throw invalid("Host pattern cannot be null or empty");
  if (host === ANY_HOST || !host.includes("/")) return;
  if (!hasNetworkAcls(next)) {
    const why = "CIDR-based ACL host patterns require metadata version 4.4-IV1 or higher.";
    const remedy = "Raise it with: odradek features upgrade --metadata 4.4-IV1";
    throw new Refusal("UNSUPPORTED_VERSION", `${why} ${remedy}`);
  }
  if (parseIpNetwork(host) === undefined) throw invalid(`Invalid CIDR notation '${host}'`);
}

function invalid(message: string): Refusal {
  return new Refusal("INVALID_REQUEST", message);
}
