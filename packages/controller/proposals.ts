// Encodes one batch of a decision's records, and computes the state after it.

import type { Steps } from "@odradek/base/steps";
import {
  applyRecords,
  checkRecordType,
  type MetadataState,
  RECORDS_PER_EDIT,
  recordVersion,
} from "@odradek/metadata";
import type { RecordDraft } from "@odradek/protocol/records/builder";
import {
  decodeMetadataRecord,
  encodeMetadataRecord,
  type MetadataRecord,
  type MetadataRecordDraft,
} from "@odradek/protocol/schemas/metadata/mod";

/** The encoded records of one batch, and the state after them. */
export interface Proposal {
  readonly records: readonly RecordDraft[];
  readonly state: MetadataState;
}

/** These can change the metadata.version, and so the encoding of the records after them. */
const VERSION_CHANGES: ReadonlySet<MetadataRecordDraft["type"]> = new Set([
  "FeatureLevelRecord",
  "AbortTransactionRecord",
]);

/**
 * Applies the records as their readers will decode them. Throws Refusal if the metadata.version
 * lacks one of the record types.
 */
export function* proposal(
  before: MetadataState,
  drafts: readonly MetadataRecordDraft[],
): Steps<Proposal> {
  const records: RecordDraft[] = [];
  let state = before;
  let pending: MetadataRecord[] = [];
  for (const draft of drafts) {
    const image = state.unfinished ?? state.image;
    checkRecordType(image, draft.type);
    const value = encodeMetadataRecord(draft, recordVersion(draft.type, image));
    records.push({ key: null, value });
    pending.push(decodeMetadataRecord(value));
    if (pending.length < RECORDS_PER_EDIT && !VERSION_CHANGES.has(draft.type)) continue;
    state = applyRecords(state, pending);
    pending = [];
    yield;
  }
  return { records, state: applyRecords(state, pending) };
}
