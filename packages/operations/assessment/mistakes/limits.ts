// Finds the ACLs, quotas and broker configs that shut clients out. Pure.

import { Fault } from "@odradek/base";
import type { Acl, ConfigChange, QuotaChange, QuotaEntity } from "@odradek/client";
import { withoutListener } from "@odradek/metadata/configs/catalogue";
import type { Consequence } from "../change.ts";

function lockout(message: string, needsOverride = false): Consequence {
  return { kind: "lockout", needsOverride, message };
}

/** `acl_lockouts.ts` covers the cluster resource. */
export function wideDenials(acls: readonly Required<Acl>[]): Consequence[] {
  return acls.flatMap((acl) => {
    const { permission, principal, operation, resourceType, resourceName, patternType } = acl;
    if (permission !== "deny" || acl.host !== "*" || resourceType === "cluster") return [];
    const [isForAll, isOnAll] = [
      principal === "User:*",
      resourceName === "*" && patternType === "literal",
    ];
    if (!isForAll && !isOnAll) return [];
    const who = isForAll ? "every user except the super users" : principal;
    const what = operation === "all" ? "every operation" : operation;
    const name = `${resourceName}${patternType === "prefixed" ? "*" : ""}`;
    const where = isOnAll ? `every ${resourceType}` : `${resourceType} ${name}`;
    const message = `This denies ${what} on ${where} to ${who}, and overrides every Allow`;
    return lockout(message, isForAll && isOnAll && operation === "all");
  });
}

/** Below these values, a single ordinary request pauses the client for minutes. */
const QUOTAS_MIN: Readonly<Record<string, number>> = {
  producer_byte_rate: 1024,
  consumer_byte_rate: 1024,
};
const IP_QUOTA = "connection_creation_rate";

export function quotaEntityText(entity: QuotaEntity): string {
  return Object.entries(entity)
    .map(([type, name]) => `${type} ${name ?? "(default)"}`)
    .join(", ");
}

/** Throws Fault "configuration" where brokers would respond with Kafka's obscure messages. */
export function checkQuota({ entity, set = {} }: QuotaChange): void {
  const types = Object.keys(entity);
  const isOfIp = types.includes("ip");
  const misplaced = Object.keys(set).find((key) => (key === IP_QUOTA) !== isOfIp);
  let problem: string | undefined;
  if (types.length === 0) problem = "A quota needs a user, a client id or an IP address";
  else if (isOfIp && types.length > 1) {
    problem = "A quota for an IP address cannot also name a user or a client id";
  } else if (misplaced !== undefined) {
    problem = isOfIp
      ? `An IP address has only the quota ${IP_QUOTA}; ${misplaced} needs a user or a client id`
      : `The quota ${IP_QUOTA} needs an IP address instead of a user or a client id`;
  }
  if (problem !== undefined) throw new Fault("configuration", problem);
}

export function tinyQuotas(changes: readonly QuotaChange[]): Consequence[] {
  return changes.flatMap(({ entity, set = {} }) =>
    Object.entries(set)
      .filter(([key, value]) => value > 0 && value < (QUOTAS_MIN[key] ?? 0))
      .map(([key, value]) =>
        lockout(`${key}=${value} is in bytes per second, and stalls ${quotaEntityText(entity)}`),
      ),
  );
}

const CONNECTION_LIMITS = /^max\.(connections(\.per\.ip)?|connection\.creation\.rate)$/;
/** One client opens several connections to a broker. */
const CONNECTIONS_MIN = 10;
const OVERRIDES = "max.connections.per.ip.overrides";

export function connectionLockouts(changes: readonly ConfigChange[]): Consequence[] {
  return changes.flatMap(({ type, name, set = {} }) => {
    if (type !== "broker") return [];
    const where = name === "" ? "every broker" : `broker ${name}`;
    return Object.entries(set).flatMap(([key, value]) => {
      const isLimit = CONNECTION_LIMITS.test(withoutListener(key)) && /^\s*\+?\d+\s*$/.test(value);
      if (!isLimit || Number(value) >= CONNECTIONS_MIN) return [];
      const isZero = Number(value) === 0;
      const message =
        `With ${key}=${value}, ${where} accepts ${isZero ? "no" : "hardly any"} new connections, ` +
        "which includes those that you need to undo this change";
      // With overrides, a limit of 0 per address is Kafka's way to admit only some hosts.
      return lockout(message, isZero && !(key.endsWith(".per.ip") && set[OVERRIDES]));
    });
  });
}

const SIZE_LIMITS = ["message.max.bytes", "max.decompressed.message.bytes"];
/** A batch with one empty record has 68 bytes. */
const SIZE_LIMIT_MIN = 100;

/** Whether this broker config makes a broker reject nearly all records. */
export function isTinySizeLimit(key: string, value: string): boolean {
  const isLimit = SIZE_LIMITS.includes(key) && /^\s*\+?\d+\s*$/.test(value);
  return isLimit && Number(value) < SIZE_LIMIT_MIN;
}

export function tinySizeLimits(changes: readonly ConfigChange[]): Consequence[] {
  return changes.flatMap(({ type, name, set = {} }) =>
    Object.entries(set).flatMap(([key, value]) => {
      if (type !== "broker" || !isTinySizeLimit(key, value)) return [];
      const message =
        `${key}=${value} is in bytes, so ${name === "" ? "every broker" : `broker ${name}`} ` +
        "rejects nearly all records of the topics that have no limit of their own";
      return lockout(message, true);
    }),
  );
}

const ACCESS_KEYS = /^(listeners|listener\.security\..*|principal\.builder\..*|(ssl|sasl)\..*)$/;

/** Whether the new value is right depends on the clients, so this is only for a confirmation. */
export function securityChanges(changes: readonly ConfigChange[]): Consequence[] {
  return changes
    .flatMap(({ type, set = {}, unset = [] }) =>
      type === "broker" ? [...Object.keys(set), ...unset] : [],
    )
    .filter((key) => ACCESS_KEYS.test(withoutListener(key)))
    .map((key) => lockout(`Clients and nodes that depend on the current ${key} cannot connect`));
}
