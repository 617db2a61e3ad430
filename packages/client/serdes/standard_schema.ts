// Checks values by any schema that follows Standard Schema (https://standardschema.dev), as those
// of Zod, Valibot and ArkType do. The types are its version 1.

import { isPromise } from "./is_promise.ts";

/** A schema that validates values, and may transform them. */
export interface StandardSchema<Output = unknown> {
  readonly "~standard": {
    readonly version: 1;
    readonly vendor: string;
    readonly validate: (value: unknown) => SchemaResult<Output> | Promise<SchemaResult<Output>>;
  };
}

/** A schema that declares its input type. The property exists only in the types. */
export interface SchemaWithInput<Input> {
  readonly "~standard": { readonly types?: { readonly input: Input } | undefined };
}

export type SchemaResult<Output> =
  | { readonly value: Output; readonly issues?: undefined }
  | { readonly issues: readonly SchemaIssue[] };

export interface SchemaIssue {
  readonly message: string;
  /** The path of the issue within the value; absent for the value itself. */
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

/** A value does not match its schema. The message lists all issues with their paths. */
export class SchemaMismatch extends Error {
  override readonly name = "SchemaMismatch";
  readonly issues: readonly SchemaIssue[];

  constructor(issues: readonly SchemaIssue[]) {
    super(issues.map(shown).join("; "));
    this.issues = issues;
  }
}

/** What the schema makes of a value. Throws, or rejects with, SchemaMismatch. */
export function checked<Output>(
  value: unknown,
  schema: StandardSchema<Output>,
): Output | Promise<Output> {
  const result = schema["~standard"].validate(value);
  return isPromise(result) ? result.then(outputOf) : outputOf(result);
}

function outputOf<Output>(result: SchemaResult<Output>): Output {
  if (result.issues !== undefined) throw new SchemaMismatch(result.issues);
  return result.value;
}

function shown({ message, path = [] }: SchemaIssue): string {
  const keys = path.map((one) => String(typeof one === "object" ? one.key : one));
  return keys.length === 0 ? message : `${keys.join(".")}: ${message}`;
}
