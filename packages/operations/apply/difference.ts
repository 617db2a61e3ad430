// Compares a manifest with a cluster. The result is a list of changes, each with the requests that
// perform it. Pure.

import { shellName } from "@odradek/base/texts/shell_word";
import { MIN_ISR_KEY, REDUNDANT_MIN_ISR, REDUNDANT_REPLICAS } from "@odradek/metadata/redundancy";
import {
  brokerDefinition,
  clientMetricsDefinition,
  groupDefinition,
  topicDefinition,
} from "@odradek/metadata/configs/catalogue";
import { HIDDEN, parseConfig } from "@odradek/metadata/configs/parse";
import { isStateTopic } from "@odradek/metadata/guards/state_topics";
import { SCRAM_ITERATIONS } from "@odradek/network/security/sasl/scram";
import type { ApplyAction, FieldChange, ResourceChange } from "./actions.ts";
import {
  type AclState,
  aclKey,
  aclLabel,
  type ClusterState,
  type ConfiguredType,
  type DeclaredResource,
  type DeclaredUser,
  isDeclarable,
  isOperationalKey,
  type DeclaredState,
  type QuotaState,
  quotaKey,
  quotaLabel,
  type ResourceState,
  resourceLabel,
  type UserState,
} from "./state.ts";

export interface StateDifference {
  readonly actions: ApplyAction[];
  /** The deletions that only `prune` performs. */
  readonly kept: ResourceChange[];
  /** What a KafkaUser no longer declares, but the prefix of `prune` excludes. */
  readonly outOfScope: ResourceChange[];
  /** The declared sensitive configs that are already set, and may have another value. */
  readonly uncompared: string[];
  /** Differences that `apply` cannot resolve. */
  readonly obstacles: string[];
}

export interface DifferenceOptions {
  /** Deletes undeclared settings, and undeclared resources whose names begin with `prefix`. */
  readonly prune?: { readonly prefix: string } | undefined;
  /** Passwords by user name. */
  readonly passwords: ReadonlyMap<string, string>;
  /** The users whose passwords must be written even if their credentials exist. */
  readonly changedPasswords: ReadonlySet<string>;
  /** Writes sensitive configs even if they are set. Brokers do not return their values. */
  readonly rewritesSecrets: boolean;
}

export function differenceOf(
  manifest: DeclaredState,
  state: ClusterState,
  options: DifferenceOptions,
): StateDifference {
  const comparison = new Comparison(options);
  comparison.resources(manifest, state);
  comparison.users(manifest, state);
  comparison.acls(manifest, state);
  comparison.quotas(manifest, state);
  return comparison.difference;
}

const DEFINITIONS = {
  topic: topicDefinition,
  broker: brokerDefinition,
  group: groupDefinition,
  "client-metrics": clientMetricsDefinition,
} as const;

class Comparison {
  readonly difference: StateDifference = {
    actions: [],
    kept: [],
    outOfScope: [],
    uncompared: [],
    obstacles: [],
  };
  readonly #options: DifferenceOptions;

  constructor(options: DifferenceOptions) {
    this.#options = options;
  }

