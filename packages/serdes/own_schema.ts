// The schema with which an Avro or JSON Schema serde writes: the one that it was given, or else the
// latest version of the subject.

import { Fault, reason } from "@odradek/base";
import type { SerdeContext } from "@odradek/client";
import { parseSchema, type SchemaType } from "@odradek/schemas";
import { RegistryUnavailable } from "./errors.ts";
import { Framer, ownSchemaFramer, perSchema, type SerdeOptions, subjectOf } from "./framing.ts";
import { andThen, type Eventually, LookupCache } from "./lookups.ts";
import type { LoadedSchema, SchemaRegistryClient } from "./registry/schema_registry.ts";
import type { ReferenceToSchema } from "./registry/types.ts";
import { snapshot } from "./snapshot.ts";

export interface ReferenceOptions extends SerdeOptions {
  /** The registered schemas that the serde's schema refers to. */
  readonly references?: readonly ReferenceToSchema[];
}

export interface SerdeSetup {
  readonly registry: SchemaRegistryClient;
  readonly schemaType: SchemaType;
  readonly options: ReferenceOptions;
}

export type PayloadEncoder<T> = (value: T) => Eventually<Uint8Array>;
export type RecordPartEncoder<T> = (value: T, about: SerdeContext) => Eventually<Uint8Array>;

export class OwnSchema {
  readonly #setup: SerdeSetup;
  readonly #text: string;
  readonly #withoutReferences: LoadedSchema | undefined;
  readonly #withReferences = new LookupCache<null, LoadedSchema>();

  /** Throws InvalidSchema, unless the schema has references: these are fetched at first use. */
  constructor(setup: SerdeSetup, schema: unknown) {
    const text = typeof schema === "string" ? schema : JSON.stringify(schema);
    this.#setup = setup;
    this.#text = text;
    this.#withoutReferences = setup.options.references?.length
      ? undefined
      : { parsed: parseSchema({ type: setup.schemaType, text }), dependencies: [] };
  }

  #load(): Eventually<LoadedSchema> {
    const load = (): Promise<LoadedSchema> => this.#setup.registry.load(this.#definition());
    return this.#withoutReferences ?? this.#withReferences.get(null, load);
  }

  /** A value is encoded before its schema is registered, so an invalid one registers nothing. */
  encoder<T>(compile: (schema: LoadedSchema) => PayloadEncoder<T>): RecordPartEncoder<T> {
    const { registry, options } = this.#setup;
    const compiled = perSchema((schema): RecordPartEncoder<T> => {
      const encode = compile(schema);
      const { parsed } = schema;
      const isUnion = parsed.type === "AVRO" && parsed.root.kind === "union";
      const recordName = isUnion ? undefined : parsed.recordNames[0];
      const register = async (subject: string): Promise<Framer> =>
        new Framer(await registry.ensure(subject, this.#definition()), options);
      const frame = ownSchemaFramer(options, recordName, register);
      return (value, about) => andThen(encode(value), (payload) => frame(payload, about));
    });
    return (value, about) => {
      const schema = this.#load();
      const kept = schema instanceof Promise ? snapshot(value) : value;
      return andThen(schema, (loaded) => compiled(loaded)(kept, about));
    };
  }

  /**
   * Prepares what a consumer needs, at once if the schema has no references. A later failure is
   * never the fault of the record that is being read, so it is a RegistryUnavailable.
   */
  reader<T extends object>(prepare: (schema: LoadedSchema) => T): () => Eventually<T> {
    const prepared = this.#withoutReferences && prepare(this.#withoutReferences);
    if (prepared !== undefined) return () => prepared;
    const cache = new LookupCache<null, T>();
    const load = async (): Promise<T> => {
      try {
        return prepare(await this.#load());
      } catch (cause) {
        throw new RegistryUnavailable(`Cannot load the serde's schema: ${reason(cause)}`, {
          cause,
        });
      }
    };
    return () => cache.get(null, load);
  }

  #definition() {
    const { schemaType, options } = this.#setup;
    return { schemaType, schema: this.#text, references: options.references ?? [] };
  }
}

/** Encodes with the version that is the latest when a subject is first written to. */
export function latestVersionEncoder<T>(
  { registry, schemaType, options }: SerdeSetup,
  compile: (schema: LoadedSchema) => PayloadEncoder<T>,
): RecordPartEncoder<T> {
  const encoders = new LookupCache<string, RecordPartEncoder<T>>();
  const load = async (subject: string): Promise<RecordPartEncoder<T>> => {
    const latest = await registry.version(subject);
    if (latest.schemaType !== schemaType) {
      const message = `Subject ${subject} is ${latest.schemaType}, not ${schemaType}`;
      throw new Fault("configuration", message);
    }
    const [encode, framer] = [compile(await registry.load(latest)), new Framer(latest, options)];
    return (value, about) => andThen(encode(value), (payload) => framer.frame(payload, about));
  };
  return (value, about) => {
    const subject = subjectOf(options, { topic: about.topic, isKey: about.isKey });
    const encoder = encoders.get(subject, () => load(subject));
    const kept = encoder instanceof Promise ? snapshot(value) : value;
    return andThen(encoder, (encode) => encode(kept, about));
  };
}
