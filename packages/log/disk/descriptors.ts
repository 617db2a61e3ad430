// The descriptors of one thread's files: at most so many are open. Files are opened when they are
// used; where that makes too many, those go that were not used since somebody looked last.
//
// Those with bytes that are not synced go last, for the system may forget that it could not write:
//
// 1. A file is written, and its descriptor is closed.
// 2. The system writes its pages, and the disk fails. Whoever opens the file next is told by his
//    first sync, if nobody was before (Linux since 4.17).
// 3. But nobody has it open or mapped, memory is short, and the inode goes, and the error with it.
// 4. It is opened and synced: all is well, and the bytes are not there.
//
// They go all the same where there are more of them than descriptors: to sync each before would
// cost every write a sync of another file.

/** A file that may be opened again whenever it is used. */
export interface Reopenable {
  /** Used since this was set to false. */
  wasUsed: boolean;
  /** Its descriptor is in use beyond this turn. */
  readonly isBusy: boolean;
  /** It has bytes of which no sync has told whether the disk took them. */
  readonly isUnsynced: boolean;
  closeNow(): void;
}

type Row = Set<Reopenable>;

export class DescriptorPool {
  readonly #synced: Row = new Set();
  readonly #unsynced: Row = new Set();
  readonly #countMax: () => number;

  /** `countMax`: a function if the limit changes over time. */
  constructor(countMax: number | (() => number)) {
    this.#countMax = typeof countMax === "number" ? () => countMax : countMax;
  }

  get count(): number {
    return this.#synced.size + this.#unsynced.size;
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
      if (file.isBusy) continue;
      file.closeNow();
      left--;
    }
    return this.count < count;
  }

  /** Whoever was used gets a second chance, at the end of the row. */
  #trimRow(row: Row): void {
    const countMax = this.#countMax();
    let left = 2 * row.size;
    for (const file of row) {
      if (this.count < countMax || left-- === 0) return;
      if (file.isBusy) continue;
      if (!file.wasUsed) {
        file.closeNow();
        continue;
      }
      file.wasUsed = false;
      row.delete(file);
      row.add(file);
    }
  }

  #rowOf(file: Reopenable): Row {
    return file.isUnsynced ? this.#unsynced : this.#synced;
  }
}
