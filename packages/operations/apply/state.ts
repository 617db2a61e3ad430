// The resources that `apply` manages, as a cluster has them and as files declare them.

import type { Acl, QuotaEntity, ScramMechanism } from "@odradek/client";
import { EXEMPT_KEY } from "@odradek/metadata/guards/check";
import { OPERATION_KEYS } from "@odradek/metadata/guards/cluster_wide_keys";

/** The top-level keys of a manifest, in the order of an export. */
export const SECTIONS = [
  "topics",
  "brokers",
  "groups",
  "clientMetrics",
  "users",
  "acls",
  "quotas",
] as const;
export type Section = (typeof SECTIONS)[number];

/** The sections whose entries have a dynamic configuration, with their resource types. */
export const CONFIG_TYPES = {
  topics: "topic",
  brokers: "broker",
  groups: "group",
  clientMetrics: "client-metrics",
} as const;
export type ConfigSection = keyof typeof CONFIG_TYPES;
export type ConfiguredType = (typeof CONFIG_TYPES)[ConfigSection];
export const CONFIG_SECTIONS = Object.keys(CONFIG_TYPES) as readonly ConfigSection[];

/** Names the default entity of a quota, as Kafka's tools print it. */
export const DEFAULT_ENTITY = "<default>";

/** A manifest cannot name an entity whose name is empty, or looks like the default entity. */
export function isDeclarable({ entity }: QuotaState): boolean {
  return Object.values(entity).every((name) => name !== DEFAULT_ENTITY && name !== "");
}

/** The fields of a quota in a manifest, with their entity types. */
export const QUOTA_FIELDS = { user: "user", clientId: "client-id", ip: "ip" } as const;

/** The fields of an ACL in a manifest, with their resource types. */
export const ACL_FIELDS = {
  topic: "topic",
  group: "group",
  cluster: "cluster",
  transactionalId: "transactional-id",
  delegationToken: "delegation-token",
  user: "user",
} as const;

export const CLUSTER_RESOURCE = "kafka-cluster";

export interface ResourceState {
  readonly type: ConfiguredType;
  /** The name of the cluster-wide broker configuration is empty. */
  readonly name: string;
  /** The keys that are set on the resource itself. Brokers return null for a sensitive value. */
  readonly config: ReadonlyMap<string, string | null>;
  /** Only topics have these two. If a file omits one, `apply` does not manage it. */
  readonly partitions?: number | undefined;
  readonly replicationFactor?: number | undefined;
}

export interface UserState {
  readonly name: string;
  /** Iterations by mechanism; undefined if a file does not specify them. */
  readonly credentials: ReadonlyMap<ScramMechanism, number | undefined>;
}

export interface QuotaState {
  readonly entity: QuotaEntity;
  readonly limits: ReadonlyMap<string, number>;
}

export type AclState = Required<Acl>;

export interface ClusterState {
  readonly resources: readonly ResourceState[];
  readonly users: readonly UserState[];
  /** Undefined if the cluster has no authorizer, or ACLs were not read. */
  readonly acls: readonly AclState[] | undefined;
  readonly quotas: readonly QuotaState[];
  readonly internalTopics: ReadonlySet<string>;
  /** Registered brokers whose configuration could not be read. */
  readonly unavailableBrokers: readonly number[];
  /** The optional sections that the user may not describe. */
  readonly deniedSections: readonly Section[];
}

export type PasswordSource =
  | { readonly text: string }
  | { readonly variable: string }
  /** `file` is relative to the directory of `manifest`. */
  | { readonly file: string; readonly manifest: string };

/** `origin` names the file and line, such as `"topics.yaml", line 4`. */
export type Declared<T> = T & { readonly origin: string };

export interface DeclaredResource extends Declared<ResourceState> {
  readonly config: ReadonlyMap<string, string>;
  /** The line of each key in `config`, in the same order. */
  readonly keyLines: readonly number[];
}

export interface DeclaredUser extends Declared<UserState> {
  readonly password: PasswordSource | undefined;
}

