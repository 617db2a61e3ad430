// The rows of a store that are in memory, indexed by id and by due time.

import { type Binary, compareDue, NEVER, type RowEntry, type RowId, type StateRow } from "./row.ts";

/** The versions of one row. Undefined means that the row does not exist in that version. */
export class RowCell implements RowId {
  readonly key: Binary;
  readonly time: number;
  readonly sequence: number;
  /** What handlers read, including the writes of the running step. Assigned by `Cells.set`. */
  entry: RowEntry | undefined;
  /** The result of the last completed step, if `isPending`. */
  pending: RowEntry | undefined;
  committed: RowEntry | undefined;
  isPending = false;
  /** The number of uncommitted writes that refer to the cell, and keep it in memory. */
  pins = 0;
  heapIndex = -1;

  constructor({ key, time, sequence }: RowId) {
    this.key = key;
    this.time = time;
    this.sequence = sequence;
  }
}

/** The approximate memory of a cell, its entry and its index slots. */
export const CELL_BYTES = 300;

export class Cells {
  sizeBytes = 0;
  /** Most keys have one row, for which an array would add memory and two cache misses. */
  readonly #byKey = new Map<Binary, RowCell | RowCell[]>();
  /** A write usually follows a read of the same row. */
  #lastKey: Binary | undefined;
  #lastCells: RowCell | RowCell[] | undefined;
  /** A binary min-heap of the cells that have a due time. */
  readonly #heap: (RowCell & StateRow)[] = [];

  get firstDue(): StateRow | undefined {
    return this.#heap[0];
  }

  keys(): MapIterator<Binary> {
    return this.#byKey.keys();
  }

  find({ key, time, sequence }: RowId): RowCell | undefined {
    const cells = this.#get(key);
    const cell = Array.isArray(cells) ? cells[lowerBound(cells, time, sequence)] : cells;
    return cell?.time === time && cell.sequence === sequence ? cell : undefined;
  }

  /** The cells of a key from an id to a time, inclusive. Empty ones do not count for the limit. */
  range({ key, time, sequence }: RowId, to: number, limit: number): RowCell[] {
    const cells = asArray(this.#get(key));
    const start = lowerBound(cells, time, sequence);
    let end = start;
    for (let left = limit; left > 0 && end < cells.length; end++) {
      const cell = cells[end] as RowCell;
      if (cell.time > to) break;
      if (cell.entry !== undefined) left--;
    }
    return cells.slice(start, end);
  }

  add(cell: RowCell): RowCell {
    const cells = asArray(this.#get(cell.key));
    cells.splice(lowerBound(cells, cell.time, cell.sequence), 0, cell);
    this.#put(cell.key, cells);
    this.sizeBytes += CELL_BYTES + cell.key.length;
    return cell;
  }

  /** Removes a cell that has no entry. */
  remove(cell: RowCell): void {
    const cells = asArray(this.#get(cell.key));
    if (cells[0] === cell) cells.shift();
    else cells.splice(lowerBound(cells, cell.time, cell.sequence), 1);
    this.#put(cell.key, cells);
    this.sizeBytes -= CELL_BYTES + cell.key.length;
  }

  set(cell: RowCell, entry: RowEntry | undefined): void {
    const before = cell.entry;
    const due = entry?.due ?? NEVER;
    cell.entry = entry;
    this.sizeBytes += (entry?.value.length ?? 0) - (before?.value.length ?? 0);
    if (due === (before?.due ?? NEVER)) return;
    if (cell.heapIndex >= 0) {
      const last = this.#heap.pop() as RowCell & StateRow;
      if (last !== cell) this.#sift(last, cell.heapIndex);
      cell.heapIndex = -1;
    }
    if (due !== NEVER) this.#sift(cell as RowCell & StateRow, this.#heap.length);
  }

  /** Moves the pinned cells to a new index. This one must not be used afterwards. */
  onlyPinned(): Cells {
    const kept = new Cells();
    for (const cells of this.#byKey.values()) {
      for (const cell of asArray(cells)) {
        if (cell.pins === 0) continue;
        const { entry } = cell;
        cell.entry = undefined;
        cell.heapIndex = -1;
        kept.set(kept.add(cell), entry);
      }
    }
    return kept;
  }

  #get(key: Binary): RowCell | RowCell[] | undefined {
    if (key !== this.#lastKey) this.#lastCells = this.#byKey.get(key);
    this.#lastKey = key;
    return this.#lastCells;
  }

  #put(key: Binary, cells: RowCell[]): void {
    this.#lastKey = key;
    this.#lastCells = cells.length > 1 ? cells : cells[0];
    if (this.#lastCells === undefined) this.#byKey.delete(key);
    else this.#byKey.set(key, this.#lastCells);
  }

  /** Moves a vacant slot of the heap up or down until the cell fits there. */
  #sift(cell: RowCell & StateRow, vacant: number): void {
    const heap = this.#heap;
    cell.heapIndex = vacant;
    for (let other = this.#misordered(cell); other !== undefined; other = this.#misordered(cell)) {
      const index = cell.heapIndex;
      cell.heapIndex = other.heapIndex;
      other.heapIndex = index;
      heap[index] = other;
      heap[cell.heapIndex] = cell;
    }
    heap[cell.heapIndex] = cell;
  }

  /** The parent or child with which a cell must swap. */
  #misordered(cell: RowCell & StateRow): (RowCell & StateRow) | undefined {
    const index = cell.heapIndex;
    const parent = index > 0 ? this.#heap[(index - 1) >> 1] : undefined;
    if (parent !== undefined && compareDue(cell, parent) < 0) return parent;
    const left = this.#heap[2 * index + 1];
    const right = this.#heap[2 * index + 2];
    const child = left && right && compareDue(right, left) < 0 ? right : left;
    return child !== undefined && compareDue(child, cell) < 0 ? child : undefined;
  }
}

function asArray(cells: RowCell | RowCell[] = []): RowCell[] {
  return Array.isArray(cells) ? cells : [cells];
}

function lowerBound(cells: readonly RowCell[], time: number, sequence: number): number {
  let low = 0;
  for (let high = cells.length; low < high; ) {
    const middle = (low + high) >> 1;
    const cell = cells[middle] as RowCell;
    if (cell.time < time || (cell.time === time && cell.sequence < sequence)) low = middle + 1;
    else high = middle;
  }
  return low;
}
