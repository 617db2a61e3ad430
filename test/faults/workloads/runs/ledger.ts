// The runs that a topic's first reader saw, with one small entry per run. The history checker shows
// that these are the acknowledged, committed ones. The remote tier, the mirror and restored backups
// must then have the same runs at the same offsets, and no other record.

import { bytes, type Cluster, type NewTopic, OFFSET_TIMES, topic, unwrap } from "@odradek/client";
import type { RunState } from "../../run_state.ts";
import { RunAssembler, type RunRecord } from "./runs.ts";

/** `from` and `to` are 0 or the ends of runs. */
export interface RunRange {
  readonly partition: number;
  readonly from: number;
  readonly to: number;
}

type ReadRecord = RunRecord & { readonly offset: number };

export interface PartitionCopy {
  /** The log start offset. */
  readonly start: number;
  read(from: number): AsyncIterable<Iterable<ReadRecord>> | Iterable<Iterable<ReadRecord>>;
}

/** It covers the records from the end of the previous run, and ends before `to`. */
interface Entry {
  run: number;
  from: number;
  to: number;
  records: number;
  bytes: number;
}

/** Includes the wait for a mirror to catch up during a fault. */
const READ_MS_MAX = 120_000;

const ledgers = new WeakMap<RunState, RunLedger[]>();

/** The ledgers of a run's workloads. */
export function ledgersOf(run: RunState): RunLedger[] {
  return ledgers.getOrInsert(run, []);
}

export class RunLedger {
  readonly name: string;
  readonly partitions: readonly number[];
  readonly #retentionBytes: number;
  /** By partition. The last entry is open. */
  readonly #entries: Entry[][];

  constructor({ name, partitions = 1, configs }: NewTopic) {
    this.name = name;
    this.partitions = Array.from({ length: partitions }, (_, partition) => partition);
    const retention = Number(configs?.["retention.bytes"] ?? -1);
    this.#retentionBytes = retention < 0 ? Infinity : retention;
    this.#entries = this.partitions.map(() => [openEntry(0)]);
  }

  /** `run` is the run that this record completes. */
  add(partition: number, { offset, key, value }: ReadRecord, run: number | undefined): void {
    const entries = this.#entries[partition] as Entry[];
    const entry = entries.at(-1) as Entry;
    entry.records++;
    entry.bytes += (key?.length ?? 0) + (value?.length ?? 0);
    if (run === undefined) return;
    [entry.run, entry.to] = [run, offset + 1];
    entries.push(openEntry(entry.to));
  }

  /** The end of the last run that is entirely below `limit`. */
  endOf(partition: number, limit: number = Number.MAX_SAFE_INTEGER): number {
    return this.#entries[partition]?.findLast(({ to }) => to <= limit)?.to ?? 0;
  }

  checkpoint(): (cluster: Cluster) => Promise<number> {
    const ends = this.partitions.map((partition) => this.endOf(partition));
    return async (cluster) => {
      let records = 0;
      for (const [partition, to] of ends.entries()) {
        records += await this.verify(cluster, { partition, from: 0, to });
      }
      return records;
    };
  }

  async offsetOf(
    cluster: Cluster,
    partition: number,
    time: keyof typeof OFFSET_TIMES,
  ): Promise<number> {
    const query = { topic: this.name, partition, timestamp: OFFSET_TIMES[time] };
    return unwrap((await cluster.admin.listOffsets([query])).get(query)).offset;
  }

  /** As `compare`, with the committed records of a cluster. */
  async verify(cluster: Cluster, range: RunRange): Promise<number> {
    const { partition } = range;
    const source = topic(this.name, { key: bytes, value: bytes });
    const options = { partition, isolationLevel: "read_committed", reset: "fail" } as const;
    const read = (from: number) =>
      cluster.read(source, { ...options, from, signal: AbortSignal.timeout(READ_MS_MAX) });
    for (;;) {
      const start = await this.offsetOf(cluster, partition, "earliest");
      try {
        return await this.compare(range, { start, read });
      } catch (error) {
        if (error instanceof Difference) throw error;
        // Retention may delete the segment that is being read.
        if ((await this.offsetOf(cluster, partition, "earliest")) <= start) throw error;
      }
    }
  }

  /** Rejects if the copy differs in the range. Returns the number of records compared. */
  async compare({ partition, from, to }: RunRange, copy: PartitionCopy): Promise<number> {
    const name = `${this.name}-${partition}`;
    const retained = (this.#entries[partition] ?? []).filter((one) => one.from >= copy.start);
    // Half allows for the overhead of batches, and for the run that retention has cut.
    if (copy.start > 0 && sumOf(retained, "bytes") < this.#retentionBytes / 2) {
      throw new Difference(`${name} starts at offset ${copy.start}, which is within its retention`);
    }
    const expected = retained.filter((one) => one.from >= from && one.to <= to);
    const remaining = expected.values();
    let [entry, records] = [remaining.next().value, 0];
    if (entry === undefined) return 0;
    const assembler = new RunAssembler(false);
    for await (const batch of copy.read(entry.from)) {
      for (const record of batch) {
        const [run, next] = [assembler.add(record, record.offset), record.offset + 1];
        records++;
        if (run === undefined && next < entry.to) continue;
        if (run !== entry.run || next !== entry.to || records !== entry.records) {
          const found = JSON.stringify({ run, to: next, records, defect: assembler.defects[0] });
          throw new Difference(`${name} differs: ${found} instead of ${JSON.stringify(entry)}`);
        }
        [entry, records] = [remaining.next().value, 0];
        if (entry === undefined) return sumOf(expected, "records");
      }
    }
    throw new Difference(`${name} lacks run r${entry.run}, which ends at offset ${entry.to}`);
  }
}

class Difference extends Error {}

function openEntry(from: number): Entry {
  return { run: -1, from, to: Infinity, records: 0, bytes: 0 };
}

function sumOf(entries: readonly Entry[], field: "records" | "bytes"): number {
  return entries.reduce((sum, entry) => sum + entry[field], 0);
}
