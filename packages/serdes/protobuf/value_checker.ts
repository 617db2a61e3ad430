// Checks a value before the library encodes it. The library trusts TypeScript's types: it writes
// "false" as true, a Date as an empty Timestamp, and a Map as an empty map.

import { type DescField, type DescMessage, type DescOneof, ScalarType } from "@bufbuild/protobuf";
import { FeatureSet_FieldPresence, isWrapperDesc } from "@bufbuild/protobuf/wkt";
import {
  classOf,
  describeValue,
  FLOAT_PRECISION,
  isDistortedAsFloat,
  isOpaque,
  type Losses,
  noSuchField,
  WELL_FORMED,
} from "../losses.ts";

type Members = Readonly<Record<string, unknown>>;
type Element = DescField | DescOneof | DescMessage;

/** The library's decoder rejects deeper messages, as those of other languages do. */
const DEPTH_MAX = 100;
const STRUCT = "google.protobuf.Struct";
const ONEOF_PROPERTIES = new Set(["case", "value"]);
const INTEGER = /^(0|-?[1-9]\d*)$/;

export class ValueChecker {
  readonly #losses: Losses;
  readonly #properties = new Map<DescMessage, ReadonlySet<string>>();

  constructor(losses: Losses) {
    this.#losses = losses;
  }

  /** Throws an Error that names the field. The library checks the ranges of numbers. */
  check(type: DescMessage, value: unknown, depth = 1): void {
    checkDepth(depth);
    const known = this.#propertiesOf(type);
    if (!isObject(value, known)) {
      rejectChange(type, describeMessage(type), value);
      return;
    }
    // `create` takes null and undefined for absent, but returns an existing message as it is.
    const isCreated = value["$typeName"] === type.typeName;
    for (const member of type.members) {
      const given = value[member.localName];
      if (given === undefined && !(isCreated && isImplicit(member))) continue;
      if (given === null && !isCreated) continue;
      if (member.kind === "oneof") this.#oneof(member, given, depth);
      else this.#field(member, given, depth);
    }
    this.#checkUnknown(type.typeName, value, known);
  }

  #propertiesOf(type: DescMessage): ReadonlySet<string> {
    let names = this.#properties.get(type);
    if (names === undefined) {
      names = new Set(["$typeName", "$unknown", ...type.members.map((one) => one.localName)]);
      this.#properties.set(type, names);
    }
    return names;
  }

  #checkUnknown(typeName: string, value: object, known: ReadonlySet<string>): void {
    const unknown = this.#losses.unknownOf(value, known);
    if (unknown !== undefined) throw new Error(`${unknown}: ${noSuchField(typeName)}`);
  }

  #oneof(oneof: DescOneof, given: unknown, depth: number): void {
    if (isObject(given)) {
      const { case: name, value } = given;
      const field = oneof.fields.find(({ localName }) => localName === name);
      if (field !== undefined) {
        this.#item(field, value, depth);
        const owner = `${oneof.parent.typeName}.${oneof.name}`;
        this.#checkUnknown(owner, given, ONEOF_PROPERTIES);
        return;
      }
      if (Object.values(given).every((one) => one === undefined || one === null)) return;
    }
    const cases = oneof.fields.map(({ localName }) => localName).join(" or ");
    rejectChange(oneof, `{ case, value } with the case ${cases}`, given);
  }

  #field(field: DescField, value: unknown, depth: number): void {
    if (field.fieldKind === "list") {
      const isList = Array.isArray(value) || (ArrayBuffer.isView(value) && "length" in value);
      if (!isList) rejectChange(field, "an array", value);
      else for (const item of value as Iterable<unknown>) this.#item(field, item, depth);
    } else if (field.fieldKind === "map") {
      if (!isObject(value)) rejectChange(field, "a plain object", value);
      for (const [key, item] of Object.entries(value ?? {})) {
        if (!isKey(field.mapKey, key)) rejectChange(field, "keys of the map's key type", key);
        this.#item(field, item, depth);
      }
    } else if (field.message !== undefined && isWrapperDesc(field.message)) {
      checkDepth(depth + 1);
      this.#scalar(field, field.message.fields[0].scalar, value);
    } else {
      this.#item(field, value, depth);
    }
  }

  #item(field: DescField, value: unknown, depth: number): void {
    const { message, parent } = field;
    if (message === undefined) {
      this.#scalar(field, field.scalar ?? ScalarType.INT32, value);
      if (field.enum?.open === false && field.enum.value[value as number] === undefined) {
        rejectChange(field, `a value of ${field.enum.typeName}`, value);
      }
    } else if (message.typeName !== STRUCT || parent.typeName === "google.protobuf.Value") {
      this.check(message, value, depth + 1);
    } else if (!isObject(value)) {
      rejectChange(field, "a JSON object", value);
    } else {
      this.#json(field, value, depth);
    }
  }

  /** Each level of a Struct is two messages: the Struct or ListValue, and a Value. */
  #json(field: DescField, value: unknown, depth: number): void {
    checkDepth(depth);
    if (Array.isArray(value) || isObject(value)) {
      checkDepth(depth + 1);
      const items = Array.isArray(value) ? value : Object.entries(value).flat();
      for (const item of items) this.#json(field, item, depth + 2);
    } else if (typeof value === "string") {
      this.#scalar(field, ScalarType.STRING, value);
    } else if (value !== null && typeof value !== "number" && typeof value !== "boolean") {
      rejectChange(field, "only JSON values", value);
    }
  }

  #scalar(field: DescField, type: ScalarType, value: unknown): void {
    const expected = unmetExpectation(type, value);
    if (expected !== undefined) rejectChange(field, expected, value);
    else if (type === ScalarType.FLOAT && isDistortedAsFloat(Number(value))) {
      rejectChange(field, FLOAT_PRECISION, value);
    }
  }
}

