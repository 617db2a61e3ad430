// Describes and alters client quotas (KIP-546).

import { AlterClientQuotas } from "@odradek/protocol/messages/alter_client_quotas";
import { DescribeClientQuotas } from "@odradek/protocol/messages/describe_client_quotas";
import type { Connections } from "../cluster/connections.ts";
import { checkOptions } from "../options/check_options.ts";
import { noAnswer, refusalOf, throwIfRefused } from "../refused.ts";
import { isNotYetDone, type Outcome, settle } from "./outcome.ts";

export type QuotaEntityType = "user" | "client-id" | "ip";

/** Entity names by type; null means the default entity of that type. */
export type QuotaEntity = Readonly<Partial<Record<QuotaEntityType, string | null>>>;

/** Entity names by type; null matches the default entity, and undefined matches every name. */
export type QuotaFilter = Readonly<Partial<Record<QuotaEntityType, string | null | undefined>>>;

export interface DescribedQuota {
  readonly entity: QuotaEntity;
  /** Values by key, such as `producer_byte_rate`. */
  readonly values: ReadonlyMap<string, number>;
}

const [EXACT, DEFAULT, ANY] = [0, 1, 2];

/** The quotas of entities that have exactly the types in the filter. */
export function describeQuotas(
  cluster: Connections,
  filter: QuotaFilter,
): Promise<DescribedQuota[]> {
  const components = Object.entries(filter).map(([entityType, name]) => ({
    entityType,
    matchType: name === undefined ? ANY : name === null ? DEFAULT : EXACT,
    match: name ?? null,
  }));
  return cluster.persist(async () => {
    const answer = await cluster.ask("any", DescribeClientQuotas, { components, strict: true });
    throwIfRefused(answer.errorCode, answer.errorMessage);
    return (answer.entries ?? []).map(({ entity, values }) => ({
      entity: Object.fromEntries(entity.map((part) => [part.entityType, part.entityName])),
      values: new Map(values.map(({ key, value }) => [key, value])),
    }));
  });
}

export interface QuotaChange {
  readonly entity: QuotaEntity;
  /** New values by key, such as `producer_byte_rate`. */
  readonly set?: Readonly<Record<string, number>>;
  /** Keys to remove. */
  readonly unset?: readonly string[];
}

export function alterQuotas(
  cluster: Connections,
  changes: readonly QuotaChange[],
): Promise<Map<QuotaChange, Outcome<true>>> {
  const known = { entity: true, set: true, unset: true };
  for (const one of changes) checkOptions(one, { of: "a change in alterQuotas()", known });
  const ask = async (items: readonly QuotaChange[]) => {
    const { entries } = await cluster.ask("any", AlterClientQuotas, {
      entries: items.map(({ entity, set = {}, unset = [] }) => ({
        entity: Object.entries(entity).map(([entityType, entityName]) => ({
          entityType,
          entityName,
        })),
        ops: [
          ...Object.entries(set).map(([key, value]) => ({ key, value, remove: false })),
          ...unset.map((key) => ({ key, value: 0, remove: true })),
        ],
      })),
      validateOnly: false,
    });
    return new Map(items.map((item, i): [QuotaChange, Outcome<true>] => {
      const told = entries[i];
      if (told === undefined) return [item, noAnswer()];
      return [item, refusalOf(told.errorCode, told.errorMessage) ?? true];
    }));
  };
  return settle(cluster, { items: changes, ask, passes: isNotYetDone });
}
