// A client for Confluent's schema registry API.

import {
  type CompatibilityLevel,
  type Dependency,
  InvalidSchema,
  isSchemaType,
  type ParsedSchema,
  parseSchema,
} from "@odradek/schemas";
import type { SchemaId } from "@odradek/schemas/wire";
import { SchemaRegistryError } from "../errors.ts";
import { type Eventually, LookupCache } from "../lookups.ts";
import { emitSerdeWarning, type SerdeWarningListener } from "../warning.ts";
import { checkOptionNames, checkRegistryOptions, type SchemaRegistryOptions } from "./options.ts";
import { type RestCall, RestClient } from "./rest_client.ts";
import type {
  CompatibilityVerdict,
  RegistrySchema,
  SchemaRegistration,
  SchemaVersion,
} from "./types.ts";

/** A schema with the texts of all its references. */
export interface LoadedSchema {
  readonly parsed: ParsedSchema;
  readonly dependencies: readonly Dependency[];
}

/** The default type is AVRO. */
type NewSchema = Pick<RegistrySchema, "schema"> & Partial<RegistrySchema>;
/** Whether to include soft-deleted versions. */
type Deleted = { readonly deleted?: boolean | undefined };
/** Whether to delete permanently. The version or subject must be soft-deleted first. */
type Permanent = { readonly permanent?: boolean | undefined };

export const SUBJECT_NOT_FOUND = 40401;
export const SCHEMA_NOT_FOUND = 40403;
const REFERENCES_MAX = 1000;

/**
 * Creates a client for the registry at one or more URLs, which it tries in order. It opens no
 * connection until it is used, and needs no closing. Throws Fault "configuration".
 */
export function schemaRegistry(
  urls: string | readonly string[],
  options: SchemaRegistryOptions = {},
): SchemaRegistryClient {
  checkRegistryOptions(options);
  return new SchemaRegistryClient(new RestClient(urls, options), options);
}

/** All methods reject with SchemaRegistryError or RegistryUnavailable. */
export class SchemaRegistryClient {
  /** @internal */
  readonly onWarning: SerdeWarningListener;
  readonly #rest: RestClient;
  readonly #registers: boolean;
  readonly #normalize: boolean;
  readonly #loaded = new LookupCache<number | string, LoadedSchema>();

  constructor(rest: RestClient, options: SchemaRegistryOptions) {
    const { register = true, normalize = false, onWarning = emitSerdeWarning } = options;
    this.onWarning = onWarning;
    this.#rest = rest;
    this.#registers = register;
    this.#normalize = normalize;
  }

  async subjects(
    options: Deleted & { readonly prefix?: string | undefined } = {},
  ): Promise<string[]> {
    const { deleted, prefix } = checkOptionNames(options, ["deleted", "prefix"], "subjects()");
    const query = { deleted, subjectPrefix: prefix };
    return await this.#rest.call({ path: ["subjects"], query });
  }

  async versions(subject: string, options: Deleted = {}): Promise<number[]> {
    const query = checkOptionNames(options, ["deleted"], "versions()");
    return await this.#rest.call({ path: ["subjects", subject, "versions"], query });
  }

  async version(
    subject: string,
    version: number | "latest" = "latest",
    options: Deleted = {},
  ): Promise<SchemaVersion> {
    const query = checkOptionNames(options, ["deleted"], "version()");
    return await this.#schemaAt({ path: ["subjects", subject, "versions", version], query });
  }

  /** `subject` selects the context of an id. */
  schema(schemaId: SchemaId, subject?: string): Promise<RegistrySchema> {
    const path = "id" in schemaId ? ["ids", schemaId.id] : ["guids", schemaId.guid];
    return this.#schemaAt({ path: ["schemas", ...path], query: { subject } });
  }

  /** The versions that have the schema with this id. */
  usages(id: number): Promise<{ readonly subject: string; readonly version: number }[]> {
    return this.#rest.call({ path: ["schemas", "ids", id, "versions"] });
  }

  /** The ids of the schemas that refer to a version. */
  referencedBy(subject: string, version: number | "latest"): Promise<number[]> {
    return this.#rest.call({ path: ["subjects", subject, "versions", version, "referencedby"] });
  }

  /** Adds a version, unless the subject already has the schema. */
  register(subject: string, schema: NewSchema): Promise<SchemaRegistration> {
    return this.#rest.call(this.#post(["subjects", subject, "versions"], schema));
  }

