// Restores the headers and timestamp of a dead letter that a broker wrote. Brokers copy only the
// key and value (KIP-1191), so the rest is read from the source partition.

import { keyOf, reason, unlessAborted } from "@odradek/base";
import {
  BrokerRefused,
  type Cluster,
  type ConsumerRecord,
  Fetcher,
  OFFSET_TIMES,
  unwrap,
} from "@odradek/client";
import { FETCH_DEFAULTS } from "@odradek/client/consumer/consumer";
import { lookUpOffsets } from "../groups/log_offsets.ts";
import { OperationFailed } from "../operation.ts";
import type { Letter } from "./letter.ts";

const READ_TIMEOUT_MS = 30_000;
/** The number of partitions whose last fetch is kept for the following letters. */
const CACHED_MAX = 32;
const CACHED_RECORDS_MAX = 1000;

export class SourceRecords implements Disposable {
  readonly #cluster: Cluster;
  readonly #fetcher: Fetcher;
  /** By partition and offset. */
  readonly #fetched = new Map<string, Map<number, ConsumerRecord>>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#fetcher = new Fetcher(cluster, {
      ...FETCH_DEFAULTS,
      isolationLevel: "read_uncommitted",
      reset: "fail",
      maxWaitMs: 0,
    });
  }

  [Symbol.dispose](): void {
    this.#fetcher.close();
  }

  /** Undefined if the source record is gone. Throws if it is unavailable or may not be read. */
  async restore(letter: Letter, signal: AbortSignal): Promise<Letter | undefined> {
    const { record, offset } = letter;
    if (offset === undefined) return undefined;
    const source =
      this.#fetched.get(keyOf(letter))?.get(offset) ?? (await this.#read(letter, offset, signal));
    // A recreated topic has another record at the offset.
    if (!source || !isSame(source.key, record.key) || !isSame(source.value, record.value)) {
      return undefined;
    }
    const restored = { ...record, headers: source.headers };
    return { ...letter, record: restored, timestamp: source.timestamp, lacksHeaders: false };
  }

  async #read(
    { topic, partition }: Letter,
    offset: number,
    signal: AbortSignal,
  ): Promise<ConsumerRecord | undefined> {
    const which = { topic, partition };
    const { clock } = this.#cluster;
    const fetcher = this.#fetcher;
    const deadlineMs = clock.monotonic() + READ_TIMEOUT_MS;
    fetcher.assign(which, offset);
    try {
      const query = { ...which, timestamp: OFFSET_TIMES.latest };
      const ends = await unlessAborted(lookUpOffsets(this.#cluster, [query]), signal);
      if (offset >= unwrap(ends.get(query)).offset) return undefined;
      let chunk = fetcher.take();
      for (; chunk === undefined; chunk = fetcher.take()) {
        signal.throwIfAborted();
        if (clock.monotonic() >= deadlineMs) throw new Error("its partition is unavailable");
        await fetcher.wait(signal, deadlineMs);
      }
      const records = new Map<number, ConsumerRecord>();
      for await (const some of chunk.records()) {
        for (const one of some) records.set(one.offset, one);
        if (records.has(offset) && records.size >= CACHED_RECORDS_MAX) break;
      }
      if (this.#fetched.size >= CACHED_MAX) this.#fetched.clear();
      this.#fetched.set(keyOf(which), records);
      return records.get(offset);
    } catch (error) {
      signal.throwIfAborted();
      const code = error instanceof BrokerRefused ? error.error : undefined;
      if (code === "OFFSET_OUT_OF_RANGE") return undefined;
      const what = `the original record in ${topic}-${partition} at offset ${offset}`;
      const isDenied = code === "TOPIC_AUTHORIZATION_FAILED";
      const cause = isDenied ? "its headers need the Read permission on that topic" : reason(error);
      throw new OperationFailed(`Cannot read ${what}: ${cause}`);
    } finally {
      fetcher.unassign(which);
    }
  }
}

function isSame(a: Uint8Array | null, b: Uint8Array | null): boolean {
  return a === null || b === null ? a === b : Buffer.compare(a, b) === 0;
}
