// A simulated bucket with brokers' storage services around it, and segments to upload.

import { seededRandom } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { memoryFiles } from "@odradek/log/memory/memory_files";
import { batchOfBytes } from "@odradek/log/testing/batches";
import { type Batch, readBatches } from "@odradek/protocol/records/batch";
import type {
  RemoteLeadership,
  StorageOutcome,
  RemoteLogState,
  RemoteReadRequest,
  UploadRequest,
} from "../contract.ts";
import { StorageError } from "../failure.ts";
import { LocalStorage } from "../local_storage.ts";
import type { Tuning } from "../tuning.ts";
import type { LocalSegment } from "../writing/uploader.ts";
import { type InspectedPartition, inspectPartition } from "./inspect.ts";
import { SimulatedBucket } from "./simulated_bucket.ts";

export const PARTITION = { topic: "orders", topicId: "topic", tieringId: "tiering", partition: 0 };
export const PREFIX = "cluster/topic/tiering/0/";
export const BATCH_BYTES = 100;
export const DELETE_DELAY_MS = 1000;
export const QUERY = { partition: PARTITION, waitMs: 30_000 };
export const UNLIMITED = { copyBytesPerSecond: Infinity, fetchBytesPerSecond: Infinity };

const TUNING: Tuning = {
  cacheBytes: 128_000,
  concurrentUploads: 4,
  readAheadBytes: 64_000,
  deleteDelayMs: DELETE_DELAY_MS,
  pageEntries: 2,
  blockBytes: 250,
  chunkBytes: 4000,
  partBytes: 1024,
};

export async function valueIn<Value>(call: Promise<StorageOutcome<Value>>): Promise<Value> {
  const outcome = await call;
  if (!outcome.ok) throw new StorageError(outcome.kind, outcome.message);
  return outcome.value;
}

export async function kindOf(call: Promise<StorageOutcome<unknown>>): Promise<string> {
  const outcome = await call;
  return outcome.ok ? "ok" : outcome.kind;
}

export function range(from: number, to: number): number[] {
  return Array.from({ length: to - from }, (_, i) => from + i);
}

/** One record, whose timestamp is ten times its offset. */
export function batchAt(offset: number, sizeBytes = BATCH_BYTES): Batch {
  return batchOfBytes(sizeBytes, { baseOffset: offset, timestamp: 10 * offset });
}

/** Describes a file with one `batchAt` for each offset. */
export function localSegment(path: string, startOffset: number, endOffset: number): LocalSegment {
  return {
    path,
    sizeBytes: (endOffset - startOffset) * BATCH_BYTES,
    startOffset,
    endOffset,
    modifiedMs: 0,
    epochs: [{ epoch: 0, startOffset: 0 }],
    aborted: [],
    producerSnapshot: Uint8Array.of(endOffset),
  };
}

export function flipBit(bytes: Uint8Array | undefined, at: number): void {
  if (bytes?.[at] === undefined) throw new Error(`There is no byte ${at}`);
  bytes[at] ^= 1;
}

export class TestStore {
  readonly clock = new SimulatedClock();
  readonly files = memoryFiles(this.clock);
  readonly bucket: SimulatedBucket;
  readonly warnings: string[] = [];

  constructor({ seed = 1, pageKeys = 3 } = {}) {
    this.bucket = new SimulatedBucket({ clock: this.clock, random: seededRandom(seed), pageKeys });
  }

  /** Returns a `test` function whose tests run in simulated time, each with a new store. */
  static tests(register: (name: string, test: () => Promise<void>) => void) {
    return (name: string, test: (store: TestStore) => Promise<void>): void =>
      register(name, () => {
        const store = new TestStore();
        return store.clock.runFor(test(store), 1e9);
      });
  }

  get requestCount(): number {
    return Object.values(this.bucket.requests).reduce((a, b) => a + b);
  }

  broker(leaderEpoch = 0, tuning: Partial<Tuning> = {}): TestStorage {
    return new TestStorage(this, leaderEpoch, { ...TUNING, ...tuning });
  }

  inspect(): InspectedPartition {
    return inspectPartition(this.bucket.objects, PREFIX);
  }
}

export type SegmentOptions = Partial<UploadRequest> & { readonly batches?: readonly Batch[] };

export class TestStorage extends LocalStorage {
  readonly leadership: RemoteLeadership;
  readonly #store: TestStore;

  /** The bucket knows it by its leader epoch. */
  constructor(store: TestStore, leaderEpoch: number, tuning: Tuning) {
    const { clock, files, bucket, warnings } = store;
    const logger = { warn: (line: string) => void warnings.push(line) };
    const objects = bucket.connect(String(leaderEpoch));
    super({ objects, clusterId: "cluster", clock, files, logger, tuning });
    this.#store = store;
    this.leadership = { partition: PARTITION, leaderEpoch, brokerEpoch: 1 };
  }

  lead(): Promise<RemoteLogState> {
    return valueIn(this.client.lead(this.leadership));
  }

  /** Uploads the offsets [from, to), by default with one batch for each. */
  async upload(from: number, to: number, options: SegmentOptions = {}) {
    const { batches = range(from, to).map((offset) => batchAt(offset)), ...rest } = options;
    const bytes = Buffer.concat(batches.map((batch) => batch.bytes));
    const path = `/${this.leadership.leaderEpoch}-${String(from).padStart(20, "0")}.log`;
    await this.#store.files.writeWhole(path, bytes);
    const segment = { ...localSegment(path, from, to), sizeBytes: bytes.length };
    return await this.client.upload({ ...this.leadership, ...segment, ...rest });
  }

  /** Leads, uploads and publishes. */
  async append(from: number, to: number, options?: SegmentOptions): Promise<RemoteLogState> {
    await this.lead();
    const upload = await valueIn(this.upload(from, to, options));
    return await valueIn(this.client.publish({ ...this.leadership, ...upload }));
  }

  /** Appends segments of equal size from offset 0. */
  async fill(segments: number, records: number): Promise<this> {
    for (const i of range(0, segments)) await this.append(i * records, (i + 1) * records);
    return this;
  }

  advanceStart(startOffset: number): Promise<RemoteLogState> {
    return valueIn(this.client.advanceStart({ ...this.leadership, startOffset }));
  }

  read(offset: number, options: Partial<RemoteReadRequest> = {}) {
    const limits = { upTo: Number.MAX_SAFE_INTEGER, bytesMax: 1000, minOneBatch: true };
    return this.client.read({ ...QUERY, offset, ...limits, ...options });
  }

  /** The offsets of the batches in [from, upTo). It retries timeouts, as a consumer does. */
  async consume(from: number, upTo: number, options: Partial<RemoteReadRequest> = {}) {
    const offsets: number[] = [];
    for (let offset = from; offset < upTo;) {
      const reading = this.read(offset, { upTo, ...options });
      if ((await kindOf(reading)) === "timeout") continue;
      const { lease, nextOffset } = await valueIn(reading);
      for (const batch of readBatches(lease?.bytes ?? new Uint8Array(0))) {
        if (!batch.isCrcValid()) throw new Error(`Batch ${batch.baseOffset} is corrupt`);
        offsets.push(batch.baseOffset);
      }
      lease?.release();
      offset = nextOffset;
    }
    return offsets;
  }
}