  resources({ resources, unmanagedTopics, spared }: DeclaredState, state: ClusterState): void {
    const keyOf = ({ type, name }: ResourceState): string => `${type}:${name}`;
    const undeclared = new Map(state.resources.map((one) => [keyOf(one), one]));
    for (const wanted of resources) {
      const { type, name, origin } = wanted;
      const current = undeclared.get(keyOf(wanted));
      undeclared.delete(keyOf(wanted));
      if (current === undefined && type === "topic") this.#createTopic(wanted);
      else if (current === undefined && type === "broker") {
        const why = state.unavailableBrokers.includes(Number(name)) ? "is down" : "does not exist";
        this.difference.obstacles.push(`${origin}: broker ${name} ${why}`);
      } else this.#alterResource(wanted, current ?? { type, name, config: new Map() });
    }
    for (const current of undeclared.values()) {
      const { type, name } = current;
      if (!this.#isInScope(type === "broker" ? "" : name)) continue;
      if (spared.has(resourceLabel(current))) continue;
      if (type !== "topic") this.#unsetKeys(current, new Map());
      else if (!state.internalTopics.has(name) && !unmanagedTopics.has(name)) {
        if (isSystemTopic(name) && this.#options.prune?.prefix.startsWith("_") !== true) continue;
        this.#prune(changeOf("delete", current, []), { deleteTopic: [name] });
      }
    }
  }

  #createTopic(wanted: DeclaredResource): void {
    const { name, partitions, replicationFactor, config } = wanted;
    const fields = [...Object.entries({ partitions, replicationFactor }), ...config]
      .filter(([, value]) => value !== undefined)
      .map(([key, value]) => fieldOf(key, undefined, value));
    const topic = { name, partitions, replicationFactor, configs: Object.fromEntries(config) };
    const change = changeOf("create", wanted, fields);
    this.difference.actions.push({ change, requests: { createTopic: [topic] }, declared: wanted });
  }

  #alterResource(wanted: DeclaredResource, current: ResourceState): void {
    const { type, name } = wanted;
    const set = [...wanted.config].filter(([key, value]) => {
      const before = current.config.get(key);
      if (before === null)
        this.difference.uncompared.push(`${key} of ${type} ${name || "default"}`);
      if (before === null) return this.#options.rewritesSecrets;
      return before === undefined || canonical(type, key, before) !== canonical(type, key, value);
    });
    const fields = set.map(([key, value]) => {
      const before = current.config.get(key);
      // Brokers treat keys that they do not know as sensitive, too.
      const isSecret = type === "broker" && (brokerDefinition(key)?.sensitive ?? true);
      return fieldOf(key, before === null ? HIDDEN : before, isSecret ? HIDDEN : value);
    });
    const partitions = this.#newPartitionCount(wanted, current);
    if (partitions !== undefined) {
      fields.unshift(fieldOf("partitions", current.partitions, partitions));
    }
    const isPruned = type !== "topic" || !isStateTopic(name);
    // A new policy must never meet an old retention limit, even if the run stops between requests.
    const isNewPolicy = set.some(([key]) => /^(log\.)?cleanup\.policy$/.test(key));
    const unset = [
      ...(isNewPolicy && isPruned && this.#options.prune ? current.config.keys() : []),
    ].filter((key) => /^(log\.)?retention\.(ms|bytes)$/.test(key) && !wanted.config.has(key));
    const requests = {
      alterConfig: set.length === 0 ? [] : [{ type, name, set: Object.fromEntries(set), unset }],
      addPartitions: partitions === undefined ? [] : [{ name, partitions }],
    };
    const change = changeOf("alter", wanted, fields);
    if (fields.length > 0) this.difference.actions.push({ change, requests, declared: wanted });
    if (isPruned) this.#unsetKeys(current, wanted.config);
  }

  /** Undefined if the topic needs no more partitions. Reports sizes that cannot be applied. */
  #newPartitionCount(wanted: DeclaredResource, current: ResourceState): number | undefined {
    const { name, origin, partitions, replicationFactor: factor } = wanted;
    const { obstacles } = this.difference;
    if (factor !== undefined && factor !== current.replicationFactor) {
      const topic = shellName("--topic", name);
      const command = `odradek topics alter ${topic} --replication-factor ${factor}`;
      const what = `topic ${name} has replication factor ${current.replicationFactor}`;
      obstacles.push(`${origin}: ${what}, not ${factor}; change it with \`${command}\``);
    }
    if (partitions === undefined || partitions === current.partitions) return undefined;
    if (partitions > (current.partitions ?? 0)) return partitions;
    const what = `topic ${name} has ${current.partitions} partitions`;
    obstacles.push(`${origin}: ${what}, and their number cannot decrease to ${partitions}`);
    return undefined;
  }

