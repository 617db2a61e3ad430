// One partition of a store. A write passes through these stages:
//
//   write ─▶ keep ─▶ beginCommit ─▶ endCommit ─▶ flush
//     └▶ undo  └──────────┴▶ rollBack
//
// Invariant: the disk and queries see only committed rows. With a disk, the cells are a cache that
// takes precedence over it; without one, they are the whole store.

import { CELL_BYTES, RowCell, Cells } from "./cells.ts";
import { checksumOf } from "./checksum.ts";
import type { DiskPartition, StoreCheckpoint } from "./disk_partition.ts";
import {
  type Binary,
  compareDue,
  NEVER,
  onlyRowOf,
  type RowChange,
  type RowEntry,
  type RowId,
  type StateRow,
} from "./row.ts";

/** The row whose timestamp is the store's stream time. Rows of keys have no negative time. */
const STREAM_TIME: RowId = { key: "", time: -1, sequence: 0 };
const PAGE_ROWS = 256;

/** A write of a step. Those of one key are kept in their order, or undone in reverse. */
export interface StoreWrite {
  readonly store: StorePartition;
  readonly cell: RowCell;
  readonly before: RowEntry | undefined;
  readonly after: RowEntry | undefined;
}

export class StorePartition {
  /** The writes of the step that is using the store. */
  journal: StoreWrite[] = [];
  /** Describes the committed rows. */
  checkpoint: StoreCheckpoint;
  readonly #disk: DiskPartition | undefined;
  /** The disk, if it may have rows that the cells lack. */
  #uncached: DiskPartition | undefined;
  /** What the commit in flight adds to the checksum. */
  #checksumChange = 0;
  #cells = new Cells();
  #streamTime: RowCell;
  /** The writes that delete or postpone a callback, until they are kept or undone. */
  readonly #postponing = new Set<StoreWrite>();
  #pending: RowCell[] = [];
  #inFlight: (RowChange & { readonly cell: RowCell })[] = [];
  readonly #unflushed = new Set<RowCell>();
  /** The disk's rows are cached in due order up to this one. */
  #dueCursor: StateRow | "start" | "end" = "start";

  constructor(disk?: DiskPartition) {
    this.#disk = disk;
    this.checkpoint = disk?.checkpoint ?? { topicId: "", offset: 0, currentAtMs: 0, checksum: 0 };
    this.#uncached = disk?.keysFrom("", 1).length ? disk : undefined;
    this.#streamTime = this.#pinStreamTime();
  }

  get memoryBytes(): number {
    return this.#cells.sizeBytes;
  }

