// Decodes the records of the coordinators' topics.

import { Fault } from "@odradek/base";
import { type JsonObject, toJsonText } from "@odradek/protocol/schema/json";
import type { CoordinatorRecordJson } from "@odradek/protocol/schemas/coordinator_json";
import { decodeGroupRecord, groupRecordToJson } from "@odradek/protocol/schemas/group/mod";
import type { KeyValue } from "@odradek/protocol/schemas/key_value";
import { decodeShareRecord, shareRecordToJson } from "@odradek/protocol/schemas/share/mod";
import {
  decodeTransactionRecord,
  transactionRecordToJson,
} from "@odradek/protocol/schemas/transaction/mod";
import type { ContentDecoder } from "./view.ts";

function decoderOf<R extends { readonly type: string }>(
  decode: (record: KeyValue) => R | undefined,
  toJson: (record: R) => CoordinatorRecordJson,
): ContentDecoder {
  return async ({ key, value }, part) => {
    try {
      const record = key && decode({ key, value: part === "key" ? null : value });
      if (!record) return { note: "not decoded: unknown record type" };
      const fields = toJson(record)[part]?.["data"] as JsonObject;
      const shown = part === "key" ? { ...fields, type: record.type } : fields;
      return { json: toJsonText(shown), note: record.type };
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      return { note: `not decoded: ${error.message}` };
    }
  };
}

export const INTERNAL_DECODERS: ReadonlyMap<string, ContentDecoder> = new Map([
  ["__consumer_offsets", decoderOf(decodeGroupRecord, groupRecordToJson)],
  ["__transaction_state", decoderOf(decodeTransactionRecord, transactionRecordToJson)],
  ["__share_group_state", decoderOf(decodeShareRecord, shareRecordToJson)],
]);
