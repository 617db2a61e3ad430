// What clients have written to a topic, for a test to look at.

import { type Clock, Fault, type Socket } from "@odradek/base";
import { visibleBatches } from "@odradek/client/internal";
import { Peer } from "@odradek/network";
import { errorName } from "@odradek/protocol/errors";
import { Fetch } from "@odradek/protocol/messages/fetch";
import { Metadata } from "@odradek/protocol/messages/metadata";
import { readBatches } from "@odradek/protocol/records/batch";
import { readRecords } from "@odradek/protocol/records/record";

/** A record with its key, value and headers as strings. */
export interface TestRecord {
  readonly partition: number;
  readonly offset: number;
  /** Epoch ms. */
  readonly timestamp: number;
  readonly key: string | null;
  /** Null for a tombstone. */
  readonly value: string | null;
  readonly headers: Readonly<Record<string, string | null>>;
}

export interface RecordsOptions {
  /** Waits until the topic has at least this many committed records. Default: does not wait. */
  readonly count?: number;
  /** The longest wait, in real time. Default: 4 s, which is within the test timeout of Jest. */
  readonly timeoutMs?: number;
}

const WAIT_MS = 4000;
const POLL_MS = 10;
const TIMEOUT_MS = 30_000;
const METADATA_VERSION = 9;
/** The last version that names topics. */
const FETCH_VERSION = 12;
const READ_COMMITTED = 1;
const FETCH_BYTES_MAX = 50_000_000;
/** A transaction may have been committed, and its end not be written yet. */
const OPEN_MS_MAX = 100;

/**
 * Returns the committed records of a topic, one partition after the other. Throws Fault
 * "configuration" if there is no such topic.
 */
export async function recordsOf(
  topic: string,
  { socket, clock }: { readonly socket: Socket; readonly clock: Clock },
): Promise<TestRecord[]> {
  // All that follows happens in this turn: who asks again and again would keep clients waiting.
  await new Promise<void>((resolve) => clock.soon(resolve));
  const peer = new Peer(socket, { clock, clientId: "test" });
  try {
    const count = await partitionsOf(topic, peer);
    const records: TestRecord[] = [];
    for (let partition = 0; partition < count; partition++) {
      for await (const some of recordsIn({ topic, partition }, peer)) records.push(...some);
    }
    return records;
  } finally {
    peer.close();
  }
}

class MissingTopic extends Fault {}

/** Repeats `read` until it returns enough records. A missing topic counts as empty. */
export async function awaitRecords(
  topic: string,
  read: () => Promise<TestRecord[]>,
  { count = 0, timeoutMs = WAIT_MS }: RecordsOptions,
): Promise<TestRecord[]> {
  for (const [name, value] of Object.entries({ count, timeoutMs })) {
    if (typeof value === "number" && value >= 0) continue;
    throw new RangeError(`Invalid ${name} ${value}: expected a number >= 0`);
  }
  const deadlineMs = performance.now() + timeoutMs;
  for (;;) {
    const records = await read().catch((error: unknown) => {
      if (!(error instanceof MissingTopic)) throw error;
    });
    if ((records?.length ?? 0) >= count) return records ?? [];
    if (performance.now() >= deadlineMs) {
      const found = records === undefined ? "it does not exist" : `it has ${records.length}`;
      throw new Error(`Waited ${timeoutMs} ms for ${count} records in topic "${topic}": ${found}`);
    }
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
}

async function partitionsOf(name: string, peer: Peer): Promise<number> {
  const body = { topics: [{ name }], allowAutoTopicCreation: false };
  const request = { version: METADATA_VERSION, body };
  const answer = await peer.ask(Metadata, request, { timeoutMs: TIMEOUT_MS });
  const { errorCode = 0, partitions = [] } = answer.topics[0] ?? {};
  if (errorCode === 0) return partitions.length;
  const error = errorName(errorCode);
  // A topic that is being created has no leader yet.
  const isMissing = error === "UNKNOWN_TOPIC_OR_PARTITION" || error === "LEADER_NOT_AVAILABLE";
  throw new (isMissing ? MissingTopic : Fault)(
    "configuration",
    `Cannot read topic "${name}": ${error}`,
  );
}

async function* recordsIn(
  { topic, partition }: { readonly topic: string; readonly partition: number },
  peer: Peer,
): AsyncGenerator<TestRecord[]> {
  let maxWaitMs = 0;
  for (let offset = 0; ;) {
    const wanted = { partition, fetchOffset: BigInt(offset), partitionMaxBytes: FETCH_BYTES_MAX };
    const body = {
      maxWaitMs,
      minBytes: 1,
      isolationLevel: READ_COMMITTED,
      topics: [{ topic, partitions: [wanted] }],
      forgottenTopicsData: [],
    };
    const request = { version: FETCH_VERSION, body };
    const answer = await peer.ask(Fetch, request, { timeoutMs: TIMEOUT_MS });
    const found = answer.responses[0]?.partitions[0];
    const batches = [...readBatches(found?.records ?? new Uint8Array(0))];
    const last = batches.at(-1);
    const isOpen = found !== undefined && found.lastStableOffset < found.highWatermark;
    if (last === undefined && isOpen && maxWaitMs === 0) {
      maxWaitMs = OPEN_MS_MAX;
      continue;
    }
    if (last === undefined) return;
    yield [...visibleBatches(batches, found?.abortedTransactions ?? [])]
      .flatMap((batch) => [...readRecords(batch)])
      .filter((record) => record.offset >= offset)
      .map(({ headers, key, value, ...record }) => ({
        partition,
        offset: record.offset,
        timestamp: record.timestamp,
        key: textOf(key),
        value: textOf(value),
        headers: Object.fromEntries(headers.map((one) => [one.key, textOf(one.value)])),
      }));
    offset = last.nextOffset;
  }
}

function textOf(bytes: Uint8Array | null): string | null {
  return bytes === null ? null : new TextDecoder().decode(bytes);
}
