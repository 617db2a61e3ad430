// References in a node's configuration: what they stand for is looked up once, before the threads
// start, so that all threads have the same values. Secrets do not reach messages: a setting keeps
// the text as it was written.

import { Fault } from "@odradek/base";
import { javaPattern } from "@odradek/base/patterns/java/java_pattern";
import {
  credentialsReader,
  type ReferenceSources,
  type Reference,
  referenceReader,
  referencesIn,
  resourcesIn,
  shownReference,
  withoutReferences,
  VALUE_LENGTH_MAX,
} from "@odradek/base/texts/references";
import type { ReferencedResource } from "@odradek/base/texts/resources";
import { brokerDefinition } from "../catalogue.ts";
import type { Setting } from "./setting.ts";

/** What references stand for, by the text of the reference. */
export type Referenced = ReadonlyMap<string, string>;

export const PROVIDERS = "config.providers";

/** Whether the key belongs to one of the providers that `config.providers` names. */
export function isOfProvider(name: string): boolean {
  return name.startsWith(`${PROVIDERS}.`);
}

/** The resources of Kubernetes that must be read before `readReferences`. */
export function referencedResources(settings: ReadonlyMap<string, Setting>): ReferencedResource[] {
  const texts = textsOf(settings);
  return [...settings.values()]
    .filter((setting) => ownReferences(setting).length > 0)
    .flatMap(({ text }) => resourcesIn(text, texts));
}

function textsOf(settings: ReadonlyMap<string, Setting>): ReadonlyMap<string, string> {
  return new Map([...settings].map(([name, { text }]) => [name, text]));
}

/**
 * Looks up all references in keys that have an effect. Throws Fault "configuration", which names
 * the key and the reference, for one that leads to nothing. Kafka would take its text for the
 * value.
 */
export function readReferences(
  settings: ReadonlyMap<string, Setting>,
  places: ReferenceSources,
): Referenced {
  const findDeclared = referenceReader(textsOf(settings), places, javaPattern);
  const referenced = new Map<string, string>();
  for (const setting of settings.values()) {
    const find = setting.isPasswordFile ? credentialsReader(places) : findDeclared;
    for (const reference of ownReferences(setting)) {
      const found = find(reference);
      if ("problem" in found) refuse(setting, reference, found.problem);
      referenced.set(reference.text, found.value);
    }
  }
  return referenced;
}

/** A setting with the values that its references stand for. */
export function withValues(setting: Setting, referenced: Referenced): Setting {
  if (ownReferences(setting).length === 0) return setting;
  let length = setting.text.length;
  const text = withoutReferences(setting.text, (reference) => {
    const value = referenced.get(reference.text);
    if (value === undefined) refuse(setting, reference, "the reference has not been resolved");
    length += value.length;
    if (length > VALUE_LENGTH_MAX) refuse(setting, reference, "the value becomes too long");
    return value;
  });
  return { ...setting, text, written: setting.text };
}

/** Shorter values are in many words, and no secrets. */
const SECRET_LENGTH_MIN = 4;

/**
 * A message with references in the place of what they stand for, since that may be a secret which
 * was put into a key that is shown.
 */
export function withoutSecrets(message: string, referenced: Referenced): string {
  return [...referenced]
    .filter(([, value]) => value.length >= SECRET_LENGTH_MIN)
    .sort(([, one], [, other]) => other.length - one.length)
    .reduce((text, [reference, value]) => text.replaceAll(value, () => reference), message);
}

/** Those of keys without a meaning here are left alone. */
function ownReferences({ name, text }: Setting): readonly Reference[] {
  return brokerDefinition(name) === undefined ? [] : referencesIn(text);
}

function refuse({ name, origin }: Setting, reference: Reference, problem: string): never {
  const text = shownReference(reference);
  throw new Fault("configuration", `Cannot use ${name} (${origin}): ${text}: ${problem}`);
}
