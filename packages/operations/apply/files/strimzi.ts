// Reads Strimzi's KafkaTopic and KafkaUser resources, and the Secrets with their passwords.

import { similarName } from "@odradek/client/options/similar_name";
import {
  ACL_FIELDS,
  type AclState,
  CLUSTER_RESOURCE,
  type Declared,
  type DeclaredState,
} from "../state.ts";
import { checkDeclarationCount, configOf, operationsOf, topicSizeOf } from "./fields.ts";
import {
  kindOf,
  metadataOf,
  nameOf,
  resourcesIn,
  withJsonScalars,
  withoutNulls,
} from "./kubernetes.ts";
import { passwordOfUser, type SecretsByName } from "./secrets.ts";
import type { YamlValue } from "./yaml_value.ts";

/** The fields of a KafkaUser's quotas, with Kafka's keys. */
export const STRIMZI_QUOTAS = {
  producerByteRate: "producer_byte_rate",
  consumerByteRate: "consumer_byte_rate",
  requestPercentage: "request_percentage",
  controllerMutationRate: "controller_mutation_rate",
} as const;

export const STRIMZI_RESOURCES = ["topic", "group", "cluster", "transactionalId"] as const;

/** Marks the KafkaTopics of an export that lacks hidden topics. */
export const INCOMPLETE_ANNOTATION = "odradek/incomplete-export";

const KINDS = ["KafkaTopic", "KafkaUser"];
const RESOURCE_FIELDS = ["apiVersion", "kind", "metadata", "spec", "status"];

/** Adds the Kubernetes resources of all files to a manifest. */
export class StrimziReader {
  readonly #manifest: DeclaredState;
  readonly #clusters: readonly string[] | undefined;
  readonly #secrets: YamlValue[] = [];
  /** Users are read last, because their Secrets may follow them. */
  readonly #users: YamlValue[] = [];

  constructor(manifest: DeclaredState, clusters: readonly string[] | undefined) {
    this.#manifest = manifest;
    this.#clusters = clusters;
  }

