// Reads a document in Odradek's own format, which docs/operate/apply.md describes.

import type { QuotaEntity, ScramMechanism } from "@odradek/client";
import { SCRAM_ITERATIONS, SCRAM_MECHANISMS } from "@odradek/network/security/sasl/scram";
import {
  ACL_FIELDS,
  type AclState,
  CLUSTER_RESOURCE,
  CONFIG_TYPES,
  type ConfigSection,
  DEFAULT_ENTITY,
  type Declared,
  type DeclaredResource,
  type DeclaredUser,
  type DeclaredState,
  type PasswordSource,
  QUOTA_FIELDS,
  type QuotaState,
  SECTIONS,
} from "../state.ts";
import { checkDeclarationCount, configOf, operationsOf, topicSizeOf } from "./fields.ts";
import type { YamlValue } from "./yaml_value.ts";

const MECHANISMS = Object.keys(SCRAM_MECHANISMS) as ScramMechanism[];
const PASSWORD_FIELDS = ["password", "passwordFile", "passwordEnv"] as const;
const RESOURCE_FIELDS = Object.keys(ACL_FIELDS) as (keyof typeof ACL_FIELDS)[];
const ENTITY_FIELDS = Object.keys(QUOTA_FIELDS) as (keyof typeof QUOTA_FIELDS)[];
const CLIENT_LIMITS = [
  "producer_byte_rate",
  "consumer_byte_rate",
  "request_percentage",
  "controller_mutation_rate",
];
const IP_LIMITS = ["connection_creation_rate"];

/** Adds the contents of a document to `manifest`. */
export function readNative(document: YamlValue, file: string, manifest: DeclaredState): void {
  const sections = document.fields([...SECTIONS, "incomplete"]);
  for (const one of sections.incomplete?.list() ?? []) {
    manifest.incomplete.set(one.oneOf(["topics", "brokers"]), one.origin);
  }
  for (const section of SECTIONS) {
    // A key without a list is an error: with --prune, a truncated file would delete everything.
    const entries = sections[section]?.list();
    if (entries === undefined) continue;
    manifest.sections.add(section);
    for (const entry of entries) {
      if (section === "users") manifest.users.push(userOf(entry, file));
      else if (section === "acls") manifest.acls.push(...aclsOf(entry));
      else if (section === "quotas") manifest.quotas.push(quotaOf(entry));
      else manifest.resources.push(resourceOf(entry, section));
      checkDeclarationCount(entry, manifest);
    }
  }
}

function resourceOf(entry: YamlValue, section: ConfigSection): DeclaredResource {
  const sizeFields = section === "topics" ? ["partitions", "replicationFactor"] : [];
  const fields = entry.fields([section === "brokers" ? "id" : "name", ...sizeFields, "config"]);
  return {
    type: CONFIG_TYPES[section],
    name:
      section === "brokers"
        ? brokerNameOf(entry.required("id"))
        : entry.required("name").nonEmptyString(),
    ...topicSizeOf(fields["partitions"], fields["replicationFactor"]),
    ...configOf(entry.optional("config")),
    origin: entry.origin,
  };
}

function brokerNameOf(id: YamlValue): string {
  const text = id.string();
  if (text === "default") return "";
  return /^\d{1,10}$/.test(text)
    ? `${Number(text)}`
    : id.fail("id must be a broker id, or default");
}

function userOf(entry: YamlValue, file: string): DeclaredUser {
  const fields = entry.fields(["name", "mechanisms", "iterations", ...PASSWORD_FIELDS]);
  const mechanisms = fields.mechanisms?.oneOrMore().map((one) => one.oneOf(MECHANISMS));
  const iterationsOf = (mechanism: ScramMechanism): number | undefined => {
    const { iterations } = fields;
    const isByMechanism = iterations?.content instanceof Map;
    const value = isByMechanism ? iterations?.fields(MECHANISMS)[mechanism] : iterations;
    return value?.integer(SCRAM_ITERATIONS.min, SCRAM_ITERATIONS.max);
  };
  return {
    name: entry.required("name").nonEmptyString(),
    credentials: new Map(
      (mechanisms ?? ["SCRAM-SHA-512" as const]).map((one) => [one, iterationsOf(one)]),
    ),
    password: passwordOf(entry, file),
    origin: entry.origin,
  };
}

function passwordOf(entry: YamlValue, manifest: string): PasswordSource | undefined {
  const [field, second] = PASSWORD_FIELDS.filter((one) => entry.mapping().has(one));
  if (field === undefined) return undefined;
  if (second !== undefined) entry.required(second).fail(`specify ${field} or ${second}, not both`);
  const text = entry.required(field).nonEmptyString();
  if (field === "password") return { text };
  return field === "passwordEnv" ? { variable: text } : { file: text, manifest };
}

function aclsOf(entry: YamlValue): Declared<AclState>[] {
  const fields = entry.fields([
    "principal",
    ...RESOURCE_FIELDS,
    "pattern",
    "operations",
    "host",
    "permission",
  ]);
  const principal = entry.required("principal");
  if (!/^[^:]+:./.test(principal.string())) {
    principal.fail("principal must have a type and a name, such as User:alice");
  }
  const [field, second] = RESOURCE_FIELDS.filter((one) => fields[one] !== undefined);
  if (field === undefined || second !== undefined) {
    return entry.fail(`an ACL needs exactly one of ${RESOURCE_FIELDS.join(", ")}`);
  }
  const resource = entry.required(field);
  if (field === "cluster") resource.oneOf(["true"]);
  const acl = {
    principal: principal.string(),
    resourceType: ACL_FIELDS[field],
    resourceName: field === "cluster" ? CLUSTER_RESOURCE : resource.nonEmptyString(),
    patternType: fields.pattern?.oneOf(["literal", "prefixed"]) ?? "literal",
    host: fields.host?.nonEmptyString() ?? "*",
    permission: fields.permission?.oneOf(["allow", "deny"]) ?? "allow",
    origin: entry.origin,
  } as const;
  return operationsOf(entry.required("operations")).map((operation) => ({ ...acl, operation }));
}

function quotaOf(entry: YamlValue): Declared<QuotaState> {
  const fields = entry.fields([...ENTITY_FIELDS, "limits"]);
  const given = ENTITY_FIELDS.filter((one) => fields[one] !== undefined);
  if (given.length === 0 || (given.length > 1 && given.includes("ip"))) {
    entry.fail("a quota needs a user, a clientId, both of them, or an ip");
  }
  const entity: QuotaEntity = Object.fromEntries(
    given.map((field) => {
      const name = entry.required(field).nonEmptyString();
      return [QUOTA_FIELDS[field], name === DEFAULT_ENTITY ? null : name];
    }),
  );
  const limits = entry.required("limits");
  limits.fields(given.includes("ip") ? IP_LIMITS : CLIENT_LIMITS);
  const values = [...limits.mapping()].map(([key, one]) => [key, one.positiveNumber()] as const);
  return { entity, limits: new Map(values), origin: entry.origin };
}
