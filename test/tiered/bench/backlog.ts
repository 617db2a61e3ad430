// A topic of identical batches that node 1 leads. Its producer and consumer use prepared frames and
// parse only the heads of responses, so that the broker limits their speed.

import type { Address, Uuid } from "@odradek/base";
import { connect, unwrap } from "@odradek/client";
import { Reader } from "@odradek/protocol/wire/reader";
import type { TestCluster } from "../../harness/cluster.ts";
import { LOOPBACK } from "../../harness/ports.ts";
import { ensureTopics } from "../../harness/topics.ts";
import { eventually, pause } from "../../harness/wait.ts";
import { checkError } from "../../measure/bench/loads.ts";
import { runPipeline } from "../../measure/bench/pipeline.ts";
import { RawConnection } from "../../measure/bench/raw_connection.ts";
import { ANSWERS, batchOf, fetchRequest, produceRequest } from "../../measure/bench/requests.ts";
import { untilDrained } from "../local_size.ts";
import { MB, megabytes, progress } from "../progress.ts";

interface BacklogOptions {
  readonly name: string;
  readonly segmentBytes: number;
  readonly partitions?: number;
}

interface ReadOptions {
  readonly partition?: number;
  /** The byte position in the partition. */
  readonly from?: number;
  readonly bytesPerSecond?: number;
  /** Ends the read early. */
  readonly signal?: AbortSignal;
}

const BATCH = batchOf(64 * 1024, 1024);
const BATCH_BYTES = BATCH.bytes.length;
/** Three offsets, an empty list of aborted transactions and a replica id precede the records. */
const RECORDS_AT = ANSWERS.fetch.highWatermarkAt + 3 * 8 + 1 + 4;
const STALL_MS = 60_000;

export class Backlog {
  readonly #nodes: TestCluster;
  readonly #address: Address;
  readonly #options: Required<BacklogOptions> & { readonly id: Uuid };

  private constructor(nodes: TestCluster, options: Required<BacklogOptions> & { id: Uuid }) {
    this.#nodes = nodes;
    this.#address = { host: LOOPBACK, port: nodes.portOf(1) };
    this.#options = options;
  }

  /** An empty, untiered topic with a replica on every broker. */
  static async create(nodes: TestCluster, options: BacklogOptions): Promise<Backlog> {
    const { name, segmentBytes, partitions = 1 } = options;
    await using cluster = connect(nodes.addressOf(1));
    const { admin } = cluster;
    const replicas = Array.from({ length: partitions }, () => nodes.brokers);
    const configs = {
      "segment.bytes": `${segmentBytes}`,
      "file.delete.delay.ms": "100",
      "min.insync.replicas": "1",
    };
    await ensureTopics(admin, [{ name, replicas, configs }]);
    const ends = replicas.map((_, partition) => ({ topic: name, partition, timestamp: -1 }));
    await eventually(async () => (await admin.listOffsets(ends)).forEach(unwrap));
    const { topicId: id } = unwrap((await admin.describeTopics([name])).get(name));
    return new Backlog(nodes, { ...options, partitions, id });
  }

  /** A topic whose first `bytes`, divided among its partitions, are only in the remote tier. */
  static async remote(nodes: TestCluster, bytes: number, partitions = 1): Promise<Backlog> {
    progress(`writing and uploading ${megabytes(bytes)} on ${nodes.origin.name}`);
    const segmentBytes = Math.max(MB, Math.floor(bytes / partitions / 8));
    const backlog = await Backlog.create(nodes, { name: "backlog", segmentBytes, partitions });
    await backlog.write(bytes + partitions * segmentBytes);
    await backlog.tier();
    return backlog;
  }

  /** Enables tiering, and waits until the leader has only the active segments. */
  async tier(): Promise<void> {
    const { name, segmentBytes, partitions } = this.#options;
    await using cluster = connect(this.#nodes.addressOf(1));
    const set = { "remote.storage.enable": "true", "local.retention.bytes": "1" };
    (await cluster.admin.alterConfigs([{ type: "topic", name, set }])).forEach(unwrap);
    await untilDrained(cluster.admin, {
      node: 1,
      topic: name,
      bytesMax: partitions * segmentBytes,
    });
  }

  async write(bytes: number): Promise<void> {
    const { name, partitions } = this.#options;
    let sent = 0;
    await runPipeline({
      address: this.#address,
      connections: 1,
      inFlight: 5,
      requests: Math.ceil(bytes / BATCH_BYTES),
      make: () => produceRequest(name, BATCH.bytes, 1),
      prepare: (request) => request.setPartition(sent++ % partitions),
      check: (head) => checkError(head.getInt16(ANSWERS.produceErrorAt(name))),
    });
  }

  /** Sends one Fetch of 1 MiB at a time, like a consumer with default settings. Returns MB/s. */
  async read(bytes: number, options: ReadOptions = {}): Promise<number> {
    const { partition = 0, from = 0, bytesPerSecond = Infinity, signal } = options;
    const request = fetchRequest(this.#options.id, { bytesMax: MB, maxWaitMs: 500 });
    request.setPartition(partition);
    let response = Promise.withResolvers<DataView>();
    const connection = await RawConnection.open(this.#address, {
      // With one request in flight, the head stays valid until the next one is sent.
      answered: (head) => response.resolve(head),
      caughtUp: () => undefined,
      broken: (error) => response.reject(error),
    });
    using _ = { [Symbol.dispose]: () => connection.close() };
    const startMs = performance.now();
    let [read, receivedMs] = [0, startMs];
    while (read < bytes && !signal?.aborted) {
      const offset = Math.floor((from + read) / BATCH_BYTES) * BATCH.recordCount;
      response = Promise.withResolvers();
      request.setFetchOffset(offset);
      connection.send(request.frame);
      const batches = batchesIn(await response.promise, offset);
      const now = performance.now();
      if (batches > 0) receivedMs = now;
      if (now - receivedMs > STALL_MS) throw new Error(`Fetch has stalled at offset ${offset}`);
      read += batches * BATCH_BYTES;
      const earlyMs = startMs + (read / bytesPerSecond) * 1000 - now;
      if (earlyMs > 0) await pause(earlyMs);
    }
    return read / MB / ((performance.now() - startMs) / 1000);
  }
}

/** Counts the complete batches of a Fetch response, which must begin at `offset`. */
function batchesIn(head: DataView, offset: number): number {
  checkError(head.getInt16(ANSWERS.fetch.errorAt));
  checkError(head.getInt16(ANSWERS.fetch.partitionErrorAt));
  const reader = new Reader(new Uint8Array(head.buffer, RECORDS_AT));
  const size = reader.uvarint() - 1;
  if (size <= 0) return 0;
  const first = Number(reader.int64());
  if (first !== offset) throw new Error(`A Fetch of offset ${offset} returned offset ${first}`);
  return Math.floor(size / BATCH_BYTES);
}
