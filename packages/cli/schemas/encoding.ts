// Encodes the JSON lines of `produce` with registered schemas.

import { isUtf8 } from "node:buffer";
import type { Content } from "@odradek/client";
import { exceedsLimit, LARGE_INPUT_REMEDY } from "@odradek/operations/input_limits";
import {
  InvalidRecord,
  SchemaRegistryError,
  recordEncoder,
  type SchemaRegistryClient,
} from "@odradek/serdes";
import { encodeInput } from "@odradek/serdes/input_encoding";
import { SUBJECT_NOT_FOUND } from "@odradek/serdes/registry/schema_registry";
import type { LineRecord } from "../console/line_sender.ts";
import { Failure } from "../failure.ts";
import type { ConnectionProfile } from "../profiles/selection.ts";
import { hasMoreValues, noteInput } from "../input/memory.ts";
import { type EncodingFlags, encodedParts } from "./encoding_flags.ts";
import { openRegistry } from "./open_registry.ts";
import { throwAsFailure } from "./registry_failure.ts";
import { readSchema } from "./schema_file.ts";

type Flags = EncodingFlags & { readonly topic: string };
type PartEncoder = (content: Content | undefined, lineNumber: number) => Content;

const LINE_VALUES_MAX = 1_000_000;
const JSON_MIB_MAX = 16;
/** A stream of shorter lines needs little memory, and is faster with the default heap. */
const LONG_LINE_BYTES = 1024 * 1024;

/** Finds or registers the schemas. The function throws Failure for a line that does not match. */
export async function lineEncoder(
  flags: Flags,
  profile?: ConnectionProfile,
): Promise<(record: LineRecord, lineNumber: number) => LineRecord> {
  const registry = await openRegistry(flags, profile);
  const hasKeySchema = encodedParts(flags).includes("key");
  const encoderOf = (part: "key" | "value"): Promise<PartEncoder> =>
    partEncoder(registry, part, flags).catch(throwAsFailure);
  const key = hasKeySchema ? await encoderOf("key") : undefined;
  const value = await encoderOf("value");
  return (record, lineNumber) => ({
    ...record,
    key: key === undefined ? (record.key ?? null) : key(record.key, lineNumber),
    value: value(record.value, lineNumber),
  });
}

async function partEncoder(
  registry: SchemaRegistryClient,
  part: "key" | "value",
  flags: Flags,
): Promise<PartEncoder> {
  const subject = flags[`${part}Subject`] ?? `${flags.topic}-${part}`;
  const file = flags[`${part}Schema`];
  const version =
    file === undefined
      ? await registry.version(subject).catch((error: unknown) => {
          if (!(error instanceof SchemaRegistryError) || error.code !== SUBJECT_NOT_FOUND)
            throw error;
          throw new Failure(`Subject ${subject} has no schema: pass one with --${part}-schema`);
        })
      : await registry.ensure(subject, await readSchema(file, flags));
  const encoder = await recordEncoder(registry, version, { message: flags[`${part}Message`] });
  return (content, lineNumber) => {
    if (content === null || content === undefined) return null;
    const what = `The ${part} on line ${lineNumber}`;
    const bytes = Buffer.from(content);
    if (exceedsLimit(bytes.length, JSON_MIB_MAX << 20)) {
      throw new Failure(`${what} exceeds the limit of ${JSON_MIB_MAX} MiB; ${LARGE_INPUT_REMEDY}`);
    }
    if (!isUtf8(bytes)) throw new Failure(`${what} is not valid UTF-8`);
    if (bytes.length > LONG_LINE_BYTES) noteInput(bytes.length);
    const json = bytes.toString();
    if (hasMoreValues(json, LINE_VALUES_MAX)) {
      const problem = `${what} exceeds the limit of ${LINE_VALUES_MAX} JSON values`;
      throw new Failure(`${problem}; ${LARGE_INPUT_REMEDY}`);
    }
    try {
      return encodeInput(encoder, { json, what, schema: { ...version, subject } });
    } catch (error) {
      throw error instanceof InvalidRecord ? new Failure(error.message) : error;
    }
  };
}
