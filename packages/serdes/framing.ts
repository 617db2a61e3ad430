// What the serdes of all formats share: finding the subject and id of a schema, writing the id into
// a record, and finding the writer's schema of a record.

import { Fault } from "@odradek/base";
import type { SerdeContext } from "@odradek/client";
import { InvalidSchema, type ParsedSchema, type SchemaType } from "@odradek/schemas";
import { MAP_ENTRY_NUMBERINGS } from "@odradek/schemas/protobuf/message_indexes";
import {
  SUBJECT_NAME_STRATEGIES,
  type SubjectNameStrategy,
  type SubjectParts,
  subjectName,
} from "@odradek/schemas/subjects";
import {
  type FoundSchemaId,
  readSchemaId,
  SCHEMA_ID_HEADERS,
  type SchemaId,
  writeMessageIndexes,
  writeSchemaId,
} from "@odradek/schemas/wire";
import { InvalidRecord, SchemaRegistryError, RegistryUnavailable } from "./errors.ts";
import { type Eventually, LookupCache } from "./lookups.ts";
import { checkOptionNames } from "./registry/options.ts";
import {
  type LoadedSchema,
  SCHEMA_NOT_FOUND,
  type SchemaRegistryClient,
} from "./registry/schema_registry.ts";
import type { SchemaRegistration } from "./registry/types.ts";

export interface SerdeOptions {
  /** The subject. Default: TopicNameStrategy, which gives `TOPIC-key` or `TOPIC-value`. */
  readonly subject?: SubjectNameStrategy | ((parts: SubjectParts) => string);
  /** Where producers put the schema id. Consumers read both forms. Default: "prefix". */
  readonly schemaId?: "prefix" | "header";
}

const CHOICES: Readonly<Record<string, readonly unknown[]>> = {
  schemaId: ["prefix", "header"],
  unknownProperties: ["error", "ignore"],
  longs: ["number", "bigint"],
  logicalTypes: [true, false],
  largeIntegers: ["auto", "bigint"],
  mapEntries: MAP_ENTRY_NUMBERINGS,
};

/** Throws Fault "configuration" for an unknown option, or a value that is none of its choices. */
export function checkChoices(options: object, names: readonly string[], call: string): void {
  checkOptionNames(options, names, `${call}()`);
  for (const [name, value] of Object.entries(options)) {
    const choices = CHOICES[name];
    if (value === undefined || choices === undefined || choices.includes(value)) continue;
    const expected = choices.join(" or ");
    throw new Fault("configuration", `Invalid ${name} "${value}": expected ${expected}`);
  }
}

/** Throws Fault "configuration". `extra`: the names of the format's own options. */
export function checkSerdeOptions(options: SerdeOptions, call: string, extra: string[] = []): void {
  checkChoices(options, ["subject", "schemaId", ...extra], call);
  const { subject = "TopicNameStrategy" } = options;
  if (typeof subject !== "function" && !SUBJECT_NAME_STRATEGIES.includes(subject)) {
    const expected = `${SUBJECT_NAME_STRATEGIES.join(", ")} or a function`;
    throw new Fault("configuration", `Invalid subject "${subject}": expected ${expected}`);
  }
}

/** Throws Fault "configuration" if the strategy needs a record name and there is none. */
export function subjectOf(
  { subject = "TopicNameStrategy" }: SerdeOptions,
  parts: SubjectParts,
): string {
  const name = typeof subject === "function" ? subject(parts) : subjectName(subject, parts);
  if (name?.startsWith(":.")) {
    // Each context has its own ids, and a record does not say which context its id belongs to.
    const remedy = "select it with the registry's URL, as in http://HOST:PORT/contexts/.NAME";
    throw new Fault("configuration", `Subject ${name} names a context: ${remedy}`);
  }
  if (name !== undefined) return name;
  const remedy = "pass the serde an Avro schema with a name, or a JSON Schema with a title";
  throw new Fault("configuration", `${subject} needs a record name: ${remedy}`);
}

/** Adds one schema's id to payloads. */
export class Framer {
  readonly #id: Uint8Array;
  readonly #isInHeader: boolean;

