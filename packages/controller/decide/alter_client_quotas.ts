// Sets and removes quotas of users, client ids and addresses (KIP-546).

import { mapInSteps } from "@odradek/base/steps";
import { type ClusterImage, isAddress, partsOf, quotaName } from "@odradek/metadata";
import { errors } from "@odradek/protocol/errors";
import type {
  AlterClientQuotasRequest,
  AlterClientQuotasResponse,
} from "@odradek/protocol/messages/alter_client_quotas";
import { Refusal } from "@odradek/protocol/refusal";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import type { SlicedDecision } from "./decision.ts";

type Entry = AlterClientQuotasRequest["entries"][number];
type Entity = Entry["entity"];
type Answer = AlterClientQuotasResponse["entries"][number];

/** Java's type of the value of a key. */
type QuotaType = "INT" | "LONG" | "DOUBLE";

/** The keys of users and client ids. */
const RATES_OF_CLIENTS: Readonly<Record<string, QuotaType>> = {
  producer_byte_rate: "LONG",
  consumer_byte_rate: "LONG",
  request_percentage: "DOUBLE",
  controller_mutation_rate: "DOUBLE",
};
const RATES_OF_ADDRESSES: typeof RATES_OF_CLIENTS = { connection_creation_rate: "INT" };
const MAXIMA: Readonly<Record<QuotaType, number>> = {
  INT: 2 ** 31 - 1,
  LONG: 2 ** 63,
  DOUBLE: Number.POSITIVE_INFINITY,
};
/** Values that differ less from a whole number count as whole. */
const FRACTION_MAX = 1e-6;
const TYPES: readonly string[] = ["user", "client-id", "ip"];

export interface AlterClientQuotasCommand {
  readonly request: AlterClientQuotasRequest;
  /** The names in place of an address that are those of hosts. */
  readonly hosts: ReadonlySet<string>;
}

export function* decideAlterClientQuotas(
  next: ClusterImage,
  { request: { entries, validateOnly }, hosts }: AlterClientQuotasCommand,
): SlicedDecision<readonly Answer[]> {
  const records: MetadataRecordDraft[] = [];
  const byEntity = Map.groupBy(entries.map(withUniqueTypes), ({ entity }) => text(entity));
  const reply = yield* mapInSteps(byEntity, ([name, same]): Answer => {
    const entry = same[0] as Entry;
    try {
      if (same.length > 1) throw invalid(`Client quota entity ${name} appears more than once`);
      checkEntity(entry.entity, hosts);
      const made = recordsOf(next, entry);
      if (!validateOnly) records.push(...made);
      return answer(entry, errors.NONE.code, null);
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      return refusedQuota(entry, error);
    }
  });
  return { records, reply };
}

export function refusedQuota(entry: Entry, { code, message }: Refusal): Answer {
  return answer(entry, code, message);
}

function answer({ entity }: Entry, errorCode: number, errorMessage: string | null): Answer {
  return { errorCode, errorMessage, entity };
}

/** The last part of a type counts, as in Kafka. */
function withUniqueTypes(entry: Entry): Entry {
  const byType = new Map(entry.entity.map((part) => [part.entityType, part]));
  return { ...entry, entity: [...byType.values()] };
}

function checkEntity(entity: Entity, hosts: ReadonlySet<string>): void {
  if (entity.length === 0) throw invalid("Invalid empty client quota entity");
  const types = entity.map(({ entityType }) => entityType);
  const unknown = types.find((type) => !TYPES.includes(type));
  if (unknown !== undefined) throw invalid(`Unhandled client quota entity type: ${unknown}`);
  const empty = entity.find(({ entityName }) => entityName === "");
  if (empty !== undefined) throw invalid(`Empty ${empty.entityType} not supported`);
  if (!types.includes("ip")) return;
  if (types.length > 1) {
    const why = "IP entity shouldnot be combined with User or ClientId";
    throw invalid(`Invalid quota entity combination, ${why}`);
  }
  const address = entity[0]?.entityName ?? null;
  if (address === null || isAddress(address) || hosts.has(address)) return;
  throw invalid(`${address} is not a valid IP or resolvable host.`);
}

function recordsOf({ clientQuotas }: ClusterImage, { entity, ops }: Entry): MetadataRecordDraft[] {
  const keys = new Set<string>();
  for (const { key } of ops) {
    if (keys.has(key)) throw invalid(`${text(entity)} has ${key} more than once`);
    keys.add(key);
  }
  const isOfAddress = entity.some(({ entityType }) => entityType === "ip");
  const known = isOfAddress ? RATES_OF_ADDRESSES : RATES_OF_CLIENTS;
  return ops.flatMap(({ key, value, remove }): MetadataRecordDraft[] => {
    const before = clientQuotas.get(quotaName(key, partsOf(entity)))?.value;
    if (remove && before === undefined) return [];
    if (!remove) checkValue(key, value, Object.hasOwn(known, key) ? known[key] : undefined);
    if (!remove && before === value) return [];
    return [{ type: "ClientQuotaRecord", entity, key, value: remove ? 0 : value, remove }];
  });
}

function checkValue(key: string, value: number, type: QuotaType | undefined): void {
  if (type === undefined) throw invalid(`Invalid configuration key ${key}`);
  if (!(value > 0)) throw invalid(`Quota ${key} must be greater than 0`);
  if (value > MAXIMA[type]) {
    const what = type === "INT" ? "an INT" : `a ${type}`;
    throw invalid(`Proposed value for ${key} is too large for ${what}.`);
  }
  if (type === "DOUBLE" || value % 1 <= FRACTION_MAX) return;
  throw invalid(`${key} cannot be a fractional value.`);
}

/** Whatever the order of the parts. */
function text(entity: Entity): string {
  return entity.map(({ entityType, entityName }) => `${entityType}=${entityName ?? "<default>"}`)
    .sort().join(", ");
}

function invalid(message: string): Refusal {
  return new Refusal("INVALID_REQUEST", message);
}
