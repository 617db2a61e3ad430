// Declares messages: one object literal gives the specification, the codecs and the types of all
// versions.

import { assert } from "@odradek/base";
import { Reader } from "../wire/reader.ts";
import { Writer } from "../wire/writer.ts";
import type { Codec, Type } from "./codec.ts";
import { type Draft, type Decoded, type Shape, structType } from "./struct.ts";

/** The lowest and highest version, both inclusive. */
export type VersionBounds = readonly [min: number, max: number];

/** Any schema, for code that handles messages without knowing their fields. */
export interface AnySchema {
  /** Kafka's name, such as `FetchRequest` or `TopicRecord`. */
  readonly name: string;
  readonly versions: VersionBounds;
  readonly type: Type<unknown, never> & { readonly shape: Shape };
  /** As `SchemaDefinition.isFrequent`. */
  readonly isFrequent: boolean;
  /** Whether a version has compact lengths and tagged fields (KIP-482). */
  isFlexible(version: number): boolean;
  /** The codec of a version. Throws Bug for an unknown one: check a peer's version before. */
  codec(version: number): Codec<unknown, never>;
  /** Reads a message. Throws Malformed. */
  read(reader: Reader, version: number): unknown;
  /** Decodes a message. Bytes after it are ignored, as in Kafka. Throws Malformed. */
  decode(bytes: Uint8Array, version: number): unknown;
  encode(draft: never, version: number): Uint8Array;
}

/** A request, a response, or a stored record: one kind of message in all its versions. */
export interface Schema<S extends Shape> extends AnySchema {
  readonly type: Type<Decoded<S>, Draft<S>> & { readonly shape: S };
  codec(version: number): Codec<Decoded<S>, Draft<S>>;
  read(reader: Reader, version: number): Decoded<S>;
  decode(bytes: Uint8Array, version: number): Decoded<S>;
  encode(draft: Draft<S>, version: number): Uint8Array;
}

export interface SchemaDefinition<S extends Shape> {
  readonly name: string;
  readonly versions: VersionBounds;
  /** First version with compact lengths and tagged fields (KIP-482). Default: none. */
  readonly flexibleSince?: number;
  /** Whether the message is on the data path, so that generated codecs pay off. Default: false. */
  readonly isFrequent?: boolean | undefined;
  readonly fields: S;
}

/** Declares a message that is no API's, such as a stored record. */
export function schema<S extends Shape>(
  definition: SchemaDefinition<S>,
): Schema<S> {
  const { name, versions, fields } = definition;
  const flexibleSince = definition.flexibleSince ?? Number.POSITIVE_INFINITY;
  const type = structType(fields);
  const codecs: Codec<Decoded<S>, Draft<S>>[] = [];
  const codec = (version: number): Codec<Decoded<S>, Draft<S>> => {
    const known = codecs[version];
    if (known !== undefined) return known;
    assert(
      version >= versions[0] && version <= versions[1],
      `${name} has no such version`,
      {
        version,
      },
    );
    return (codecs[version] = type.compile({
      version,
      flexible: version >= flexibleSince,
      isGenerated: definition.isFrequent || undefined,
    }));
  };
  const read = (reader: Reader, version: number): Decoded<S> => codec(version).read(reader);
  return {
    name,
    versions,
    type,
    codec,
    isFrequent: definition.isFrequent === true,
    isFlexible: (version) => version >= flexibleSince,
    read,
    decode: (bytes, version) => read(new Reader(bytes), version),
    encode(draft, version) {
      const writer = new Writer();
      codec(version).write(writer, draft);
      return writer.finishWhole();
    },
  };
}

/** Any API, for code that handles messages without knowing their fields. */
export interface AnyApi {
  readonly key: number;
  readonly name: string;
  /** The versions that can be encoded and decoded. Handlers decide which of them a node offers. */
  readonly versions: VersionBounds;
  readonly request: AnySchema;
  readonly response: AnySchema;
  /** The version of the request header: 2 for flexible versions. */
  requestHeaderVersion(version: number): 1 | 2;
  responseHeaderVersion(version: number): 0 | 1;
}

/** A request and its response. */
export interface Api<Req extends Shape, Res extends Shape> extends AnyApi {
  readonly request: Schema<Req>;
  readonly response: Schema<Res>;
}

export interface ApiDefinition<Req extends Shape, Res extends Shape> {
  readonly key: number;
  readonly name: string;
  readonly versions: VersionBounds;
  readonly flexibleSince?: number;
  /** As `SchemaDefinition.isFrequent`. */
  readonly isFrequent?: boolean;
  readonly request: Req;
  readonly response: Res;
}

/** Declares an API: its request and its response. */
export function api<Req extends Shape, Res extends Shape>(
  definition: ApiDefinition<Req, Res>,
): Api<Req, Res> {
  const { key, name, versions, isFrequent } = definition;
  const flexible = definition.flexibleSince === undefined
    ? {}
    : { flexibleSince: definition.flexibleSince };
  const request = schema({
    name: `${name}Request`,
    versions,
    ...flexible,
    isFrequent,
    fields: definition.request,
  });
  const response = schema({
    name: `${name}Response`,
    versions,
    ...flexible,
    isFrequent,
    fields: definition.response,
  });
  return {
    key,
    name,
    versions,
    request,
    response,
    requestHeaderVersion: (version) => (request.isFlexible(version) ? 2 : 1),
    // A client that does not know the version it asked for must be able to read the header of the
    // ApiVersions answer (KIP-511).
    responseHeaderVersion: (
      version,
    ) => (key !== API_VERSIONS && response.isFlexible(version) ? 1 : 0),
  };
}

const API_VERSIONS = 18;

/** A decoded request of an API. */
export type Request<A> = A extends Api<infer Req, infer _> ? Decoded<Req>
  : never;
/** A decoded response. */
export type Response<A> = A extends Api<infer _, infer Res> ? Decoded<Res>
  : never;
/** A request to encode: fields with a default may be left out. */
export type RequestDraft<A> = A extends Api<infer Req, infer _> ? Draft<Req>
  : never;
/** A response to encode. */
export type ResponseDraft<A> = A extends Api<infer _, infer Res> ? Draft<Res>
  : never;
/** A decoded message of a schema. */
export type MessageOf<S> = S extends Schema<infer Fields> ? Decoded<Fields>
  : never;
/** A message of a schema to encode. */
export type DraftOf<S> = S extends Schema<infer Fields> ? Draft<Fields> : never;
