// Decodes an input record for one handler call, and gives it its event time.

import { type ConsumerRecord, Rejected, type Serde } from "@odradek/client";
import { decodedRecord, isPromise, textParserOf } from "@odradek/client/internal";
import type { PlannedInput } from "./plan.ts";
import type { InputRecord } from "./state.ts";

/** The last ms of the year 9999. Sums of a timestamp and durations remain safe integers. */
export const TIMESTAMP_MAX = 253_402_300_799_999;

export function checkTimestamp(timestamp: number): void {
  if (Number.isInteger(timestamp) && timestamp >= 0 && timestamp <= TIMESTAMP_MAX) return;
  throw new Rejected(`Invalid timestamp ${timestamp}: expected whole ms since the Unix epoch`);
}

/** The result shares no memory with `raw`, so a handler may change it. */
export function decodeInput(
  { topic: serdes, timestampOf }: PlannedInput,
  raw: ConsumerRecord,
): InputRecord | Promise<InputRecord> {
  const { topic, partition, offset, timestamp, timestampType, leaderEpoch } = raw;
  const key = unshared(raw.key, serdes.key);
  const value = unshared(raw.value, serdes.value);
  const headers =
    raw.headers.length === 0
      ? []
      : raw.headers.map((one) => ({ key: one.key, value: unshared(one.value) }));
  const decoded = decodedRecord<unknown, unknown>(
    { topic, partition, offset, timestamp, timestampType, leaderEpoch, key, value, headers },
    serdes,
  );
  if (timestampOf === undefined) return decoded;
  const stamp = (record: InputRecord): InputRecord => {
    const extracted = timestampOf(record) ?? timestamp;
    checkTimestamp(extracted);
    return Object.assign(record, { timestamp: extracted });
  };
  return isPromise(decoded) ? decoded.then(stamp) : stamp(decoded);
}

/** Small copies share a slab, which is several times as fast as allocating each. */
const SLAB_BYTES = 32 * 1024;
let slab = new ArrayBuffer(SLAB_BYTES);
let slabUsed = 0;

/** Any serde that does not parse text may return a view of its input. */
function unshared(bytes: Uint8Array | null, serde?: Serde<unknown, never>): Uint8Array | null {
  if (bytes === null || (serde && textParserOf(serde.decode))) return bytes;
  const { length } = bytes;
  if (bytes instanceof Buffer) return Buffer.from(bytes);
  if (length > SLAB_BYTES / 8) return bytes.slice();
  if (slabUsed + length > SLAB_BYTES) [slab, slabUsed] = [new ArrayBuffer(SLAB_BYTES), 0];
  const copy = new Uint8Array(slab, slabUsed, length);
  slabUsed += length;
  copy.set(bytes);
  return copy;
}
