// One authenticated request to the API, and the parsing of its parameters.

import { HttpError, type HttpRequest } from "@odradek/http";
import type { Analysis } from "../analysis/analysis.ts";
import { RegistryError } from "../errors.ts";
import { isId, isObject, type JsonFields } from "../model/json.ts";
import { DEFAULT_CONTEXT, isContextScope, qualify } from "../model/subject.ts";
import { LATEST, resolveAlias } from "../state/queries.ts";
import type { RegistryState } from "../state/state.ts";
import type { SchemaStore } from "../store/store.ts";
import { type BodyFields, checkBody, type QueryParameter } from "./inputs.ts";
import type { Permissions } from "./permissions.ts";

export interface ApiCall {
  readonly clusterId: string;
  readonly request: HttpRequest;
  readonly params: Readonly<Record<string, string>>;
  /** Checked by `readQuery`. */
  readonly query: URLSearchParams;
  /** From the path prefix `/contexts/.ctx`, or the default context. */
  readonly context: string;
  readonly permissions: Permissions;
  readonly store: Pick<SchemaStore, "read" | "readImmutable" | "write">;
  readonly analysis: Analysis;
  /** The limit of `RegistryState.sizeBytes`. */
  readonly sizeBytesMax: number;
}

/** Returns the response's body: BareSchema, LazyList, a value to send as JSON, or undefined. */
export type ApiHandler = (call: ApiCall) => unknown;
/** A handler, and the query parameters that it implements. */
export type RegistryRoute = readonly [ApiHandler, ...QueryParameter[]];
export type ApiRoutes = Readonly<Record<string, RegistryRoute>>;

/** A schema's text as the whole body. */
export class BareSchema {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** A list whose entries are rendered only while it is sent. */
export class LazyList<T> {
  readonly entries: readonly T[];
  readonly render: (entry: T) => unknown;

  constructor(entries: readonly T[], render: (entry: T) => unknown) {
    this.entries = entries;
    this.render = render;
  }
}

/** A schema of the maximum length fits even if much of it is escaped. */
const BODY_BYTES_MAX = 4 * 1024 * 1024;
const SUBJECT_LENGTH_MAX = 1000;
/** Browsers send none of these across origins without the server's consent. */
const BODY_TYPES = /^application\/(json|octet-stream|vnd\.schemaregistry(\.v1)?\+json)\s*(;|$)/i;

export function flag({ query }: ApiCall, name: QueryParameter): boolean {
  return query.get(name)?.toLowerCase() === "true";
}

/** Applies `offset` and `limit`; a negative limit is none. */
export function page<T>({ query }: ApiCall, all: readonly T[]): readonly T[] {
  const [offset, limit] = ["offset", "limit"].map((name) => {
    const text = query.get(name) || "-1";
    if (/^-?\d+$/.test(text)) return Number(text);
    throw new HttpError(400, `Invalid ${name}: expected an integer`);
  }) as [number, number];
  const start = Math.max(0, offset);
  return all.slice(start, limit < 0 ? undefined : start + limit);
}

export async function readBody({ request }: ApiCall, fields: BodyFields): Promise<JsonFields> {
  const type = request.header("content-type");
  if (type === undefined ? request.header("origin") !== undefined : !BODY_TYPES.test(type)) {
    const expected = "application/vnd.schemaregistry.v1+json or application/json";
    throw new HttpError(415, `Unsupported Content-Type: expected ${expected}`);
  }
  const body = await request.json(BODY_BYTES_MAX).catch((error: unknown) => {
    const isTooLarge = error instanceof HttpError && error.status === 413;
    throw isTooLarge ? new RegistryError("TOO_LARGE", error.message) : error;
  });
  if (!isObject(body)) throw new HttpError(400, "The request body must be a JSON object");
  checkBody(body, fields);
  return body;
}

/** The scope of a config or mode: the subject in the path, or else the context. */
export function scopeOf({ params, context }: ApiCall): string {
  return qualify(params["subject"] ?? "", context);
}

/** The subject in the path, or the one that it is an alias of. */
export function subjectOf(call: ApiCall, state: RegistryState): string {
  const subject = resolveAlias(state, scopeOf(call));
  if (!isContextScope(subject)) return subject;
  throw new RegistryError("INVALID_SUBJECT", `'${subject}' is a context, not a subject`);
}

/** Throws RegistryError for a name that must not be stored. */
export function checkName(scope: string): void {
  // `:.:` hides a context prefix that would take effect when the name is read from the log.
  const isAmbiguous = qualify(scope, DEFAULT_CONTEXT) !== scope || scope.startsWith(":*:");
  if (!/\p{Cc}/u.test(scope) && scope.length <= SUBJECT_LENGTH_MAX && !isAmbiguous) return;
  const expected = `at most ${SUBJECT_LENGTH_MAX} characters, and no control characters`;
  throw new RegistryError("INVALID_SUBJECT", `Invalid subject name: expected ${expected}`);
}

export function versionOf({ params: { version = "" } }: ApiCall): number {
  if (version.toLowerCase() === "latest" || version === "-1") return LATEST;
  if (/^\d+$/.test(version) && isId(Number(version)) && Number(version) > 0) return Number(version);
  const expected = 'a number from 1 to 2147483647, or "latest"';
  throw new RegistryError("INVALID_VERSION", `Invalid version '${version}': expected ${expected}`);
}
