// Restores a cluster's dynamic configs, users, quotas and ACLs. Except for SCRAM credentials, it
// uses Kafka's APIs, so the usual validation, authorization and audit apply. It removes nothing.

import { BrokerRefused, type Cluster, type ConfigChange, unwrap } from "@odradek/client";
import { RESOURCE_TYPES } from "@odradek/client/admin/configs";
import { throwIfRefused } from "@odradek/client/refused";
import { type ClusterImage, configKey } from "@odradek/metadata";
import type { AclImage } from "@odradek/metadata/access/acls";
import type { ScramUserRecord } from "@odradek/metadata/access/scram_users";
import { brokerDefinition, topicDefinition } from "@odradek/metadata/configs/catalogue";
import { KRAFT_VERSION } from "@odradek/metadata/features";
import { isHiddenKey } from "@odradek/metadata/extensions/keys";
import { OPERATION_KEYS } from "@odradek/metadata/guards/cluster_wide_keys";
import type { ClientQuotaImage } from "@odradek/metadata/quotas/client_quotas";
import { AlterClientQuotas } from "@odradek/protocol/messages/alter_client_quotas";
import { CreateAcls } from "@odradek/protocol/messages/create_acls";
import { CopyScramCredentials } from "@odradek/protocol/messages/odradek/copies";
import { addExposure, noAuthorizer } from "../assessment/exposure.ts";
import type { OperationContext } from "../operation.ts";
import { counted } from "../texts.ts";
import { persist, send } from "./requests.ts";
import type { RestorePart } from "./selection.ts";
import type { RestoreFindings, RestoreRequest, RestoreSource } from "./source.ts";

export interface RestoredSettings {
  readonly clusterConfigs: Readonly<Record<string, string>>;
  /** The configs of single brokers, groups and client metrics subscriptions. */
  readonly otherConfigs: readonly ConfigChange[];
  /** The credentials of each user. */
  readonly users: readonly (readonly ScramUserRecord[])[];
  readonly quotas: readonly ClientQuotaImage[];
  readonly acls: readonly AclImage[];
}

interface StoredConfigs extends Pick<ConfigChange, "type" | "name"> {
  readonly set: Readonly<Record<string, string>>;
}

/** These describe the old cluster itself: its name, throttles and backups. */
const OLD_CLUSTER_KEYS = /^odradek\.(backup|restore|cluster\.name|tiered\.copies)|throttled/;
const SCHEDULE_KEY = "odradek.backup.interval.ms";
const ITEMS_PER_REQUEST = 500;

export async function planSettings(
  cluster: Cluster,
  request: RestoreRequest,
  findings: RestoreFindings,
): Promise<RestoredSettings> {
  const { source, only } = request;
  const { warnings } = findings;
  const { image, hasSecrets } = source;
  const has = (part: RestorePart): boolean => only?.includes(part) ?? true;
  let acls = has("acls") ? [...image.acls.values()] : [];
  if (acls.length > 0 && !(await hasAuthorizer(cluster))) {
    addExposure(noAuthorizer("backup"), request, findings);
    acls = [];
  }
  if (has("users") && !hasSecrets) {
    const later = "Restore them later with --only users";
    warnings.push(`SCRAM users are not restored without odradek.backup.secret. ${later}`);
  }
  if (has("users") && image.delegationTokens.size > 0) {
    warnings.push("Delegation tokens are not restored");
  }
  if (only === undefined) warnings.push(...(await featureWarnings(cluster, image)));
  const brokerConfigs = has("configs") ? await planBrokerConfigs(cluster, source, warnings) : [];
  const clientConfigs = has("configs") ? await planClientConfigs(cluster, image, warnings) : [];
  return {
    clusterConfigs: brokerConfigs.find(({ name }) => name === "")?.set ?? {},
    otherConfigs: [...brokerConfigs.filter(({ name }) => name !== ""), ...clientConfigs],
    users: [...Map.groupBy(image.scramUsers.values(), ({ name }) => name).values()],
    quotas: [...image.clientQuotas.values()],
    acls,
  };
}

async function hasAuthorizer({ admin }: Cluster): Promise<boolean> {
  try {
    await admin.describeAcls({ resourceType: "cluster" });
    return true;
  } catch (error) {
    if (error instanceof BrokerRefused && error.error === "SECURITY_DISABLED") return false;
    throw error;
  }
}

function configsOf({ configs }: ClusterImage, type: ConfigChange["type"]): StoredConfigs[] {
  const prefix = configKey(RESOURCE_TYPES[type], "");
  return [...configs]
    .filter(([key]) => key.startsWith(prefix))
    .map(([key, set]) => ({ type, name: key.slice(prefix.length), set: Object.fromEntries(set) }));
}

/** A value that does not suit this cluster must not prevent the restore of its records. */
async function planBrokerConfigs(cluster: Cluster, source: RestoreSource, warnings: string[]) {
  const brokerIds = (await cluster.persist(() => cluster.nodes())).map(({ id }) => `${id}`);
  // A broker gets other partitions than before, whose records its own retention could delete.
  const inherited = source.point.topics.flatMap(({ inheritedConfigs }) => inheritedConfigs);
  const inheritedKeys = new Set(inherited.map(({ name }) => topicDefinition(name)?.broker));
  const isRestorable = (id: string, key: string): boolean =>
    brokerDefinition(key)?.scope === "both" &&
    !OLD_CLUSTER_KEYS.test(key) &&
    !OPERATION_KEYS.includes(key) &&
    (id === "" || (brokerIds.includes(id) && !inheritedKeys.has(key)));
  const changes = [];
  const skipped: string[] = [];
  for (const { type, name, set } of configsOf(source.image, "broker")) {
    const own = Object.entries(set).filter(([key]) => !isHiddenKey(key));
    const { kept = [], old = [] } = Object.groupBy(own, ([key]) =>
      isRestorable(name, key) ? "kept" : "old",
    );
    skipped.push(...old.map(([key]) => (name === "" ? key : `${key} of broker ${name}`)));
    const change = { type, name, set: Object.fromEntries(kept) };
    changes.push(...(await validPartOf(cluster, change, warnings)));
  }
  if (skipped.length > 0) {
    warnings.push(`Not restored: ${counted("config", skipped)} specific to the old brokers`);
  }
  if (skipped.includes(SCHEDULE_KEY)) {
    warnings.push(`To schedule backups of this cluster, set ${SCHEDULE_KEY} after the restore`);
  }
  return changes;
}

