// Turns a file and its imports into linked descriptors. For each file, in this order: parse or
// decode it, compile its imports, declare and link its names, apply standard options, validate.
// Custom options come last, because their definitions must be complete.

import {
  create,
  createFileRegistry,
  type FileRegistry,
  fromBinary,
  type Message,
} from "@bufbuild/protobuf";
import { base64Decode } from "@bufbuild/protobuf/wire";
import {
  type FileDescriptorProto,
  FileDescriptorProtoSchema,
  FileDescriptorSetSchema,
} from "@bufbuild/protobuf/wkt";
import { reason } from "@odradek/base";
import {
  excerpt,
  InvalidSchema,
  inReference,
  positionIn,
  quoted,
  SchemaTooComplex,
} from "../invalid_schema.ts";
import { type Dependency, isSerialized, type ParseContext } from "../schema.ts";
import { BUILT_IN_TEXTS, WELL_KNOWN_FILES } from "./built_in.ts";
import { applyOption, isCustom, type OptionEnvironment } from "./options.ts";
import { link, ProtoSymbols } from "./symbols.ts";
import type { PendingOption } from "./syntax/option_parser.ts";
import { type ParsedProto, parseProto } from "./syntax/parser.ts";
import { validate } from "./validation.ts";

/** A schema has no file name of its own. Clients expect this one. */
export const ROOT_FILE_NAME = "default";
const META_FILE_NAME = "confluent/meta.proto";

export interface CompiledProto extends OptionEnvironment {
  readonly file: FileDescriptorProto;
  /** Like `file`, but it also lists the imports that have no reference. */
  readonly declared: FileDescriptorProto;
  /** Whether the file has an unknown option or import, or relies on the implicit import. */
  readonly hasUnresolved: boolean;
  readonly registry: FileRegistry;
}

export function compileProto(
  text: string,
  dependencies: readonly Dependency[],
  context: ParseContext,
): CompiledProto {
  return new ProtoCompiler(dependencies, context).compile(text);
}

/** Runs a function of the library, whose errors all mean that its input is invalid. */
export function asInvalidSchema<T>(what: string, run: () => T): T {
  try {
    return run();
  } catch (error) {
    if (error instanceof InvalidSchema) throw error;
    throw new InvalidSchema(`Invalid ${what}: ${excerpt(reason(error))}`, { cause: error });
  }
}

class ProtoCompiler {
  readonly #context: ParseContext;
  readonly #references: ReadonlyMap<string, string>;
  readonly #symbols: ProtoSymbols;
  /** By name, each after its imports. */
  readonly #files = new Map<string, FileDescriptorProto>();
  readonly #inProgress = new Set<string>();
  readonly #unresolvedOptions = new Map<Message, string[]>();
  /** The root file's imports, if some have no reference. */
  #declaredImports:
    | Pick<FileDescriptorProto, "dependency" | "publicDependency" | "weakDependency">
    | undefined;
  #hasUnresolved = false;
  #registry = createFileRegistry();

  constructor(dependencies: readonly Dependency[], context: ParseContext) {
    this.#context = context;
    this.#references = new Map(dependencies.map(({ name, text }) => [name, text]));
    this.#symbols = new ProtoSymbols(context.budget);
  }

