// A topic of runs: writes them and follows them with a reader. A checkpoint reads what is retained
// once more, which finds records that were lost after they had been read.

import {
  bytes,
  type Cluster,
  type NewTopic,
  type RecordBatch,
  type RecordSender,
  type Topic,
  topic,
} from "@odradek/client";
import { setTimeout as sleep } from "node:timers/promises";
import { READ_COMMITTED } from "../../../history/events.ts";
import type { RunState } from "../../run_state.ts";
import { type Checkpoint, keepsAllRecords, type Load } from "../workload.ts";
import { ledgersOf, RunLedger } from "./ledger.ts";
import { RunAssembler, runBytes, runRecords } from "./runs.ts";

export interface RunWrite {
  readonly process: string;
  readonly partition: number;
  readonly lengths: readonly number[];
  readonly transaction?: string;
}

/** An acknowledged run that readers are entitled to see. */
export interface VisibleRun {
  readonly partition: number;
  /** The offset of the run's last record. */
  readonly offset: number;
  readonly records: number;
  readonly bytes: number;
}

interface Reader {
  readonly process: string;
  readonly assembler: RunAssembler;
  readonly ledger?: RunLedger;
  next: number;
  /** The offset at which it began, until the history has been given it. */
  start: number | undefined;
}

interface Reread {
  readonly partition: number;
  readonly last: number;
  readonly reader: string;
}

const RETRY_MS = 200;
const FETCH_BYTES_MAX = 4 << 20;
/** A reader that gets nothing for so long at the end gives up. */
const DRAIN_MS_MAX = 60_000;
const REREAD_MS_MAX = 120_000;

let lastRun = 0;

export class RunTopic {
  /** Acknowledged records that readers are entitled to see. */
  records = 0;
  readonly #load: Load;
  readonly #run: RunState;
  readonly #ledger: RunLedger;
  readonly #keepsAll: boolean;
  readonly #topic: Topic<Uint8Array, Uint8Array>;
  readonly #partitions: readonly number[];
  /** By partition, in offset order. */
  readonly #unread: VisibleRun[][];
  /** By partition: the last offset of the last visible run. */
  readonly #lastOffsets: number[];
  readonly #tailReaders: readonly Reader[];
  readonly #unacknowledged = new Set<number>();
  readonly #stopping = new AbortController();
  readonly #following: Promise<void>;

