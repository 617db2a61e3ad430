// What a leader checks of each record of a producer's batch: that it has a key where the topic is
// compacted, and a time that the topic allows.

import type { TopicConfig } from "@odradek/metadata/configs/mod";
import { type Batch, NO_TIMESTAMP } from "@odradek/protocol/records/batch";
import type { RecordHead } from "@odradek/protocol/records/large_batch";
import type { PlainRecords } from "@odradek/protocol/records/plain_records";
import { RecordsRefusal, type RefusedRecord } from "../../calls/refused.ts";

const NO_KEY = "A compacted topic does not accept records without a key";
/** So many are named: a small batch may have millions. */
const NAMED_MAX = 10_000;

/** The largest timestamp of records that are as nearly all are; undefined: each must be seen. */
export function usualTimestamp(
  { baseTimestamp }: Batch,
  { oldestDelta, newestDelta, haveKeys }: PlainRecords,
  { config, now }: { readonly config: TopicConfig; readonly now: number },
): number | undefined {
  const newest = baseTimestamp + newestDelta;
  if (!haveKeys && config.cleanup.compact) return undefined;
  if (config.timestampType === "LogAppendTime") return newest;
  const oldest = baseTimestamp + oldestDelta;
  const isUsual =
    oldest > NO_TIMESTAMP &&
    oldest >= now - config.timestampBeforeMaxMs &&
    newest <= now + config.timestampAfterMaxMs;
  return isUsual ? newest : undefined;
}

export class RecordChecks {
  /** Whether the offset deltas so far are 0, 1, 2 and so on. */
  areConsecutive = true;
  /** The producer says so, and must not. */
  readonly #isAppendTime: boolean;
  readonly #config: TopicConfig;
  readonly #now: number;
  readonly #baseTimestamp: number;
  readonly #batchTimestamp: number;
  /** Within it there is never a problem: nearly all records need no closer look. */
  readonly #usual: { readonly oldest: number; readonly newest: number };
  readonly #refused: RefusedRecord[] = [];
  #refusedCount = 0;
  #isTimestamp = false;
  #index = 0;
  #maxTimestamp = NO_TIMESTAMP;

  constructor(batch: Batch, config: TopicConfig, now: number) {
    this.#config = config;
    this.#now = now;
    this.#isAppendTime = batch.timestampType === "LogAppendTime";
    this.#baseTimestamp = batch.baseTimestamp;
    this.#batchTimestamp = batch.maxTimestamp;
    this.#usual =
      config.timestampType === "CreateTime"
        ? { oldest: Math.max(NO_TIMESTAMP + 1, this.#oldest()), newest: this.#newest() }
        : { oldest: this.#isAppendTime ? Infinity : -Infinity, newest: Infinity };
  }

  /** The next one. */
  see({ hasKey, offsetDelta, timestampDelta, hasInvalidLength }: RecordHead): void {
    const index = this.#index++;
    if (offsetDelta !== index) this.areConsecutive = false;
    if (hasInvalidLength) {
      const message = `Record ${index} has a negative length other than -1, which marks null`;
      throw new RecordsRefusal("INVALID_RECORD", message, [{ index, message }]);
    }
    const timestamp = this.#isAppendTime
      ? this.#batchTimestamp
      : this.#baseTimestamp + timestampDelta;
    if (timestamp > this.#maxTimestamp) this.#maxTimestamp = timestamp;
    const lacksKey = this.#config.cleanup.compact && !hasKey;
    const isUsual = timestamp >= this.#usual.oldest && timestamp <= this.#usual.newest;
    if (isUsual && !lacksKey) return;
    const message = lacksKey ? NO_KEY : this.#timestampProblem(timestamp);
    if (message === undefined) return;
    this.#isTimestamp ||= !lacksKey;
    if (++this.#refusedCount <= NAMED_MAX) this.#refused.push({ index, message });
  }

  /** The largest timestamp, -1 if no record has one. Refuses the batch, and says why. */
  finish(): number {
    const [first] = this.#refused;
    if (first === undefined) return this.#maxTimestamp;
    const count = this.#refusedCount;
    const which = count === 1 ? `Record ${first.index} was` : `${count} records were`;
    const detail = `${which} rejected: ${first.message}`;
    const error = this.#isTimestamp ? "INVALID_TIMESTAMP" : "INVALID_RECORD";
    throw new RecordsRefusal(error, detail, this.#refused);
  }

  #oldest(): number {
    return this.#now - this.#config.timestampBeforeMaxMs;
  }

  #newest(): number {
    return this.#now + this.#config.timestampAfterMaxMs;
  }

  #timestampProblem(timestamp: number): string | undefined {
    if (this.#config.timestampType === "CreateTime" && timestamp !== NO_TIMESTAMP) {
      if (timestamp >= this.#oldest() && timestamp <= this.#newest()) return undefined;
      const range = `[${this.#oldest()}, ${this.#newest()}]`;
      return `Timestamp ${timestamp} is outside the allowed range ${range}`;
    }
    return this.#isAppendTime ? "Producers must not set LogAppendTime" : undefined;
  }
}