/** The contents of all files of one `apply`. */
export interface DeclaredState {
  /** The sections that the files contain, even if empty. Others are neither read nor pruned. */
  readonly sections: Set<Section>;
  readonly resources: DeclaredResource[];
  readonly users: DeclaredUser[];
  readonly acls: Declared<AclState>[];
  readonly quotas: Declared<QuotaState>[];
  /** Topics that are neither changed nor pruned. */
  readonly unmanagedTopics: Set<string>;
  /** Users whose credentials, ACLs and quotas are not pruned. */
  readonly unmanagedUsers: Set<string>;
  /** The names of KafkaUsers. What those can express is pruned, whatever the sections. */
  readonly ownedUsers: Set<string>;
  /** What skipped files declare: by `resourceLabel`, `aclKey`, `quotaKey`, or as `user NAME`. */
  readonly spared: Set<string>;
  /** The errors of skipped input, whose declarations are therefore unknown. */
  readonly unreadable: string[];
  /** What Kustomizations include: the origin and the entry, by absolute path. */
  readonly includes: Map<string, string>;
  /** The sections that an export marked as incomplete, with the origin of the mark. */
  readonly incomplete: Map<"topics" | "brokers", string>;
  /** The values of the label `strimzi.io/cluster`; empty if the user selected clusters. */
  readonly strimziClusters: Set<string>;
  readonly warnings: string[];
}

/** Configs that record an operation in progress. They are neither exported nor pruned. */
export function isOperationalKey(key: string): boolean {
  return (
    /^(leader|follower)\.replication\.throttled\.(rate|replicas)$/.test(key) ||
    key === "replica.alter.log.dirs.io.max.bytes.per.second" ||
    key === EXEMPT_KEY ||
    key === "cordoned.log.dirs" ||
    OPERATION_KEYS.includes(key)
  );
}

/** `topic orders`, `broker default`. Unique among resources. */
export function resourceLabel({ type, name }: Pick<ResourceState, "type" | "name">): string {
  return `${type} ${type === "broker" && name === "" ? "default" : name}`;
}

/** `user=alice client-id=<default>`. */
export function quotaLabel({ entity }: Pick<QuotaState, "entity">): string {
  return Object.values(QUOTA_FIELDS)
    .filter((type) => entity[type] !== undefined)
    .map((type) => `${type}=${entity[type] ?? DEFAULT_ENTITY}`)
    .join(" ");
}

export function quotaKey({ entity }: Pick<QuotaState, "entity">): string {
  return JSON.stringify(
    Object.values(QUOTA_FIELDS).map((type) => [type, entity[type] ?? null, type in entity]),
  );
}

/** `allow User:alice Read on topic orders`. */
export function aclLabel(acl: AclState): string {
  const { permission, principal, resourceType: type, resourceName: name } = acl;
  const prefix = acl.patternType === "prefixed" ? " prefix" : "";
  const resource = type === "cluster" ? "the cluster" : `${type}${prefix} ${name}`;
  const host = acl.host === "*" ? "" : ` from ${acl.host}`;
  return `${permission} ${principal} ${operationName(acl.operation)} on ${resource}${host}`;
}

export function aclKey(acl: AclState): string {
  const { principal, resourceType, resourceName, patternType, permission, host, operation } = acl;
  const parts = [principal, resourceType, resourceName, patternType, permission, host, operation];
  return JSON.stringify(parts);
}

/** `describe-configs` as Kafka's tools spell it: `DescribeConfigs`. */
export function operationName(operation: string): string {
  return operation.replaceAll(/(?:^|-)(.)/g, (_, first: string) => first.toUpperCase());
}

/** A copy that is sorted by UTF-16 code units, so that the order does not depend on the locale. */
export function sortedBy<T>(items: Iterable<T>, keyOf: (item: T) => string): T[] {
  return Array.from(items, (item) => ({ item, key: keyOf(item) }))
    .sort((a, b) => Number(a.key > b.key) - Number(a.key < b.key))
    .map(({ item }) => item);
}