async function planClientConfigs(cluster: Cluster, image: ClusterImage, warnings: string[]) {
  const changes = [];
  for (const change of [...configsOf(image, "group"), ...configsOf(image, "client-metrics")]) {
    changes.push(...(await validPartOf(cluster, change, warnings)));
  }
  return changes;
}

/** Omits the keys that this cluster rejects, and the whole change if none is left. */
async function validPartOf(
  cluster: Cluster,
  change: StoredConfigs,
  warnings: string[],
): Promise<StoredConfigs[]> {
  const { type, name, set } = change;
  const problemOf = (some: StoredConfigs["set"]) =>
    cluster.persist(() => validateConfigs(cluster, { type, name, set: some }));
  if (Object.keys(set).length === 0) return [];
  const rejection = await problemOf(set);
  if (rejection === undefined) return [change];
  // A subscription without its `match` would apply to all clients.
  if (type === "client-metrics") {
    warnings.push(`The client metrics subscription ${name} is not restored: ${rejection}`);
    return [];
  }
  const accepted: Record<string, string> = {};
  for (const [key, value] of Object.entries(set)) {
    const problem = await problemOf({ ...accepted, [key]: value });
    const label = name === "" ? key : `${key} of ${type} ${name}`;
    if (problem === undefined) accepted[key] = value;
    else warnings.push(`The config ${label} is not restored: ${problem}`);
  }
  return Object.keys(accepted).length === 0 ? [] : [{ type, name, set: accepted }];
}

/** Levels are only reported: an upgrade can be irreversible, and a downgrade impossible. */
async function featureWarnings({ admin }: Cluster, { features }: ClusterImage): Promise<string[]> {
  const { finalizedFeatures } = await admin.apiVersions();
  const names = new Set([...features.keys(), ...finalizedFeatures.keys()]);
  // It describes the quorum of this cluster.
  names.delete(KRAFT_VERSION);
  const differences = [...names].sort().flatMap((name) => {
    const [before, now] = [features.get(name) ?? 0, finalizedFeatures.get(name) ?? 0];
    return before === now ? [] : `${name} is ${now} (was ${before})`;
  });
  if (differences.length === 0) return [];
  const remedy = "To change them, use odradek features";
  return [`This cluster keeps its feature levels: ${differences.join(", ")}. ${remedy}`];
}

/** Returns why a value is invalid, and throws other errors. */
async function validateConfigs(
  { admin }: Cluster,
  change: ConfigChange,
): Promise<string | undefined> {
  const [outcome] = (await admin.alterConfigs([change], { validateOnly: true })).values();
  if (!(outcome instanceof BrokerRefused)) return undefined;
  if (["INVALID_CONFIG", "INVALID_REQUEST"].includes(outcome.error)) return outcome.message;
  throw outcome;
}

export async function restoreConfigs(
  context: OperationContext,
  { clusterConfigs, otherConfigs }: RestoredSettings,
): Promise<void> {
  const { admin } = context.cluster;
  const defaults = { type: "broker", name: "", set: clusterConfigs } as const;
  for (const change of [defaults, ...otherConfigs]) {
    if (Object.keys(change.set ?? {}).length === 0) continue;
    await persist(context, async () => (await admin.alterConfigs([change])).forEach(unwrap));
  }
}

export async function restoreAccess(
  context: OperationContext,
  { users, quotas, acls }: RestoredSettings,
): Promise<void> {
  const { cluster } = context;
  await inRequests(context, users, async (some) => [
    await send(context, CopyScramCredentials, { credentials: some.flat() }),
  ]);
  // A request may name an entity only once.
  for (const ofKey of Map.groupBy(quotas, ({ key }) => key).values()) {
    await inRequests(context, ofKey, async (some) => {
      const entries = some.map(({ entity, ...op }) => ({
        entity,
        ops: [{ ...op, remove: false }],
      }));
      return (await cluster.ask("any", AlterClientQuotas, { entries, validateOnly: false }))
        .entries;
    });
  }
  await inRequests(context, acls, async (some) => {
    const creations = some.map((acl) => ({ ...acl, resourcePatternType: acl.patternType }));
    return (await cluster.ask("any", CreateAcls, { creations })).results;
  });
}

async function inRequests<Item>(
  context: OperationContext,
  items: readonly Item[],
  request: (some: Item[]) => Promise<readonly { errorCode: number; errorMessage: string | null }[]>,
): Promise<void> {
  for (let at = 0; at < items.length; at += ITEMS_PER_REQUEST) {
    await persist(context, async () => {
      const results = await request(items.slice(at, at + ITEMS_PER_REQUEST));
      for (const { errorCode, errorMessage } of results) throwIfRefused(errorCode, errorMessage);
    });
  }
}
