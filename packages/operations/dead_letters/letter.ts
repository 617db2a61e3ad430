// A dead letter as it stands in its topic: a record that a consumer gave up, with headers that say
// where it comes from and why.

import { type ConsumerRecord, DEAD_LETTER_HEADERS, type ProducerRecord } from "@odradek/client";
import { isWithoutValue } from "@odradek/client/groups/running/dead_letters";
import { JOB_HEADERS } from "@odradek/protocol/queues/names";

export interface Letter {
  readonly record: ConsumerRecord;
  /** Where the record comes from. */
  readonly topic: string;
  readonly partition: number;
  /** Undefined: the headers do not say it. */
  readonly offset: number | undefined;
  /** The record's own, in ms since 1970; undefined: the headers do not say it. */
  readonly timestamp: number | undefined;
  /** The group that gave it up. */
  readonly group: string;
  readonly reason: string;
  /** What is left of the record is not enough to write it again. */
  readonly isIncomplete: boolean;
  /** The letter of a streams timer, window or join. Its source is a changelog, not an input. */
  readonly isCallback: boolean;
  /** Whether a broker wrote the letter, and has omitted the record's headers and timestamp. */
  readonly lacksHeaders: boolean;
}

const PREFIX = "__dlq.";

/** Undefined: the record is no dead letter. */
export function letterOf(record: ConsumerRecord): Letter | undefined {
  const texts = new Map(
    record.headers
      .filter(({ key }) => key.startsWith(PREFIX))
      .map(({ key, value }) => [key, value === null ? "" : Buffer.from(value).toString()]),
  );
  const topic = texts.get(DEAD_LETTER_HEADERS.topic) ?? "";
  const partition = countIn(texts.get(DEAD_LETTER_HEADERS.partition));
  if (topic === "" || partition === undefined) return undefined;
  const reason = texts.get(DEAD_LETTER_HEADERS.message) ?? "";
  return {
    record,
    topic,
    partition,
    offset: countIn(texts.get(DEAD_LETTER_HEADERS.offset)),
    timestamp: countIn(texts.get(DEAD_LETTER_HEADERS.timestamp)),
    group: texts.get(DEAD_LETTER_HEADERS.group) ?? "",
    reason,
    // Share groups may keep only the headers (KIP-1191).
    isIncomplete: record.value === null && (record.key === null || isWithoutValue(reason)),
    isCallback: texts.get(DEAD_LETTER_HEADERS.offset) === "-1",
    lacksHeaders:
      texts.has(DEAD_LETTER_HEADERS.deliveryCount) &&
      !texts.has(DEAD_LETTER_HEADERS.timestamp) &&
      !record.headers.some(({ key }) => key === JOB_HEADERS.topic),
  };
}

export function skippedCallbacksText(count: number): string {
  const what = `Skipping ${count} failed ${count === 1 ? "callback" : "callbacks"}`;
  const remedy = "Repeat the work from the dead letter's key, value and headers";
  return `${what} of a streams timer, window or join: there is no input to resend. ${remedy}`;
}

/** The record for its source partition. Retention counts from its timestamp, so that is new. */
export function originalOf(letter: Letter, keepsTimestamp: boolean): ProducerRecord {
  const { record, topic, partition, timestamp } = letter;
  const { key, value } = record;
  const headers = record.headers
    .filter((header) => !header.key.startsWith(PREFIX))
    .map((header) => ({ key: header.key, value: header.value }));
  const time = keepsTimestamp && timestamp !== undefined ? { timestamp } : {};
  return { topic, partition, key, value, headers, ...time };
}

function countIn(text: string | undefined): number | undefined {
  if (text === undefined || !/^\d+$/.test(text)) return undefined;
  const count = Number(text);
  return Number.isSafeInteger(count) ? count : undefined;
}
