// Reads the metadata log of a node from its directory: what the cluster was like at its end, what
// kinds of records there are, and the last ones. User names and credentials are left out.

import { type Files, type Job, METADATA_TOPIC, reason } from "@odradek/base";
import { type StoredSnapshot, storedSnapshots } from "@odradek/controller/snapshots/stored";
import { DataSource } from "@odradek/log/disk/data_source";
import { segmentFileName } from "@odradek/log/segments/parts";
import { scan } from "@odradek/log/segments/scan";
import { segmentOffsets } from "@odradek/log/segments/segment_files";
import {
  applyBatch,
  EMPTY_STATE,
  metadataBatch,
  type MetadataBatch,
  type MetadataState,
} from "@odradek/metadata";
import type { Batch } from "@odradek/protocol/records/batch";
import { jsonLine } from "../report_file.ts";
import { clusterText, partitionLines } from "./cluster_text.ts";
import { recordWithoutSecrets } from "./metadata_records.ts";

/** Names and texts of files. */
export type FoundTexts = readonly (readonly [name: string, text: string])[];

const RECORDS_KEPT = 2000;
/** Size limit for one file: more would take minutes. */
const BYTES_MAX = 256 << 20;
const STATE_BYTES_MAX = 1 << 16;

export const readMetadataLog: Job<string, FoundTexts> = {
  module: import.meta.url,
  name: "readMetadataLog",
  /** `path`: the log directory. */
  run: async (path, files) => await new MetadataReading(`${path}/${METADATA_TOPIC}-0`).run(files),
};

class MetadataReading {
  readonly #directory: string;
  readonly #problems: string[] = [];
  /** Counts of the records that make up the state. */
  #counts = new Map<string, number>();
  #state: MetadataState = EMPTY_STATE;
  #lastTimestamp = 0;
  #tail: string[] = [];

  constructor(directory: string) {
    this.#directory = directory;
  }

  async run(files: Files): Promise<FoundTexts> {
    const snapshots = await storedSnapshots(files, this.#directory);
    const from = await this.#readNewest(snapshots);
    const segments = await segmentOffsets(files, this.#directory);
    for (const [i, offset] of segments.entries()) {
      if ((segments[i + 1] ?? Number.POSITIVE_INFINITY) <= from) continue;
      const path = `${this.#directory}/${segmentFileName(offset, "log")}`;
      await this.#read(path, (batch) => {
        const decoded = metadataBatch(batch);
        this.#keep(batch, decoded);
        if (decoded.endOffset > from) this.#fold(batch, decoded);
      });
    }
    const { image } = this.#state;
    const state = await files.readWhole(`${this.#directory}/quorum-state`, STATE_BYTES_MAX);
    return [
      ["summary.json", `${JSON.stringify(this.#summary(snapshots, segments), null, 2)}\n`],
      ["cluster.json", clusterText(image)],
      ["partitions.jsonl", partitionLines(image)],
      ["last-records.jsonl", this.#tail.slice(-RECORDS_KEPT).join("")],
      ...(state === undefined ? [] : [["quorum-state", new TextDecoder().decode(state)] as const]),
    ];
  }

  #summary(snapshots: readonly StoredSnapshot[], segments: readonly number[]): object {
    const { endOffset, epoch } = this.#state.image;
    return {
      directory: this.#directory,
      snapshots: snapshots.map(({ path: _, ...snapshot }) => snapshot),
      segments,
      endOffset,
      epoch,
      lastRecordAt: this.#lastTimestamp === 0 ? null : new Date(this.#lastTimestamp),
      records: Object.fromEntries(this.#counts),
      problems: this.#problems,
    };
  }

  /** As a start does: of a damaged snapshot the one before is used. Returns where it ends. */
  async #readNewest(snapshots: readonly StoredSnapshot[]): Promise<number> {
    for (const { path, endOffset, epoch } of snapshots.toReversed()) {
      const isWhole = await this.#read(path, (batch) => this.#fold(batch, metadataBatch(batch)));
      if (isWhole) {
        // Offsets in the file are its own.
        this.#state = { ...this.#state, image: { ...this.#state.image, endOffset, epoch } };
        return endOffset;
      }
      [this.#state, this.#counts] = [EMPTY_STATE, new Map()];
    }
    return 0;
  }

  /** What is damaged is told, and the rest of the file is left. Returns whether it is whole. */
  async #read(path: string, take: (batch: Batch) => void): Promise<boolean> {
    try {
      await using source = await DataSource.open(path);
      if (source.size > BYTES_MAX) throw new Error(`it has ${source.size} bytes`);
      let end = 0;
      for await (const { position, batch } of scan(source)) {
        if (!batch.isCrcValid()) throw new Error(`the batch at position ${position} is damaged`);
        take(batch);
        end = position + batch.sizeBytes;
      }
      const left = source.size - end;
      if (left > 0) this.#problems.push(`"${path}" ends with ${left} bytes that are not a batch`);
      return left === 0;
    } catch (error) {
      this.#problems.push(`Cannot read "${path}" to its end: ${reason(error)}`);
      return false;
    }
  }

  #fold(batch: Batch, decoded: MetadataBatch): void {
    if (!batch.isControl) this.#lastTimestamp = batch.maxTimestamp;
    for (const { type } of decoded.records) {
      this.#counts.set(type, (this.#counts.get(type) ?? 0) + 1);
    }
    this.#state = applyBatch(this.#state, decoded);
  }

  #keep({ baseOffset, leaderEpoch: epoch, maxTimestamp }: Batch, { records }: MetadataBatch): void {
    const time = new Date(maxTimestamp);
    for (const [i, record] of records.entries()) {
      const place = { offset: baseOffset + i, epoch, time };
      this.#tail.push(jsonLine({ ...place, ...recordWithoutSecrets(record) }));
    }
    if (this.#tail.length > 2 * RECORDS_KEPT) this.#tail = this.#tail.slice(-RECORDS_KEPT);
  }
}
