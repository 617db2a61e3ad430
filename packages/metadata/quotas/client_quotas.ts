// The quotas of users, client ids and addresses, as the image holds them (KIP-13, KIP-124, KIP-599,
// KIP-612), and which of them counts for a client.

import type { ClientQuotaRecord } from "@odradek/protocol/schemas/metadata/mod";
import type { PersistentMap } from "../persistent_map.ts";

/** One quota: a key of an entity, such as `producer_byte_rate` of the user `alice`. */
export interface ClientQuotaImage {
  /** The parts of the entity, in record order. A part without a name is the default of its type. */
  readonly entity: ClientQuotaRecord["entity"];
  readonly key: string;
  readonly value: number;
}

/** All quotas, by `quotaName`. */
export type ClientQuotaImages = PersistentMap<ClientQuotaImage>;

type Part = readonly [type: string, name: string | null];

/** The name of a quota in the image. It does not depend on the order of the entity's parts. */
export function quotaName(key: string, entity: readonly Part[]): string {
  return JSON.stringify([key, ...entity.toSorted(([one], [other]) => (one < other ? -1 : 1))]);
}

/** The parts of a record's entity, for `quotaName`. */
export function partsOf(entity: ClientQuotaRecord["entity"]): Part[] {
  return entity.map(({ entityType, entityName }) => [entityType, entityName]);
}

/** The holder of a quota. `user` or `clientId` is empty if all users or client ids share it. */
export interface QuotaHolder {
  readonly user: string;
  readonly clientId: string;
}

/** A quota that applies to a client, and the holder that shares it. */
export interface AppliedQuota extends QuotaHolder {
  readonly limit: number;
}

type Match = "name" | "default" | "none";

/** The first of these entities that has the key counts. */
const LEVELS: readonly (readonly [user: Match, clientId: Match])[] = [
  ["name", "name"],
  ["name", "default"],
  ["name", "none"],
  ["default", "name"],
  ["default", "default"],
  ["default", "none"],
  ["none", "name"],
  ["none", "default"],
];

/** The quota of a key that applies to a client; undefined: the client has none. */
export function quotaOfClient(
  quotas: ClientQuotaImages,
  key: string,
  client: QuotaHolder,
): AppliedQuota | undefined {
  for (const [user, clientId] of LEVELS) {
    const entity = [
      ...part("user", user, client.user),
      ...part("client-id", clientId, client.clientId),
    ];
    const found = quotas.get(quotaName(key, entity));
    if (found === undefined) continue;
    return {
      limit: found.value,
      user: user === "none" ? "" : client.user,
      clientId: clientId === "none" ? "" : client.clientId,
    };
  }
  return undefined;
}

/** Whether a string has the form of an IP address. */
export function isAddress(text: string): boolean {
  const parts = text.split(".");
  const isV4 = parts.length === 4 && parts.every((part) => /^\d{1,3}$/.test(part) && +part < 256);
  return isV4 || (text.includes(":") && /^[0-9a-f:.%]+$/i.test(text));
}

/** The host names that have a quota set by name instead of by address. */
export function hostsIn(quotas: ClientQuotaImages): string[] {
  return [...quotas.values()]
    .flatMap(({ entity: [part] }) => (part?.entityType === "ip" ? [part.entityName ?? ""] : []))
    .filter((name) => name !== "" && !isAddress(name));
}

/** The connections per second that an address may open. */
function quotaOfAddress(
  quotas: ClientQuotaImages,
  address: string,
  host: string | undefined,
): AppliedQuota | undefined {
  for (const name of [address, ...(host === undefined ? [] : [host]), null]) {
    const found = quotas.get(quotaName("connection_creation_rate", [["ip", name]]));
    if (found !== undefined) return { limit: found.value, user: "", clientId: address };
  }
  return undefined;
}

/** The keys of users and client ids, by what they limit as Kafka's metrics name it. */
const KEYS: Readonly<Record<string, string>> = {
  Produce: "producer_byte_rate",
  Fetch: "consumer_byte_rate",
  Request: "request_percentage",
  ControllerMutation: "controller_mutation_rate",
};

/**
 * Creates the lookup of client quotas by kind; for "Connection" the address takes the place of the
 * client id. Returns undefined if there are no quotas. `hosts`: names by address.
 */
export function quotaLookup(quotas: ClientQuotaImages, hosts?: ReadonlyMap<string, string>) {
  if (quotas.size === 0) return undefined;
  return (kind: string, client: QuotaHolder): AppliedQuota | undefined => {
    const { clientId } = client;
    if (kind === "Connection") return quotaOfAddress(quotas, clientId, hosts?.get(clientId));
    const key = KEYS[kind];
    return key === undefined ? undefined : quotaOfClient(quotas, key, client);
  };
}

function part(type: string, match: Match, name: string): Part[] {
  return match === "none" ? [] : [[type, match === "default" ? null : name]];
}
