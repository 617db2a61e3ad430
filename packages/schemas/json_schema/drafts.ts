// The drafts of JSON Schema, and the check of a schema against its draft's metaschema. Only the
// metaschemas are compiled to code; a user's schema is merely their input.

import { Ajv, type ErrorObject, type Options } from "ajv";
import { Ajv2019 } from "ajv/dist/2019.js";
import { Ajv2020 } from "ajv/dist/2020.js";
import draft04 from "ajv-draft-04";
import { excerpt, InvalidSchema } from "../invalid_schema.ts";
import { isJsonArray, isJsonObject, type JsonNode, printJson } from "../json.ts";

/** Draft 7 only adds keywords to draft 6, so it stands for both. */
export type JsonDraft = 4 | 7 | 2019 | 2020;

const METASCHEMAS: Readonly<Record<JsonDraft, string>> = {
  4: "http://json-schema.org/draft-04/schema",
  7: "http://json-schema.org/draft-07/schema",
  2019: "https://json-schema.org/draft/2019-09/schema",
  2020: "https://json-schema.org/draft/2020-12/schema",
};

export function draftOf(document: JsonNode, fallback: JsonDraft = 7): JsonDraft {
  const uri = isJsonObject(document) ? document.get("$schema") : undefined;
  if (typeof uri !== "string") return fallback;
  if (uri.includes("draft-04")) return 4;
  if (uri.includes("2019-09")) return 2019;
  return uri.includes("2020-12") ? 2020 : 7;
}

/** A validator that ignores unknown keywords and formats, as the specification allows. */
export function newAjv(draft: JsonDraft, options: Options = {}): Ajv {
  const Validator = { 4: draft04.default, 7: Ajv, 2019: Ajv2019, 2020: Ajv2020 }[draft];
  return new Validator({
    strict: false,
    validateFormats: false,
    validateSchema: false,
    logger: false,
    ...options,
  });
}

const metaschemaValidators = new Map<JsonDraft, Ajv>();

/** Throws InvalidSchema with the path of the offending keyword. */
export function checkMetaschema(document: JsonNode, draft: JsonDraft): void {
  // Confluent accepts repeated entries in `enum` and `required`.
  const ajv = metaschemaValidators.get(draft) ?? newAjv(draft).removeKeyword("uniqueItems");
  metaschemaValidators.set(draft, ajv);
  if (ajv.validate(METASCHEMAS[draft], JSON.parse(printJson(withoutHarmless(document))))) return;
  const errors = ajv.errors ?? [];
  const deepest = errors.reduce((a, b) => (b.instancePath.length > a.instancePath.length ? b : a));
  throw new InvalidSchema(
    `Invalid JSON Schema at #${excerpt(deepest.instancePath)}: ${problemOf(deepest)}`,
  );
}

/** Keywords whose members have arbitrary names. */
const SCHEMA_MAPS = [
  "properties",
  "patternProperties",
  "definitions",
  "$defs",
  "dependencies",
  "dependentSchemas",
];

/** Removes keywords that constrain nothing, and that Confluent accepts despite the metaschema. */
function withoutHarmless(node: JsonNode, isMap = false): JsonNode {
  if (isJsonArray(node)) return node.map((item) => withoutHarmless(item));
  if (!isJsonObject(node)) return node;
  const kept = new Map<string, JsonNode>();
  for (const [key, value] of node) {
    const isEmpty = isJsonArray(value) && value.length === 0;
    if (!isMap && (key === "examples" || (key === "required" && isEmpty))) continue;
    kept.set(key, withoutHarmless(value, !isMap && SCHEMA_MAPS.includes(key)));
  }
  return kept;
}

function problemOf({ message, params }: ErrorObject): string {
  const allowed = params["allowedValues"] as readonly string[] | undefined;
  return allowed === undefined ? `it ${message}` : `it must be one of ${allowed.join(", ")}`;
}
