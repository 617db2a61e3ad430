// Writes the state of a cluster as Strimzi's KafkaTopic and KafkaUser resources.

import { createHash } from "node:crypto";
import { OperationFailed } from "../operation.ts";
import { counted } from "../texts.ts";
import {
  type AclRule,
  aclField,
  aclRules,
  configField,
  type Export,
  resourcesOf,
} from "./export_native.ts";
import { INCOMPLETE_ANNOTATION, STRIMZI_QUOTAS, STRIMZI_RESOURCES } from "./files/strimzi.ts";
import { type ClusterState, quotaLabel, type Section, sortedBy } from "./state.ts";

/** The sections that these resources can express. */
export const STRIMZI_SECTIONS: readonly Section[] = ["topics", "users", "acls", "quotas"];

const API_VERSION = "kafka.strimzi.io/v1";
const KUBERNETES_NAME = /^(?=.{1,253}$)[a-z\d]([-a-z\d]*[a-z\d])?(\.[a-z\d]([-a-z\d]*[a-z\d])?)*$/;
const UNSUPPORTED_OPERATIONS = ["CreateTokens", "DescribeTokens", "TwoPhaseCommit"];

interface UserSpec {
  authentication?: { type: string };
  authorization?: { type: "simple"; acls: object[] };
  quotas?: object;
}

/**
 * `cluster` is the name of Strimzi's Kafka resource. Throws OperationFailed if the resources would
 * grant more than the cluster's ACLs do.
 */
export function exportStrimzi(
  state: ClusterState,
  cluster: string,
  incomplete: readonly Section[],
): Export {
  const mark = incomplete.includes("topics") && {
    annotations: { [INCOMPLETE_ANNOTATION]: "true" },
  };
  const resource = (kind: string, name: string, spec: object): object => ({
    apiVersion: API_VERSION,
    kind,
    metadata: {
      name,
      labels: { "strimzi.io/cluster": cluster },
      ...(kind === "KafkaTopic" && mark),
    },
    spec,
  });
  const topics = resourcesOf(state, "topic").map((topic) => {
    const { name, partitions, replicationFactor: replicas } = topic;
    const isValid = KUBERNETES_NAME.test(name);
    const spec = { ...(!isValid && { topicName: name }), partitions, replicas };
    return resource("KafkaTopic", isValid ? name : resourceName(name), {
      ...spec,
      ...configField(topic),
    });
  });
  const { specs, skipped } = userSpecs(state);
  const users = sortedBy(specs, ([name]) => name).map(([name, spec]) =>
    resource("KafkaUser", name, spec),
  );
  const what = `a KafkaUser cannot express ${counted("setting", skipped)}`;
  return { documents: [...topics, ...users], warnings: skipped.length === 0 ? [] : [what] };
}

/** The hash keeps `a_b` and `A.B` apart. */
function resourceName(topic: string): string {
  const words =
    topic
      .toLowerCase()
      .slice(0, 200)
      .match(/[a-z\d]+/g) ?? [];
  return [...words, createHash("sha256").update(topic).digest("hex").slice(0, 8)].join("-");
}

function userSpecs(state: ClusterState): { specs: Map<string, UserSpec>; skipped: string[] } {
  const specs = new Map<string, UserSpec>();
  const skipped: string[] = [];
  const specOf = specFinder(specs);
  for (const { name, credentials } of state.users) {
    for (const mechanism of credentials.keys()) {
      const spec = mechanism === "SCRAM-SHA-512" && !name.startsWith("CN=") && specOf(name);
      if (spec) spec.authentication = { type: "scram-sha-512" };
      else skipped.push(`${mechanism} of ${name}`);
    }
  }
  const rules = aclRules(state.acls ?? []);
  const omitted = new Set<AclRule>();
  for (const rule of rules) {
    const isSupported =
      rule.principal.startsWith("User:") &&
      STRIMZI_RESOURCES.some((type) => type === aclField(rule)) &&
      !rule.operations.some((one) => UNSUPPORTED_OPERATIONS.includes(one));
    const spec = isSupported && specOf(rule.principal.slice("User:".length));
    if (!spec) omitted.add(rule);
    else (spec.authorization ??= { type: "simple", acls: [] }).acls.push(aclEntry(rule));
  }
  checkDenies(rules, omitted);
  skipped.push(...omitted.values().map((rule) => `ACLs of ${ruleLabel(rule)}`));
  for (const quota of state.quotas) {
    const { user, ...others } = quota.entity;
    const spec = typeof user === "string" && Object.keys(others).length === 0 && specOf(user);
    const limits = Object.entries(STRIMZI_QUOTAS)
      .filter(([, key]) => quota.limits.has(key))
      .map(([field, key]) => [field, quota.limits.get(key)]);
    if (spec) spec.quotas = Object.fromEntries(limits);
    else skipped.push(`quota ${quotaLabel(quota)}`);
  }
  return { specs, skipped };
}

/** An Allow without the Deny that limits it would grant more wherever the export is applied. */
function checkDenies(rules: readonly AclRule[], omitted: ReadonlySet<AclRule>): void {
  const allows = rules.filter((rule) => rule.permission === "allow" && !omitted.has(rule));
  const limits = (deny: AclRule, allow: AclRule): boolean => {
    const isOtherUser = /^User:(?!\*$)/.test(deny.principal) && deny.principal !== allow.principal;
    const overlaps = covers(deny, allow.resourceName) || covers(allow, deny.resourceName);
    return !isOtherUser && deny.resourceType === allow.resourceType && overlaps;
  };
  const lost = [...omitted].filter(
    (rule) => rule.permission === "deny" && allows.some((allow) => limits(rule, allow)),
  );
  if (lost.length === 0) return;
  throw new OperationFailed(
    `A KafkaUser cannot express ${counted("Deny ACL", lost.map(ruleLabel))}, so the export would ` +
      "grant more. Add --only topics,users,quotas, and export the ACLs without --strimzi",
  );
}

function covers({ resourceName, patternType }: AclRule, name: string): boolean {
  if (patternType === "prefixed") return name.startsWith(resourceName);
  return resourceName === name || resourceName === "*";
}

function ruleLabel({ principal, resourceName }: AclRule): string {
  return `${principal} on ${resourceName}`;
}

/** Finds or adds the spec of a Kafka user; undefined if no KafkaUser can have its name. */
function specFinder(specs: Map<string, UserSpec>): (user: string) => UserSpec | undefined {
  return (user) => {
    const isTls = user.startsWith("CN=");
    const name = isTls ? user.slice("CN=".length) : user;
    if (!KUBERNETES_NAME.test(name)) return undefined;
    const spec = specs.get(name) ?? (isTls ? { authentication: { type: "tls-external" } } : {});
    specs.set(name, spec);
    // The users `alice` and `CN=alice` would need the same resource.
    return (spec.authentication?.type === "tls-external") === isTls ? spec : undefined;
  };
}

function aclEntry(rule: AclRule): object {
  const { resourceType, resourceName: name, operations, host, permission } = rule;
  const patternType = rule.patternType === "prefixed" ? "prefix" : "literal";
  return {
    resource: { type: aclField(rule), ...(resourceType !== "cluster" && { name, patternType }) },
    operations,
    ...(host !== "*" && { host }),
    ...(permission !== "allow" && { type: permission }),
  };
}
