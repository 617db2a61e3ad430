// The log of a partition as its bytes on the simulated disk tell it, without the code under test:
// whole batches that follow each other, segment by segment, up to the first that is none.

import type { SimulatedDisk } from "@odradek/log/testing/simulated_disk";
import { type Batch, readBatches } from "@odradek/protocol/records/batch";
import { Malformed } from "@odradek/protocol/wire/malformed";
import { durableBytes, isNameDurable } from "./durability.ts";
import { afterReplay, journaledBytes } from "./journal.ts";
import { type StoredBatch, storedBatch, type StoredRecord } from "./stored.ts";

/** Of a segment's file, in the partition's directory: it may be about to be removed. */
interface FileNames {
  readonly name: string;
  readonly deletedName: string;
}

interface Segment extends FileNames {
  readonly baseOffset: number;
  /** Index of its first batch. */
  readonly firstBatch: number;
  readBytes: number;
}

export class DiskLog {
  readonly #disk: SimulatedDisk;
  /** The partition's directory; undefined: it is not there. */
  readonly #directory: () => string | undefined;
  #path: string | undefined;
  #segments: Segment[] = [];
  #batches: StoredBatch[] = [];
  #records: StoredRecord[] = [];
  /** Batches of the walk before, by base offset. */
  #before = new Map<number, StoredBatch>();
  #durableSegments = 0;
  /** The one that would follow, by the offset it would begin with: asked for at each look. */
  #nextFile: readonly [baseOffset: number, names: FileNames] = [-1, namesOf(-1)];
  #problem: string | undefined;
  /** Set while a start may still truncate or replace files. Each `refresh` then reads them all. */
  isRecovering = false;

  constructor(disk: SimulatedDisk, directory: () => string | undefined) {
    this.#disk = disk;
    this.#directory = directory;
  }

  get batches(): readonly StoredBatch[] {
    return this.#batches;
  }

  /** By offset, from the start. */
  get records(): readonly StoredRecord[] {
    return this.#records;
  }

  get startOffset(): number {
    return this.#segments[0]?.baseOffset ?? 0;
  }

  get endOffset(): number {
    return this.startOffset + this.#records.length;
  }

  /** What was found behind the end that belongs to no log; undefined: nothing. */
  get problem(): string | undefined {
    return this.#problem;
  }

  recordAt(offset: number): StoredRecord | undefined {
    return this.#records[offset - this.startOffset];
  }

  /** Takes in what was appended since. */
  refresh(): void {
    if (this.isRecovering) this.reread();
    else this.#readAppended();
  }

