// Readers of the values that Odradek's manifests and Strimzi's resources have in common.

import type { AclOperation } from "@odradek/client";
import { ACL_OPERATION_NAMES } from "@odradek/client/admin/security/acls";
import { exceedsLimit, LARGE_INPUT_REMEDY } from "../../input_limits.ts";
import { type DeclaredResource, type DeclaredState, operationName } from "../state.ts";
import type { YamlValue } from "./yaml_value.ts";

const PARTITIONS_MAX = 2 ** 31 - 1;
const REPLICAS_MAX = 2 ** 15 - 1;
const NO_CONFIG = { config: new Map<string, string>(), keyLines: [] };
/** Limits the memory of a plan. Each operation of an ACL counts as half a resource. */
const DECLARATIONS_MAX = 100_000;

/** Call it after adding `entry` to `manifest`. */
export function checkDeclarationCount(entry: YamlValue, manifest: DeclaredState): void {
  const { resources, users, acls, quotas } = manifest;
  const count = resources.length + users.length + acls.length / 2 + quotas.length;
  if (!exceedsLimit(count, DECLARATIONS_MAX)) return;
  entry.fail(`the files exceed the limit of ${DECLARATIONS_MAX} resources; ${LARGE_INPUT_REMEDY}`);
}

/** The value of a config key is a scalar, or a list that is joined with commas. */
export function configOf(
  config: YamlValue | undefined,
): Pick<DeclaredResource, "config" | "keyLines"> {
  const entries = [...(config?.mapping() ?? [])];
  if (entries.length === 0) return NO_CONFIG;
  const textOf = (value: YamlValue): string => {
    const parts = Array.isArray(value.content) ? value.list() : [value];
    return value.with(parts.map((one) => one.string()).join(",")).string();
  };
  return {
    config: new Map(entries.map(([key, value]) => [key, textOf(value)])),
    keyLines: entries.map(([, value]) => value.line),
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
  const all = operations.oneOrMore().map((one) => one.oneOf(ACL_OPERATION_NAMES, operationName));
  return [...new Set(all)];
}
