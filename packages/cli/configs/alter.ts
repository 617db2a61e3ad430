// configs --alter.

import {
  type ConfigResource,
  type QuotaEntity,
  type ScramCredential,
  unwrap,
} from "@odradek/client";
import { Failure } from "../failure.ts";
import { performAssessed } from "../operations/assessed.ts";
import { withoutBrackets } from "./changes.ts";
import { type Entity, type EntityType, QUOTA_TYPES, RESOURCES, singular } from "./entity.ts";
import type { Alterations, ConfigsContext } from "./flags.ts";
import { isMechanism, scramCredential } from "./scram.ts";
import { warnWithoutEffect } from "./without_effect.ts";

const CLIENT_RATES = new Set([
  "producer_byte_rate",
  "consumer_byte_rate",
  "request_percentage",
  "controller_mutation_rate",
]);
const ADDRESS_RATES = new Set(["connection_creation_rate"]);

export async function alter(context: ConfigsContext, changes: Alterations): Promise<void> {
  const { terminal, entities, flags } = context;
  const [first] = entities as [Entity, ...Entity[]];
  for (const { type, name } of entities) {
    if (name !== undefined) continue;
    throw new Failure(`alter requires --entity-name or --entity-default for ${type}`);
  }
  const resource = RESOURCES[first.type];
  if (resource !== undefined) await alterResource(context, changes, resource);
  else if (isOfScram(changes)) await alterScram(context, changes);
  else await alterQuotas(context, changes);
  terminal.print(flags.json === true ? JSON.stringify({ altered: entities }) : doneLine(first));
  if (resource === undefined) return;
  const keys = { set: [...changes.additions.keys()], deleted: changes.deletions };
  await warnWithoutEffect(context, { type: resource, name: first.name ?? "" }, keys);
}

function doneLine({ type, name }: Entity): string {
  return name === null
    ? `Completed updating default config for ${type} in the cluster.`
    : `Completed updating config for ${singular(type)} ${name}.`;
}

async function alterResource(
  context: ConfigsContext,
  { additions, deletions }: Alterations,
  type: ConfigResource["type"],
): Promise<void> {
  const { admin, entities } = context;
  const name = entities[0]?.name ?? "";
  if (name === "" && type !== "broker") {
    throw new Failure(`Entity type ${entities[0]?.type} has no default: specify --entity-name`);
  }
  const set = Object.fromEntries(
    [...additions].map(([key, value]) => [key, withoutBrackets(value)]),
  );
  const change = { type, name, set, unset: deletions };
  await performAssessed(context, { alterConfig: [change] }, async () =>
    unwrap((await admin.alterConfigs([change])).get(change)),
  );
}

async function alterQuotas(
  context: ConfigsContext,
  { additions, deletions }: Alterations,
): Promise<void> {
  const { admin, entities } = context;
  const types = entities.map(({ type }) => type);
  checkRates(types, [...additions.keys()], "added");
  checkRates(types, deletions, "deleted");
  const entity: QuotaEntity = Object.fromEntries(
    entities.map(({ type, name = null }) => [QUOTA_TYPES[type] ?? type, name]),
  );
  const set = Object.fromEntries([...additions].map(([key, text]) => [key, rate(key, text)]));
  if (deletions.length > 0) {
    const [before] = await admin.describeQuotas(entity);
    const missing = deletions.filter((key) => before?.values.has(key) !== true);
    if (missing.length > 0) throw new Failure(`Invalid config(s): ${missing.join(",")}`);
  }
  const change = { entity, set, unset: deletions };
  await performAssessed(context, { alterQuota: [change] }, async () =>
    unwrap((await admin.alterQuotas([change])).get(change)),
  );
}

function checkRates(types: readonly EntityType[], keys: readonly string[], what: string): void {
  const isOfAddress = types.includes("ips");
  const known = isOfAddress ? ADDRESS_RATES : CLIENT_RATES;
  const others = keys.filter((key) => !known.has(key));
  if (others.length === 0) return;
  const kind = isOfAddress ? "connection quota configs" : "quota configs";
  const whom = types.map((type) => `'${type}'`).join(" and ");
  const some = `Unexpected config names: ${others.join(", ")}`;
  throw new Failure(`Only ${kind} can be ${what} for ${whom}. ${some}`);
}

function rate(key: string, text: string): number {
  const value = Number(text);
  if (text.trim() !== "" && Number.isFinite(value)) return value;
  throw new Failure(`Cannot parse quota configuration value for ${key}: ${text}`);
}

function isOfScram({ additions, deletions }: Alterations): boolean {
  return [...additions.keys(), ...deletions].some(isMechanism);
}

async function alterScram(
  context: ConfigsContext,
  { additions, deletions }: Alterations,
): Promise<void> {
  const { admin, entities, terminal } = context;
  const [{ type, name }, ...more] = entities as [Entity, ...Entity[]];
  if (type !== "users" || more.length > 0) {
    throw new Failure("SCRAM credentials require a single user, specified with --entity-name");
  }
  if (name === null || name === undefined) {
    throw new Failure(
      "The use of --entity-default or --user-defaults is not allowed with User SCRAM Credentials " +
        "using --bootstrap-server.",
    );
  }
  const others = [...additions.keys(), ...deletions].filter((key) => !isMechanism(key));
  if (others.length > 0) {
    const both = "Cannot alter both quota and SCRAM credential configs simultaneously";
    throw new Failure(`${both} for 'users' using --bootstrap-server.`);
  }
  const credentials: (ScramCredential & { readonly password: string })[] = [];
  // Each credential may prompt for its password, so they are read in sequence.
  for (const [mechanism, text] of additions) {
    credentials.push(await scramCredential(mechanism, text, { user: name, terminal }));
  }
  const set = credentials.map(({ password: _, ...salted }) => salted);
  const unset = deletions.filter(isMechanism);
  const change = {
    setCredential: credentials.map((one) => ({ ...one, user: name })),
    deleteCredential: unset.map((mechanism) => ({ user: name, mechanism })),
  };
  await performAssessed(context, change, () => admin.alterScramUser({ user: name, set, unset }));
}
