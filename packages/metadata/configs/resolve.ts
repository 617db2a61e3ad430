// Merges the sources of a node's configuration and classifies each setting: refused,
// known, ignored, or unknown. node_config.ts interprets the values.

import { editDistance } from "@odradek/base/texts/edit_distance";
import { Fault } from "@odradek/base";
import { excessText, SENT_BYTES_MAX, SENT_KEYS } from "@odradek/base/texts/size_limits";
import { brokerDefinition, TOPIC_CONFIGS, withoutListener } from "./catalogue.ts";
import type { ConfigDefinition } from "./definition.ts";
import { isIgnored, isTieringKey, REFUSED, SUCCESSORS } from "./ignored.ts";
import { allowed, HIDDEN, parseConfig, textOf } from "./parse.ts";
import { mayBeSecretName } from "./redaction/stray_lines.ts";
import { ResolvedConfig } from "./resolved_config.ts";
import type { LookUp } from "./sources/look_up.ts";
import { merged } from "./sources/merged.ts";
import { isOfProvider } from "./sources/references.ts";
import type { Setting } from "./sources/setting.ts";
import { meantBy, unknownOwnKeyProblem } from "./unknown_keys.ts";

export interface Resolution {
  readonly config: ResolvedConfig;
  /** Warnings of one line each, to be logged at the start. */
  readonly warnings: readonly string[];
  /** Remarks of one line each, to be logged at level debug. */
  readonly notes: readonly string[];
}

/** Finding the nearest key takes milliseconds, so further unknown keys are only counted. */
const UNKNOWN_WARNINGS_MAX = 100;
/** Characters of a value in a message. */
const SHOWN_LENGTH_MAX = 1000;

/**
 * Merges the sources, which come in ascending order of precedence. Throws Fault "configuration"
 * with one line that names the key, its value, its origin and the remedy. `lookUp`: for references
 * that are set later.
 */
export function resolveConfig(
  sources: readonly (readonly Setting[])[],
  lookUp?: LookUp,
): Resolution {
  const settings = withAliases(merged(sources));
  const warnings: string[] = [];
  const notes: string[] = [];
  const idle: Setting[] = [];
  const config = new ResolvedConfig(settings, undefined, lookUp);
  const isTiering = config.value("remote.log.storage.system.enable");
  let unknownKeys = 0;
  for (const [name, setting] of settings) {
    if (isOfProvider(name)) continue;
    refuseWhatIsNot(setting);
    rejectUnknownOwnKey(setting);
    const definition = brokerDefinition(name);
    const successor = SUCCESSORS.get(name);
    if (successor !== undefined) {
      warnings.push(`${name} (${setting.origin}) has no effect: it was replaced by ${successor}`);
    } else if (isIgnored(name) || (!isTiering && isTieringKey(name))) {
      notes.push(`${name} (${setting.origin}) is accepted and has no effect`);
    } else if (/^listener\.name\.[^.]*[A-Z]/.test(name)) {
      const remedy = "write the name of the listener in lower case";
      warnings.push(`${name} (${setting.origin}) has no effect: ${remedy}`);
    } else if (definition === undefined) {
      refuseMisspelt(setting);
      if (++unknownKeys <= UNKNOWN_WARNINGS_MAX) warnings.push(unknown(setting));
    } else {
      checkSentLength(setting);
      refuseBadValue(setting, definition);
      if (!definition.hasEffect && asksForSomething(setting, definition)) idle.push(setting);
    }
  }
  if (unknownKeys > UNKNOWN_WARNINGS_MAX) {
    const listed = `only the first ${UNKNOWN_WARNINGS_MAX} are listed`;
    warnings.push(`${unknownKeys} unknown keys have no effect; ${listed}`);
  }
  if (idle.length > 0) warnings.push(withoutEffect(idle));
  return { config, warnings, notes };
}

/** Whether some value of the key keeps a node from starting. */
export function isRefusedWhenSet(name: string): boolean {
  return REFUSED.some((row) => row.name === name);
}

/** The name of a setting in messages: `num.partitions="0" (server.properties line 4)`. */
export function named(setting: Setting): string {
  const definition = brokerDefinition(setting.name);
  // DescribeConfigs also hides a boolean, as Kafka does, but a boolean is no secret.
  const hidden =
    definition === undefined
      ? /(password|secret|key|jaas\.config)$/.test(setting.name)
      : definition.sensitive && definition.type !== "boolean";
  const value = hidden ? HIDDEN : (setting.written ?? setting.text).trim();
  const shown = value.length > SHOWN_LENGTH_MAX ? `${value.slice(0, SHOWN_LENGTH_MAX)}…` : value;
  return `${setting.name}="${shown}" (${setting.origin})`;
}

