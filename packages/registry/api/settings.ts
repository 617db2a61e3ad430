// The routes under /config, /mode and /contexts.

import { COMPATIBILITY_LEVELS } from "@odradek/schemas/levels";
import {
  decideDeleteConfig,
  decideDeleteContext,
  decideDeleteMode,
  decideSetConfig,
  decideSetMode,
  requireConfig,
  requireMode,
} from "../decide/settings.ts";
import { RegistryError } from "../errors.ts";
import type { JsonFields } from "../model/json.ts";
import {
  contextNamed,
  contextOf,
  DEFAULT_CONTEXT,
  DEFAULT_SCOPE,
  isContextScope,
  joinSubject,
} from "../model/subject.ts";
import { effectiveConfig, effectiveMode, MODES, UNSUPPORTED_SETTINGS } from "../state/queries.ts";
import { type ApiCall, type ApiRoutes, checkName, flag, page, readBody, scopeOf } from "./call.ts";
import { type BodyFields, PAGING } from "./inputs.ts";

const HANDLERS: ApiRoutes = {
  "GET /config": [getConfig, "defaultToGlobal"],
  "PUT /config": [setConfig],
  "DELETE /config": [deleteConfig],
  "GET /mode": [getMode, "defaultToGlobal"],
  "PUT /mode": [setMode, "force"],
  "DELETE /mode": [deleteMode, "recursive"],
};

export const SETTINGS_ROUTES: ApiRoutes = {
  ...HANDLERS,
  ...Object.fromEntries(Object.entries(HANDLERS).map(([route, one]) => [`${route}/:subject`, one])),
  "GET /contexts": [listContexts, "contextPrefix", ...PAGING],
  "DELETE /contexts/:context": [deleteContext],
};

const NAME_LENGTH_MAX = 1000;

/** The valid values of each setting: a list of names, or a type. */
const SETTINGS: Readonly<Record<string, readonly string[] | "boolean" | "string">> = {
  compatibility: COMPATIBILITY_LEVELS,
  compatibilityPolicy: ["STRICT", "LENIENT"],
  compatibilityGroup: "string",
  normalize: "boolean",
  alias: "string",
  validateNewSchemas: "boolean",
};

/** Checks that Confluent offers. They can only be turned off, as a takeover may require. */
const UNSUPPORTED_CHECKS = ["validateFields", "validateRules"];

const CONFIG_FIELDS: BodyFields = {
  implemented: [...Object.keys(SETTINGS), "compatibilityLevel"],
  unsupported: [...UNSUPPORTED_SETTINGS, ...UNSUPPORTED_CHECKS, "aliasForDeks"],
  replaced: { names: UNSUPPORTED_SETTINGS, remedy: "send metadata and rules with each schema" },
  example: '{"compatibility":"FULL"}',
  error: "INVALID_CONFIG",
};

const MODE_FIELDS: BodyFields = {
  implemented: ["mode"],
  example: '{"mode":"READONLY"}',
  error: "INVALID_MODE",
};

function alterableScope(call: ApiCall): string {
  const scope = scopeOf(call);
  call.permissions.require("AlterConfigs", scope);
  return scope;
}

function getConfig(call: ApiCall): Promise<JsonFields> {
  const scope = scopeOf(call);
  // KafkaJS's client reads the subject's config before each registration.
  if (isContextScope(scope) || !call.permissions.allows("Read", scope)) {
    call.permissions.require("DescribeConfigs", scope);
  }
  const read = flag(call, "defaultToGlobal") ? effectiveConfig : requireConfig;
  return call.store.read((state) => read(state, scope));
}

async function setConfig(call: ApiCall): Promise<JsonFields> {
  const { permissions, store } = call;
  const scope = scopeOf(call);
  const isProducer =
    !isContextScope(scope) &&
    permissions.allows("Write", scope) &&
    !permissions.allows("AlterConfigs", scope);
  if (!isProducer) permissions.require("AlterConfigs", scope);
  checkName(scope);
  const settings = settingsIn(await readBody(call, CONFIG_FIELDS));
  const { compatibility, ...others } = settings;
  if (isProducer) {
    // KafkaJS's client sets the level after a registration. A producer may confirm the level that
    // applies. Storing it would exempt the subject from later changes of the global level.
    const { compatibilityLevel } = await store.read((state) => effectiveConfig(state, scope));
    if (compatibility === compatibilityLevel && Object.keys(others).length === 0) return settings;
    permissions.require("AlterConfigs", scope);
  }
  const changes = compatibility ? { compatibilityLevel: compatibility, ...others } : others;
  await store.write((state) => decideSetConfig(state, scope, changes), call.request.signal);
  return settings;
}

