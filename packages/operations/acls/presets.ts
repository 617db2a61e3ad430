// The ACLs that the common kinds of applications need, for `odradek acls` and the console. Pure.

import type { Acl, AclOperation, AclResourceType } from "@odradek/client";

type OperationsByResource = Readonly<Partial<Record<AclResourceType, readonly AclOperation[]>>>;

/** As `kafka-acls --producer`. */
export const PRODUCER_OPERATIONS: OperationsByResource = {
  "topic": ["write", "describe", "create"],
  "transactional-id": ["write", "describe"],
};
/** As `kafka-acls --consumer`. */
export const CONSUMER_OPERATIONS: OperationsByResource = {
  topic: ["read", "describe"],
  group: ["read"],
};

/** In the lists, `*` matches every name, and `orders*` is a prefix. */
export interface AclPreset {
  readonly principal: string;
  readonly writeTopics?: readonly string[] | undefined;
  readonly transactionalIds?: readonly string[] | undefined;
  readonly readTopics?: readonly string[] | undefined;
  readonly groups?: readonly string[] | undefined;
  /** A Kafka Streams application names its group, internal topics and transactions after it. */
  readonly applicationId?: string | undefined;
}

export function presetAcls({ principal, applicationId, ...names }: AclPreset): Required<Acl>[] {
  const acls = new Map<string, Required<Acl>>();
  const allow = (
    operations: OperationsByResource,
    resourceType: AclResourceType,
    patterns: readonly string[] = [],
  ): void => {
    for (const pattern of patterns) {
      const patternType = /.\*$/.test(pattern) ? "prefixed" : "literal";
      const resourceName = patternType === "prefixed" ? pattern.slice(0, -1) : pattern;
      for (const operation of operations[resourceType] ?? []) {
        const acl = { resourceType, resourceName, patternType, operation } as const;
        acls.set(JSON.stringify(acl), { ...acl, principal, host: "*", permission: "allow" });
      }
    }
  };
  allow(CONSUMER_OPERATIONS, "topic", names.readTopics);
  allow(CONSUMER_OPERATIONS, "group", names.groups);
  allow(PRODUCER_OPERATIONS, "topic", names.writeTopics);
  allow(PRODUCER_OPERATIONS, "transactional-id", names.transactionalIds);
  if (applicationId !== undefined) {
    allow({ topic: ["all"] }, "topic", [`${applicationId}-*`]);
    allow(CONSUMER_OPERATIONS, "group", [applicationId]);
    allow(PRODUCER_OPERATIONS, "transactional-id", [`${applicationId}-*`]);
  }
  return [...acls.values()];
}
