// Collects the schema ids that the records of a batch carry. Payloads are not decoded.

import { atMost } from "@odradek/base/async/at_most";
import type { Batch } from "@odradek/protocol/records/batch";
import { readLargeBatch } from "@odradek/protocol/records/large_batch";
import { LargeRecord } from "@odradek/protocol/records/large_record";
import {
  RecordCursor,
  type RecordHeader,
  smallRecordBytes,
} from "@odradek/protocol/records/record";
import { Refusal } from "@odradek/protocol/refusal";
import { Reader } from "@odradek/protocol/wire/reader";
import { readSchemaId, SCHEMA_ID_HEADERS, type SchemaId } from "@odradek/schemas/wire";
import { recordsRefused } from "../../replica/batches/validate.ts";
import { RecordsRefusal } from "../../calls/refused.ts";
import type { SchemaRule } from "./validated_topics.ts";

/** A record's claim that a schema is registered under the subject that a rule prescribes. */
export interface SchemaClaim extends SchemaRule {
  readonly schemaId: SchemaId;
}

export interface BatchClaim {
  readonly claim: SchemaClaim;
  /** The first record that makes the claim. */
  readonly index: number;
}

const CLAIMS_MAX = 1000;
/** Headers follow the value, so a record is held whole to find its id. */
const RECORD_BYTES_MAX = 16 * 1024 * 1024;
const largeBatchGate = atMost(2);

export class ClaimCollector {
  /** The distinct claims, by `claimKey`. */
  readonly claims = new Map<string, BatchClaim>();
  readonly #rules: readonly SchemaRule[];
  /** By rule, the id in the previous record; most batches have only one. */
  readonly #previous: (number | string | undefined)[] = [];
  #index = 0;

  constructor(rules: readonly SchemaRule[]) {
    this.#rules = rules;
  }

  /** Returns a promise only for a large batch. Refuses a record without a schema id. */
  read(batch: Batch): Promise<void> | undefined {
    try {
      const records = smallRecordBytes(batch);
      if (records === undefined) return largeBatchGate(() => this.#readLarge(batch));
      this.#readRecords(records);
      return undefined;
    } catch (error) {
      throw recordsRefused(error);
    }
  }

  async #readLarge(batch: Batch): Promise<void> {
    try {
      for await (const some of readLargeBatch(batch, RECORD_BYTES_MAX)) {
        this.#readRecords(some instanceof LargeRecord ? await some.whole() : some);
      }
    } catch (error) {
      if (!(error instanceof Refusal) || error instanceof RecordsRefusal)
        throw recordsRefused(error);
      const limit = `${RECORD_BYTES_MAX} bytes, the limit with schema validation`;
      throw invalidRecord(this.#index, `It is larger than ${limit}`);
    }
  }

  #readRecords(records: Uint8Array): void {
    for (const cursor = new RecordCursor(records); !cursor.isAtEnd; this.#index++) {
      cursor.next();
      const headers = idHeaders(cursor.headerBytes);
      this.#rules.forEach((rule, at) => {
        const bytes = rule.isKey ? cursor.key : cursor.value;
        if (bytes === null) return;
        const schemaId = readSchemaId(bytes, { isKey: rule.isKey, headers })?.schemaId;
        if (schemaId === undefined) {
          throw invalidRecord(this.#index, `The ${rule.isKey ? "key" : "value"} has no schema id`);
        }
        if (this.#previous[at] === idOf(schemaId)) return;
        this.#previous[at] = idOf(schemaId);
        this.#add({ ...rule, schemaId });
      });
    }
  }

  #add(claim: SchemaClaim): void {
    const key = claimKey(claim);
    if (!this.claims.has(key)) this.claims.set(key, { claim, index: this.#index });
    if (this.claims.size <= CLAIMS_MAX) return;
    throw invalidRecord(this.#index, `The batch has more than ${CLAIMS_MAX} schema ids`);
  }
}

const ID_HEADERS = Object.values(SCHEMA_ID_HEADERS).map((key) => ({
  key,
  bytes: Buffer.from(key),
}));

/** The last header of each kind that holds an id. A record can have millions of others. */
function idHeaders(headerBytes: Uint8Array): RecordHeader[] {
  const found: RecordHeader[] = [];
  const reader = new Reader(headerBytes);
  for (let left = reader.varint(); left > 0; left--) {
    const keyLength = reader.varint();
    const keyAt = reader.position;
    reader.skip(keyLength);
    const valueLength = reader.varint();
    const valueAt = reader.position;
    reader.skip(Math.max(0, valueLength));
    const at = ID_HEADERS.findIndex(
      ({ bytes }) =>
        bytes.length === keyLength && bytes.compare(headerBytes, keyAt, keyAt + keyLength) === 0,
    );
    if (at < 0) continue;
    const value = valueLength < 0 ? null : headerBytes.subarray(valueAt, reader.position);
    found[at] = { key: ID_HEADERS[at]?.key ?? "", value };
  }
  return found.filter((header) => header !== undefined);
}

export function invalidRecord(index: number, message: string): RecordsRefusal {
  const detail = `Record ${index} was rejected: ${message}`;
  return new RecordsRefusal("INVALID_RECORD", detail, [{ index, message }]);
}

function claimKey({ topic, isKey, strategy, schemaId }: SchemaClaim): string {
  return `${topic} ${isKey} ${strategy} ${idOf(schemaId)}`;
}

function idOf(schemaId: SchemaId): number | string {
  return "id" in schemaId ? schemaId.id : schemaId.guid;
}
