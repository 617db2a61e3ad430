// Rejects a linked file that protoc would reject, because clients could not load it. A stored
// file only has to be decodable, because other registries check less.

import {
  type DescriptorProto,
  type EnumDescriptorProto,
  type FieldDescriptorProto,
  type FileDescriptorProto,
  FieldDescriptorProto_Label as Label,
  FieldDescriptorProto_Type as Type,
} from "@bufbuild/protobuf/wkt";
import { excerpt, quoted } from "../invalid_schema.ts";
import type { Budget } from "../limits.ts";
import type { ParseContext } from "../schema.ts";
import { canonicalDefault } from "./defaults.ts";
import {
  FIELD_NUMBER_MAX,
  fileScope,
  has,
  invalidElement,
  isProto2,
  type ProtoScope,
  qualified,
  scalarName,
  scopesWithin,
} from "./descriptors.ts";
import type { ProtoSymbols } from "./symbols.ts";

/** Reserved for the implementation of Protobuf. */
const INTERNAL_NUMBERS = { start: 19_000, end: 20_000 };
const INVALID_MAP_KEYS = [Type.FLOAT, Type.DOUBLE, Type.BYTES, Type.MESSAGE, Type.GROUP, Type.ENUM];

/** `end` is exclusive. */
interface NumberRange {
  readonly start: number;
  readonly end: number;
}

/** Also gives default values their canonical spelling. Throws InvalidSchema. */
export function validate(
  file: FileDescriptorProto,
  symbols: ProtoSymbols,
  context: ParseContext,
): void {
  const validator = new Validator(file, symbols, context);
  for (const scope of scopesWithin(fileScope(file))) validator.scope(scope);
}

class Validator {
  readonly #file: FileDescriptorProto;
  readonly #symbols: ProtoSymbols;
  readonly #budget: Budget;
  readonly #isStrict: boolean;
  /** The extended message and the number of each extension. */
  readonly #extensions = new Set<string>();

  constructor(
    file: FileDescriptorProto,
    symbols: ProtoSymbols,
    { budget, isStrict }: ParseContext,
  ) {
    this.#isStrict = isStrict;
    this.#file = file;
    this.#symbols = symbols;
    this.#budget = budget;
  }

  scope(scope: ProtoScope): void {
    const elementOf = ({ name }: FieldDescriptorProto): string =>
      `field ${qualified(scope.name, name)}`;
    const unusedEntries = new Set(scope.messages.filter(({ options }) => options?.mapEntry));
    for (const field of [...scope.fields, ...scope.extensions]) {
      const problem =
        this.#number(field) ??
        this.#label(field) ??
        this.#default(field) ??
        this.#group(field, scope) ??
        this.#map(field, unusedEntries);
      if (problem !== undefined) invalidElement(elementOf(field), problem);
    }
    for (const field of scope.extensions) this.#extension(field, elementOf(field));
    for (const { name } of unusedEntries) {
      invalidElement(`message ${qualified(scope.name, name)}`, "no field uses this map entry");
    }
    if (scope.message !== undefined) this.#message(scope.message, scope.name);
    for (const type of scope.enums) this.#enum(type, qualified(scope.name, type.name));
  }