  compile(text: string): CompiledProto {
    const { file, options } = this.#file(ROOT_FILE_NAME, text);
    const set = create(FileDescriptorSetSchema, { file: [...this.#files.values()] });
    this.#registry = asInvalidSchema("Protobuf schema", () => createFileRegistry(set));
    for (const option of options.filter(isCustom)) this.#apply(option, file, text);
    return {
      file,
      // A deep copy would not have the elements that the symbols and options refer to.
      declared: Object.assign(create(FileDescriptorProtoSchema), file, this.#declaredImports),
      hasUnresolved: this.#hasUnresolved,
      unresolvedOptions: this.#unresolvedOptions,
      registry: this.#registry,
      symbols: this.#symbols,
      budget: this.#context.budget,
    };
  }

  #file(name: string, text: string): ParsedProto {
    const { budget } = this.#context;
    const parsed = isSerialized(text) ? this.#decode(text) : parseProto(text, budget);
    const { file, options } = parsed;
    file.name = name;
    this.#inProgress.add(name);
    const missing = this.#imports(file);
    this.#inProgress.delete(name);
    const isStrict = this.#isStrict(file);
    this.#symbols.declare(file, { isStrict });
    if (this.#keepsUnresolved(file)) this.#keepImports(parsed, missing);
    if (missing.size > 0) removeImports(file, missing);
    this.#link(file, missing);
    for (const option of options) if (!isCustom(option)) this.#apply(option, file, text);
    validate(file, this.#symbols, { budget, isStrict });
    this.#files.set(name, file);
    return parsed;
  }

  #decode(text: string): ParsedProto {
    this.#context.budget.spend(text.length >> 3);
    const file = asInvalidSchema("Protobuf schema (neither text nor a descriptor in base64)", () =>
      fromBinary(FileDescriptorProtoSchema, base64Decode(text.trim())),
    );
    return { file, options: [] };
  }

  /** References were checked when they were registered. */
  #isStrict(file: FileDescriptorProto): boolean {
    return this.#context.isStrict && file.name === ROOT_FILE_NAME;
  }

  /** Only the root file is printed. */
  #keepsUnresolved(file: FileDescriptorProto): boolean {
    return !this.#context.dropsUnresolved && file.name === ROOT_FILE_NAME;
  }

  /** Also adds the import of Confluent's options, which Confluent omits when it prints tags. */
  #keepImports({ file, options }: ParsedProto, missing: ReadonlySet<string>): void {
    const usesMeta = options.some(({ path }) => /^\(\.?confluent\.\w+_meta\)$/.test(path[0] ?? ""));
    if (usesMeta && !this.#files.has(META_FILE_NAME) && !this.#symbols.get(".confluent.Meta")) {
      this.#import(META_FILE_NAME);
      file.dependency.push(META_FILE_NAME);
      this.#hasUnresolved = true;
    }
    if (missing.size === 0) return;
    const { dependency, publicDependency, weakDependency } = file;
    this.#declaredImports = { dependency, publicDependency, weakDependency };
    this.#hasUnresolved = true;
  }

  #link(file: FileDescriptorProto, [missing]: ReadonlySet<string>): void {
    const visible = this.#isStrict(file) ? this.#visibleFiles(file) : undefined;
    try {
      link(file, this.#symbols, (other) => visible?.has(other) ?? true);
    } catch (error) {
      if (missing === undefined || error instanceof SchemaTooComplex) throw error;
      const what = `Invalid import ${quoted(missing)}: add a reference with this name`;
      throw new InvalidSchema(`${what}. ${reason(error)}`);
    }
  }

  /** Returns the imports that have no reference. */
  #imports(file: FileDescriptorProto): ReadonlySet<string> {
    const missing = new Set<string>();
    const seen = new Set<string>();
    for (const name of [...file.dependency, ...file.optionDependency]) {
      const what = `Invalid import ${quoted(name)}`;
      if (this.#inProgress.has(name)) throw new InvalidSchema(`${what}: the imports form a cycle`);
      if (seen.size === seen.add(name).size) throw new InvalidSchema(`${what}: it is listed twice`);
      if (!this.#import(name)) missing.add(name);
    }
    return missing;
  }

  /** Returns whether the file exists. A reference takes precedence over a built-in file. */
  #import(name: string): boolean {
    if (this.#files.has(name)) return true;
    const text = this.#references.get(name) ?? BUILT_IN_TEXTS.get(name);
    if (text !== undefined) {
      this.#context.budget.descend(() => inReference(name, () => this.#file(name, text)));
      return true;
    }
    const file = WELL_KNOWN_FILES.get(name)?.proto;
    if (file === undefined) return false;
    for (const dependency of file.dependency) this.#import(dependency);
    this.#symbols.declare(file);
    this.#files.set(name, file);
    return true;
  }

  /** The file itself, its imports, and what these import publicly. */
  #visibleFiles(file: FileDescriptorProto): ReadonlySet<string> {
    const visible = new Set([file.name, ...file.dependency]);
    for (const name of visible) {
      const { dependency = [], publicDependency = [] } = this.#files.get(name) ?? {};
      for (const index of publicDependency) visible.add(dependency[index] ?? name);
    }
    return visible;
  }

  /** An unknown option stays in the text, as in Confluent. So does an invalid stored one. */
  #apply(option: PendingOption, file: FileDescriptorProto, text: string): void {
    const { budget } = this.#context;
    const { element, schema, path, value, offset } = option;
    try {
      const environment = { symbols: this.#symbols, registry: this.#registry, budget };
      if (applyOption(option, file.package, environment)) return;
    } catch (error) {
      if (error instanceof InvalidSchema) throw error;
      if (this.#isStrict(file)) {
        const where = `${excerpt(path.join("."))} at ${positionIn(text, offset)}`;
        throw new InvalidSchema(`Invalid option ${where}: ${excerpt(reason(error))}`);
      }
    }
    if (!this.#keepsUnresolved(file)) return;
    element.options ??= create(schema);
    this.#unresolvedOptions.getOrInsert(element.options, []).push(`${path.join(".")} = ${value}`);
    this.#hasUnresolved = true;
  }
}

/** Clients cannot load a descriptor that has an import without a reference. */
function removeImports(file: FileDescriptorProto, missing: ReadonlySet<string>): void {
  const names = file.dependency;
  file.dependency = names.filter((name) => !missing.has(name));
  const indexes = new Map(file.dependency.map((name, i) => [name, i]));
  const renumbered = (index: number): number | [] => indexes.get(names[index] ?? "") ?? [];
  file.publicDependency = file.publicDependency.flatMap(renumbered);
  file.weakDependency = file.weakDependency.flatMap(renumbered);
}
