// Prints a linked descriptor as a .proto file. Text and descriptor of one schema print alike: there
// are no comments, and type names are absolute.
//
// Records name their message by its index among its siblings, so messages are never reordered. The
// hidden message of a map or group has an index too, which follows from the position of its field.
// Confluent's Java deserializer counts only the messages in the text, so an entry message that the
// source declares stays if a nested message follows it. A `map<>` stays too: protoc requires it.

import type { DescMessage, Message } from "@bufbuild/protobuf";
import * as pb from "@bufbuild/protobuf/wkt";
import { compareStrings } from "../json.ts";
import {
  declaredOneof,
  defaultJsonName,
  EDITIONS,
  FIELD_NUMBER_MAX,
  fileScope,
  has,
  INT32_MAX,
  isProto2,
  messageScope,
  type ProtoScope,
  scalarName,
  scopesWithin,
} from "./descriptors.ts";
import { leadingEntries } from "./message_indexes.ts";
import { type OptionEnvironment, printOptions } from "./options.ts";
import { isImpliedEntry } from "./syntax/field_parser.ts";
import { stringLiteral } from "./syntax/literals.ts";

type Lines = readonly string[];
type Field = pb.FieldDescriptorProto;

/** Fields that are printed together: a single one, a oneof or an extend block. */
interface Member {
  readonly fields: readonly Field[];
  readonly lines: Lines;
}

export interface ProtoStyle {
  /** Orders imports, fields and reservations, which does not affect the encoding. */
  readonly isSorted?: boolean;
  /** Prints every map as `map<>`. */
  readonly hidesEntries?: boolean;
}

export function printProto(
  file: pb.FileDescriptorProto,
  context: OptionEnvironment,
  style: ProtoStyle,
): string {
  return `${new ProtoPrinter(file, context, style).file().join("\n")}\n`;
}

class ProtoPrinter {
  readonly #file: pb.FileDescriptorProto;
  readonly #context: OptionEnvironment;
  readonly #isSorted: boolean;
  readonly #declaredEntries: ReadonlySet<pb.DescriptorProto>;

  constructor(file: pb.FileDescriptorProto, context: OptionEnvironment, style: ProtoStyle) {
    this.#file = file;
    this.#context = context;
    this.#isSorted = style.isSorted ?? false;
    const scopes = style.hidesEntries ? [] : [...scopesWithin(fileScope(file))];
    const leading = scopes.flatMap(({ message }) => (message ? leadingEntries(message) : []));
    this.#declaredEntries = new Set(leading.filter((entry) => !isImpliedEntry(entry)));
  }

