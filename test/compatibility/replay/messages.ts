// Encodes a scenario's requests, and decodes responses to JSON.

import { RequestHeader, ResponseHeader } from "@odradek/protocol/header";
import { apis } from "@odradek/protocol/messages/mod";
import { type Json, type JsonObject, toJson } from "@odradek/protocol/schema/json";
import type { AnyApi, Shape } from "@odradek/protocol/schema/mod";
import { Reader } from "@odradek/protocol/wire/reader";
import { describeBatches, encodeBatches } from "./batches.ts";

export interface Call {
  readonly api: AnyApi;
  readonly version: number;
  /** Undefined after a raw frame. */
  readonly correlationId?: number;
}

interface NestedType {
  readonly kind: string;
  readonly shape?: Shape;
  readonly element?: NestedType;
}

const UNSUPPORTED_VERSION = 35;

export function apiNamed(name: string | undefined): AnyApi | undefined {
  return [...apis.values()].find((one) => one.name === name);
}

/** Parses `Name:version`. Default: the latest version. */
export function callOf(text: string): Call {
  const [name, version] = text.split(":");
  const api = apiNamed(name);
  if (api === undefined) throw new Error(`Invalid request ${text}: expected a macro or an API`);
  return { api, version: Number(version ?? api.versions[1]) };
}

/** An unsupported version is encoded like the nearest supported one. */
export function nearest({ api: { versions }, version }: Call): number {
  return Math.min(Math.max(version, versions[0]), versions[1]);
}

export function encodeRequest(call: Required<Call>, clientId: string, body: unknown): Buffer {
  const { api, version, correlationId } = call;
  const header = { requestApiKey: api.key, requestApiVersion: version, correlationId, clientId };
  return Buffer.concat([
    RequestHeader.encode(header, api.requestHeaderVersion(nearest(call))),
    api.request.encode(body as never, nearest(call)),
  ]);
}

/** Adds defaults, drops the fields that the version lacks, and gives records the time `now`. */
export function draftOf(
  { kind, shape, element }: NestedType,
  json: Json,
  at: { now: number; version: number },
): unknown {
  if (json === null) return null;
  if (element !== undefined) return (json as Json[]).map((one) => draftOf(element, one, at));
  if (kind === "records") return encodeBatches(json, at.now);
  if (kind === "bytes") return Buffer.from(`${json}`, "base64");
  if (kind === "int64") return BigInt(`${json}`);
  if (kind === "string") return `${json}`;
  if (shape === undefined) return /int|float/.test(kind) ? Number(json) : json;
  const draft = Object.entries(shape).map(([name, field]) => [name, field.defaultValue]);
  for (const [name, value] of Object.entries(json)) {
    if (shape[name] === undefined) throw new Error(`Unknown field ${name}`);
    if (!shape[name].has(at.version)) continue;
    draft.push([name, draftOf(shape[name].type as NestedType, value, at)]);
  }
  return Object.fromEntries(draft);
}

export function decodeResponse(call: Call, frame: Buffer): JsonObject {
  const { api } = call;
  const isFallback = api.name === "ApiVersions" && frame.readInt16BE(4) === UNSUPPORTED_VERSION;
  const version = isFallback ? 0 : nearest(call);
  const reader = new Reader(frame);
  const { correlationId } = ResponseHeader.read(reader, api.responseHeaderVersion(version));
  if (correlationId !== (call.correlationId ?? correlationId)) return { wrongCorrelationId: true };
  const json = toJson(api.response, api.response.read(reader, version) as object, version);
  return JSON.parse(JSON.stringify({ ...json, trailingBytes: reader.remaining }), (name, value) => {
    if (name === "authBytes") return atob(value);
    return name === "records" && value ? describeBatches(Buffer.from(value, "base64")) : value;
  });
}
