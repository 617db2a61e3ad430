// The metadata that audit events add to a request: topic names, and previous config values.

import type { Uuid } from "@odradek/base";
import { isKeptIfOmitted } from "../../extensions/keys.ts";
import { type ClusterImage, configKey } from "../../image.ts";
import { clientMetricsDefinition } from "../catalogue.ts";
import { HIDDEN, redact } from "../security/redact.ts";
import { isHarmlessSetting, isSettingName } from "./harmless.ts";

interface AuditedKey {
  readonly name: string;
  readonly value: string | null;
  readonly configOperation?: number;
}

interface AuditedConfigResource {
  readonly resourceType: number;
  readonly resourceName: string;
  readonly configs: readonly AuditedKey[];
}

export interface ImageAuditView {
  topicName(id: Uuid): string | undefined;
  configChanges(resource: AuditedConfigResource, replaces: boolean): Record<string, unknown>[];
}

const OPERATIONS = ["set", "delete", "append", "subtract"];
const DELETE = 1;
const BROKER_LOGGER = 8;
const LOG_LEVEL = /^(off|fatal|error|warn|info|debug|trace)$/i;
/** Limits of the work for one resource. An event is truncated well before them. */
const LIMITS = { keys: 200, valueLength: 2000 };

export function auditView(image: ClusterImage): ImageAuditView {
  return {
    topicName: (id) => image.topics.get(id)?.name,
    configChanges(resource, replaces) {
      const { resourceType, resourceName } = resource;
      const configs = resource.configs.slice(0, LIMITS.keys);
      const before = image.configs.get(configKey(resourceType, resourceName));
      const names = new Set(configs.map(({ name }) => name));
      const deleted = (replaces ? [...(before?.keys() ?? [])] : [])
        .filter((name) => !names.has(name) && !isKeptIfOmitted(resource, name))
        .map((name): AuditedKey => ({ name, value: null, configOperation: DELETE }));
      const shown = [...configs, ...deleted].slice(0, LIMITS.keys);
      return shown.map(({ name, value, configOperation = 0 }) => {
        const op = OPERATIONS[configOperation];
        const given = configOperation === DELETE ? null : value;
        if (resourceType === BROKER_LOGGER && (given === null || LOG_LEVEL.test(given))) {
          return { name, op, value: given };
        }
        return {
          name: shownConfigName(name),
          op,
          value: shownConfigValue(name, given),
          previous: shownConfigValue(name, before?.get(name) ?? null),
        };
      });
    },
  };
}

/** A mistyped command can turn a part of a password into a key. */
export function shownConfigName(name: string): string {
  return isSettingName(name) || clientMetricsDefinition(name) !== undefined ? name : HIDDEN;
}

/** Hides the values of sensitive and unknown keys, and credentials within other values. */
export function shownConfigValue(name: string, value: string | null): string | null {
  if (value === null) return null;
  const isHarmless = isHarmlessSetting(name) || clientMetricsDefinition(name) !== undefined;
  if (!isHarmless || /[\r\n]/.test(value.trim())) return HIDDEN;
  return /^[\d.,:*-]*$/.test(value) ? value : redact(value.slice(0, LIMITS.valueLength));
}
