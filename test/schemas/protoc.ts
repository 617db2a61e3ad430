// Compiles generated .proto files with protoc. The text of a schema, protoc's descriptor of it, and
// protoc's descriptor of its printed form must all print alike, so that lookups match. Our own
// descriptors, also those of the built-in files, must equal protoc's.

import { mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { clearField, fromBinary, toBinary, toJson } from "@bufbuild/protobuf";
import {
  type FileDescriptorProto,
  FileDescriptorProtoSchema,
  FileDescriptorSetSchema,
} from "@bufbuild/protobuf/wkt";
import { type ParsedSchema, parseSchema } from "@odradek/schemas";
import { BUILT_IN_TEXTS } from "@odradek/schemas/protobuf/built_in";
import type { ProtobufSchema } from "@odradek/schemas/protobuf/protobuf_schema";
import { OPTIONS_FILE, protobufSchema } from "@odradek/schemas/testing/protobuf_generator";
import * as assert from "uvu/assert";
import { runCommand } from "../harness/run_command.ts";
import { programPath, type SchemaPeer } from "./peer.ts";
import { installVenv, pythonIn } from "../harness/python/venv.ts";

export const PROTOC_PACKAGES = ["grpcio-tools==1.86.1", "googleapis-common-protos==1.76.1"];

const parse = (text: string): ProtobufSchema =>
  parseSchema({ type: "PROTOBUF", text, dependencies: [OPTIONS_FILE] }) as ProtobufSchema;

export const protoc: SchemaPeer = {
  name: "protoc",
  install: (folder) => installVenv(folder, PROTOC_PACKAGES),
  async check({ folder, count, seed }) {
    const texts = Array.from({ length: count }, (_, i) => protobufSchema(seed + i));
    const schemas = texts.map(parse);
    const googleTypes = [...BUILT_IN_TEXTS].filter(([name]) => name.startsWith("google/"));
    const files = await compile(folder, [
      ...texts.map((text, i) => [`given_${i}.proto`, text] as const),
      ...schemas.map(({ text }, i) => [`printed_${i}.proto`, text] as const),
      ...googleTypes.map(([name]) => [name, undefined] as const),
    ]);
    for (const [i, schema] of schemas.entries()) {
      const [given, printed] = [files[i], files[count + i]] as [
        FileDescriptorProto,
        FileDescriptorProto,
      ];
      const what = `seed ${seed + i}`;
      same(parse(base64Of(given)).withMaps(), schema.text, `${what}, descriptor of the text`);
      same(
        parse(base64Of(printed)).withMaps(),
        schema.text,
        `${what}, descriptor of the printed text`,
      );
      same(structureOf(descriptorOf(schema)), structureOf(given), `${what}, our descriptor`);
      same(structureOf(printed), structureOf(given), `${what}, structure after printing`);
    }
    for (const [i, [name, text]] of googleTypes.entries()) {
      same(
        structureOf(descriptorOf(parse(text))),
        structureOf(files[2 * count + i] as FileDescriptorProto),
        name,
      );
    }
    const version = await runCommand(pythonIn(folder), ["-m", "grpc_tools.protoc", "--version"]);
    const agreeing = `${count} generated schemas and ${googleTypes.length} google/type files`;
    return `${agreeing} agree with ${version.trim()}`;
  },
};

function same(actual: string, expected: string, what: string): void {
  try {
    assert.fixture(actual, expected);
  } catch (error) {
    throw new Error(`${what}:\n${(error as assert.Assertion).details}`);
  }
}

/** A file without text is one of those that are installed with protoc. */
async function compile(
  folder: string,
  files: readonly (readonly [string, string | undefined])[],
): Promise<FileDescriptorProto[]> {
  const cwd = join(folder, "work");
  await rm(cwd, { recursive: true, force: true });
  const meta = ["confluent/meta.proto", BUILT_IN_TEXTS.get("confluent/meta.proto")] as const;
  for (const [name, text] of [[OPTIONS_FILE.name, OPTIONS_FILE.text] as const, meta, ...files]) {
    await mkdir(dirname(join(cwd, name)), { recursive: true });
    if (text !== undefined) await writeFile(join(cwd, name), text);
  }
  const names = files.map(([name]) => name);
  await runCommand(pythonIn(folder), [programPath("compile_each.py"), ...names], { cwd });
  const sets = await Promise.all(names.map((name) => readFile(join(cwd, `${name}.pb`))));
  return sets.flatMap((bytes) => fromBinary(FileDescriptorSetSchema, bytes).file);
}

function base64Of(file: FileDescriptorProto): string {
  return Buffer.from(toBinary(FileDescriptorProtoSchema, file)).toString("base64");
}

function descriptorOf(schema: ParsedSchema): FileDescriptorProto {
  return fromBinary(FileDescriptorProtoSchema, Buffer.from(schema.serialized(), "base64"));
}

/** Options and the spelling of floats are compared through the printed text instead. */
function structureOf(file: FileDescriptorProto): string {
  clearField(file, FileDescriptorProtoSchema.field.name);
  const replacer = function (this: { type?: string }, key: string, value: unknown): unknown {
    if (key === "options") return undefined;
    if (key !== "defaultValue" || !/FLOAT|DOUBLE/.test(this.type ?? "")) return value;
    return Number.isNaN(Number(value)) ? value : Number(value);
  };
  return JSON.stringify(toJson(FileDescriptorProtoSchema, file), replacer, 1);
}
