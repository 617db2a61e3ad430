// The path by which a record names its message: the index in the file, then in each enclosing
// message. Clients disagree on whether the entry message of a map field has an index.

import type { DescFile, DescMessage } from "@bufbuild/protobuf";
import { nestedTypes } from "@bufbuild/protobuf/reflect";
import type { DescriptorProto } from "@bufbuild/protobuf/wkt";
import { isImpliedEntry } from "./syntax/field_parser.ts";

/**
 * The map entries that have an index:
 * - counted: all, as in the descriptor. Most serializers write this.
 * - declared: those that the text spells out as messages. Confluent's Java deserializer reads this.
 * - skipped: none, as in Confluent's JavaScript client.
 */
export const MAP_ENTRY_NUMBERINGS = ["counted", "declared", "skipped"] as const;
export type MapEntryNumbering = (typeof MAP_ENTRY_NUMBERINGS)[number];

export function indexesOf(
  { parent, file, proto }: DescMessage,
  numbering: MapEntryNumbering = "counted",
): number[] {
  if (parent === undefined) return [file.messages.findIndex((one) => one.proto === proto)];
  return [...indexesOf(parent, numbering), numbered(parent, numbering).indexOf(proto)];
}

/** Undefined if the path leads to nothing, or to a map entry. */
export function messageAt(
  file: DescFile,
  [first = 0, ...nested]: readonly number[],
  numbering: MapEntryNumbering = "counted",
): DescMessage | undefined {
  let message = file.messages[first];
  for (const index of nested) {
    const proto = message && numbered(message, numbering)[index];
    message = message?.nestedMessages.find((one) => one.proto === proto);
  }
  return message;
}

/** Whether the text has a `map<>` before a nested message, which then has two possible paths. */
export function hasAmbiguousIndexes(file: DescFile): boolean {
  return [...nestedTypes(file)].some(
    (type) => type.kind === "message" && leadingEntries(type.proto).some(isImpliedEntry),
  );
}

/** The map entries of a message that shift the index of a nested message. */
export function leadingEntries({ nestedType }: DescriptorProto): DescriptorProto[] {
  const last = nestedType.findLastIndex((one) => !isEntry(one));
  return nestedType.slice(0, last + 1).filter(isEntry);
}

function numbered({ proto }: DescMessage, numbering: MapEntryNumbering): DescriptorProto[] {
  if (numbering === "counted") return proto.nestedType;
  const isSkipped = numbering === "declared" ? isImpliedEntry : isEntry;
  return proto.nestedType.filter((one) => !isSkipped(one));
}

function isEntry({ options }: DescriptorProto): boolean {
  return options?.mapEntry === true;
}
