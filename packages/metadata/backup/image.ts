// The metadata of a backup point: the records of an image, with those that hold secrets apart.

import {
  decodeMetadataRecord,
  encodeMetadataRecord,
  type MetadataRecordDraft,
} from "@odradek/protocol/schemas/metadata/mod";
import { Reader } from "@odradek/protocol/wire/reader";
import { Writer } from "@odradek/protocol/wire/writer";
import { applyRecord } from "../apply.ts";
import { isSecretConfig } from "../configs/describing/shown_value.ts";
import { recordVersion } from "../features.ts";
import { type ClusterImage, EMPTY_IMAGE } from "../image.ts";
import { imageRecords } from "../snapshots.ts";

export interface EncodedImage {
  readonly metadata: Uint8Array;
  readonly secrets: Uint8Array;
}

const URL_WITH_CREDENTIALS = /:\/\/[^/]*@/;

/** Yields after each record, so that the caller can pause. */
export function* encodeBackupImage(image: ClusterImage): Generator<void, EncodedImage, undefined> {
  const [metadata, secrets] = [new Writer(), new Writer()];
  for (const record of imageRecords(image)) {
    const bytes = encodeMetadataRecord(record, recordVersion(record.type, image));
    const writer = hasSecret(record) ? secrets : metadata;
    writer.int32(bytes.length);
    writer.copy(bytes);
    yield;
  }
  return { metadata: metadata.finishWhole(), secrets: secrets.finishWhole() };
}

/**
 * Without `secrets`, the image has no SCRAM users, delegation tokens or sensitive configs. Throws
 * Malformed, or Fault "corrupt" if records contradict each other.
 */
export function decodeBackupImage(metadata: Uint8Array, secrets?: Uint8Array): ClusterImage {
  let image = EMPTY_IMAGE;
  for (const bytes of secrets === undefined ? [metadata] : [metadata, secrets]) {
    const reader = new Reader(bytes);
    while (reader.remaining > 0) {
      image = applyRecord(image, decodeMetadataRecord(reader.view(reader.int32())));
    }
  }
  return image;
}

function hasSecret(record: MetadataRecordDraft): boolean {
  if (record.type === "ConfigRecord") {
    const { resourceType, name, value } = record;
    return isSecretConfig(resourceType, name) || URL_WITH_CREDENTIALS.test(value ?? "");
  }
  return record.type === "UserScramCredentialRecord" || record.type === "DelegationTokenRecord";
}
