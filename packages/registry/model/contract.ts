// A schema's metadata and rule set. Clients run the rules; the registry only stores them, and needs
// one spelling for each so that equal ones have the same identity and the same guid.

import { isObject, type JsonFields } from "./json.ts";

export interface DataContract {
  readonly metadata?: JsonFields | undefined;
  readonly ruleSet?: JsonFields | undefined;
}

/** Fields in the order in which the guid covers them. Others are kept, but not covered. */
const METADATA_FIELDS = ["tags", "properties", "sensitive"];
const RULE_LISTS = ["migrationRules", "domainRules", "encodingRules"];
const RULE_FIELDS = "name doc kind mode type tags params expr onSuccess onFailure".split(" ");
const RULE_DEFAULTS = { kind: "TRANSFORM", mode: "WRITEREAD", disabled: false };

/** Sorts keys and sets, fills in the defaults of rules, and drops what is null or empty. */
export function canonicalContract({ metadata, ruleSet }: JsonFields): DataContract {
  const withDefaults = (rule: unknown): unknown =>
    isObject(rule) ? { ...RULE_DEFAULTS, ...(canonical(rule) as object) } : rule;
  const lists = Object.entries(isObject(ruleSet) ? ruleSet : {}).map(([name, rules]) => [
    name,
    Array.isArray(rules) ? rules.map(withDefaults) : rules,
  ]);
  return {
    metadata: canonical(isObject(metadata) ? metadata : null) as JsonFields | undefined,
    ruleSet: canonical(Object.fromEntries(lists)) as JsonFields | undefined,
  };
}

function canonical(value: unknown): unknown {
  if (Array.isArray(value)) {
    if (value.length === 0) return undefined;
    // Arrays of strings are sets, such as tags. The order of rules matters.
    const isSet = value.every((one) => typeof one === "string");
    return isSet ? [...new Set(value)].sort() : value.map(canonical);
  }
  if (!isObject(value)) return value ?? undefined;
  const entries = Object.keys(value)
    .sort()
    .map((key) => [key, canonical(value[key])])
    .filter(([, one]) => one !== undefined);
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}

/** Which parts a request or record has. An empty part is present, although it is not stored. */
export interface ContractParts {
  readonly hasMetadata: boolean;
  readonly hasRuleSet: boolean;
}

export function partsOf(given: {
  readonly metadata?: unknown;
  readonly ruleSet?: unknown;
}): ContractParts {
  return { hasMetadata: isObject(given.metadata), hasRuleSet: isObject(given.ruleSet) };
}

/** The strings that a canonical contract adds to the guid, in order. */
export function* contractStrings(
  { metadata, ruleSet }: DataContract,
  { hasMetadata, hasRuleSet }: ContractParts,
): Generator<string> {
  if (hasMetadata) yield "\x01";
  for (const field of METADATA_FIELDS) yield* stringsIn(metadata?.[field]);
  if (hasRuleSet) yield "\x01";
  for (const rule of rulesOf({ ruleSet })) {
    for (const field of RULE_FIELDS) yield* stringsIn(rule[field]);
    if (rule["disabled"] === true) yield "\x01";
  }
  if (hasRuleSet) yield* stringsIn(ruleSet?.["enableAt"]);
}

function stringsIn(value: unknown): string[] {
  if (value === undefined) return [];
  if (Array.isArray(value)) return value.flatMap(stringsIn);
  if (!isObject(value)) return [String(value)];
  return Object.keys(value)
    .sort()
    .flatMap((key) => [key, ...stringsIn(value[key])]);
}

/** A property of the metadata; undefined if it has none of that name. */
export function metadataProperty({ metadata }: DataContract, name: string): unknown {
  const properties = metadata?.["properties"];
  return isObject(properties) && Object.hasOwn(properties, name) ? properties[name] : undefined;
}

export function isSameContract(one: DataContract, other: DataContract): boolean {
  return (
    JSON.stringify([one.metadata, one.ruleSet]) === JSON.stringify([other.metadata, other.ruleSet])
  );
}

/** The metadata property in which Confluent's registry repeats the version number. */
export const VERSION_PROPERTY = "confluent:version";

/** Sets VERSION_PROPERTY, or removes it if `version` is undefined. */
export function withVersionProperty<T extends DataContract>(contract: T, version?: number): T {
  const others = contract.metadata?.["properties"] as JsonFields | undefined;
  const properties = { ...others, [VERSION_PROPERTY]: version?.toString() };
  return { ...contract, metadata: canonical({ ...contract.metadata, properties }) };
}

export function rulesOf({ ruleSet }: DataContract): JsonFields[] {
  return RULE_LISTS.flatMap((name) => ruleSet?.[name] ?? []).filter(isObject);
}
