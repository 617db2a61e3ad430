// A run is a sequence of records that one call sends to one partition. The history has one value
// per run, at the offset of its last record, so its size does not depend on the number of records.
// The reader checks every record, and reports a run only if all of it arrived intact and in order.
//
// Key: run id (4 bytes), index (2), record count (2), value length (4). The value is a slice of a
// fixed pool, at a position that follows from the key.

import { seededRandom } from "@odradek/base";

export interface RunRecord {
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
}

export const VALUE_BYTES_MAX = 4 << 20;
const KEY_BYTES = 12;
const POOL_POSITIONS = 4 << 20;
const POOL = createPool();

/** Random bytes in which every eighth block repeats, so that codecs have little to remove. */
function createPool(): Buffer {
  const random = seededRandom(1);
  const pool = Buffer.alloc(POOL_POSITIONS + VALUE_BYTES_MAX);
  for (let at = 0; at < pool.length; at += 2) pool.writeUInt16LE(random.below(65_536), at);
  for (let at = 0; at < pool.length; at += 256) pool.copyWithin(at + 32, at, at + 32);
  return pool;
}

export function payload(run: number, index: number, length: number): Buffer {
  const at = (run * 104_729 + index * 65_537) % POOL_POSITIONS;
  return POOL.subarray(at, at + length);
}

export function runRecords(run: number, lengths: readonly number[]): RunRecord[] {
  return lengths.map((length, index) => {
    const key = Buffer.allocUnsafe(KEY_BYTES);
    key.writeUInt32BE(run, 0);
    key.writeUInt16BE(index, 4);
    key.writeUInt16BE(lengths.length, 6);
    key.writeUInt32BE(length, 8);
    return { key, value: payload(run, index, length) };
  });
}

/** Bytes of keys and values, before compression. */
export function runBytes(lengths: readonly number[]): number {
  return lengths.reduce((sum, length) => sum + KEY_BYTES + length, 0);
}

/** Reassembles the runs of one partition, which has one writer. */
export class RunAssembler {
  /** Duplicated and corrupt records. */
  readonly defects: string[] = [];
  /** Runs with missing records. That is a loss if the run was acknowledged. */
  readonly incomplete = new Set<number>();
  #run = -1;
  #nextIndex = 0;
  #isMidRun: boolean;

  /** `mayStartMidRun`: retention may have deleted the beginning of the first run. */
  constructor(mayStartMidRun: boolean) {
    this.#isMidRun = mayStartMidRun;
  }

  /** Returns the id of the run that this record completes. */
  add({ key, value }: RunRecord, offset: number): number | undefined {
    if (key?.length !== KEY_BYTES || value === null) return this.#defect("corrupt", offset);
    const fields = new DataView(key.buffer, key.byteOffset, KEY_BYTES);
    const [run, index, count] = [fields.getUint32(0), fields.getUint16(4), fields.getUint16(6)];
    if (!payload(run, index, fields.getUint32(8)).equals(value)) {
      return this.#defect("corrupt", offset);
    }
    if (run < this.#run || (run === this.#run && index < this.#nextIndex)) {
      return this.#defect("duplicated or reordered", offset);
    }
    if (run !== this.#run) {
      this.#run = run;
      this.#nextIndex = this.#isMidRun ? index : 0;
      this.#isMidRun = false;
      this.incomplete.add(run);
    }
    // After a gap the index never matches again, so the run stays incomplete.
    if (index !== this.#nextIndex || ++this.#nextIndex < count) return undefined;
    this.incomplete.delete(run);
    return run;
  }

  #defect(what: string, offset: number): undefined {
    this.defects.push(`${what} record at offset ${offset}`);
    return undefined;
  }
}
