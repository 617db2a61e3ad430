// Validates values against a JSON Schema with Ajv. Ajv compiles the schema to code, so this is for
// applications and the command line, and never for a node.

import { reason } from "@odradek/base";
import { InvalidSchema } from "@odradek/schemas";
import { newAjv } from "@odradek/schemas/json_schema/drafts";
import { ofType } from "../framing.ts";
import type { LoadedSchema } from "../registry/schema_registry.ts";
import { useExactComparisons, useExactMultipleOf } from "./exact_keywords.ts";
import { type JsonDocument, parseDocument } from "./json_text.ts";

export interface JsonIssue {
  readonly message: string;
  readonly path: readonly string[];
}

/** Returns no issues if the document is valid. */
export type Validate = (document: JsonDocument) => readonly JsonIssue[];

type Ajv = ReturnType<typeof newAjv>;

/** Throws InvalidSchema. */
export function exactValidator(schema: LoadedSchema): Validate {
  const ofNumbers = compileValidator(schema, {}, [useExactMultipleOf]);
  let ofBigints: Validate | undefined;
  return (document) => {
    if (!document.hasLargeNumbers) return ofNumbers(document);
    ofBigints ??= compileValidator(schema, {}, [useExactMultipleOf, useExactComparisons]);
    return ofBigints(document);
  };
}

/** Throws InvalidSchema. */
export function compileValidator(
  schema: LoadedSchema,
  options: Parameters<typeof newAjv>[1],
  plugins: readonly ((ajv: Ajv) => void)[] = [],
): Validate {
  const { draft } = ofType("JSON", schema.parsed);
  const code = { regExp: Object.assign(regExp, { code: "regExp" }) };
  const ajv = newAjv(draft, { ownProperties: true, code, ...options });
  // After draft 4, `id` is an unknown keyword like any other, but Ajv rejects it.
  if (draft !== 4) ajv.removeKeyword("id");
  for (const plugin of plugins) plugin(ajv);
  const isValid = compile(ajv, schema);
  return (document) => {
    const context = { parentData: document, parentDataProperty: "value" };
    if (isValid(document.value, context as never)) return [];
    return (isValid.errors ?? []).map(({ message = "is invalid", instancePath, params }) => {
      const keys = instancePath.split("/").slice(1);
      const path = keys.map((key) => key.replaceAll("~1", "/").replaceAll("~0", "~"));
      return { message, path: path.concat(params["additionalProperty"] ?? []) };
    });
  };
}

/** Accepts what other languages do: leading flags such as `(?i)`, and needless escapes. */
function regExp(pattern: string, unicode: string): RegExp {
  const [prefix = "", flags = ""] = /^\(\?([ims]+)\)/.exec(pattern.replace(/^\^/, "")) ?? [];
  const source = pattern.replace(prefix, "");
  try {
    return new RegExp(source, flags + unicode);
  } catch {
    return new RegExp(source, flags);
  }
}

const DATA_KEYWORDS = /^(const|enum|default|examples|dependentRequired)$/;
const SCHEMAS_BY_NAME = /^((p|patternP)roperties|definitions|\$defs|dependen(cies|tSchemas))$/;

/**
 * Removes Ajv's own keywords where they do harm: `$async` makes every value look valid, and
 * `nullable` does not compile without `type`.
 */
function removeExtensions(node: unknown): void {
  if (typeof node !== "object" || node === null) return;
  const schema = node as Record<string, unknown>;
  if (typeof schema["$async"] !== "object") delete schema["$async"];
  const isNullable = schema["nullable"] === true && "type" in schema;
  if (!isNullable && typeof schema["nullable"] !== "object") delete schema["nullable"];
  for (const [key, member] of Object.entries(schema)) {
    if (DATA_KEYWORDS.test(key)) continue;
    removeExtensions(SCHEMAS_BY_NAME.test(key) ? Object.values(member ?? {}) : member);
  }
}

function schemaOf(text: string): object {
  // A limit such as 1e999 is valid in a schema, although not in a record.
  const { value } = parseDocument(text, "bigint", { allowsInfinity: true });
  removeExtensions(value);
  return value as object;
}

function compile(ajv: Ajv, { parsed, dependencies }: LoadedSchema) {
  const root = schemaOf(parsed.text);
  const unused = new Set(dependencies);
  for (;;) {
    try {
      return ajv.compile(root);
    } catch (cause) {
      // A reference is named like its `$ref`, which Ajv has resolved against the base URI.
      const { missingSchema: uri = "" } = cause as { missingSchema?: string };
      const named = [...unused].filter(({ name }) => isNamed(uri, name));
      const found = named.sort((a, b) => b.name.length - a.name.length)[0] ?? [...unused][0];
      if (uri === "" || found === undefined) {
        throw new InvalidSchema(`Cannot compile the JSON Schema: ${reason(cause)}`, { cause });
      }
      unused.delete(found);
      ajv.addSchema(schemaOf(found.text), named.length > 0 ? uri : found.name);
    }
  }
}

function isNamed(uri: string, name: string): boolean {
  return `/${uri}`.endsWith(`/${name.replace(/^(\.{0,2}\/)+|#.*$/g, "")}`);
}