function deleteConfig(call: ApiCall): Promise<JsonFields> {
  const scope = alterableScope(call);
  return call.store.write((state) => decideDeleteConfig(state, scope), call.request.signal);
}

/** Clients send null for a setting that they leave unchanged. Throws RegistryError. */
function settingsIn(sent: JsonFields): JsonFields {
  // A client that sends back a config it has read names the level as the response did.
  const body: JsonFields = {
    ...sent,
    compatibility: sent["compatibility"] ?? sent["compatibilityLevel"],
  };
  const isSet = (name: string): boolean => (body[name] ?? undefined) !== undefined;
  const given = Object.entries(SETTINGS).filter(([name]) => isSet(name));
  const entries = given.map(([name, valid]) => {
    const value = body[name];
    const isList = typeof valid !== "string";
    if (isList && typeof value === "string" && valid.includes(value.toUpperCase())) {
      return [name, value.toUpperCase()];
    }
    if (typeof value === valid && String(value).length <= NAME_LENGTH_MAX) return [name, value];
    const expected = isList ? `one of ${valid.join(", ")}` : `a ${valid}`;
    throw new RegistryError("INVALID_CONFIG", `Invalid ${name}: expected ${expected}`);
  });
  entries.push(...UNSUPPORTED_CHECKS.filter(isSet).map((name) => [name, false]));
  if (entries.length > 0) return Object.fromEntries(entries);
  const names = Object.keys(SETTINGS).join(", ");
  throw new RegistryError("INVALID_CONFIG", `The request sets nothing: expected one of ${names}`);
}

async function getMode(call: ApiCall): Promise<JsonFields> {
  const scope = scopeOf(call);
  call.permissions.require("DescribeConfigs", scope);
  const read = flag(call, "defaultToGlobal") ? effectiveMode : requireMode;
  return { mode: await call.store.read((state) => read(state, scope)) };
}

async function setMode(call: ApiCall): Promise<JsonFields> {
  const scope = alterableScope(call);
  checkName(scope);
  const { mode: given } = await readBody(call, MODE_FIELDS);
  const mode = MODES.find((one) => typeof given === "string" && one === given.toUpperCase());
  if (mode === undefined) {
    throw new RegistryError("INVALID_MODE", `Invalid mode: expected one of ${MODES.join(", ")}`);
  }
  // An import chooses ids, which all subjects share.
  if (mode === "IMPORT") call.permissions.require("AlterConfigs", DEFAULT_SCOPE);
  const change = { mode, force: flag(call, "force") };
  await call.store.write((state) => decideSetMode(state, scope, change), call.request.signal);
  return { mode };
}

async function deleteMode(call: ApiCall): Promise<JsonFields> {
  const scope = alterableScope(call);
  const isRecursive = flag(call, "recursive") && isContextScope(scope);
  const isInside = (one: string): boolean => one !== scope && contextOf(one) === contextOf(scope);
  const mode = await call.store.write((state) => {
    const subjects = isRecursive ? [...state.modes.keys()].filter(isInside) : [];
    for (const subject of subjects) call.permissions.require("AlterConfigs", subject);
    return decideDeleteMode(state, scope, subjects);
  }, call.request.signal);
  return { mode };
}

function deleteContext({ params, permissions, store, request }: ApiCall): Promise<undefined> {
  const scope = joinSubject({ context: contextNamed(params["context"] ?? ""), name: "" });
  permissions.require("AlterConfigs", scope);
  return store.write((state) => decideDeleteContext(state, scope), request.signal);
}

function listContexts(call: ApiCall): Promise<readonly string[]> {
  const { permissions } = call;
  return call.store.read((state) => {
    const visible = state.subjects.filter((subject) => permissions.allows("Describe", subject));
    const declared = [...state.contexts]
      .filter(([, { isDeclared }]) => isDeclared)
      .map(([context]) => joinSubject({ context, name: "" }))
      .filter((scope) => permissions.allows("Describe", scope));
    const names = new Set([DEFAULT_CONTEXT, ...[...visible, ...declared].map(contextOf)]);
    const prefix = call.query.get("contextPrefix") ?? "";
    return page(call, [...names].filter((name) => name.startsWith(prefix)).sort());
  });
}
