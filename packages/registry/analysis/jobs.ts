// The work on untrusted schema texts. A node runs it on a thread of its own, so that no schema can
// delay a lookup. Arguments and results are plain values, and an invalid schema is a result.

import {
  type CompatibilityOptions,
  checkCompatibility,
  InvalidSchema,
  type ParsedSchema,
  parseSchema,
  type SchemaSource,
  SchemaTooComplex,
} from "@odradek/schemas";
import type { RegistrySource } from "./sources.ts";

export interface SchemaProblem {
  readonly problem: string;
  readonly isTooLarge: boolean;
}

export interface PrintedTexts {
  readonly text: string;
  readonly normalized: string;
  readonly recordNames: readonly string[];
  /** For Avro with references: the normalized text with the referenced types inlined. */
  readonly inlined?: string;
  /** For Protobuf that declares map entries: the text with `map<>` instead. */
  readonly withMaps?: string | undefined;
  /** For Protobuf with unresolved options or imports: the texts without them. */
  readonly stripped?: Pick<PrintedTexts, "text" | "normalized">;
}

export interface PrintedCandidate extends PrintedTexts {
  /** Set if the schema could only have been stored by another registry, and must not be new. */
  readonly strictProblem?: string;
}

export interface ComparisonJob extends CompatibilityOptions {
  readonly candidate: RegistrySource;
  readonly version: number;
  readonly previous: RegistrySource;
}

const JOBS = {
  printCandidate(source: RegistrySource): PrintedCandidate | SchemaProblem {
    const strict = attempt(() => printed(parseSchema(source), source));
    if (!("problem" in strict) || strict.isTooLarge) return strict;
    const lenient = attempt(() => printed(parseStored(source), source));
    return "problem" in lenient
      ? withTypeHint(strict, source)
      : { ...lenient, strictProblem: strict.problem };
  },

  printStored: (sources: readonly RegistrySource[]): (PrintedTexts | SchemaProblem)[] =>
    sources.map((source) => attempt(() => printed(parseStored(source), source))),

  /** Avro with its references inlined, or Protobuf as a descriptor. */
  reformat: (source: RegistrySource): { readonly text: string } | SchemaProblem =>
    attempt(() => {
      const schema = parseStored(source);
      return { text: schema.type === "AVRO" ? schema.inlined() : schema.serialized() };
    }),

  /** Returns the incompatibilities. A comparison that is impossible counts as one. */
  compare({ candidate, version, previous, ...options }: ComparisonJob): readonly string[] {
    const result = attempt(() => {
      const earlier = [{ version, schema: parseStored(previous) }];
      return { messages: checkCompatibility(parseStored(candidate), earlier, options) };
    });
    if ("messages" in result) return result.messages;
    return [`NOT_COMPARABLE: cannot compare with version ${version}: ${result.problem}`];
  },
};

export type JobName = keyof typeof JOBS;

/** Rejects only if the job could not be run, or had to be terminated. */
export type RunJob = <Name extends JobName>(
  name: Name,
  argument: Parameters<(typeof JOBS)[Name]>[0],
) => Promise<ReturnType<(typeof JOBS)[Name]>>;

/** Runs a job on the calling thread. */
export const runJobInline: RunJob = async (name, argument) =>
  JOBS[name](argument as never) as never;

/** A request without `schemaType` is Avro, which its sender may not have meant. */
function withTypeHint(found: SchemaProblem, { type, text }: SchemaSource): SchemaProblem {
  if (type !== "AVRO" || !/\b(syntax|edition) ?=|"\$schema"|"object"/.test(text)) return found;
  const hint = "schemaType defaults to AVRO; the others are PROTOBUF and JSON";
  return { ...found, problem: `${found.problem} (${hint})` };
}

function parseStored(source: RegistrySource, { dropUnresolved = false } = {}): ParsedSchema {
  const options = { strict: false, dropUnresolved };
  try {
    return parseSchema(source, options);
  } catch (error) {
    if (source.allDependencies === undefined) throw error;
    return parseSchema({ ...source, dependencies: source.allDependencies }, options);
  }
}

function printed(schema: ParsedSchema, source: RegistrySource): PrintedTexts {
  const texts = {
    text: schema.text,
    normalized: schema.normalized(),
    recordNames: schema.recordNames,
    withMaps: withMaps(schema),
  };
  if (schema.type === "AVRO" && source.dependencies?.length) {
    // No client could send an inlined text that exceeds the limits.
    const result = attempt(() => ({ ...texts, inlined: schema.inlined({ isSorted: true }) }));
    return "problem" in result ? texts : result;
  }
  if (schema.type !== "PROTOBUF" || !schema.hasUnresolved) return texts;
  const stripped = parseStored(source, { dropUnresolved: true });
  return {
    ...texts,
    stripped: { text: withMaps(stripped) ?? stripped.text, normalized: stripped.normalized() },
  };
}

function withMaps(schema: ParsedSchema): string | undefined {
  if (schema.type !== "PROTOBUF" || !schema.text.includes("map_entry")) return undefined;
  const text = schema.withMaps();
  return text === schema.text ? undefined : text;
}

function attempt<T extends object>(work: () => T): T | SchemaProblem {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof InvalidSchema)) throw error;
    const isTooLarge = error instanceof SchemaTooComplex && error.limit === "size";
    return { problem: error.message, isTooLarge };
  }
}
