// The names that a file and its imports define, and the linking of fields to their types.

import {
  type DescriptorProto,
  type EnumDescriptorProto,
  type FieldDescriptorProto,
  type FileDescriptorProto,
  FieldDescriptorProto_Label as Label,
  FieldDescriptorProto_Type as Type,
} from "@bufbuild/protobuf/wkt";
import { quoted } from "../invalid_schema.ts";
import type { Budget } from "../limits.ts";
import {
  defaultJsonName,
  fileScope,
  has,
  invalidElement,
  qualified,
  scalarName,
  scopesWithin,
} from "./descriptors.ts";

type Definition =
  | { readonly kind: "message"; readonly proto: DescriptorProto }
  | { readonly kind: "enum"; readonly proto: EnumDescriptorProto }
  | { readonly kind: "extension" | "field" | "oneof" | "enum value" | "service" | "method" };

export type ProtoSymbol = Definition & { readonly fullName: string; readonly file: string };

const IDENTIFIER = /^[A-Za-z_]\w*$/;

export class ProtoSymbols {
  readonly #budget: Budget;
  readonly #symbols = new Map<string, ProtoSymbol>();
  /** Simple names of packages and definitions that are inside another. */
  readonly #innerNames = new Set<string>();

  constructor(budget: Budget) {
    this.#budget = budget;
  }

  /** Adds the definitions of a file. Throws InvalidSchema for an invalid or duplicate name. */
  declare(file: FileDescriptorProto, { isStrict = true } = {}): void {
    for (const [i, part] of (file.package === "" ? [] : file.package.split(".")).entries()) {
      if (!IDENTIFIER.test(part)) invalidElement(`package ${file.package}`, "not a valid name");
      if (i > 0) this.#innerNames.add(part);
    }
    const add = (scope: string, name: string, definition: Definition): void => {
      const fullName = this.#budget.spendOn(qualified(scope, name));
      const element = `${definition.kind} ${fullName}`;
      if (!IDENTIFIER.test(name)) invalidElement(element, `${quoted(name)} is not a valid name`);
      const other = this.#symbols.get(fullName);
      // Older registries accepted two enums of one scope that share the name of a value.
      if (!isStrict && other !== undefined && definition.kind === "enum value") return;
      if (other !== undefined) {
        const where = other.file === file.name ? "" : ` in ${quoted(other.file)}`;
        invalidElement(element, `the name is already defined${where} (${other.kind})`);
      }
      this.#symbols.set(fullName, { ...definition, fullName, file: file.name });
      if (scope !== "" && definition.kind !== "field") this.#innerNames.add(name);
    };
    for (const { name: scope, ...members } of scopesWithin(fileScope(file))) {
      for (const proto of members.messages) add(scope, proto.name, { kind: "message", proto });
      for (const { name } of members.fields) add(scope, name, { kind: "field" });
      for (const { name } of members.message?.oneofDecl ?? []) add(scope, name, { kind: "oneof" });
      for (const { name } of members.extensions) add(scope, name, { kind: "extension" });
      for (const proto of members.enums) {
        add(scope, proto.name, { kind: "enum", proto });
        // As in C++, values are siblings of their enum.
        for (const { name } of proto.value) add(scope, name, { kind: "enum value" });
      }
    }
    for (const service of file.service) {
      add(file.package, service.name, { kind: "service" });
      const scope = qualified(file.package, service.name);
      for (const { name } of service.method) add(scope, name, { kind: "method" });
    }
  }

  /** Finds what a linked field or method names: a full name with a dot in front. */
  get(typeName: string): ProtoSymbol | undefined {
    return this.#symbols.get(typeName.slice(1));
  }

  hasEnumValue(typeName: string, valueName: string): boolean {
    const symbol = this.get(typeName);
    const values = symbol?.kind === "enum" ? symbol.proto.value : [];
    this.#budget.spend(values.length >> 4);
    return values.some(({ name }) => name === valueName);
  }

  /** Searches from `scope` outwards for a symbol that `accepts` takes. */
  resolve(
    name: string,
    scope: string,
    accepts: (symbol: ProtoSymbol) => boolean,
  ): ProtoSymbol | undefined {
    const isAbsolute = name.startsWith(".");
    for (let outer = isAbsolute ? "" : scope; ;) {
      const candidate = qualified(outer, isAbsolute ? name.slice(1) : name);
      const symbol = this.#symbols.get(this.#budget.spendOn(candidate));
      if (symbol !== undefined && accepts(symbol)) return symbol;
      if (outer === "") return undefined;
      outer = outer.slice(0, Math.max(outer.lastIndexOf("."), 0));
    }
  }

  /** A full name as it can be written in any scope: with a dot in front only if it needs one. */
  unambiguous(fullName: string): string {
    return this.#innerNames.has(fullName.split(".", 1)[0] ?? "") ? `.${fullName}` : fullName;
  }
}

/**
 * Makes all type names of a file absolute, and fills in what a descriptor may omit. `isVisible`
 * says whether the file may use the types of another.
 */
export function link(
  file: FileDescriptorProto,
  symbols: ProtoSymbols,
  isVisible: (fileName: string) => boolean,
): void {
  const find = (name: string, [kind, scope, member]: Usage, canBeEnum = false): ProtoSymbol => {
    const accepts = (symbol: ProtoSymbol): boolean =>
      (symbol.kind === "message" || (canBeEnum && symbol.kind === "enum")) &&
      isVisible(symbol.file);
    const symbol = symbols.resolve(name, scope, accepts);
    if (symbol !== undefined) return symbol;
    const problem = `unknown ${canBeEnum ? "type" : "message"} ${quoted(name)}`;
    return invalidElement(`${kind} ${qualified(scope, member)}`, `${problem}: define or import it`);
  };
  const linkField = (field: FieldDescriptorProto, scope: string): void => {
    const usage: Usage = ["field", scope, field.name];
    if (!has(field, "label")) field.label = Label.OPTIONAL;
    if (!has(field, "jsonName")) field.jsonName = defaultJsonName(field.name);
    if (has(field, "type") && scalarName(field.type) !== undefined && field.typeName === "") return;
    const { kind, fullName } = find(field.typeName, usage, true);
    field.typeName = `.${fullName}`;
    if (field.type !== Type.GROUP) field.type = kind === "enum" ? Type.ENUM : Type.MESSAGE;
  };
  for (const { name: scope, fields, extensions } of scopesWithin(fileScope(file))) {
    for (const field of [...fields, ...extensions]) linkField(field, scope);
    for (const field of extensions) {
      field.extendee = `.${find(field.extendee, ["field", scope, field.name]).fullName}`;
    }
  }
  for (const service of file.service) {
    for (const method of service.method) {
      const usage: Usage = ["method", qualified(file.package, service.name), method.name];
      method.inputType = `.${find(method.inputType, usage).fullName}`;
      method.outputType = `.${find(method.outputType, usage).fullName}`;
    }
  }
}

/** The element that names a type: its kind, its scope and its own name. */
type Usage = readonly [kind: string, scope: string, member: string];
