// Registers the file of a message type and its imports, and chooses the type's message indexes.
// Schemas are sent as text, because not every registry accepts a descriptor.

import { type DescFile, type DescMessage, toBinary } from "@bufbuild/protobuf";
import { FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";
import { type Dependency, parseSchema } from "@odradek/schemas";
import { isBuiltInImport } from "@odradek/schemas/protobuf/built_in";
import { indexesOf, type MapEntryNumbering } from "@odradek/schemas/protobuf/message_indexes";
import type { ProtobufSchema } from "@odradek/schemas/protobuf/protobuf_schema";
import { SchemaRegistryError } from "../errors.ts";
import { ofType } from "../framing.ts";
import type { SchemaRegistryClient } from "../registry/schema_registry.ts";
import type { ReferenceToSchema, RegistrySchema, SchemaVersion } from "../registry/types.ts";
import type { SerdeWarningListener } from "../warning.ts";

/** The two spellings of a file. They differ if a nested message follows a map field. */
interface Spellings {
  readonly withMaps: RegistrySchema;
  readonly withEntries: RegistrySchema;
}

export class Registrar {
  readonly #registry: SchemaRegistryClient;
  readonly #references = new Map<DescFile, ReferenceToSchema>();
  readonly #dependencies: Dependency[] = [];

  constructor(registry: SchemaRegistryClient) {
    this.#registry = registry;
  }

  async register(
    subject: string,
    type: DescMessage,
    numbering: MapEntryNumbering | undefined,
  ): Promise<{ readonly version: SchemaVersion; readonly indexes: readonly number[] }> {
    const spellings = await this.#spellings(type.file);
    const version =
      `${indexesOf(type)}` === `${indexesOf(type, "skipped")}` || numbering !== undefined
        ? await this.#registry.ensure(subject, spellings.withMaps)
        : await this.#ensureEntries(subject, spellings);
    const registered =
      type.parent && this.#parse(version.schema).registry.getMessage(type.typeName);
    const indexes = indexesToWrite(registered ?? type, numbering, this.#registry.onWarning);
    return { version, indexes };
  }

  /**
   * Prefers a version that declares its map entries, because clients agree on its indexes. If the
   * subject cannot get one, a version with `map<>` will do.
   */
  async #ensureEntries(subject: string, spellings: Spellings): Promise<SchemaVersion> {
    // Normalization would turn the entries into `map<>`.
    const registry = this.#registry.withoutNormalization();
    const isUsable = ({ schema }: SchemaVersion): boolean =>
      !this.#parse(schema).hasAmbiguousIndexes;
    try {
      return await registry.ensure(subject, spellings.withEntries, isUsable);
    } catch (error) {
      if (!(error instanceof SchemaRegistryError) || error.code === 0) throw error;
      const existing = await this.#registry.lookup(subject, spellings.withMaps);
      if (existing === undefined) throw error;
      return existing;
    }
  }

  async #spellings(file: DescFile): Promise<Spellings> {
    const references: ReferenceToSchema[] = [];
    for (const imported of file.dependencies) {
      if (!isBuiltInImport(imported.proto.name)) references.push(await this.#reference(imported));
    }
    const descriptor = Buffer.from(toBinary(FileDescriptorProtoSchema, file.proto));
    const parsed = this.#parse(descriptor.toString("base64"), true);
    return {
      withMaps: { schemaType: "PROTOBUF", schema: parsed.withMaps(), references },
      withEntries: { schemaType: "PROTOBUF", schema: parsed.text, references },
    };
  }

  #parse(text: string, strict = false): ProtobufSchema {
    const source = { type: "PROTOBUF", text, dependencies: this.#dependencies } as const;
    return ofType("PROTOBUF", parseSchema(source, { strict }));
  }

  async #reference(file: DescFile): Promise<ReferenceToSchema> {
    const known = this.#references.get(file);
    if (known !== undefined) return known;
    const { name } = file.proto;
    const { withMaps } = await this.#spellings(file);
    const { version } = await this.#registry.ensure(name, withMaps);
    const reference = { name, subject: name, version };
    this.#references.set(file, reference);
    this.#dependencies.push({ name, text: withMaps.schema });
    return reference;
  }
}

/** `type` is parsed from the registry's text. Warns if Java would read the indexes differently. */
export function indexesToWrite(
  type: DescMessage,
  numbering: MapEntryNumbering | undefined,
  onWarning: SerdeWarningListener,
): readonly number[] {
  const indexes = indexesOf(type, numbering);
  if (numbering === undefined && `${indexes}` !== `${indexesOf(type, "declared")}`) {
    const problem = `Java will misread ${type.typeName}: it follows a map<> in the registry's text`;
    const remedy = 'Declare nested messages before map fields, or set mapEntries to "declared"';
    onWarning({ code: "ODRADEK_MESSAGE_INDEXES", message: `${problem}. ${remedy}` });
  }
  return indexes;
}