  #unsetKeys(current: ResourceState, wanted: ReadonlyMap<string, string>): void {
    const { type, name, config } = current;
    // An export lacks sensitive values, so their absence is no reason to delete them.
    const unset = [...config.keys()].filter(
      (key) =>
        !wanted.has(key) &&
        config.get(key) !== null &&
        !isOperationalKey(key) &&
        // Pruning the policies would unprotect the topics that the same run deletes.
        key !== "odradek.topic.policies" &&
        // With eligible leader replicas, the controller sets this key and rejects its removal.
        !(type === "broker" && name === "" && key === MIN_ISR_KEY) &&
        !(key === MIN_ISR_KEY && hasDefaultMinIsr(current)),
    );
    if (unset.length === 0) return;
    const fields = unset.map((key) => fieldOf(key, config.get(key), undefined));
    this.#prune(changeOf("alter", current, fields), { alterConfig: [{ type, name, unset }] });
  }

  users(manifest: DeclaredState, state: ClusterState): void {
    const undeclared = new Map(state.users.map((one) => [one.name, one]));
    for (const wanted of manifest.users) {
      const current = undeclared.get(wanted.name);
      undeclared.delete(wanted.name);
      this.#setCredentials(wanted, current);
      if (current !== undefined) this.#deleteCredentials(current, wanted);
    }
    for (const current of undeclared.values()) {
      const { name } = current;
      if (manifest.unmanagedUsers.has(name) || manifest.spared.has(`user ${name}`)) continue;
      if (manifest.sections.has("users") && this.#isInScope(name)) {
        this.#deleteCredentials(current, undefined);
      } else if (manifest.ownedUsers.has(name)) {
        // A KafkaUser cannot express other mechanisms, so they stay.
        const others = [...current.credentials].filter(([one]) => one !== "SCRAM-SHA-512");
        const rest = others.length === 0 ? undefined : { name, credentials: new Map(others) };
        this.#deleteCredentials(current, rest, this.#isInScope(name));
      }
    }
  }

  #setCredentials(wanted: DeclaredUser, current: UserState | undefined): void {
    const { name: user, origin } = wanted;
    const isNewPassword = current !== undefined && this.#options.changedPasswords.has(user);
    const credentials = [...wanted.credentials].map(([mechanism, declared]) => {
      const before = current?.credentials.get(mechanism);
      return { mechanism, before, iterations: declared ?? before ?? SCRAM_ITERATIONS.min };
    });
    const differing = credentials.filter(({ before, iterations }) => before !== iterations);
    if (differing.length === 0 && !isNewPassword) return;
    const password = this.#options.passwords.get(user);
    if (password === undefined) {
      const remedy = "declare it, or pass --password-dir with a file that has the user's name";
      this.difference.obstacles.push(`${origin}: user ${user} needs a password; ${remedy}`);
      return;
    }
    const fields = [
      ...differing.map((one) => credentialField(one.mechanism, one.before, one.iterations)),
      ...(isNewPassword ? [fieldOf("password", HIDDEN, HIDDEN)] : []),
    ];
    this.difference.actions.push({
      change: { action: current ? "alter" : "create", kind: "user", name: user, fields },
      // All mechanisms are written, so that they have the same password.
      requests: {
        setCredential: credentials.map(({ before: _, ...one }) => ({ ...one, user, password })),
      },
      declared: { origin },
    });
  }

  #deleteCredentials(
    { name, credentials }: UserState,
    wanted: UserState | undefined,
    isInScope = true,
  ): void {
    const extra = [...credentials].filter(([one]) => wanted?.credentials.has(one) !== true);
    if (extra.length === 0) return;
    const fields = wanted
      ? extra.map(([one, count]) => credentialField(one, count, undefined))
      : [];
    this.#prune(
      { action: wanted ? "alter" : "delete", kind: "user", name, fields },
      { deleteCredential: extra.map(([mechanism]) => ({ user: name, mechanism })) },
      isInScope,
    );
  }

  acls(manifest: DeclaredState, { acls }: ClusterState): void {
    if (acls === undefined) {
      const origin = manifest.acls[0]?.origin;
      const why = "ACLs need an authorizer; set authorizer.class.name on all nodes";
      if (origin !== undefined) this.difference.obstacles.push(`${origin}: ${why}`);
      return;
    }
    const existing = new Set(acls.map(aclKey));
    const wanted = new Map(manifest.acls.map((one) => [aclKey(one), one]));
    for (const [key, { origin, ...acl }] of wanted) {
      if (existing.has(key)) continue;
      const change: ResourceChange = {
        action: "create",
        kind: "acl",
        name: aclLabel(acl),
        fields: [],
      };
      this.difference.actions.push({
        change,
        requests: { createAcl: [acl] },
        declared: { origin },
      });
    }
    for (const acl of acls) {
      const name = acl.resourceType === "cluster" ? "" : acl.resourceName;
      const [key, user] = [aclKey(acl), /^User:(.*)/s.exec(acl.principal)?.[1] ?? ""];
      if (wanted.has(key) || manifest.spared.has(key) || manifest.unmanagedUsers.has(user))
        continue;
      const isOwned = manifest.ownedUsers.has(user) && isStrimziAcl(acl);
      if (!isOwned && !(manifest.sections.has("acls") && this.#isInScope(name))) continue;
      const change: ResourceChange = {
        action: "delete",
        kind: "acl",
        name: aclLabel(acl),
        fields: [],
      };
      this.#prune(change, { deleteAcl: [acl] }, this.#isInScope(name));
    }
  }

  quotas(manifest: DeclaredState, state: ClusterState): void {
    const undeclared = new Map(state.quotas.map((one) => [quotaKey(one), one]));
    for (const wanted of manifest.quotas) {
      const { entity, origin } = wanted;
      const current = undeclared.get(quotaKey(wanted));
      undeclared.delete(quotaKey(wanted));
      const set = [...wanted.limits].filter(([key, value]) => current?.limits.get(key) !== value);
      const fields = set.map(([key, value]) => fieldOf(key, current?.limits.get(key), value));
      const action = current ? "alter" : "create";
      if (set.length > 0) {
        this.difference.actions.push({
          change: { action, kind: "quota", name: quotaLabel(wanted), fields },
          requests: { alterQuota: [{ entity, set: Object.fromEntries(set) }] },
          declared: { origin },
        });
      }
      if (current !== undefined) this.#unsetLimits(current, wanted);
    }
    for (const current of undeclared.values()) {
      if (!isDeclarable(current)) continue;
      const { user, "client-id": clientId, ip } = current.entity;
      if (manifest.unmanagedUsers.has(user ?? "") || manifest.spared.has(quotaKey(current)))
        continue;
      const isInScope = this.#isInScope(user ?? clientId ?? ip ?? "");
      const isOwned = manifest.ownedUsers.has(user ?? "") && clientId === undefined;
      if (isOwned || (manifest.sections.has("quotas") && isInScope)) {
        this.#unsetLimits(current, undefined, isInScope);
      }
    }
  }

  #unsetLimits(current: QuotaState, wanted: QuotaState | undefined, isInScope = true): void {
    const { entity, limits } = current;
    const unset = [...limits.keys()].filter((key) => wanted?.limits.has(key) !== true);
    if (unset.length === 0) return;
    const fields = wanted ? unset.map((key) => fieldOf(key, limits.get(key), undefined)) : [];
    this.#prune(
      { action: wanted ? "alter" : "delete", kind: "quota", name: quotaLabel(current), fields },
      { alterQuota: [{ entity, unset }] },
      isInScope,
    );
  }

  #isInScope(name: string): boolean {
    return name.startsWith(this.#options.prune?.prefix ?? "");
  }

  #prune(change: ResourceChange, requests: ApplyAction["requests"], isInScope = true): void {
    if (!isInScope) this.difference.outOfScope.push(change);
    else if (this.#options.prune === undefined) this.difference.kept.push(change);
    else this.difference.actions.push({ change, requests });
  }
}

