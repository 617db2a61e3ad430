// Writes the state of a cluster as a manifest that `apply` reads.

import { EXEMPT_KEY } from "@odradek/metadata/guards/check";
import { Document, isScalar, visit } from "yaml";
import {
  ACL_FIELDS,
  type AclState,
  aclKey,
  type ClusterState,
  CONFIG_SECTIONS,
  CONFIG_TYPES,
  DEFAULT_ENTITY,
  isDeclarable,
  isOperationalKey,
  operationName,
  QUOTA_FIELDS,
  type QuotaState,
  quotaKey,
  quotaLabel,
  type ResourceState,
  resourceLabel,
  type Section,
  sortedBy,
  type UserState,
} from "./state.ts";

export interface Export {
  readonly documents: readonly object[];
  /** What the documents lack. */
  readonly warnings: readonly string[];
}

/** The result is sorted, so that two exports of the same state are identical. */
export function exportNative(
  state: ClusterState,
  sections: ReadonlySet<Section>,
  incomplete: readonly Section[],
): Export {
  const warnings = state.unavailableBrokers.map(
    (id) => `broker ${id} is down, so its dynamic config is not exported`,
  );
  const document: Partial<Record<Section, object[]>> = {};
  for (const section of CONFIG_SECTIONS.filter((one) => sections.has(one))) {
    const resources = resourcesOf(state, CONFIG_TYPES[section]);
    document[section] = resources.flatMap((one) => resourceEntry(one, warnings));
  }
  if (sections.has("users"))
    document.users = sortedBy(state.users, (one) => one.name).map(userEntry);
  if (state.acls !== undefined) document.acls = aclRules(state.acls).map(aclEntry);
  if (sections.has("quotas")) {
    document.quotas = sortedBy(state.quotas, quotaKey).flatMap((one) => quotaEntry(one, warnings));
  }
  // The mark keeps `apply --prune` from deleting what the export could not read.
  return { documents: [{ ...(incomplete.length > 0 && { incomplete }), ...document }], warnings };
}

/** Sorted by name, without internal topics. */
export function resourcesOf(state: ClusterState, type: ResourceState["type"]): ResourceState[] {
  const isExported = (one: ResourceState): boolean =>
    one.type === type && !(type === "topic" && state.internalTopics.has(one.name));
  return sortedBy(state.resources.filter(isExported), ({ name }) => name);
}

/** The `config` field of a resource; absent if it has no keys to export. */
export function configField({ config }: ResourceState): { config?: object } {
  const entries = sortedBy(config, ([key]) => key).flatMap(([key, value]) =>
    value === null || isOperationalKey(key) ? [] : [[key, typed(value)]],
  );
  return entries.length === 0 ? {} : { config: Object.fromEntries(entries) };
}

/** A number or boolean if that prints as the same string, which then needs no quotes. */
function typed(value: string): string | number | boolean {
  if (value === "true" || value === "false") return value === "true";
  return /^-?[\d.]+$/.test(value) && `${Number(value)}` === value ? Number(value) : value;
}

function resourceEntry(resource: ResourceState, warnings: string[]): object[] {
  const { type, name, partitions, replicationFactor } = resource;
  for (const [key, value] of resource.config) {
    if (key === EXEMPT_KEY && value) {
      warnings.push(`${key} of ${resourceLabel(resource)} disables guards, and is not exported`);
    }
    if (value !== null) continue;
    warnings.push(`${key} of ${resourceLabel(resource)} is sensitive, and is not exported`);
  }
  const field = configField(resource);
  if (type === "topic") return [{ name, partitions, replicationFactor, ...field }];
  if (field.config === undefined) return [];
  if (type !== "broker") return [{ name, ...field }];
  return [{ id: name === "" ? "default" : Number(name), ...field }];
}

function userEntry({ name, credentials }: UserState): object {
  const sorted = sortedBy(credentials, ([mechanism]) => mechanism);
  const counts = new Set(credentials.values());
  return {
    name,
    mechanisms: sorted.map(([mechanism]) => mechanism),
    iterations: counts.size === 1 ? [...counts][0] : Object.fromEntries(sorted),
  };
}

/** ACLs that differ only in their operation. */
export interface AclRule extends Omit<AclState, "operation"> {
  /** As Kafka's tools spell them. */
  readonly operations: readonly string[];
}

export function aclRules(acls: readonly AclState[]): AclRule[] {
  const rules = Map.groupBy(sortedBy(acls, aclKey), (one) => aclKey({ ...one, operation: "all" }));
  return [...rules.values()].map((same) => ({
    ...(same[0] as AclState),
    operations: same.map(({ operation }) => operationName(operation)),
  }));
}

/** The name of a resource type in manifests, such as `transactionalId`. */
export function aclField({ resourceType }: AclRule): string {
  return Object.entries(ACL_FIELDS).find(([, type]) => type === resourceType)?.[0] ?? resourceType;
}

function aclEntry(rule: AclRule): object {
  const { principal, resourceType, resourceName, patternType, operations, host, permission } = rule;
  return {
    principal,
    [aclField(rule)]: resourceType === "cluster" ? true : resourceName,
    ...(patternType !== "literal" && { pattern: patternType }),
    operations,
    ...(host !== "*" && { host }),
    ...(permission !== "allow" && { permission }),
  };
}

function quotaEntry(quota: QuotaState, warnings: string[]): object[] {
  const { entity, limits } = quota;
  if (!isDeclarable(quota)) {
    warnings.push(`quota ${quotaLabel(quota)} has a name that a manifest cannot express`);
    return [];
  }
  const names = Object.entries(QUOTA_FIELDS)
    .filter(([, type]) => entity[type] !== undefined)
    .map(([field, type]) => [field, entity[type] ?? DEFAULT_ENTITY]);
  const sorted = Object.fromEntries(sortedBy(limits, ([key]) => key));
  return [{ ...Object.fromEntries(names), limits: sorted }];
}

/** Quotes strings such as `no`, which Kubernetes and other YAML 1.1 readers take for booleans. */
export function yamlText(documents: readonly object[]): string {
  const texts = documents.map((contents) => {
    const document = new Document(contents, { compat: "yaml-1.1", aliasDuplicateObjects: false });
    visit(document, {
      Seq(_, list) {
        list.flow = list.items.every(isScalar);
      },
    });
    return document.toString({ lineWidth: 0, flowCollectionPadding: false });
  });
  return texts.join("---\n");
}