  /** The checksum once the commit in flight has ended. */
  get nextChecksum(): number {
    return (this.checkpoint.checksum + this.#checksumChange) | 0;
  }

  /** The time that the task's clock has set, or -1. */
  get streamTime(): number {
    return this.#streamTime.entry?.timestamp ?? -1;
  }

  /** Whether the next commit has changes. */
  get hasPending(): boolean {
    return this.#pending.length > 0;
  }

  setTime(timestamp: number): void {
    this.mark(STREAM_TIME, timestamp);
  }

  /** Writes a time that all keys share. */
  mark(id: RowId, timestamp: number): void {
    this.put(id, { value: "", timestamp, due: NEVER, fires: false });
  }

  /** A write that belongs to no step, so only `rollBack` reverts it. */
  put(id: RowId, entry: RowEntry | undefined): void {
    this.keep(this.#write(this.#load(id), entry));
  }

  get(id: RowId): RowEntry | undefined {
    return (this.#uncached === undefined ? this.#cells.find(id) : this.#load(id))?.entry;
  }

  /** A snapshot of a key's rows whose time is between `from` and `to`, inclusive. */
  range(key: Binary, from: number, to: number): StateRow[] {
    return this.rangeFrom({ key, time: Math.max(0, from), sequence: 0 }, to, NEVER);
  }

  /** Like `range`, for the first `limit` rows from an id on. */
  rangeFrom(from: RowId, to: number, limit: number): StateRow[] {
    return rowsOf(this.#loadRange(from, to, limit), "entry");
  }

  committedRows(key: Binary): StateRow[] {
    return rowsOf(this.#loadRange(onlyRowOf(key), NEVER, NEVER), "committed");
  }

  someKeys(limit: number): Binary[] {
    return this.#uncached?.keysFrom("", limit) ?? [...this.#cells.keys().take(limit)];
  }

  /** Includes each key with this prefix that has committed rows during the whole iteration. */
  *keys(prefix: Binary): Generator<Binary> {
    if (this.#disk === undefined) {
      yield* [...this.#cells.keys()].filter((key) => key.startsWith(prefix));
      return;
    }
    this.flush();
    for (let first = prefix; ;) {
      const page = this.#disk.keysFrom(first, PAGE_ROWS).filter((key) => key.startsWith(prefix));
      yield* page;
      if (page.length < PAGE_ROWS) return;
      first = `${page.at(-1)}\0`;
    }
  }

  /** The lowest due time, whether the running steps are kept or undone. */
  get earliestDue(): number {
    let due = this.firstDue(NEVER)?.entry.due ?? NEVER;
    for (const { before } of this.#postponing) due = Math.min(due, before?.due ?? NEVER);
    return due;
  }

  /** The first row in the order of due time and id, if it is due at `time`. */
  firstDue(time: number): StateRow | undefined {
    while (this.#uncached !== undefined && this.#dueCursor !== "end") {
      const after = this.#dueCursor === "start" ? undefined : this.#dueCursor;
      const cached = this.#cells.firstDue;
      if (after && (after.entry.due > time || (cached && compareDue(cached, after) <= 0))) break;
      const page = this.#uncached.dueAfter(after, PAGE_ROWS);
      this.#cache(page);
      this.#dueCursor = page[PAGE_ROWS - 1] ?? "end";
    }
    const first = this.#cells.firstDue;
    if (first === undefined || first.entry.due > time) return undefined;
    return { key: first.key, time: first.time, sequence: first.sequence, entry: first.entry };
  }

  /** Undefined deletes the row. */
  write(id: RowId, entry: RowEntry | undefined): void {
    if (entry === undefined && this.get(id) === undefined) return;
    const write = this.#write(this.#load(id), entry);
    this.journal.push(write);
    if (write.before?.fires && write.before.due < (entry?.due ?? NEVER))
      this.#postponing.add(write);
  }

  /** Accepts a write. Returns by how many bytes the next transaction has grown. */
  keep(write: StoreWrite): number {
    const { cell, after } = write;
    if (this.#postponing.size > 0) this.#postponing.delete(write);
    const bytes = (after?.value.length ?? 0) - (cell.pending?.value.length ?? 0);
    cell.pending = after;
    if (cell.isPending) {
      cell.pins--;
      return bytes;
    }
    cell.isPending = true;
    this.#pending.push(cell);
    return bytes + CELL_BYTES + cell.key.length;
  }

  undo(write: StoreWrite): void {
    const { cell, before } = write;
    if (this.#postponing.size > 0) this.#postponing.delete(write);
    this.#cells.set(cell, before);
    this.#unpin(cell);
  }

  /** Returns the last version of each row that completed steps have written. */
  beginCommit(): readonly RowChange[] {
    this.#checksumChange = 0;
    this.#inFlight = this.#pending.map((cell) => {
      const { key, time, sequence, pending: entry } = cell;
      this.#checksumChange = (this.#checksumChange + checksumChange(cell, entry)) | 0;
      cell.isPending = false;
      cell.pending = undefined;
      return { key, time, sequence, entry, cell };
    });
    this.#pending = [];
    return this.#inFlight;
  }

  endCommit(): void {
    if (this.#inFlight.length > 0) this.checkpoint.checksum = this.nextChecksum;
    for (const { cell, entry } of this.#inFlight) this.#commit(cell, entry);
    this.#inFlight = [];
  }

  /** Reverts the kept writes that are not known to be committed. Others must be undone. */
  rollBack(): void {
    for (const { cell } of this.#inFlight.splice(0)) this.#revert(cell);
    for (const cell of this.#pending.splice(0)) this.#revert(cell);
  }

  /** Applies a committed change from the changelog. */
  restore(change: RowChange): void {
    const cell = this.#load(change);
    this.checkpoint.checksum = (this.checkpoint.checksum + checksumChange(cell, change.entry)) | 0;
    cell.pins++;
    this.#cells.set(cell, change.entry);
    this.#commit(cell, change.entry);
  }

  /** Deletes all rows. There must be no uncommitted writes. */
  clear(checkpoint: StoreCheckpoint): void {
    this.#disk?.clear(checkpoint);
    this.#uncached = undefined;
    this.checkpoint = checkpoint;
    this.#unflushed.clear();
    this.#cells = new Cells();
    this.#streamTime = this.#pinStreamTime();
  }

  /** Writes the committed rows and their checkpoint to the disk, atomically. */
  flush(): void {
    const changes = Array.from(this.#unflushed, ({ key, time, sequence, committed: entry }) => {
      return { key, time, sequence, entry };
    });
    this.#disk?.write(changes, this.checkpoint);
    for (const cell of this.#unflushed) {
      if (cell.pins === 0 && cell.entry === undefined) this.#cells.remove(cell);
    }
    this.#unflushed.clear();
  }

  /** Frees the memory of all rows that the disk can provide. */
  evict(): void {
    if (this.#disk === undefined) return;
    this.flush();
    this.#uncached = this.#disk;
    this.#cells = this.#cells.onlyPinned();
    this.#dueCursor = "start";
  }

  #write(cell: RowCell, after: RowEntry | undefined): StoreWrite {
    const write = { store: this, cell, before: cell.entry, after };
    cell.pins++;
    this.#cells.set(cell, after);
    return write;
  }

  #commit(cell: RowCell, entry: RowEntry | undefined): void {
    cell.committed = entry;
    if (this.#disk !== undefined) this.#unflushed.add(cell);
    this.#unpin(cell);
  }

  #revert(cell: RowCell): void {
    cell.isPending = false;
    cell.pending = undefined;
    this.#cells.set(cell, cell.committed);
    this.#unpin(cell);
  }

  #unpin(cell: RowCell): void {
    // With a disk, an empty cell hides the deleted row until the next flush.
    const isUnused = --cell.pins === 0 && cell.entry === undefined;
    if (isUnused && this.#disk === undefined) this.#cells.remove(cell);
  }

  #pinStreamTime(): RowCell {
    const cell = this.#load(STREAM_TIME);
    cell.pins++;
    return cell;
  }

  #load(id: RowId): RowCell {
    return this.#cells.find(id) ?? this.#add(id, this.#uncached?.get(id));
  }

  #loadRange(from: RowId, to: number, limit: number): RowCell[] {
    // Deletions that are not flushed can hide any number of the disk's rows.
    for (let count = limit; this.#uncached !== undefined; count *= 4) {
      const page = this.#uncached.range(from, to, count);
      this.#cache(page);
      if (page.length < count || page.filter((row) => this.get(row)).length >= limit) break;
    }
    return this.#cells.range(from, to, limit);
  }

  #cache(rows: readonly StateRow[]): void {
    for (const row of rows) if (this.#cells.find(row) === undefined) this.#add(row, row.entry);
  }

  #add(id: RowId, committed: RowEntry | undefined): RowCell {
    const cell = this.#cells.add(new RowCell(id));
    cell.committed = committed;
    this.#cells.set(cell, committed);
    return cell;
  }
}

function checksumChange(cell: RowCell, entry: RowEntry | undefined): number {
  return (checksumOf(cell, entry) - checksumOf(cell, cell.committed)) | 0;
}

function rowsOf(cells: readonly RowCell[], version: "entry" | "committed"): StateRow[] {
  const rows: StateRow[] = [];
  for (const { key, time, sequence, [version]: entry } of cells) {
    if (entry !== undefined) rows.push({ key, time, sequence, entry });
  }
  return rows;
}
