// Suggestions for unknown broker keys, and the rule that rejects those with this project's prefix.
// Other unknown keys are accepted as in Kafka, where they may configure a plugin.

import { editDistance } from "@odradek/base/texts/edit_distance";
import { BROKER_CONFIGS, brokerDefinition } from "./catalogue.ts";
import { nearest } from "./nearest.ts";
import { SOURCE_CLIENT_KEYS } from "./tables/mirroring.ts";

const LISTENER_PREFIX = /^listener\.name\.[^.]+\.((plain|scram-sha-\d+|oauthbearer|gssapi)\.)?/;
const SOURCE_PREFIX = /^odradek\.mirror\.[^.]+\.(?=.+\.)/;
const OWN = "odradek";

/** The key that an unknown one is probably a misspelling of. */
export function meantBy(unknownName: string): string | undefined {
  const [listener = ""] = LISTENER_PREFIX.exec(unknownName) ?? [];
  const name = unknownName.slice(listener.length);
  const keys = Object.keys(BROKER_CONFIGS);
  const meant = hasOwnPrefix(name) ? nearestOwn(name, keys) : nearest(name, keys);
  return meant === undefined ? undefined : listener + meant;
}

/** Why an `odradek.*` key is rejected, with the remedy; undefined for a valid or a foreign key. */
export function unknownOwnKeyProblem(name: string): string | undefined {
  if (!hasOwnPrefix(name.replace(LISTENER_PREFIX, ""))) return undefined;
  if (brokerDefinition(name) !== undefined) return undefined;
  const meant = meantBy(name);
  return meant === undefined
    ? "unknown key; remove it, or see docs/reference/configuration.md for the valid keys"
    : `unknown key; did you mean ${meant}?`;
}

/** The prefix itself may have one typo. */
function hasOwnPrefix(name: string): boolean {
  const dot = name.indexOf(".");
  if (Math.abs(dot - OWN.length) > 1) return false;
  return editDistance(name.slice(0, dot).toLowerCase(), OWN) <= 1;
}

/** Compares without the common prefix, which would make unrelated keys look similar. */
function nearestOwn(name: string, keys: readonly string[]): string | undefined {
  const [source] = SOURCE_PREFIX.exec(name) ?? [];
  if (source !== undefined) {
    const properties = [...Object.keys(SOURCE_CLIENT_KEYS), ...keys];
    const valid = properties.filter((key) => brokerDefinition(source + key) !== undefined);
    const meant = nearest(name.slice(source.length), valid);
    return meant && source + meant;
  }
  const bySuffix = new Map(keys.map((key) => [key.replace(/^odradek\./, ""), key]));
  const meant = nearest(name.slice(name.indexOf(".") + 1), bySuffix.keys());
  return meant && bySuffix.get(meant);
}