  #readAppended(): void {
    if (this.#problem !== undefined) return;
    if (this.#segments.length === 0) this.#open();
    for (let segment = this.#segments.at(-1); segment !== undefined;) {
      this.#read(segment);
      segment = this.#next(segment);
    }
  }

  /** Reads everything anew: files have been cut, or were lost. */
  reread(): void {
    this.#before = new Map(this.#batches.map((batch) => [batch.baseOffset, batch]));
    this.#path = undefined;
    this.#segments = [];
    this.#batches = [];
    this.#records = [];
    this.#durableSegments = 0;
    this.#problem = undefined;
    this.#readAppended();
    this.#problem ??= this.#strayProblem();
  }

  /** Records below cannot be lost with power. */
  get durableEndOffset(): number {
    let endOffset = this.startOffset;
    for (let i = this.#durableSegments; i < this.#segments.length; i++) {
      const { name, readBytes } = this.#segments[i] as Segment;
      const path = `${this.#path}/${name}`;
      const isLast = i + 1 === this.#segments.length;
      // One that was removed since cannot be lost.
      const isGone = !isLast && this.#disk.find(path) === undefined;
      const bytes = isGone ? readBytes : this.#durableBytes(path, readBytes);
      endOffset = this.#durableWithin(i, bytes);
      if (bytes < readBytes) break;
      // A segment that has a next one is never written again.
      if (!isLast) this.#durableSegments = i + 1;
    }
    return endOffset;
  }

  /** The bytes of a segment that are synced, or that a replay would restore. */
  #durableBytes(path: string, readBytes: number): number {
    let end = durableBytes(this.#disk, path);
    if (end >= readBytes || !isNameDurable(this.#disk, path)) return end;
    for (const { position, bytes } of journaledBytes(this.#disk, path)) {
      if (position <= end) end = Math.max(end, position + bytes.length);
    }
    return end;
  }

  #durableWithin(index: number, bytes: number): number {
    const { baseOffset, firstBatch } = this.#segments[index] as Segment;
    const end = this.#segments[index + 1]?.firstBatch ?? this.#batches.length;
    for (let i = end - 1; i >= firstBatch; i--) {
      const { endPosition, nextOffset } = this.#batches[i] as StoredBatch;
      if (endPosition <= bytes) return nextOffset;
    }
    return baseOffset;
  }

  #open(): void {
    this.#path = this.#directory();
    const [first] = this.#bases();
    if (first !== undefined) this.#begin(first);
  }

  /** The partition's directory. */
  get #entries() {
    const folder = this.#path === undefined ? undefined : this.#disk.find(this.#path);
    return folder?.kind === "directory" ? folder.entries : undefined;
  }

  #bases(): number[] {
    return [...this.#entries?.keys() ?? []].filter((name) => name.endsWith(".log"))
      .map((name) => Number.parseInt(name, 10)).sort((a, b) => a - b);
  }

  #begin(baseOffset: number): Segment {
    const read = { firstBatch: this.#batches.length, readBytes: 0 };
    const segment = { baseOffset, ...namesOf(baseOffset), ...read };
    this.#segments.push(segment);
    return segment;
  }

  #next({ baseOffset }: Segment): Segment | undefined {
    const { endOffset } = this;
    if (this.#problem !== undefined || endOffset === baseOffset) return undefined;
    if (this.#nextFile[0] !== endOffset) this.#nextFile = [endOffset, namesOf(endOffset)];
    return this.#found(this.#nextFile[1]) === undefined ? undefined : this.#begin(endOffset);
  }

  /** It may have been written to, finished and removed since the last look. */
  #found({ name, deletedName }: FileNames) {
    const entries = this.#entries;
    return entries?.get(name) ?? entries?.get(deletedName);
  }

  #read(segment: Segment): void {
    const file = this.#found(segment);
    if (file?.kind !== "file") return;
    let content = file.content.subarray(0, file.size - (this.#disk.stagedBytes.get(file) ?? 0));
    // After a power loss, confirmed records may be only in the journal until the next start.
    if (segment.readBytes === 0) {
      content = afterReplay(this.#disk, `${this.#path}/${segment.name}`, content);
    }
    const { length: size } = content;
    const bytes = content.subarray(segment.readBytes);
    if (bytes.length === 0) return;
    try {
      for (const batch of readBatches(bytes)) {
        if (batch.magic !== 2 || !batch.isCrcValid() || batch.baseOffset !== this.endOffset) break;
        segment.readBytes += batch.bytes.length;
        this.#take(this.#known(batch) ?? storedBatch(batch, segment.readBytes));
      }
    } catch (error) {
      if (!(error instanceof Malformed)) throw error;
    }
    const left = size - segment.readBytes;
    if (left > 0) this.#problem = `${left} bytes of ${this.#path}/${segment.name} are no batch`;
  }

  /** The same batch of the walk before. Base offset and leader epoch are outside the CRC. */
  #known({ baseOffset, crc, leaderEpoch }: Batch): StoredBatch | undefined {
    const known = this.#before.get(baseOffset);
    return known?.crc === crc && known.leaderEpoch === leaderEpoch ? known : undefined;
  }

  #take(batch: StoredBatch): void {
    this.#batches.push(batch);
    for (const record of batch.records) this.#records.push(record);
  }

  /** Segments that do not follow. */
  #strayProblem(): string | undefined {
    const known = new Set(this.#segments.map(({ baseOffset }) => baseOffset));
    const stray = this.#bases().find((base) => !known.has(base));
    return stray === undefined ? undefined : `${this.#path}/${namesOf(stray).name} does not follow`;
  }
}

function namesOf(baseOffset: number): FileNames {
  const name = `${String(baseOffset).padStart(20, "0")}.log`;
  return { name, deletedName: `${name}.deleted` };
}