  /** `indexes`: the path of a Protobuf message. */
  constructor(
    { id, guid }: SchemaRegistration,
    options: SerdeOptions,
    indexes?: readonly number[],
  ) {
    this.#isInHeader = options.schemaId === "header";
    const schemaId = this.#isInHeader && guid !== undefined ? { guid } : { id };
    const path = indexes === undefined ? [] : writeMessageIndexes(indexes);
    this.#id = Uint8Array.from([...writeSchemaId(schemaId), ...path]);
  }

  frame(payload: Uint8Array, about?: SerdeContext): Uint8Array {
    const header = about?.isKey ? SCHEMA_ID_HEADERS.key : SCHEMA_ID_HEADERS.value;
    // A header that was copied from a consumed record would take precedence over the prefix.
    about?.setHeader?.(header, this.#isInHeader ? this.#id : undefined);
    if (!this.#isInHeader) return Buffer.concat([this.#id, payload]);
    if (about?.setHeader !== undefined) return payload;
    throw new Fault("configuration", 'schemaId "header" needs the producer of @odradek/client');
  }
}

/** Frames payloads of a serde's own schema. `register` is called once for each subject. */
export function ownSchemaFramer(
  options: SerdeOptions,
  recordName: string | undefined,
  register: (subject: string) => Promise<Framer>,
): (payload: Uint8Array, about: SerdeContext) => Eventually<Uint8Array> {
  const framers = new LookupCache<string, Framer>();
  // Most serdes write to one topic. This saves building and hashing its subject for every record.
  let last: { topic: string; isKey: boolean; framer: Framer } | undefined;
  return (payload, about) => {
    const { topic, isKey } = about;
    if (last?.isKey === isKey && last?.topic === topic) return last.framer.frame(payload, about);
    const subject = subjectOf(options, { topic, isKey, recordName });
    const framer = framers.get(subject, () => register(subject));
    if (framer instanceof Promise) return framer.then((known) => known.frame(payload, about));
    if (typeof options.subject !== "function") last = { topic, isKey, framer };
    return framer.frame(payload, about);
  };
}

/** Throws InvalidRecord if there is none. */
export function schemaIdOf(bytes: Uint8Array, about: SerdeContext): FoundSchemaId {
  const found = readSchemaId(bytes, about);
  if (found !== undefined) return found;
  throw new InvalidRecord("It has no schema id, neither as a prefix nor in a header");
}

/** The key or value without a prefix. For Protobuf, it may still start with message indexes. */
export function payloadOf({ isInHeader, rest }: FoundSchemaId, bytes: Uint8Array): Uint8Array {
  return isInHeader ? bytes : rest;
}

/**
 * Loads the schema that a record names. Only an id that the registry does not know is the record's
 * fault. After any other error, such as expired credentials, the record must be retried.
 */
export function writerSchema(
  registry: SchemaRegistryClient,
  schemaId: SchemaId,
): Eventually<LoadedSchema> {
  const loaded = registry.loadById(schemaId);
  if (!(loaded instanceof Promise)) return loaded;
  return loaded.catch((cause: unknown) => {
    if (cause instanceof InvalidSchema) throw Object.assign(cause, { retriable: false });
    if (!(cause instanceof SchemaRegistryError)) throw cause;
    const message = `Cannot load schema ${shownId(schemaId)}: ${cause.message}`;
    // An older registry has no route for guids, and any bytes that start with 1 look like one.
    const isUnknown = cause.code === SCHEMA_NOT_FOUND || ("guid" in schemaId && cause.code === 404);
    if (isUnknown) throw new SchemaRegistryError(message, cause);
    throw new RegistryUnavailable(message, { cause });
  });
}

/** Throws InvalidRecord if the writer's schema is of another format. */
export function ofType<T extends SchemaType>(
  type: T,
  schema: ParsedSchema,
): Extract<ParsedSchema, { type: T }> {
  if (schema.type === type) return schema as Extract<ParsedSchema, { type: T }>;
  throw new InvalidRecord(`Its schema is ${schema.type}, but the serde is for ${type}`);
}

function shownId(schemaId: SchemaId): string {
  return "id" in schemaId ? String(schemaId.id) : schemaId.guid;
}

/** Computes something once for each schema, and forgets it with the schema. */
export function perSchema<T>(make: (schema: LoadedSchema) => T): (schema: LoadedSchema) => T {
  const results = new WeakMap<LoadedSchema, T>();
  return (schema) => results.getOrInsertComputed(schema, make);
}
