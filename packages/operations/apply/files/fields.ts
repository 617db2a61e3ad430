// Readers of the values that Odradek's manifests and Strimzi's resources have in common.

import type { AclOperation } from "@odradek/client";
import { ACL_OPERATION_NAMES } from "@odradek/client/admin/security/acls";
import { type DeclaredResource, operationName } from "../state.ts";
import type { YamlValue } from "./yaml_value.ts";

const PARTITIONS_MAX = 2 ** 31 - 1;
const REPLICAS_MAX = 2 ** 15 - 1;

/** The value of a config key is a scalar, or a list that is joined with commas. */
export function configOf(
  config: YamlValue | undefined,
): Pick<DeclaredResource, "config" | "keyOrigins"> {
  const entries = [...(config?.mapping() ?? [])];
  const textOf = (value: YamlValue): string =>
    Array.isArray(value.content)
      ? value
          .list()
          .map((one) => one.string())
          .join(",")
      : value.string();
  return {
    config: new Map(entries.map(([key, value]) => [key, textOf(value)])),
    keyOrigins: new Map(entries.map(([key, value]) => [key, value.origin])),
  };
}

export function topicSizeOf(
  partitions: YamlValue | undefined,
  replicas: YamlValue | undefined,
): Pick<DeclaredResource, "partitions" | "replicationFactor"> {
  return {
    partitions: partitions?.integer(1, PARTITIONS_MAX),
    replicationFactor: replicas?.integer(1, REPLICAS_MAX),
  };
}

export function operationsOf(operations: YamlValue): AclOperation[] {
  return operations.oneOrMore().map((one) => one.oneOf(ACL_OPERATION_NAMES, operationName));
}
