// Digests by which schemas are matched, however their texts were printed. They do not cover
// metadata and rule sets.

import { digestOf, type SchemaContent, withSortedReferences } from "../model/schema.ts";
import type { PrintedTexts, SchemaProblem } from "./jobs.ts";

interface Digests {
  readonly printed: string;
  readonly normalized: string;
}

/** Has a digest for each of the `PrintedTexts`. */
export interface Fingerprint extends Digests {
  readonly inlined?: string | undefined;
  readonly withMaps?: string | undefined;
  readonly stripped?: Digests | undefined;
  readonly recordNames: readonly string[];
  /** Why the schema cannot be parsed. Its digests are then empty. */
  readonly problem?: string;
}

export function fingerprintOf(
  schema: SchemaContent,
  texts: PrintedTexts | Pick<SchemaProblem, "problem">,
): Fingerprint {
  if ("problem" in texts)
    return { printed: "", normalized: "", recordNames: [], problem: texts.problem };
  const { inlined, withMaps, stripped, recordNames } = texts;
  const digests = ({ text, normalized }: Pick<PrintedTexts, "text" | "normalized">): Digests => ({
    printed: digestOf({ ...schema, text }),
    normalized: digestOf({ ...withSortedReferences(schema), text: normalized }),
  });
  return {
    ...digests(texts),
    inlined: inlined && digestOf({ ...schema, text: inlined, references: [] }),
    withMaps: withMaps && digestOf({ ...schema, text: withMaps }),
    stripped: stripped && digests(stripped),
    recordNames,
  };
}
