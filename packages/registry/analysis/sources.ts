// Collects the texts that a schema refers to, directly or not, for the parser.

import { type Dependency, isSchemaType, type SchemaSource } from "@odradek/schemas/schema";
import { RegistryError } from "../errors.ts";
import type { SchemaContent, SubjectVersion } from "../model/schema.ts";
import { contextOf, qualify } from "../model/subject.ts";
import type { RegistryState } from "../state/state.ts";

/** A schema, with the subject whose context its references are relative to. */
export type PlacedSchema = Pick<SubjectVersion, "subject" | "schema">;

export interface RegistrySource extends SchemaSource {
  /**
   * Set if references of one name lead to different schemas. `dependencies` has only the first, as
   * in clients. Earlier releases loaded all, and a schema that they accepted may need that.
   */
  readonly allDependencies?: readonly Dependency[];
}

export interface ResolvedSource {
  readonly source: RegistrySource;
  /** The stored schemas that it includes. It stays valid while they are the same objects. */
  readonly included: readonly SchemaContent[];
  /** The number of characters in all texts. */
  readonly length: number;
}

/** These limit what the registry's own thread does before the parser's limits apply. */
const DEPENDENCIES_MAX = 1000;
const STEPS_MAX = 50_000;
const LENGTH_MAX = 8 * 1024 * 1024;

/** Throws RegistryError if a reference does not exist, or there are too many. */
export function resolveSource(state: RegistryState, root: PlacedSchema): ResolvedSource {
  const { type, text } = root.schema;
  if (!isSchemaType(type)) throw invalidSchema(`Unknown schemaType ${JSON.stringify(type)}`);
  const { dependencies: all, ...loaded } = collect(state, root, { isByName: false });
  if (new Set(all.map(({ name }) => name)).size === all.length) {
    return { source: { type, text, dependencies: all }, ...loaded };
  }
  const { dependencies } = collect(state, root, { isByName: true });
  return { source: { type, text, dependencies, allDependencies: all }, ...loaded };
}

function collect(
  state: RegistryState,
  root: PlacedSchema,
  { isByName }: { readonly isByName: boolean },
): Omit<ResolvedSource, "source"> & { readonly dependencies: readonly Dependency[] } {
  const dependencies: Dependency[] = [];
  const included: SchemaContent[] = [];
  const seen = new Map<string, Set<SchemaContent>>();
  let [length, steps, count] = [root.schema.text.length, 0, 0];
  const visit = ({ subject, schema }: PlacedSchema): void => {
    for (const { name, ...reference } of schema.references) {
      const target = referredVersion(
        state,
        qualify(reference.subject, contextOf(subject)),
        reference,
      );
      const schemas = seen.get(name) ?? new Set();
      if (++steps > STEPS_MAX) throw tooLarge(`more than ${STEPS_MAX} references`);
      if (isByName ? schemas.size > 0 : schemas.has(target.schema)) continue;
      seen.set(name, schemas.add(target.schema));
      length += target.schema.text.length + name.length;
      if (++count > DEPENDENCIES_MAX) throw tooLarge(`more than ${DEPENDENCIES_MAX} schemas`);
      if (length > LENGTH_MAX) throw tooLarge(`more than ${LENGTH_MAX} characters`);
      visit(target);
      dependencies.push({ name, text: target.schema.text });
      included.push(target.schema);
    }
  };
  visit(root);
  return { dependencies, included, length };
}

/** Like `resolveSource`, but returns the error. Another registry may have stored such a schema. */
export function resolveStored(
  state: RegistryState,
  entry: SubjectVersion,
): ResolvedSource | RegistryError {
  try {
    return resolveSource(state, entry);
  } catch (error) {
    if (error instanceof RegistryError) return error;
    throw error;
  }
}

function referredVersion(
  state: RegistryState,
  subject: string,
  { version }: { readonly version: number },
): SubjectVersion {
  const found = state.version(subject, version);
  if (found !== undefined) return found;
  throw missingReference(subject, version);
}

export function missingReference(subject: string, version: number): RegistryError {
  return invalidSchema(`The referenced version ${version} of subject '${subject}' does not exist`);
}

export function invalidSchema(problem: string): RegistryError {
  return new RegistryError("INVALID_SCHEMA", `Invalid schema: ${problem}`);
}

function tooLarge(what: string): RegistryError {
  return new RegistryError("TOO_LARGE", `The schema and its references have ${what}`);
}
