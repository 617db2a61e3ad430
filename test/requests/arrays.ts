// Generates requests from the schemas: for each array of each API, one with any number of elements.

import { type Uuid, uuidFromBytes } from "@odradek/base";
import { RequestHeader } from "@odradek/protocol/header";
import { elementsMax } from "@odradek/protocol/request_limits";
import type { AnyApi } from "@odradek/protocol/schema/mod";
import type { Shape } from "@odradek/protocol/schema/struct";
import { Writer } from "@odradek/protocol/wire/writer";

export interface RequestArray {
  readonly api: AnyApi;
  /** The newest that has the array. */
  readonly version: number;
  /** The fields from the request to the array. */
  readonly path: readonly string[];
  readonly name: string;
  readonly limit: number;
}

export interface Filling {
  readonly count: number;
  /** Whether all elements name the existing topic or group, or each another that does not exist. */
  readonly isRepeated: boolean;
  /** The id of the topic `EXISTING`. */
  readonly topicId: Uuid;
  /** Values by field name, which replace generated ones. */
  readonly values?: Readonly<Record<string, unknown>>;
}

interface FieldType {
  readonly kind: string;
  readonly zero: unknown;
  readonly element?: FieldType;
  readonly shape?: Shape;
}

/** The name of a topic, a group and everything else outside of the long array. */
export const EXISTING = "existing";

/** Values with which a request passes its first checks. */
const VALUES: Readonly<Record<string, unknown>> = {
  acks: 1,
  timeoutMs: 30_000,
  sessionTimeoutMs: 6000,
  rebalanceTimeoutMs: 100,
  resourceType: 2,
  resourceTypeFilter: 2,
  operation: 3,
  permissionType: 3,
  principal: "User:a",
  principalFilter: "User:a",
  host: "127.0.0.1",
  entityType: "user",
  brokerId: 1,
};

export function arraysOf(api: AnyApi, [min, max] = api.versions): RequestArray[] {
  const arrays = new Map<string, RequestArray>();
  for (let version = min; version <= max; version++) {
    for (const path of pathsOf(api.request.type, version)) {
      const name = [api.name, ...path].join(".");
      const limit = elementsMax(api.name, path.at(-1) as string);
      arrays.set(name, { api, version, path, name, limit });
    }
  }
  return [...arrays.values()];
}

function pathsOf({ element, shape = {} }: FieldType, version: number): string[][] {
  if (element !== undefined) return [[], ...pathsOf(element, version)];
  return Object.entries(shape).flatMap(([name, field]) =>
    field.has(version) ? pathsOf(field.type, version).map((path) => [name, ...path]) : [],
  );
}

/** A request with its header, without a size. */
export function requestWith(array: RequestArray, filling: Filling): Uint8Array {
  const { api, version, path } = array;
  const body = generator(api.request.type, path, { ...filling, version })(0);
  const writer = new Writer();
  const header = { requestApiKey: api.key, requestApiVersion: version, correlationId: 1 };
  RequestHeader.codec(api.requestHeaderVersion(version)).write(writer, { ...header, clientId: "" });
  api.request.codec(version).write(writer, body as never);
  return writer.finishWhole();
}

/** Returns the value for the element with this number. */
type Generate = (i: number) => unknown;
type Options = Filling & { readonly version: number };

/** `path` leads to the long array, and is undefined inside of it. */
function generator(
  type: FieldType,
  path: readonly string[] | undefined,
  options: Options,
): Generate {
  if (type.shape !== undefined) return structGenerator(type.shape, path, options);
  if (type.element !== undefined) {
    const element = generator(type.element, path?.length ? path : undefined, options);
    if (path?.length !== 0) return (i) => [element(i)];
    const elements = new Array(options.count).fill(element(0));
    return () => (options.isRepeated ? elements : elements.map((_, i) => element(i)));
  }
  if (type.kind === "string") return (i) => (i === 0 ? EXISTING : `missing-${i}`);
  if (type.kind === "uuid") return (i) => (i === 0 ? options.topicId : numberedUuid(i));
  if (type.kind === "int64") return BigInt;
  return type.kind === "int32" ? (i) => i : () => type.zero;
}

/** In an element of the long array, the first array that may not be null has one element. */
function structGenerator(
  shape: Shape,
  path: readonly string[] | undefined,
  options: Options,
): Generate {
  const fields: [string, Generate][] = [];
  const values = { ...VALUES, ...options.values };
  let needsArray = path === undefined;
  for (const [name, field] of Object.entries(shape)) {
    const { type, defaultValue } = field;
    if (!field.has(options.version)) continue;
    if (name === path?.[0]) fields.push([name, generator(type, path.slice(1), options)]);
    else if (name in values) fields.push([name, () => values[name]]);
    else if (defaultValue !== type.zero || field.place.tag !== undefined) continue;
    else if (type.kind === "array" && field.isNullable(options.version)) {
      fields.push([name, () => null]);
    } else if (type.kind !== "struct" && (type.kind !== "array" || needsArray)) {
      needsArray &&= type.kind !== "array";
      fields.push([name, generator(type, undefined, options)]);
    }
  }
  return (i) => {
    const struct: Record<string, unknown> = {};
    for (const [name, generate] of fields) struct[name] = generate(i);
    return struct;
  };
}

const uuids: Uuid[] = [];

function numberedUuid(i: number): Uuid {
  uuids[i] ??= uuidFromBytes(new Uint8Array(Uint32Array.of(i, 1, 1, 1).buffer));
  return uuids[i];
}