  read(document: YamlValue): void {
    for (const resource of resourcesIn(document)) {
      const kind = kindOf(resource);
      if (kind === "Secret") this.#secrets.push(resource);
      else if (KINDS.includes(kind)) this.#readManaged(resource);
      else ignoreKind(resource, kind, this.#manifest);
    }
  }

  finish(): void {
    const secrets = Map.groupBy(this.#secrets, nameOf);
    for (const user of this.#users) {
      readUser(withoutNulls(user), secrets, this.#manifest);
      checkDeclarationCount(user, this.#manifest);
    }
  }

  #readManaged(resource: YamlValue): void {
    const manifest = this.#manifest;
    const isTopic = kindOf(resource) === "KafkaTopic";
    const cluster = metadataOf(resource, "labels", "strimzi.io/cluster");
    const isSelected = this.#clusters?.includes(cluster ?? "") ?? true;
    const why = isSelected ? reasonToSkip(resource) : "--strimzi does not select its cluster";
    if (why !== undefined) {
      const subject = `${kindOf(resource)} ${nameOf(resource)}`;
      manifest.warnings.push(`${resource.origin}: skipping ${subject}, because ${why}`);
    }
    const managed = metadataOf(resource, "annotations", "strimzi.io/managed");
    if (why !== undefined || (isTopic && managed?.toLowerCase() === "false")) {
      if (isTopic) manifest.unmanagedTopics.add(topicNameOf(resource)).add(boundTopicOf(resource));
      else for (const name of userNamesOf(resource)) manifest.unmanagedUsers.add(name);
      return;
    }
    resource.fields(RESOURCE_FIELDS);
    if (cluster && this.#clusters === undefined) manifest.strimziClusters.add(cluster);
    if (isTopic) readTopic(withoutNulls(resource), manifest);
    else this.#users.push(resource);
  }
}

/** Why Strimzi's operators would not apply the resource. */
function reasonToSkip(resource: YamlValue): string | undefined {
  const version = resource.optional("apiVersion")?.string();
  if (version?.includes("/") && !version.startsWith("kafka.strimzi.io/")) {
    return `its apiVersion ${version} is not in the group kafka.strimzi.io`;
  }
  if (metadataOf(resource, "deletionTimestamp")) return "it has a deletionTimestamp";
  const pause = "strimzi.io/pause-reconciliation";
  const isPaused = metadataOf(resource, "annotations", pause)?.toLowerCase() === "true";
  return isPaused ? `it has the annotation ${pause}` : undefined;
}

export function ignoreKind(resource: YamlValue, kind: string, manifest: DeclaredState): void {
  // With --prune, ignoring a misspelled kind would delete its topic or user.
  const similar = similarName(kind, KINDS);
  if (similar !== undefined) resource.required("kind").fail(`unknown kind ${kind}; use ${similar}`);
  manifest.warnings.push(`${resource.origin}: ignoring a resource of kind ${kind}`);
  if (!embedsResources(resource)) return;
  manifest.unreadable.push(`${resource.origin}: this ${kind} contains topics or users; render it`);
}

/** Whether a wrapper, such as OpenShift's Template, has a KafkaTopic or KafkaUser inside. */
function embedsResources({ content }: YamlValue): boolean {
  if (content === null || typeof content === "string") return false;
  const kind = content instanceof Map && content.has("metadata") && content.get("kind")?.content;
  return KINDS.includes(kind) || [...content.values()].some(embedsResources);
}

/** The KafkaTopics of other operators have `spec.name`. */
function topicNameOf(resource: YamlValue): string {
  const spec = resource.optional("spec");
  const name = spec?.optional("topicName") ?? spec?.optional("name");
  return name?.nonEmptyString() ?? nameOf(resource);
}

/** The topic that Strimzi manages for the resource. It rejects a later change of the name. */
function boundTopicOf(resource: YamlValue): string {
  return resource.optional("status")?.optional("topicName")?.string() || topicNameOf(resource);
}

/** A KafkaUser owns both names, so a change of its authentication revokes the old one. */
function userNamesOf(resource: YamlValue): string[] {
  return [nameOf(resource), `CN=${nameOf(resource)}`];
}

function readTopic(resource: YamlValue, manifest: DeclaredState): void {
  const { origin } = resource;
  const spec = resource.optional("spec");
  const fields =
    spec && withJsonScalars(spec).fields(["topicName", "partitions", "replicas", "config"]);
  if (metadataOf(resource, "annotations", INCOMPLETE_ANNOTATION) === "true") {
    manifest.incomplete.set("topics", origin);
  }
  const bound = boundTopicOf(resource);
  if (bound !== topicNameOf(resource)) {
    manifest.unmanagedTopics.add(bound);
    manifest.warnings.push(`${origin}: topic ${bound} of status.topicName is kept, not renamed`);
  }
  manifest.sections.add("topics");
  manifest.resources.push({
    type: "topic",
    name: topicNameOf(resource),
    ...topicSizeOf(fields?.partitions, fields?.replicas),
    ...configOf(fields?.config),
    origin,
  });
  checkDeclarationCount(resource, manifest);
}

function readUser(resource: YamlValue, secrets: SecretsByName, manifest: DeclaredState): void {
  for (const owned of userNamesOf(resource)) manifest.ownedUsers.add(owned);
  const { origin } = resource;
  const spec = resource.optional("spec");
  spec?.fields(["authentication", "authorization", "quotas", "template"]);
  const authentication = spec?.optional("authentication");
  const type = authentication?.required("type").oneOf(["scram-sha-512", "tls", "tls-external"]);
  // Strimzi's certificates have the resource's name as their common name.
  const name = type?.startsWith("tls") === true ? `CN=${nameOf(resource)}` : nameOf(resource);
  if (type === "tls") {
    manifest.warnings.push(`${origin}: no certificate is issued for ${name}`);
  } else if (type === "scram-sha-512") {
    manifest.sections.add("users");
    const text = passwordOfUser(resource, secrets, manifest.warnings);
    const password = text === undefined ? undefined : { text };
    const credentials = new Map([["SCRAM-SHA-512" as const, undefined]]);
    manifest.users.push({ name, credentials, password, origin });
  }
  const authorization = spec?.optional("authorization");
  if (authorization !== undefined) {
    authorization.fields(["type", "acls"]).type?.oneOf(["simple"]);
    manifest.sections.add("acls");
    for (const rule of authorization.required("acls").list()) {
      manifest.acls.push(...aclsOf(rule, `User:${name}`));
    }
  }
  const quotas = spec?.optional("quotas");
  if (quotas !== undefined) {
    const fields = withJsonScalars(quotas).fields(Object.keys(STRIMZI_QUOTAS));
    const limits = Object.entries(STRIMZI_QUOTAS).flatMap(([field, key]) => {
      const value = fields[field]?.positiveNumber();
      return value === undefined ? [] : [[key, value] as const];
    });
    manifest.sections.add("quotas");
    manifest.quotas.push({
      entity: { user: name },
      limits: new Map(limits),
      origin: quotas.origin,
    });
  }
}

function aclsOf(rule: YamlValue, principal: string): Declared<AclState>[] {
  const fields = rule.fields(["resource", "operations", "operation", "host", "type"]);
  if (fields.operation !== undefined && fields.operations !== undefined) {
    fields.operation.fail("specify operation or operations, not both");
  }
  const resource = rule.required("resource");
  const { patternType } = resource.fields(["type", "name", "patternType"]);
  const type = resource.required("type").oneOf(STRIMZI_RESOURCES);
  const isCluster = type === "cluster";
  const isPrefix = !isCluster && patternType?.oneOf(["literal", "prefix"]) === "prefix";
  const acl = {
    principal,
    resourceType: ACL_FIELDS[type],
    resourceName: isCluster ? CLUSTER_RESOURCE : resource.required("name").nonEmptyString(),
    patternType: isPrefix ? "prefixed" : "literal",
    host: fields.host?.nonEmptyString() ?? "*",
    permission: fields.type?.oneOf(["allow", "deny"]) ?? "allow",
    origin: rule.origin,
  } as const;
  const operations = operationsOf(fields.operation ?? rule.required("operations"));
  return operations.map((operation) => ({ ...acl, operation }));
}
