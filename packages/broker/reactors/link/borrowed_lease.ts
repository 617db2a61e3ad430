// The lease on records that another reactor has lent to this one.

import { assert, type Lease, type MappedPlace, type MemoryBudget } from "@odradek/base";
import { isMapped } from "@odradek/base/mapped_memory";
import { ReservedLease } from "@odradek/base/reserved_lease";

/** As `ForeignWindows`. */
export interface PlaceViews {
  /** Counts the copies on this reactor. Absent: they count as unread responses. */
  readonly memory?: MemoryBudget | undefined;
  /** A view that is not mapped is a copy, whose size is reserved from `memory`. */
  view(place: MappedPlace): Uint8Array;
  /** Ends a mapped view. */
  end(window: number): void;
}

/** The address of the records, or a copy if they have none. */
export interface LentRecords {
  readonly place?: MappedPlace | undefined;
  readonly bytes?: Uint8Array | undefined;
}

/** `giveBack` is called at the first release. */
export function borrowedLease(
  { place, bytes }: LentRecords,
  windows: PlaceViews,
  giveBack: () => void,
): Lease {
  const view = place === undefined ? bytes : windows.view(place);
  assert(view !== undefined, "A leased range has an address or bytes");
  const { memory } = windows;
  const isBuffered = !isMapped(view);
  // The owner has reserved its own copy, which limits these too.
  if (place === undefined) memory?.charge(view.length);
  const copy = isBuffered && memory !== undefined ? new ReservedLease(view, memory) : undefined;
  let isReleased = false;
  const release = (): void => {
    if (isReleased) return;
    isReleased = true;
    copy?.release();
    if (place !== undefined && !isBuffered) windows.end(place.window);
    giveBack();
  };
  return { bytes: view, isBuffered, isReserved: copy !== undefined, release };
}