  constructor(load: Load, created: NewTopic) {
    const { name, partitions = 1 } = created;
    this.#load = load;
    this.#run = load.run;
    this.#keepsAll = keepsAllRecords(created);
    this.#topic = topic(name, { key: bytes, value: bytes });
    this.#partitions = Array.from({ length: partitions }, (_, partition) => partition);
    this.#unread = this.#partitions.map(() => []);
    this.#lastOffsets = this.#partitions.map(() => -1);
    const ledger = new RunLedger(created);
    this.#ledger = ledger;
    ledgersOf(load.run).push(ledger);
    this.#tailReaders = this.#partitions.map(() => {
      return { process: "tail", assembler: new RunAssembler(false), next: 0, start: 0, ledger };
    });
    this.#following = this.#follow();
  }

  get partitionCount(): number {
    return this.#partitions.length;
  }

  unreadBytes(partition: number): number {
    return (this.#unread[partition] ?? []).reduce((sum, run) => sum + run.bytes, 0);
  }

  async write(sender: RecordSender, write: RunWrite): Promise<VisibleRun> {
    const { process, partition, lengths, transaction } = write;
    const { history } = this.#run;
    const run = ++lastRun;
    const { name } = this.#topic;
    const event = { process, op: "produce", topic: name, value: `r${run}`, transaction } as const;
    history.add({ ...event, type: "invoke" });
    this.#unacknowledged.add(run);
    try {
      const records = runRecords(run, lengths).map((record) => ({ ...record, partition }));
      const last = (await sender.sendAll(this.#topic, records)).at(-1);
      const offset = last === undefined || last.offset < 0 ? -1 : last.offset + last.count - 1;
      history.add({ ...event, type: "ok", partition, offset });
      this.#unacknowledged.delete(run);
      return { partition, offset, records: lengths.length, bytes: runBytes(lengths) };
    } catch (error) {
      history.add({ ...event, type: "info" });
      throw error;
    }
  }

  /** Counts the run, and starts the stall timer of its reader. */
  expect(run: VisibleRun): void {
    const { partition, offset } = run;
    this.records += run.records;
    this.#run.totals.bytes += run.bytes;
    this.#run.totals.records += run.records;
    this.#lastOffsets[partition] = Math.max(this.#lastOffsets[partition] ?? -1, offset);
    this.#unread[partition]?.push(run);
    this.#updateUnread(partition);
  }

  /** After the last write: waits for the reader, and reports the defects that it has seen. */
  async finish(): Promise<void> {
    const untilMs = this.#run.elapsedMs + DRAIN_MS_MAX;
    while (this.#unread.some((runs) => runs.length > 0) && this.#run.elapsedMs < untilMs) {
      await sleep(RETRY_MS);
    }
    this.#stopping.abort();
    await this.#following;
    for (const [partition, reader] of this.#tailReaders.entries()) this.#report(partition, reader);
  }

  /** The number of records that retention has deleted. */
  async deletedRecords(): Promise<number> {
    await using cluster = this.#load.connect();
    const starts = this.#partitions.map((one) => this.#ledger.offsetOf(cluster, one, "earliest"));
    return (await Promise.all(starts)).reduce((sum, start) => sum + start, 0);
  }

  checkpoint(): Checkpoint {
    const compare = this.#ledger.checkpoint();
    // Under load, a commit can be acknowledged before its markers make it visible in a backup.
    const lastOffsets = this.#load.signal.aborted
      ? this.#lastOffsets
      : this.#partitions.map((partition) => this.#ledger.endOf(partition) - 1);
    return async (cluster, reader) => {
      for (const [partition, last] of lastOffsets.entries()) {
        if (last >= 0) await this.#reread(cluster, { partition, last, reader });
      }
      return await compare(cluster);
    };
  }

  async #follow(): Promise<void> {
    const { signal } = this.#stopping;
    while (!signal.aborted) {
      await using cluster = this.#load.connect();
      // After an error all partitions are read again from the start; known offsets are skipped.
      const options = {
        isolationLevel: READ_COMMITTED,
        reset: "fail",
        maxBytes: FETCH_BYTES_MAX,
        signal,
      } as const;
      try {
        for await (const batch of cluster.read(this.#topic, options)) {
          this.#take(this.#tailReaders[batch.partition] as Reader, batch);
          this.#run.stalls.progressed(this.#readActivity(batch.partition));
          this.#updateUnread(batch.partition);
        }
      } catch (error) {
        this.#run.log(`the reader of ${this.#topic.name} restarts: ${error}`);
        this.#run.timeline.failed("read", error as Error);
        await sleep(RETRY_MS);
      }
    }
  }

  /** Reads a partition up to the offset `last`, from its start. */
  async #reread(cluster: Cluster, { partition, last, reader: name }: Reread): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      const from = await this.#ledger.offsetOf(cluster, partition, "earliest");
      // Only retention excuses a missing prefix.
      const start = this.#keepsAll ? 0 : from;
      const assembler = new RunAssembler(start > 0);
      const reader = { process: `${name} (${attempt})`, assembler, next: from, start };
      const signal = AbortSignal.timeout(REREAD_MS_MAX);
      const options = { partition, from, signal, isolationLevel: READ_COMMITTED } as const;
      try {
        for await (const batch of cluster.read(this.#topic, { ...options, reset: "fail" })) {
          this.#take(reader, batch);
          if (reader.next > last) break;
        }
      } catch (error) {
        // Retention may delete the segment that is being read.
        if (attempt < 3) continue;
        throw error;
      }
      this.#report(partition, reader);
      if (reader.next <= last) {
        const end = `${this.#topic.name}-${partition} ends at ${reader.next}`;
        this.#run.fail(`for ${name}, ${end}; offset ${last} was acknowledged`);
      }
      return;
    }
  }

  #take(reader: Reader, batch: RecordBatch<Uint8Array, Uint8Array>): void {
    const records: [number, string][] = [];
    for (const record of batch) {
      if (record.offset < reader.next) continue;
      reader.next = record.offset + 1;
      const run = reader.assembler.add(record, record.offset);
      reader.ledger?.add(batch.partition, record, run);
      if (run !== undefined) records.push([record.offset, `r${run}`]);
    }
    if (records.length === 0) return;
    const { topic: name, partition } = batch;
    const event = {
      type: "ok",
      op: "fetch",
      isolation: READ_COMMITTED,
      from: reader.start,
    } as const;
    reader.start = undefined;
    this.#run.history.add({ ...event, process: reader.process, topic: name, partition, records });
  }

  #updateUnread(partition: number): void {
    const unread = this.#unread[partition] as VisibleRun[];
    const { next } = this.#tailReaders[partition] as Reader;
    while (unread[0] !== undefined && unread[0].offset < next) unread.shift();
    if (unread.length > 0) this.#run.stalls.waiting(this.#readActivity(partition));
  }

  #readActivity(partition: number): string {
    return `reading ${this.#topic.name}-${partition}`;
  }

  #report(partition: number, { process, assembler }: Reader): void {
    const lost = [...assembler.incomplete].filter((run) => !this.#unacknowledged.has(run));
    const defects = [...assembler.defects, ...lost.map((run) => `run r${run} lacks records`)];
    if (defects.length === 0) return;
    const where = `${this.#topic.name}-${partition}, reader ${process}`;
    this.#run.fail(`${where}: ${defects.length} defects, first: ${defects[0]}`);
  }
}