/** Each of node.id and broker.id stands for both (KIP-631). */
function withAliases(settings: Map<string, Setting>): Map<string, Setting> {
  const node = settings.get("node.id");
  const broker = settings.get("broker.id");
  if (node && broker && node.text.trim() !== broker.text.trim()) {
    const what = `${named(node)} beside ${named(broker)}`;
    throw new Fault("configuration", `Cannot use ${what}: they must be equal; remove broker.id`);
  }
  if (node && !broker) settings.set("broker.id", { ...node, name: "broker.id" });
  if (broker && !node) settings.set("node.id", { ...broker, name: "node.id" });
  return settings;
}

function refuseWhatIsNot(setting: Setting): void {
  const { name, text } = setting;
  const never = REFUSED.find((row) => row.name === withoutListener(name) && row.refuses(text));
  if (never !== undefined) refuse(setting, `${never.reason}; ${never.remedy}`);
}

/** The value is not quoted, because the misspelt key may be that of a secret. */
function rejectUnknownOwnKey({ name, origin }: Setting): void {
  const problem = unknownOwnKeyProblem(name);
  if (problem === undefined) return;
  throw new Fault("configuration", `Cannot use ${name} (${origin}): ${problem}`);
}

/** Keys that keep clients out: without them a node is open. */
const CLOSING = ["authorizer.class.name", "ssl.client.auth", "odradek.oauth.groups.claim"];
/** As many characters may differ in what is taken for a misspelling of one. */
const MISSPELT_MAX = 3;

/** Refuses a misspelt key where a warning would leave open what its operator meant to close. */
function refuseMisspelt(setting: Setting): void {
  const name = withoutListener(setting.name);
  const meant = CLOSING.find(
    (key) => name.length - key.length <= MISSPELT_MAX && editDistance(name, key) <= MISSPELT_MAX,
  );
  if (meant !== undefined) refuse(setting, `unknown key; use ${meant}`);
}

/** A longer value could not be encoded, and the node would never register. */
function checkSentLength({ name, text, origin }: Setting): void {
  if (!SENT_KEYS.has(name)) return;
  const { length } = new TextEncoder().encode(text.trim());
  if (length <= SENT_BYTES_MAX) return;
  const sizes = excessText(length, SENT_BYTES_MAX);
  throw new Fault("configuration", `Cannot use ${name} (${origin}): ${sizes}`);
}

function refuseBadValue(setting: Setting, definition: ConfigDefinition): void {
  if (parseConfig(definition, setting.text).ok) return;
  const hint = /\s#/.test(setting.text) ? "; a comment needs a line of its own" : "";
  refuse(setting, `expected ${allowed(definition)}${hint}`);
}

function refuse(setting: Setting, why: string): never {
  throw new Fault("configuration", `Cannot use ${named(setting)}: ${why}`);
}

/** Kafka's own example files set many keys to their defaults: that is worth no warning. */
function asksForSomething({ text }: Setting, definition: ConfigDefinition): boolean {
  const parsed = parseConfig(definition, text);
  return parsed.ok && parsed.text !== (textOf(definition.type, definition.default) ?? "");
}

function withoutEffect(idle: readonly Setting[]): string {
  const names = idle.map(({ name, origin }) => `${name} (${origin})`).join(", ");
  return idle.length === 1
    ? `${names} is set and has no effect`
    : `Keys that have no effect: ${names}`;
}

function unknown({ name, text, origin }: Setting): string {
  const what = `Unknown key ${name} (${origin}) has no effect`;
  const topic = Object.entries(TOPIC_CONFIGS).find(([key]) => key === name)?.[1].broker;
  if (topic !== undefined) {
    return `${what}: it is a topic config; set the broker-wide default with ${topic}`;
  }
  const meant = meantBy(name);
  if (meant !== undefined) return `${what}; did you mean ${meant}?`;
  // A variable has the prefix KAFKA_, so it is not a stray line.
  if (origin.startsWith("environment ") || !mayBeSecretName(name, text)) return what;
  const remedy = "if it continues a value, end the line before it with a backslash";
  return `Unknown key ${HIDDEN} (${origin}) has no effect; ${remedy}`;
}
