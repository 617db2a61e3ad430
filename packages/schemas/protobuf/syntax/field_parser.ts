// Parses one field, and adds the messages and oneofs that maps, groups and `optional` stand for.

import { create } from "@bufbuild/protobuf";
import {
  type DescriptorProto,
  DescriptorProtoSchema,
  type FieldDescriptorProto,
  FieldDescriptorProtoSchema,
  type FileDescriptorProto,
  FieldDescriptorProto_Label as Label,
  OneofDescriptorProtoSchema,
  FieldDescriptorProto_Type as Type,
} from "@bufbuild/protobuf/wkt";
import { defaultJsonName, has, isProto2, SCALAR_TYPES } from "../descriptors.ts";
import { escapeBytes } from "./literals.ts";
import { type OptionAssignment, parseOption, parseOptionList, scalar } from "./option_parser.ts";
import type { ProtoTokens } from "./tokens.ts";

export interface FieldContext {
  readonly file: FileDescriptorProto;
  /** The oneof or extend block around the field, if any. */
  readonly placement: { readonly oneofIndex?: number; readonly extendee?: string };
  /** Where the message of a map or group goes. */
  readonly messages: DescriptorProto[];
  addOption(field: FieldDescriptorProto, option: OptionAssignment): void;
  parseGroupBody(group: DescriptorProto): void;
}

type FieldType = { readonly type: Type } | { readonly typeName: string };

const LABELS = new Map([
  ["optional", Label.OPTIONAL],
  ["required", Label.REQUIRED],
  ["repeated", Label.REPEATED],
]);

const impliedEntries = new WeakSet<DescriptorProto>();

/** Whether a message stands for a `map<>` in the text, which a descriptor does not record. */
export function isImpliedEntry(message: DescriptorProto): boolean {
  return impliedEntries.has(message);
}

export function parseField(tokens: ProtoTokens, context: FieldContext): FieldDescriptorProto {
  const field = create(FieldDescriptorProtoSchema, context.placement);
  if (tokens.peek().text === "map" && tokens.peek(1).text === "<") {
    parseMap(tokens, field, context);
  } else {
    parseLabel(tokens, field, context.file);
    const isGroup = isProto2(context.file) && tokens.take("group");
    Object.assign(field, isGroup ? { type: Type.GROUP } : parseType(tokens));
    const name = tokens.word("a field name");
    field.name = isGroup ? name.toLowerCase() : name;
    if (isGroup) field.typeName = name;
  }
  tokens.expect("=");
  field.number = tokens.int32("a field number");
  parseOptionList(tokens, () => parseFieldOption(tokens, field, context));
  if (field.type === Type.GROUP) {
    const group = create(DescriptorProtoSchema, { name: field.typeName });
    context.messages.push(group);
    context.parseGroupBody(group);
  } else {
    tokens.expect(";");
  }
  return field;
}

function parseLabel(
  tokens: ProtoTokens,
  field: FieldDescriptorProto,
  file: FileDescriptorProto,
): void {
  const { text } = tokens.peek();
  const label = LABELS.get(text);
  const isInOneof = has(field, "oneofIndex");
  field.label = label ?? Label.OPTIONAL;
  if (label === undefined) {
    if (isProto2(file) && !isInOneof) tokens.unexpected("optional, required or repeated (proto2)");
    return;
  }
  if (isInOneof) tokens.fail(`a field in a oneof cannot be ${text}`);
  if (file.syntax === "editions" && label !== Label.REPEATED) {
    tokens.fail(`editions have features.field_presence instead of ${text}`);
  }
  if (file.syntax === "proto3" && label === Label.OPTIONAL) field.proto3Optional = true;
  tokens.next();
}

function parseType(tokens: ProtoTokens): FieldType {
  const type = SCALAR_TYPES.get(tokens.peek().text);
  if (type === undefined) return { typeName: tokens.dottedName("a type") };
  tokens.next();
  return { type };
}

function parseMap(tokens: ProtoTokens, field: FieldDescriptorProto, context: FieldContext): void {
  if (Object.keys(context.placement).length > 0) {
    tokens.fail("a map cannot be an extension or part of a oneof");
  }
  tokens.expect("map");
  tokens.expect("<");
  const key = { name: "key", number: 1, label: Label.OPTIONAL, ...parseType(tokens) };
  tokens.expect(",");
  const value = { name: "value", number: 2, label: Label.OPTIONAL, ...parseType(tokens) };
  tokens.expect(">");
  field.name = tokens.word("a field name");
  field.label = Label.REPEATED;
  field.typeName = `${defaultJsonName(`_${field.name}`)}Entry`;
  const entry = { name: field.typeName, field: [key, value], options: { mapEntry: true } };
  const message = create(DescriptorProtoSchema, entry);
  impliedEntries.add(message);
  context.messages.push(message);
}

/** `default` and `json_name` look like options, but are properties of the field. */
function parseFieldOption(
  tokens: ProtoTokens,
  field: FieldDescriptorProto,
  context: FieldContext,
): void {
  if (tokens.take("json_name")) {
    tokens.expect("=");
    field.jsonName = tokens.string("a string");
  } else if (tokens.take("default")) {
    tokens.expect("=");
    if (field.type === Type.BYTES) field.defaultValue = escapeBytes(tokens.bytes("a string"));
    else
      field.defaultValue = field.type === Type.STRING ? tokens.string("a string") : scalar(tokens);
  } else {
    context.addOption(field, parseOption(tokens));
  }
}

/** In a descriptor, each optional field of proto3 is alone in a oneof. These come last. */
export function addSyntheticOneofs(message: DescriptorProto): void {
  const names = new Set([...message.field, ...message.oneofDecl].map(({ name }) => name));
  for (const field of message.field.filter(({ proto3Optional }) => proto3Optional)) {
    let name = field.name.startsWith("_") ? field.name : `_${field.name}`;
    while (names.has(name)) name = `X${name}`;
    names.add(name);
    field.oneofIndex = message.oneofDecl.push(create(OneofDescriptorProtoSchema, { name })) - 1;
  }
}
