// Finds the query parameters and body fields that a route does not implement. Ignoring one silently
// would report success for something that was not done.

import { HttpError, type HttpRequest } from "@odradek/http";
import { RegistryError, type RegistryErrorName } from "../errors.ts";
import type { JsonFields } from "../model/json.ts";

const FLAG = ["true", "false"];
const ANY = undefined;

/** Known parameters, with their valid values in lower case. No route lists the last five. */
const PARAMETERS = {
  contextPrefix: ANY,
  defaultToGlobal: FLAG,
  deleted: FLAG,
  deletedAsNegative: FLAG,
  deletedOnly: FLAG,
  fetchMaxId: FLAG,
  force: FLAG,
  format: ["default", "resolved", "serialized"],
  key: ANY,
  latestOnly: FLAG,
  limit: ANY,
  name: ANY,
  normalize: FLAG,
  offset: ANY,
  permanent: FLAG,
  recursive: FLAG,
  referenceFormat: ["default", "qualified"],
  ruleType: ANY,
  subject: ANY,
  subjectPrefix: ANY,
  value: ANY,
  verbose: FLAG,
  aliases: FLAG,
  associationType: ANY,
  findTags: ANY,
  lifecycle: ANY,
  resourceType: ANY,
};

export type QueryParameter = keyof typeof PARAMETERS;

export const PAGING: readonly QueryParameter[] = ["offset", "limit"];

/**
 * franz-go repeats these on all requests of an operation. Every route on which one could make a
 * difference implements it.
 */
const EVERYWHERE: readonly QueryParameter[] = ["normalize", "verbose", "deleted", "format"];

/** The spellings of Confluent's Python client. */
const SYNONYMS = new Map([
  ["deleted_only", "deletedOnly"],
  ["reference_format", "referenceFormat"],
]);
/** Clients also send the flags that the application has not set. */
const UNSET = ["false", "undefined", "none"];

/** Returns the parameters under their standard names. Throws HttpError 400. */
export function readQuery(
  request: HttpRequest,
  implemented: readonly QueryParameter[],
): URLSearchParams {
  const query = new URLSearchParams();
  for (const [given, text] of request.query) {
    const [name, value] = [(SYNONYMS.get(given) ?? given) as QueryParameter, text.toLowerCase()];
    const isUnset = value === "" || (PARAMETERS[name] === FLAG && UNSET.includes(value));
    if (!isUnset || !Object.hasOwn(PARAMETERS, name)) {
      if (!implemented.includes(name) && !EVERYWHERE.includes(name)) {
        throw badRequest(unsupported("parameter", name, implemented));
      }
      if (PARAMETERS[name]?.includes(value) === false) {
        const valid = PARAMETERS[name].join(", ");
        throw badRequest(`Invalid ${name} ${quote(text)}: expected one of ${valid}`);
      }
    }
    query.append(name, text);
  }
  return query;
}

export function badRequest(message: string): HttpError {
  return new HttpError(400, message);
}

export interface BodyFields {
  readonly implemented: readonly string[];
  /** Confluent's other fields. They may be false or empty, which requests nothing. */
  readonly unsupported?: readonly string[];
  /** The remedy for some of the unsupported fields. */
  readonly replaced?: { readonly names: readonly string[]; readonly remedy: string };
  /** Read-only fields of a response, which tools send back when they copy a schema. */
  readonly echoed?: readonly string[];
  /** A minimal body, for the error message. */
  readonly example: string;
  readonly error: RegistryErrorName;
}

/** Throws RegistryError for an unsupported field. A null field counts as absent. */
export function checkBody(body: JsonFields, fields: BodyFields): void {
  const { implemented, replaced, echoed, example, error } = fields;
  for (const [name, value] of Object.entries(body)) {
    if (value === null || implemented.includes(name) || echoed?.includes(name)) continue;
    const isOff = value === false || value === "" || (Array.isArray(value) && value.length === 0);
    if (isOff && fields.unsupported?.includes(name)) continue;
    const message = replaced?.names.includes(name)
      ? `${name} is not supported; ${replaced.remedy}`
      : `${unsupported("field", name, implemented)}, as in ${example}`;
    throw new RegistryError(error, message);
  }
}

function unsupported(kind: string, name: string, implemented: readonly string[]): string {
  const names = implemented.join(", ") || "none";
  return `The ${kind} ${quote(name)} is not supported; this route takes ${names}`;
}

function quote(text: string): string {
  return JSON.stringify(text.slice(0, 100));
}
