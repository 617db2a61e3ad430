// Confluent's REST API: authenticates a request, routes it, and renders its result or error.

import type { Clock } from "@odradek/base";
import { VERSION } from "@odradek/base/version";
import { type HttpError, type HttpRequest, type HttpResponse, Router } from "@odradek/http";
import type { AuditTrail } from "@odradek/network/audit/event";
import { Analysis } from "../analysis/analysis.ts";
import type { Analyzer } from "../analysis/analyzer.ts";
import { RegistryError } from "../errors.ts";
import { contextNamed, DEFAULT_CONTEXT } from "../model/subject.ts";
import { auditedHandler } from "./audit.ts";
import { type ApiCall, type RegistryRoute, BareSchema, LazyList } from "./call.ts";
import { readQuery } from "./inputs.ts";
import { Permissions, type RegistryAccess } from "./permissions.ts";
import { SCHEMA_ROUTES } from "./schemas.ts";
import { SETTINGS_ROUTES } from "./settings.ts";
import { SUBJECT_ROUTES } from "./subjects.ts";

export interface ApiOptions {
  readonly clusterId: string;
  readonly access: RegistryAccess;
  readonly store: ApiCall["store"];
  readonly analyzer: Analyzer;
  readonly clock: Clock;
  readonly sizeBytesMax: number;
  readonly audit: AuditTrail | undefined;
}

export const ROUTER: Router<RegistryRoute> = new Router<RegistryRoute>({
  ...SCHEMA_ROUTES,
  ...SUBJECT_ROUTES,
  ...SETTINGS_ROUTES,
  "GET /": [() => ({})],
  "GET /v1/metadata/id": [describeCluster],
  "GET /v1/metadata/version": [() => ({ version: VERSION, commitId: "unknown" })],
});

const HEADERS = {
  "content-type": "application/vnd.schemaregistry.v1+json",
  "x-content-type-options": "nosniff",
};
/** Lists of more entries are streamed in chunks of this length. */
const STREAMED = { entriesMin: 1000, chunkLength: 64 * 1024 };

export async function handleRequest(
  request: HttpRequest,
  { clusterId, access, store, analyzer, clock, sizeBytesMax, audit }: ApiOptions,
): Promise<HttpResponse> {
  const principal = await access.authenticate(request);
  const { context, segments } = splitContext(request.segments);
  const { route, handler, params } = ROUTER.match({ method: request.method, segments });
  const [unaudited, ...parameters] = handler;
  const query = readQuery(request, parameters);
  const { clientAddress } = request;
  const caller = { principal, clientAddress, api: route };
  const permissions = new Permissions(access, caller);
  const handle =
    audit && request.method !== "GET" ? auditedHandler(unaudited, caller, audit) : unaudited;
  const run = analyzer.runnerFor(`${principal.name} ${clientAddress}`, () => request.signal);
  const analysis = new Analysis(analyzer, run);
  const result = await handle({
    clusterId,
    request,
    params,
    query,
    context,
    permissions,
    store,
    analysis,
    sizeBytesMax,
  });
  if (result === undefined) return { status: 204, headers: {} };
  return { status: 200, headers: HEADERS, body: bodyOf(result, clock) };
}

/** Also for unknown routes: serializers probe for newer APIs, and expect this shape with 404. */
export function renderError(error: HttpError): HttpResponse {
  const { status, message } = error;
  const code = error instanceof RegistryError ? error.code : status;
  return { status, headers: HEADERS, body: JSON.stringify({ error_code: code, message }) };
}

/** Removes the prefix `/contexts/NAME`. */
function splitContext(segments: readonly string[]) {
  const [first, name, ...rest] = segments;
  if (first !== "contexts" || name === undefined || rest.length === 0) {
    return { context: DEFAULT_CONTEXT, segments };
  }
  return { context: contextNamed(name), segments: rest };
}

/** "schema-registry" is the default group id of Confluent's registry, which names its cluster. */
function describeCluster({ clusterId }: ApiCall): object {
  const clusters = { "kafka-cluster": clusterId, "schema-registry-cluster": "schema-registry" };
  return { scope: { path: [], clusters } };
}

function bodyOf(result: unknown, clock: Clock): NonNullable<HttpResponse["body"]> {
  if (result instanceof BareSchema) return result.text;
  if (result instanceof LazyList) return streamList(result, clock);
  const isLong = Array.isArray(result) && result.length >= STREAMED.entriesMin;
  return isLong
    ? streamList(new LazyList(result, (entry) => entry), clock)
    : JSON.stringify(result);
}

/** All schemas together can be hundreds of megabytes, so other requests run between the chunks. */
async function* streamList<T>(
  { entries, render }: LazyList<T>,
  clock: Clock,
): AsyncGenerator<string> {
  let chunk = "[";
  for (const [at, entry] of entries.entries()) {
    chunk += `${at === 0 ? "" : ","}${JSON.stringify(render(entry))}`;
    if (chunk.length < STREAMED.chunkLength) continue;
    yield chunk;
    chunk = "";
    await new Promise<void>((resolve) => clock.soon(resolve));
  }
  yield `${chunk}]`;
}
