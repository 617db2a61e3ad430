// References in values that are set while a node runs. They are looked up each time that the values
// are set, so that a renewed certificate is read again by setting the same reference.

import { referencesIn } from "@odradek/base/texts/references";
import type { ReferencedValue } from "@odradek/base/texts/resources";

/**
 * What texts with references stand for, by the text. The providers are those that the node had at
 * its start: who alters a configuration cannot widen what they allow. Never rejects.
 */
export type LookUp = (texts: readonly string[]) => Promise<ReadonlyMap<string, ReferencedValue>>;

/** Those of the texts that have references. */
export function referring(texts: Iterable<string>): string[] {
  return [...new Set(texts)].filter((text) => referencesIn(text).length > 0);
}

/** The values that were found. */
export function valuesOf(found: ReadonlyMap<string, ReferencedValue>): ReadonlyMap<string, string> {
  return new Map(
    [...found].flatMap(([text, one]) => ("value" in one ? [[text, one.value] as const] : [])),
  );
}
