// The records in a partition's directory, read without the code under test. Unlike `disk_log.ts`,
// this allows gaps, and segments that are being replaced.

import type { SimulatedDisk } from "@odradek/log/testing/simulated_disk";
import { readBatches } from "@odradek/protocol/records/batch";
import { readRecords } from "@odradek/protocol/records/record";
import { Malformed } from "@odradek/protocol/wire/malformed";

export interface StoredRecord {
  readonly offset: number;
  readonly key: string;
  readonly value: string | null;
}

const utf8 = new TextDecoder();
/** By file. Checkers read the same closed segments again and again. */
const cache = new WeakMap<object, { version: string; records: readonly StoredRecord[] }>();

/** By offset. While segments are being replaced, a `.swap` file has their records. */
export function storedRecords(disk: SimulatedDisk, directory: string): Map<number, StoredRecord> {
  const found = new Map<number, StoredRecord>();
  const folder = disk.find(directory);
  for (const [name, file] of folder?.kind === "directory" ? folder.entries : []) {
    if (file.kind !== "file" || !/\.log(\.swap)?$/.test(name)) continue;
    const version = `${file.size} ${file.modifiedMs}`;
    const known = cache.get(file);
    const records =
      known?.version === version ? known.records : parse(file.content.subarray(0, file.size));
    cache.set(file, { version, records });
    for (const record of records) found.set(record.offset, record);
  }
  return found;
}

function parse(bytes: Uint8Array): StoredRecord[] {
  const records: StoredRecord[] = [];
  try {
    for (const batch of readBatches(bytes)) {
      if (!batch.isCrcValid()) break;
      for (const { offset, key, value } of readRecords(batch)) {
        records.push({
          offset,
          key: utf8.decode(key ?? undefined),
          value: value && utf8.decode(value),
        });
      }
    }
  } catch (error) {
    // A segment below the log start offset may be torn. Any other's records then count as missing.
    if (!(error instanceof Malformed)) throw error;
  }
  return records;
}
