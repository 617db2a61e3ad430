// Redacts compose files and Kubernetes resources. It walks the parsed document, so the syntax in
// which a value was written does not matter, and keeps only what the allow-lists name.

import {
  redactArguments,
  redactCommandLine,
} from "@odradek/metadata/configs/redaction/command_line";
import { isHarmlessValue, isSettingName } from "@odradek/metadata/configs/redaction/harmless";
import {
  redactConfigFile,
  redactSetting,
  redactVariable,
} from "@odradek/metadata/configs/redaction/settings";
import { HIDDEN, isSecretName } from "@odradek/metadata/configs/security/redact";
import { parseAllDocuments } from "yaml";
import {
  COMMAND_FIELDS,
  isHarmlessAnnotation,
  isHarmlessField,
  LABEL_FIELDS,
  SETTINGS_FIELDS,
} from "./fields.ts";

type Fields = Readonly<Record<string, unknown>>;
type Format = "compose" | "kubernetes";

/** The limit of the library against documents that grow exponentially through aliases. */
const ALIASES_MAX = 1000;
/** An alias can make a document contain itself. */
const DEPTH_MAX = 64;

/** A compose file in YAML or JSON as a redacted value; undefined if it cannot be parsed. */
export function redactCompose(text: string): unknown {
  const parsed = parseYaml(text);
  return isFields(parsed) ? redactFields(parsed, "compose") : undefined;
}

/** Redacts the fields of a Kubernetes resource. */
export function redactResource(resource: Fields): Fields {
  return redactFields(resource, "kubernetes");
}

/** The library's errors quote the text, so they are dropped. */
function parseYaml(text: string): unknown {
  try {
    const options = { merge: true, uniqueKeys: false, logLevel: "silent" } as const;
    const [document, ...more] = parseAllDocuments(text, options);
    if (document === undefined || more.length > 0 || document.errors.length > 0) return undefined;
    const value: unknown = document.toJS({ maxAliasCount: ALIASES_MAX });
    return isWithinDepth(value, DEPTH_MAX) ? value : undefined;
  } catch {
    return undefined;
  }
}

function isWithinDepth(value: unknown, depth: number): boolean {
  if (typeof value !== "object" || value === null) return true;
  return depth > 0 && Object.values(value).every((one) => isWithinDepth(one, depth - 1));
}

function redactFields(fields: Fields, format: Format): Fields {
  return mapValues(fields, (name, value) => {
    // Next to an operator or a name, `key` selects a label or an entry of a secret.
    const isSelector = name === "key" && ["operator", "name", "path"].some((one) => one in fields);
    return isSelector && typeof value === "string" ? value : redactField(name, value, format);
  });
}

function redactField(name: string, value: unknown, format: Format): unknown {
  if (value === null || value === undefined || typeof value === "boolean") return value;
  if (format === "kubernetes" && LABEL_FIELDS.has(name)) return value;
  if (COMMAND_FIELDS.has(name) && !isFields(value)) return redactCommand(value);
  if (SETTINGS_FIELDS.has(name) || name.startsWith("x-"))
    return redactSettings(name, value, format);
  if (Array.isArray(value)) return value.map((item) => redactField(name, item, format));
  if (isFields(value)) return redactFields(value, format);
  if (typeof value === "number") return isSecretName(name) || name === "content" ? HIDDEN : value;
  return isHarmlessField(name) ? value : redactValue(name, value, format);
}

function redactCommand(command: unknown): unknown {
  if (typeof command === "string") return redactCommandLine(command);
  if (!Array.isArray(command)) return HIDDEN;
  const [first, ...rest] = command.map((word) => (isScalar(word) ? String(word) : HIDDEN));
  // The health checks of Compose.
  if (first === "CMD" || first === "CMD-SHELL") return [first, ...redactArguments(rest)];
  return first === undefined ? [] : redactArguments([first, ...rest]);
}

/** A map of settings, a list of `NAME=value`, or a list of objects with a name and a value. */
function redactSettings(name: string, settings: unknown, format: Format): unknown {
  if (Array.isArray(settings)) return settings.map((item) => redactListed(item, format));
  if (!isFields(settings)) return redactValue(name, settings, format);
  // In `{ PASSWORD: a,b }` the second half of the password is a key without a value.
  const named = Object.entries(settings).map(([key, value]) =>
    value === null && !isSettingName(key) ? [HIDDEN, null] : [key, value],
  );
  return mapValues(Object.fromEntries(named), (key, value) => {
    if (name === "annotations" && isHarmlessAnnotation(key) && isScalar(value)) return value;
    return isScalar(value) ? redactValue(key, value, format) : redactSettings(key, value, format);
  });
}

function redactListed(item: unknown, format: Format): unknown {
  if (isScalar(item)) return redactVariable(String(item));
  const name = isFields(item) ? item["name"] : undefined;
  if (!isFields(item) || typeof name !== "string") return redactSettings("", item, format);
  return mapValues(item, (key, value) => {
    if (key !== "value") return redactField(key, value, format);
    return redactSettings(name, value, format);
  });
}

/** The value of a setting, which may be a whole file. */
function redactValue(name: string, value: unknown, format: Format): unknown {
  if (value === null || value === undefined || typeof value === "boolean") return value;
  if (!isScalar(value)) return HIDDEN;
  const text = String(value);
  if (isHarmlessValue(text)) return value;
  const isFile = /\.(properties|config|conf|cfg|env)$|^content$/.test(name);
  const shown = redactSetting(name, text);
  if (shown !== HIDDEN) return shown === text ? value : shown;
  if (/\.(ya?ml|json)$/.test(name)) {
    const parsed = parseYaml(text);
    return isFields(parsed) ? JSON.stringify(redactSettings("", parsed, format)) : HIDDEN;
  }
  return isFile && !isSecretName(name) ? redactConfigFile(text) : HIDDEN;
}

function mapValues(fields: Fields, map: (name: string, value: unknown) => unknown): Fields {
  return Object.fromEntries(Object.entries(fields).map(([name, one]) => [name, map(name, one)]));
}

function isFields(value: unknown): value is Fields {
  if (typeof value !== "object" || value === null) return false;
  return Object.getPrototypeOf(value) === Object.prototype;
}

function isScalar(value: unknown): value is string | number | boolean {
  return ["string", "number", "boolean"].includes(typeof value);
}
