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

/** The sorted cells of a key. Short, non-empty pages limit the cost of an insertion. */
type Pages = RowCell[][];
const PAGE_CELLS_MAX = 256;

export class Cells {
  sizeBytes = 0;
  /** Most keys have one row, for which an array would add memory and two cache misses. */
  readonly #byKey = new Map<Binary, RowCell | Pages>();
  /** A write usually follows a read of the same row. */
  #lastKey: Binary | undefined;
  #lastCells: RowCell | Pages | undefined;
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
    const page = Array.isArray(cells) ? cells[pageIndex(cells, time, sequence)] : undefined;
    const cell = page ? page[lowerBound(page, time, sequence)] : (cells as RowCell | undefined);
    return cell?.time === time && cell.sequence === sequence ? cell : undefined;
  }

  /** The cells of a key from an id to a time, inclusive. Empty ones do not count for the limit. */
  range({ key, time, sequence }: RowId, to: number, limit: number): RowCell[] {
    const pages = asPages(this.#get(key));
    const found: RowCell[] = [];
    for (
      let index = pageIndex(pages, time, sequence), left = limit;
      index < pages.length;
      index++
    ) {
      const page = pages[index] as RowCell[];
      for (let i = lowerBound(page, time, sequence); i < page.length; i++) {
        const cell = page[i] as RowCell;
        if (cell.time > to || left === 0) return found;
        if (cell.entry !== undefined) left--;
        found.push(cell);
      }
    }
    return found;
  }

  add(cell: RowCell): RowCell {
    const pages = asPages(this.#get(cell.key));
    const index = pageIndex(pages, cell.time, cell.sequence);
    const page = pages[index] as RowCell[];
    page.splice(lowerBound(page, cell.time, cell.sequence), 0, cell);
    if (page.length > PAGE_CELLS_MAX) pages.splice(index + 1, 0, page.splice(PAGE_CELLS_MAX / 2));
    this.#put(cell.key, pages);
    this.sizeBytes += CELL_BYTES + cell.key.length;
    return cell;
  }

  /** Removes a cell that has no entry. */
  remove(cell: RowCell): void {
    const pages = asPages(this.#get(cell.key));
    const index = pageIndex(pages, cell.time, cell.sequence);
    const page = pages[index] as RowCell[];
    if (page[0] === cell) page.shift();
    else page.splice(lowerBound(page, cell.time, cell.sequence), 1);
    if (page.length === 0 && pages.length > 1) pages.splice(index, 1);
    this.#put(cell.key, pages);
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
      for (const cell of Array.isArray(cells) ? cells.flat() : [cells]) {
        if (cell.pins === 0) continue;
        const { entry } = cell;
        cell.entry = undefined;
        cell.heapIndex = -1;
        kept.set(kept.add(cell), entry);
      }
    }
    return kept;
  }

  #get(key: Binary): RowCell | Pages | undefined {
    if (key !== this.#lastKey) this.#lastCells = this.#byKey.get(key);
    this.#lastKey = key;
    return this.#lastCells;
  }

  #put(key: Binary, pages: Pages): void {
    const first = pages[0] as RowCell[];
    this.#lastKey = key;
    this.#lastCells = pages.length > 1 || first.length > 1 ? pages : first[0];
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

function asPages(cells: RowCell | Pages | undefined): Pages {
  return Array.isArray(cells) ? cells : [cells === undefined ? [] : [cells]];
}

/** The first page that does not end before an id, or else the last one. */
function pageIndex(pages: Pages, time: number, sequence: number): number {
  let low = 0;
  for (let high = pages.length - 1; low < high;) {
    const middle = (low + high) >> 1;
    if (precedes(pages[middle]?.at(-1) as RowCell, time, sequence)) low = middle + 1;
    else high = middle;
  }
  return low;
}

function precedes(cell: RowCell, time: number, sequence: number): boolean {
  return cell.time < time || (cell.time === time && cell.sequence < sequence);
}

function lowerBound(cells: readonly RowCell[], time: number, sequence: number): number {
  let low = 0;
  for (let high = cells.length; low < high;) {
    const middle = (low + high) >> 1;
    if (precedes(cells[middle] as RowCell, time, sequence)) low = middle + 1;
    else high = middle;
  }
  return low;
}
