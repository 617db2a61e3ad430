// Parses a Protobuf schema, given as text or as a descriptor, together with its references.

import { type DescFile, type FileRegistry, toBinary } from "@bufbuild/protobuf";
import { nestedTypes } from "@bufbuild/protobuf/reflect";
import { base64Encode } from "@bufbuild/protobuf/wire";
import { FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";
import { Budget } from "../limits.ts";
import {
  isSerialized,
  type ParseContext,
  type PrintedSchema,
  type SchemaSource,
} from "../schema.ts";
import { asInvalidSchema, type CompiledProto, compileProto, ROOT_FILE_NAME } from "./compiler.ts";
import { hasAmbiguousIndexes } from "./message_indexes.ts";
import { type ProtoStyle, printProto } from "./printer.ts";

export interface ProtobufSchema extends PrintedSchema {
  readonly type: "PROTOBUF";
  readonly file: DescFile;
  /** The types of the file and of all its imports. */
  readonly registry: FileRegistry;
  /** Whether clients disagree on a message's indexes, because it follows a `map<>`. */
  readonly hasAmbiguousIndexes: boolean;
  /** Like `text`, but with every map as `map<>`, which protoc requires. */
  withMaps(): string;
  /** Whether the option `dropUnresolved` would change the text. */
  readonly hasUnresolved: boolean;
}

export function parseProtobuf(source: SchemaSource, context: ParseContext): ProtobufSchema {
  const { dependencies = [] } = source;
  const given = compileProto(source.text, dependencies, context);
  const text = print(given, {});
  // A descriptor can hold more than text can express. Only what its text says counts.
  const compiled = isSerialized(source.text) ? compileProto(text, dependencies, context) : given;
  const { registry } = compiled;
  const file = registry.getFile(ROOT_FILE_NAME) as DescFile;
  const messages = [...nestedTypes(file)].filter(({ kind }) => kind === "message");
  const printAgain = (style: ProtoStyle): string =>
    print({ ...compiled, budget: new Budget(context.budget.limits) }, style);
  return {
    type: "PROTOBUF",
    file,
    registry,
    hasUnresolved: compiled.hasUnresolved,
    text,
    recordNames: messages.map(({ typeName }) => typeName),
    hasAmbiguousIndexes: hasAmbiguousIndexes(file),
    withMaps: () => printAgain({ hidesEntries: true }),
    // With normalize.schemas, Confluent's Java serializer does not count map entries.
    normalized: () => printAgain({ isSorted: true, hidesEntries: true }),
    serialized: () => base64Encode(toBinary(FileDescriptorProtoSchema, compiled.file)),
  };
}

/** The custom options of a descriptor are first decoded here, and may be corrupt. */
function print(compiled: CompiledProto, style: ProtoStyle): string {
  return asInvalidSchema("option", () => printProto(compiled.declared, compiled, style));
}
