// Builds the records of a request, and checks all of them before the first is sent.

import { reason } from "@odradek/base";
import { SchemaMismatch } from "@odradek/client";
import { BATCH_HEADER_BYTES } from "@odradek/protocol/records/batch";
import { type RecordClaim, recordClaims } from "@odradek/registry/claims";
import { InvalidSchema } from "@odradek/serdes";
import { isTooDeep } from "@odradek/serdes/input_encoding";
import { ValidationTimeout, withTimeLimit } from "@odradek/serdes/json_schema/interpreter";
import { type BodyRecord, type KeyOrValue, PARTS, type ProduceBody } from "./body.ts";
import { type PartEncoder, setSchemaId } from "./encoding.ts";
import { ProduceError } from "./errors.ts";
import type { TopicRules } from "./topic_rules.ts";

export interface EncodedRecord extends Omit<BodyRecord, KeyOrValue> {
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
}

export interface RecordOptions {
  readonly topic: string;
  readonly rules: TopicRules;
  readonly encoders: Readonly<Record<KeyOrValue, PartEncoder>>;
  /** The partition in the path. */
  readonly partition: number | undefined;
  /** Called with the size of each record. Defaults of a schema can make it exceed its JSON. */
  readonly encoded: (bytes: number) => void;
  /** Returns why each claim is false, or null. */
  readonly verify: (claims: readonly RecordClaim[]) => Promise<readonly (string | null)[]>;
}

export interface PreparedRecords {
  readonly records: readonly EncodedRecord[];
  readonly encoders: RecordOptions["encoders"];
}

export type SchemaIds = Readonly<Record<KeyOrValue, number | null>>;

/** The most that the fields of a record, and the lengths of a header, can take. */
const RECORD_OVERHEAD_BYTES = 21;
const HEADER_OVERHEAD_BYTES = 8;

/** Writes nothing. Throws ProduceError. */
export async function prepareRecords(
  body: ProduceBody,
  options: RecordOptions,
): Promise<PreparedRecords> {
  const records = encodeAll(body, options);
  await checkSchemaIds(records, options);
  return { records, encoders: options.encoders };
}

/** Registers the new schemas, and sets their ids in the records. Throws ProduceError. */
export async function registerSchemas({ records, encoders }: PreparedRecords): Promise<SchemaIds> {
  const schemaIds: Record<KeyOrValue, number | null> = { key: null, value: null };
  for (const part of PARTS) {
    const { schemaId = null, register } = encoders[part];
    const id = await register?.();
    schemaIds[part] = id ?? schemaId;
    if (id === undefined) continue;
    for (const { [part]: bytes } of records) if (bytes !== null) setSchemaId(bytes, id);
  }
  return schemaIds;
}

function encodeAll({ format, records }: ProduceBody, options: RecordOptions): EncodedRecord[] {
  const encode = (all: RecordOptions) => records.map((one, at) => encodeRecord(one, at, all));
  if (format !== "jsonschema") return encode(options);
  try {
    // These records are about as large as their JSON, which is already reserved.
    return withTimeLimit(() => encode({ ...options, encoded: () => undefined }));
  } catch (error) {
    if (!(error instanceof ValidationTimeout)) throw error;
    const remedy = "send fewer records, or simplify the schema";
    throw new ProduceError("INVALID_RECORD", `${error.message}: ${remedy}`);
  }
}

function encodeRecord(record: BodyRecord, index: number, options: RecordOptions): EncodedRecord {
  const { topic, rules, encoders } = options;
  const path = `records[${index}]`;
  const { headers, partition = options.partition } = record;
  if (options.partition !== undefined && partition !== options.partition) {
    const message = `Invalid ${path}.partition ${partition}: the path names ${options.partition}`;
    throw new ProduceError("INVALID_REQUEST", message);
  }
  if (partition !== undefined && partition >= rules.partitionCount) {
    const message = `Topic ${topic} has no partition ${partition}: it has ${rules.partitionCount}`;
    throw new ProduceError("PARTITION_NOT_FOUND", message);
  }
  const key = encodePart(record.key, encoders.key, `${path}.key`);
  const value = encodePart(record.value, encoders.value, `${path}.value`);
  if (key === null && rules.isCompacted) {
    throw new ProduceError("INVALID_RECORD", `${path} needs a key: topic ${topic} is compacted`);
  }
  let bytes = RECORD_OVERHEAD_BYTES + (key?.length ?? 0) + (value?.length ?? 0);
  for (const header of headers) {
    bytes += HEADER_OVERHEAD_BYTES + Buffer.byteLength(header.key) + (header.value?.length ?? 0);
  }
  if (BATCH_HEADER_BYTES + bytes > rules.batchBytesMax) {
    const limit = `max.message.bytes of topic ${topic} is ${rules.batchBytesMax}`;
    const message = `${path} takes ${BATCH_HEADER_BYTES + bytes} bytes, and ${limit}`;
    throw new ProduceError("TOO_LARGE", message);
  }
  options.encoded(bytes);
  return { key, value, headers, partition };
}

function encodePart(value: unknown, encoder: PartEncoder, path: string): Uint8Array | null {
  if (value === null) return null;
  try {
    return encoder.encode(value);
  } catch (error) {
    if (isTooDeep(error)) {
      throw new ProduceError("INVALID_RECORD", `Invalid ${path}: it is nested too deeply`);
    }
    if (error instanceof InvalidSchema) throw new ProduceError("INVALID_SCHEMA", error.message);
    if (!(error instanceof SchemaMismatch)) throw error;
    const problem = reason(error).slice(0, 1000);
    throw new ProduceError("INVALID_RECORD", `Invalid ${path}: ${problem}`);
  }
}

async function checkSchemaIds(
  records: readonly EncodedRecord[],
  { topic, rules, encoders, verify }: RecordOptions,
): Promise<void> {
  const rejection = (problem: string): ProduceError =>
    new ProduceError("INVALID_RECORD", `Topic ${topic} validates schema ids: ${problem}`);
  for (const rule of rules.schemaRules) {
    const part = rule.isKey ? "key" : "value";
    if (encoders[part].register !== undefined) {
      if (rule.strategy === "TopicNameStrategy") continue;
      throw rejection(`register the schema by ${rule.strategy}, and send ${part}_schema_id`);
    }
    const claims = recordClaims(records, rule);
    if (typeof claims === "number") throw rejection(`records[${claims}].${part} has none`);
    const problem = (await verify(claims)).find((one) => one !== null);
    if (problem !== undefined) throw rejection(problem);
  }
}