  #number({ number }: FieldDescriptorProto): string | undefined {
    if (number >= 1 && number <= FIELD_NUMBER_MAX && !this.#isIn([INTERNAL_NUMBERS], number)) {
      return undefined;
    }
    return `its number is ${number}: use 1 to ${FIELD_NUMBER_MAX}, except 19000 to 19999`;
  }

  #label({ label }: FieldDescriptorProto): string | undefined {
    const isAllowed = label !== Label.REQUIRED || isProto2(this.#file) || !this.#isStrict;
    return isAllowed ? undefined : "only proto2 has required fields";
  }

  #default(field: FieldDescriptorProto): string | undefined {
    if (!has(field, "defaultValue")) return undefined;
    if (this.#isStrict && this.#file.syntax === "proto3") return "proto3 has no default values";
    if (field.label === Label.REPEATED) return "a repeated field cannot have a default";
    const canonical = canonicalDefault(field, this.#symbols);
    if (canonical === undefined) {
      const type = scalarName(field.type) ?? excerpt(field.typeName.slice(1));
      return `the default ${excerpt(field.defaultValue)} is not a value of type ${type}`;
    }
    field.defaultValue = canonical;
    return undefined;
  }

  #group({ type, typeName, name }: FieldDescriptorProto, scope: ProtoScope): string | undefined {
    if (type !== Type.GROUP) return undefined;
    const simple = typeName.slice(typeName.lastIndexOf(".") + 1);
    const isSibling = typeName === `.${qualified(scope.name, simple)}`;
    const isMessage = this.#symbols.get(typeName)?.kind === "message";
    if (isSibling && isMessage && /^[A-Z]/.test(simple) && simple.toLowerCase() === name) {
      return undefined;
    }
    return "a group must be defined in place, and its name must start with a capital letter";
  }

  #map(field: FieldDescriptorProto, unusedEntries: Set<DescriptorProto>): string | undefined {
    const symbol = this.#symbols.get(field.typeName);
    if (symbol?.kind !== "message" || !symbol.proto.options?.mapEntry) return undefined;
    const [key, value, extra] = symbol.proto.field;
    const isPair = key?.number === 1 && value?.number === 2 && extra === undefined;
    const isMap = field.label === Label.REPEATED && field.extendee === "";
    if (!isPair || !isMap || !unusedEntries.delete(symbol.proto)) {
      return "its type is a map entry: write map<KEY, VALUE> instead";
    }
    if (!INVALID_MAP_KEYS.includes(key.type)) return undefined;
    return "the key of a map must be an integer, a bool or a string";
  }

  #extension({ extendee, number }: FieldDescriptorProto, element: string): void {
    const symbol = this.#symbols.get(extendee);
    const message = excerpt(extendee.slice(1));
    if (symbol?.kind !== "message" || !this.#isIn(symbol.proto.extensionRange, number)) {
      invalidElement(element, `${message} has no extension range that contains ${number}`);
    }
    if (this.#extensions.size === this.#extensions.add(`${extendee} ${number}`).size) {
      invalidElement(element, `${message} already has an extension with number ${number}`);
    }
  }

  #message(message: DescriptorProto, fullName: string): void {
    const ranges = this.#isStrict ? [...message.reservedRange, ...message.extensionRange] : [];
    checkRanges(ranges, 1, `message ${fullName}`);
    const reservedNames = new Set(message.reservedName);
    const byNumber = new Map<number, string>();
    const byJsonName = new Map<string, string>();
    const emptyOneofs = new Set(message.oneofDecl);
    for (const field of message.field) {
      const { name, number, jsonName } = field;
      const fail = (problem: string): never => invalidElement(`field ${fullName}.${name}`, problem);
      const [twin, jsonTwin] = [byNumber.get(number), byJsonName.get(jsonName)];
      if (twin !== undefined) fail(`field ${excerpt(twin)} already has number ${number}`);
      if (this.#isStrict && jsonTwin !== undefined && !isProto2(this.#file)) {
        fail(`field ${excerpt(jsonTwin)} already has the JSON name ${quoted(jsonName)}`);
      }
      if (this.#isIn(ranges, number)) fail(`number ${number} is reserved or left to extensions`);
      if (this.#isStrict && reservedNames.has(name)) fail("the name is reserved");
      if (has(field, "oneofIndex")) {
        emptyOneofs.delete(message.oneofDecl[field.oneofIndex] ?? fail("its oneof does not exist"));
      }
      byNumber.set(number, name);
      byJsonName.set(jsonName, name);
    }
    for (const { name } of emptyOneofs) invalidElement(`oneof ${fullName}.${name}`, "it is empty");
  }

  #enum(type: EnumDescriptorProto, fullName: string): void {
    const element = `enum ${fullName}`;
    const first = type.value[0] ?? invalidElement(element, "it has no values");
    if (!this.#isStrict) return;
    if (this.#file.syntax === "proto3" && first.number !== 0) {
      invalidElement(element, "in proto3, the first value must be 0");
    }
    const ranges = type.reservedRange.map(({ start, end }) => ({ start, end: end + 1 }));
    checkRanges(ranges, Number.NEGATIVE_INFINITY, element);
    const reservedNames = new Set(type.reservedName);
    const numbers = new Set<number>();
    for (const { name, number } of type.value) {
      if (reservedNames.has(name) || this.#isIn(ranges, number)) {
        invalidElement(element, `the name or number of ${excerpt(name)} is reserved`);
      }
      if (numbers.has(number) && !type.options?.allowAlias) {
        invalidElement(element, `${excerpt(name)} reuses number ${number}: set option allow_alias`);
      }
      numbers.add(number);
    }
  }

  #isIn(ranges: readonly NumberRange[], number: number): boolean {
    this.#budget.spend(ranges.length >> 4);
    return ranges.some(({ start, end }) => start <= number && number < end);
  }
}

function checkRanges(ranges: readonly NumberRange[], least: number, element: string): void {
  let free = least;
  for (const { start, end } of ranges.toSorted((a, b) => a.start - b.start)) {
    if (start < free || end <= start) {
      invalidElement(
        element,
        `the range from ${start} is empty, out of bounds or overlaps another`,
      );
    }
    free = end;
  }
}