  /** The version of a subject that has the schema, if there is one. */
  lookup(subject: string, schema: NewSchema): Promise<SchemaVersion | undefined> {
    return this.#schemaAt<SchemaVersion>(this.#post(["subjects", subject], schema)).catch(
      recover([SUBJECT_NOT_FOUND, SCHEMA_NOT_FOUND], undefined),
    );
  }

  /** Whether the subject's compatibility level allows the schema as its next version. */
  async check(subject: string, schema: NewSchema): Promise<CompatibilityVerdict> {
    const call = this.#post(["compatibility", "subjects", subject, "versions"], schema);
    const { is_compatible: isCompatible, messages = [] } = await this.#rest
      .call<{ is_compatible: boolean; messages?: string[] }>({
        ...call,
        query: { ...call.query, verbose: true },
      })
      .catch(recover([SUBJECT_NOT_FOUND], { is_compatible: true, messages: [] }));
    return { isCompatible, messages };
  }

  /** The level that applies to a subject, or the global one. */
  async compatibility(subject?: string): Promise<CompatibilityLevel> {
    const call = { path: configPath(subject), query: { defaultToGlobal: true } };
    const config = await this.#rest.call<{ compatibilityLevel?: CompatibilityLevel }>(call);
    return config.compatibilityLevel ?? (subject === undefined ? "BACKWARD" : this.compatibility());
  }

  async setCompatibility(compatibility: CompatibilityLevel, subject?: string): Promise<void> {
    await this.#rest.call({ method: "PUT", path: configPath(subject), body: { compatibility } });
  }

  /** Returns the deleted versions. */
  async deleteSubject(subject: string, options: Permanent = {}): Promise<number[]> {
    const query = checkOptionNames(options, ["permanent"], "deleteSubject()");
    return await this.#rest.call({ method: "DELETE", path: ["subjects", subject], query });
  }

  /** Returns the deleted version. */
  async deleteVersion(
    subject: string,
    version: number | "latest",
    options: Permanent = {},
  ): Promise<number> {
    const query = checkOptionNames(options, ["permanent"], "deleteVersion()");
    const path = ["subjects", subject, "versions", version];
    return await this.#rest.call({ method: "DELETE", path, query });
  }

  /** @internal A client of the same registry that sends schemas as they are. */
  withoutNormalization(): SchemaRegistryClient {
    return new SchemaRegistryClient(this.#rest, { register: this.#registers });
  }

  /** @internal Registers a serde's schema if the options allow it, and returns its version. */
  async ensure(
    subject: string,
    schema: RegistrySchema,
    isUsable: (existing: SchemaVersion) => boolean = () => true,
  ): Promise<SchemaVersion> {
    // Looking first lets a client without write permission use an existing schema.
    const existing = await this.lookup(subject, schema);
    if (existing !== undefined && isUsable(existing)) return existing;
    if (this.#registers) {
      await this.register(subject, schema);
      return await this.#schemaAt(this.#post(["subjects", subject], schema));
    }
    const message = `Subject ${subject} does not have the schema, and the option register is false`;
    throw new SchemaRegistryError(message, { status: 404, code: SCHEMA_NOT_FOUND });
  }

  /** @internal Rejects if `loadById` would fail for every id. */
  async ready(): Promise<void> {
    if (this.#loaded.hasValues) return;
    try {
      // A gateway may expose only the route that decoding uses. The id need not exist.
      await this.#rest.call({ path: ["schemas", "ids", 0], retries: 0 });
    } catch (error) {
      const isFromRegistry = error instanceof SchemaRegistryError && error.code !== 0;
      if (!isFromRegistry || error.status === 401) throw error;
    }
  }

  /** @internal The schema with this id. Returns no promise once it is cached. */
  loadById(schemaId: SchemaId): Eventually<LoadedSchema> {
    const key = "id" in schemaId ? schemaId.id : schemaId.guid;
    return this.#loaded.get(key, async () => this.load(await this.schema(schemaId)));
  }

  /** @internal Fetches the references of a schema and parses it. Also throws InvalidSchema. */
  async load(root: RegistrySchema & { readonly subject?: string }): Promise<LoadedSchema> {
    const { schemaType, schema, references } = root;
    const context = /^:\.[^:]*:/.exec(root.subject ?? "")?.[0] ?? "";
    const dependencies: Dependency[] = [];
    const names = new Set<string>();
    const collect = async (pending: RegistrySchema["references"]): Promise<void> => {
      for (const { name, subject, version } of pending) {
        if (names.has(name)) continue;
        if (names.add(name).size > REFERENCES_MAX) {
          throw new InvalidSchema(`The schema has more than ${REFERENCES_MAX} references`);
        }
        const qualified = subject.startsWith(":.") ? subject : context + subject;
        const found = await this.version(qualified, version, { deleted: true });
        await collect(found.references);
        dependencies.push({ name, text: found.schema });
      }
    };
    await collect(references);
    const parsed = parseSchema({ type: schemaType, text: schema, dependencies }, { strict: false });
    return { parsed, dependencies };
  }

  #post(path: RestCall["path"], { schemaType, schema, references }: NewSchema): RestCall {
    const body = { schemaType, schema, references };
    return { method: "POST", path, query: { normalize: this.#normalize }, body };
  }

  /** Registries omit the type AVRO and empty references. */
  async #schemaAt<T extends RegistrySchema>(call: RestCall): Promise<T> {
    const found = await this.#rest.call<Partial<T> | null>(call);
    const schemaType = found?.schemaType ?? "AVRO";
    if (typeof found?.schema !== "string" || !isSchemaType(schemaType)) {
      const message = `The response to /${call.path.join("/")} has no schema of a known type`;
      throw new SchemaRegistryError(message, { status: 200, code: 0 });
    }
    return { ...found, schemaType, references: found.references ?? [] } as T;
  }
}

function configPath(subject: string | undefined): string[] {
  return subject === undefined ? ["config"] : ["config", subject];
}

function recover<T>(codes: readonly number[], value: T): (error: unknown) => T {
  return (error) => {
    if (error instanceof SchemaRegistryError && codes.includes(error.code)) return value;
    throw error;
  };
}
