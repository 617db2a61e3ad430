// Limits the open files of one thread. Files are opened on use, and those that were not used
// recently are closed first. Unsynced files are closed last: see `unsynced_files.ts`.

/** A file that may be opened again whenever it is used. */
export interface Reopenable {
  /** Used since this was set to false. */
  wasUsed: boolean;
  /** Its descriptor is in use beyond this turn. */
  readonly isBusy: boolean;
  /** It has bytes of which no sync has told whether the disk took them. */
  readonly isUnsynced: boolean;
  /** Returns false if it must stay open, because it cannot be queued for a sync yet. */
  closeNow(): boolean;
}

type Row = Set<Reopenable>;

/** A search ends after this many files that must stay open. Those of other disks may follow. */
const DECLINED_MAX = 16;

export class DescriptorPool {
  readonly #synced: Row = new Set();
  readonly #unsynced: Row = new Set();
  /** The end of each row's last search. A new iterator would first scan the deleted entries. */
  readonly #cursors = new Map<Row, Iterator<Reopenable, undefined>>();
  readonly #countMax: () => number;

  /** `countMax`: a function if the limit changes over time. */
  constructor(countMax: number | (() => number)) {
    this.#countMax = typeof countMax === "number" ? () => countMax : countMax;
  }

  get count(): number {
    return this.#synced.size + this.#unsynced.size;
  }

  /** The open files beyond the limit. */
  get excess(): number {
    return this.count - this.#countMax();
  }

  /** More than it may keep are there for as long as all of them are busy. */
  opened(file: Reopenable): void {
    // The one that is opened is used now.
    this.trim();
    this.#rowOf(file).add(file);
  }

  closed(file: Reopenable): void {
    this.#synced.delete(file);
    this.#unsynced.delete(file);
  }

  /** An open file was written, or synced. */
  changed(file: Reopenable): void {
    this.closed(file);
    this.#rowOf(file).add(file);
  }

  /** Makes room for one more. */
  trim(): void {
    this.#trimRow(this.#synced);
    this.#trimRow(this.#unsynced);
  }

  /** The system gives no more: a part of them is closed. False: there is none that can be. */
  closeSome(): boolean {
    const { count } = this;
    let left = Math.ceil(count / 4);
    for (const file of [...this.#synced, ...this.#unsynced]) {
      if (left === 0) break;
      if (!file.isBusy && file.closeNow()) left--;
    }
    return this.count < count;
  }

  /** A file that was used gets a second chance, at the end of the row. */
  #trimRow(row: Row): void {
    const countMax = this.#countMax();
    // An unused iterator would retain every table that its set has outgrown.
    if (this.count < countMax) this.#cursors.delete(row);
    let declined = 0;
    for (let left = 2 * row.size; left > 0 && this.count >= countMax; left--) {
      const file = this.#next(row);
      if (file === undefined) return;
      if (file.isBusy) continue;
      if (!file.wasUsed) {
        if (!file.closeNow() && ++declined === DECLINED_MAX) return;
        continue;
      }
      file.wasUsed = false;
      row.delete(file);
      row.add(file);
    }
  }

  #next(row: Row): Reopenable | undefined {
    const file = this.#cursors.get(row)?.next().value;
    if (file !== undefined) return file;
    const cursor = row.values();
    this.#cursors.set(row, cursor);
    return cursor.next().value;
  }

  #rowOf(file: Reopenable): Row {
    return file.isUnsynced ? this.#unsynced : this.#synced;
  }
}