/** Topics of the schema registry and of plugins, which Metadata does not mark as internal. */
function isSystemTopic(name: string): boolean {
  return isStateTopic(name) || name.startsWith("__");
}

function isStrimziAcl({ resourceType }: AclState): boolean {
  return resourceType !== "delegation-token" && resourceType !== "user";
}

function changeOf(
  action: ResourceChange["action"],
  { type: kind, name }: ResourceState,
  fields: readonly FieldChange[],
): ResourceChange {
  return { action, kind, name: kind === "broker" && name === "" ? "default" : name, fields };
}

type FieldValue = string | number | null | undefined;

function fieldOf(name: string, from: FieldValue, to: FieldValue): FieldChange {
  return { name, from: from?.toString() ?? null, to: to?.toString() ?? null };
}

function credentialField(mechanism: string, from: FieldValue, to: FieldValue): FieldChange {
  return fieldOf(mechanism, from && `${from} iterations`, to && `${to} iterations`);
}

/** A value as brokers describe it: `0.50` is `0.5`, and `compact, delete` is `compact,delete`. */
function canonical(type: ConfiguredType, key: string, value: string): string {
  const definition = DEFINITIONS[type](key);
  const parsed = definition && parseConfig(definition, value);
  return parsed?.ok === true ? parsed.text : value.trim();
}

/** The controller stores this value with a topic, and again if it is removed. */
function hasDefaultMinIsr({ replicationFactor = 0, config }: ResourceState): boolean {
  const isDefault = config.get(MIN_ISR_KEY) === `${REDUNDANT_MIN_ISR}`;
  return isDefault && replicationFactor >= REDUNDANT_REPLICAS;
}