function rejectChange(element: Element, expected: string, value: unknown): never {
  throw new Error(`${element}: expected ${expected}, found ${describeValue(value)}`);
}

function checkDepth(depth: number): void {
  if (depth > DEPTH_MAX) throw new Error(`it is nested more than ${DEPTH_MAX} levels deep`);
}

function isObject(value: unknown, fields?: Iterable<string>): value is Members {
  if (typeof value !== "object" || value === null) return false;
  return !Array.isArray(value) && !isOpaque(value, fields);
}

function isImplicit(member: DescField | DescOneof): boolean {
  return member.kind === "field" && member.presence === FeatureSet_FieldPresence.IMPLICIT;
}

function describeMessage({ typeName }: DescMessage): string {
  const hint = typeName === "google.protobuf.Timestamp" ? " (use timestampFromDate)" : "";
  return `an object with its fields${hint}`;
}

function isKey(type: ScalarType, key: string): boolean {
  if (type === ScalarType.STRING) return key.isWellFormed();
  return type === ScalarType.BOOL ? key === "true" || key === "false" : INTEGER.test(key);
}

function unmetExpectation(type: ScalarType, value: unknown): string | undefined {
  switch (type) {
    case ScalarType.STRING:
      if (typeof value !== "string") return "a string";
      return value.isWellFormed() ? undefined : WELL_FORMED;
    case ScalarType.BOOL:
      return typeof value === "boolean" ? undefined : "a boolean";
    case ScalarType.BYTES:
      return isBytes(value) ? undefined : "a Uint8Array";
    case ScalarType.INT64:
    case ScalarType.UINT64:
    case ScalarType.SINT64:
    case ScalarType.FIXED64:
    case ScalarType.SFIXED64:
      return typeof value === "bigint" || Number.isSafeInteger(value) || isDigits(value)
        ? undefined
        : "a bigint";
    default:
      return typeof value === "number" || isSpelled(value) ? undefined : "a number";
  }
}

function isDigits(value: unknown): boolean {
  return typeof value === "string" && INTEGER.test(value);
}

/** The library parses a string such as "1.5", which loses nothing. */
function isSpelled(value: unknown): boolean {
  return typeof value === "string" && String(Number(value)) === value;
}

function isBytes(value: unknown): boolean {
  if (!Array.isArray(value)) return classOf(value) === "Uint8Array";
  return value.every((byte) => Number.isInteger(byte) && byte >= 0 && byte <= 0xff);
}