  file(): Lines {
    const file = this.#file;
    const edition = [...EDITIONS].find(([, value]) => value === file.edition)?.[0];
    const syntax =
      file.syntax === "editions"
        ? `edition = "${edition}";`
        : `syntax = ${stringLiteral(file.syntax || "proto2")};`;
    return paragraphs([
      file.package === "" ? [syntax] : [syntax, `package ${file.package};`],
      this.#imports(),
      this.#optionStatements(pb.FileOptionsSchema, file.options),
      ...this.#definitions(fileScope(file)),
      ...file.service.map((service) => this.#service(service)),
    ]);
  }

  #imports(): Lines {
    const { dependency, publicDependency, weakDependency, optionDependency } = this.#file;
    const modifiers = new Map([
      ...weakDependency.map((index) => [index, "weak "] as const),
      ...publicDependency.map((index) => [index, "public "] as const),
    ]);
    return [
      dependency.map((name, i) => `import ${modifiers.get(i) ?? ""}${stringLiteral(name)};`),
      optionDependency.map((name) => `import option ${stringLiteral(name)};`),
    ].flatMap((lines) => this.#sorted(lines, compareStrings));
  }

  /** The fields, messages, extensions and enums of a scope, in paragraphs. */
  #definitions(scope: ProtoScope): Lines[] {
    const hidden = new Set([...scope.fields, ...scope.extensions].map((one) => this.#hidden(one)));
    const result: string[][] = [[]];
    let next = 0;
    const printVisibleMessages = (): void => {
      for (; next < scope.messages.length && !hidden.has(scope.messages[next]); next++) {
        result.push([...this.#message(scope.messages[next] as pb.DescriptorProto, scope)], []);
      }
    };
    const print = ({ fields, lines }: Member): void => {
      for (const field of fields) {
        if (this.#hidden(field) === undefined) continue;
        printVisibleMessages();
        next++;
      }
      for (const line of lines) result.at(-1)?.push(line);
    };
    this.#fieldMembers(scope).forEach(print);
    printVisibleMessages();
    result.push([]);
    this.#extendBlocks(scope).forEach(print);
    printVisibleMessages();
    return [...result, ...scope.enums.map((type) => this.#enum(type))];
  }

  /** The message that a map or group defines. */
  #hidden({ type, typeName }: Field): pb.DescriptorProto | undefined {
    const symbol = this.#context.symbols.get(typeName);
    if (symbol?.kind !== "message" || this.#declaredEntries.has(symbol.proto)) return undefined;
    const isHidden = type === pb.FieldDescriptorProto_Type.GROUP || symbol.proto.options?.mapEntry;
    return isHidden ? symbol.proto : undefined;
  }

  #fieldMembers(scope: ProtoScope): Member[] {
    const sorted = this.#sorted(scope.fields, (a, b) => a.number - b.number);
    const members = Map.groupBy(sorted, (field) => declaredOneof(field) ?? field);
    return [...members].map(([key, fields]) => {
      const lines = fields.flatMap((field) => this.#field(field, scope));
      const oneof = typeof key === "number" ? scope.message?.oneofDecl[key] : undefined;
      if (oneof === undefined) return { fields, lines };
      const options = this.#optionStatements(pb.OneofOptionsSchema, oneof.options);
      return { fields, lines: block(`oneof ${oneof.name}`, [options, lines]) };
    });
  }

  #extendBlocks(scope: ProtoScope): Member[] {
    const sorted = this.#sorted(
      scope.extensions,
      (a, b) => compareStrings(a.extendee, b.extendee) || a.number - b.number,
    );
    return [...Map.groupBy(sorted, ({ extendee }) => extendee)].map(([extendee, fields]) => {
      const lines = fields.flatMap((field) => this.#field(field, scope));
      return { fields, lines: block(`extend ${extendee}`, [lines]) };
    });
  }

  #message(message: pb.DescriptorProto, parent: ProtoScope): Lines {
    if (this.#declaredEntries.has(message)) return this.#entry(message);
    const head = `${visibility(message)}message ${message.name}`;
    return block(head, this.#messageBody(message, parent));
  }

  /** protoc copies a map's features to its entry. They are omitted, as they are from `map<>`. */
  #entry({ name, field: fields }: pb.DescriptorProto): Lines {
    const label = isProto2(this.#file) ? "optional " : "";
    const lines = fields.map((field, index) => {
      const type = this.#context.budget.spendOn(typeOf(field));
      return `${label}${type} ${index === 0 ? "key" : "value"} = ${field.number};`;
    });
    return block(`message ${name}`, [["option map_entry = true;"], lines]);
  }

  #messageBody(message: pb.DescriptorProto, parent: ProtoScope): Lines[] {
    const reserved = message.reservedRange.map(({ start, end }) => ({ start, end: end - 1 }));
    const extensions = this.#sorted(message.extensionRange, (a, b) => a.start - b.start).map(
      ({ start, end, options }) => {
        const list = printOptions(pb.ExtensionRangeOptionsSchema, options, this.#context);
        return `extensions ${range(start, end - 1, FIELD_NUMBER_MAX)}${bracketed(list)};`;
      },
    );
    return [
      this.#optionStatements(pb.MessageOptionsSchema, message.options),
      [...this.#reserved(reserved, message.reservedName, FIELD_NUMBER_MAX), ...extensions],
      ...this.#definitions(messageScope(parent, message)),
    ];
  }

  #field(field: Field, scope: ProtoScope): Lines {
    this.#context.budget.spendOn(field.typeName);
    const hidden = this.#hidden(field);
    const tail = `= ${field.number}${bracketed(this.#fieldOptions(field))}`;
    if (hidden === undefined)
      return [`${this.#label(field)}${typeOf(field)} ${field.name} ${tail};`];
    if (field.type === pb.FieldDescriptorProto_Type.GROUP) {
      const head = `${this.#label(field)}group ${hidden.name} ${tail}`;
      return block(head, this.#messageBody(hidden, scope));
    }
    return [`map<${hidden.field.map(typeOf).join(", ")}> ${field.name} ${tail};`];
  }

  #label(field: Field): string {
    if (field.label === pb.FieldDescriptorProto_Label.REPEATED) return "repeated ";
    if (field.label === pb.FieldDescriptorProto_Label.REQUIRED) return "required ";
    const isExplicit = isProto2(this.#file) ? !has(field, "oneofIndex") : field.proto3Optional;
    return isExplicit ? "optional " : "";
  }

  #fieldOptions(field: Field): Lines {
    const { type, defaultValue, jsonName } = field;
    const options: string[] = [];
    if (has(field, "defaultValue")) {
      const { STRING, BYTES } = pb.FieldDescriptorProto_Type;
      const quoted = type === BYTES ? `"${defaultValue}"` : defaultValue;
      options.push(`default = ${type === STRING ? stringLiteral(defaultValue) : quoted}`);
    }
    if (jsonName !== defaultJsonName(field.name) && field.extendee === "") {
      options.push(`json_name = ${stringLiteral(jsonName)}`);
    }
    return [...options, ...printOptions(pb.FieldOptionsSchema, field.options, this.#context)];
  }

  /** Values keep their order, because the first is the default. */
  #enum(type: pb.EnumDescriptorProto): Lines {
    return block(`${visibility(type)}enum ${type.name}`, [
      this.#optionStatements(pb.EnumOptionsSchema, type.options),
      this.#reserved(type.reservedRange, type.reservedName, INT32_MAX),
      type.value.map(({ name, number, options }) => {
        const list = printOptions(pb.EnumValueOptionsSchema, options, this.#context);
        return `${name} = ${number}${bracketed(list)};`;
      }),
    ]);
  }

  /** The ranges include their `end`. */
  #reserved(
    ranges: readonly { readonly start: number; readonly end: number }[],
    names: readonly string[],
    max: number,
  ): Lines {
    const isBare = (name: string): boolean => this.#file.syntax === "editions" && !/\W/.test(name);
    return [
      this.#sorted(ranges, (a, b) => a.start - b.start).map((one) =>
        range(one.start, one.end, max),
      ),
      this.#sorted(names, compareStrings).map((name) =>
        isBare(name) ? name : stringLiteral(name),
      ),
    ].flatMap((list) => (list.length === 0 ? [] : [`reserved ${list.join(", ")};`]));
  }

  #service(service: pb.ServiceDescriptorProto): Lines {
    const parameter = (type: string, isStream: boolean): string =>
      `(${isStream ? "stream " : ""}${this.#context.budget.spendOn(type)})`;
    const methods = service.method.flatMap((method) => {
      const input = parameter(method.inputType, method.clientStreaming);
      const output = parameter(method.outputType, method.serverStreaming);
      const head = `rpc ${method.name}${input} returns ${output}`;
      const options = this.#optionStatements(pb.MethodOptionsSchema, method.options);
      return options.length === 0 ? [`${head};`] : block(head, [options]);
    });
    const options = this.#optionStatements(pb.ServiceOptionsSchema, service.options);
    return block(`service ${service.name}`, [options, methods]);
  }

  #optionStatements(schema: DescMessage, options: Message | undefined): Lines {
    return printOptions(schema, options, this.#context).map((option) => `option ${option};`);
  }

  #sorted<T>(values: readonly T[], compare: (a: T, b: T) => number): readonly T[] {
    return this.#isSorted ? values.toSorted(compare) : values;
  }
}

function typeOf({ type, typeName }: Field): string {
  return scalarName(type) ?? typeName;
}

function visibility(type: pb.DescriptorProto | pb.EnumDescriptorProto): string {
  if (type.visibility === pb.SymbolVisibility.VISIBILITY_EXPORT) return "export ";
  return type.visibility === pb.SymbolVisibility.VISIBILITY_LOCAL ? "local " : "";
}

function range(first: number, last: number, max: number): string {
  return first === last ? String(first) : `${first} to ${last >= max ? "max" : last}`;
}

function bracketed(options: Lines): string {
  return options.length === 0 ? "" : ` [${options.join(", ")}]`;
}

/** Separates the parts that are not empty by blank lines. */
function paragraphs(parts: readonly Lines[]): Lines {
  return parts.flatMap((lines) => (lines.length === 0 ? [] : ["", ...lines])).slice(1);
}

function block(head: string, parts: readonly Lines[]): Lines {
  const body = paragraphs(parts).map((line) => (line === "" ? "" : `  ${line}`));
  return body.length === 0 ? [`${head} {}`] : [`${head} {`, ...body, "}"];
}
