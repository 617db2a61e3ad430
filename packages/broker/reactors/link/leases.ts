// Lends fetched bytes to another reactor, which reads them where they are until it releases them.

import { Fault, type Lease, type MappedPlace, revokeLease } from "@odradek/base";
import { type CallOutcome, isRefused, refusedBy, unlessRevoked } from "../../calls/refused.ts";
import type { FetchAnswer } from "../../partitions/service.ts";
import { borrowedLease, type PlaceViews } from "./borrowed_lease.ts";
import type { LeaseMessage, MessageWay } from "./way.ts";

/** Views of files that another reactor has mapped: `ForeignWindows`. */
export interface ForeignViews extends PlaceViews {
  /** Drops a window that its owner is about to unmap. */
  letGo(window: number): void;
}

/** A lease as it crosses: the place of its bytes, or a copy if they have no place. */
interface LentBytes {
  readonly lent: number;
  readonly place: MappedPlace | undefined;
  readonly bytes: Uint8Array | undefined;
}

export class CrossingLeases {
  readonly #way: MessageWay;
  readonly #windows: PlaceViews;
  /** By the numbers that this reactor gave; undefined after the end. */
  #lent: Map<number, Lease> | undefined = new Map();
  /** By the numbers that the other reactor gave. */
  readonly #borrowed = new Map<number, Lease>();
  #nextId = 1;

  constructor(way: MessageWay, windows: PlaceViews) {
    this.#way = way;
    this.#windows = windows;
  }

  /** Returns the answer as it crosses. It must be posted in the same turn. */
  lend(read: CallOutcome<FetchAnswer>): unknown {
    const outcome = unlessRevoked(read);
    if (isRefused(outcome) || outcome.lease === undefined) return outcome;
    const { lease } = outcome;
    const lent = this.#nextId++;
    // Bytes that are cut off while a connection sends them end that connection.
    lease.holder = {
      destroy: ({ message: why }) => this.#way.post({ kind: "revoke", lease: lent, why }),
    };
    const { place } = lease;
    const bytes = place === undefined ? this.#way.keep(lease.bytes) : undefined;
    if (this.#lent === undefined) lease.release();
    else this.#lent.set(lent, lease);
    return { ...outcome, lease: { lent, place, bytes } satisfies LentBytes };
  }

  /** Turns what the other reactor has lent into a lease. */
  borrow(outcome: CallOutcome<FetchAnswer>): CallOutcome<FetchAnswer> {
    if (isRefused(outcome) || outcome.lease === undefined) return outcome;
    const lent = outcome.lease as unknown as LentBytes;
    try {
      return { ...outcome, lease: this.#leaseOf(lent) };
    } catch (error) {
      this.#way.post({ kind: "release", lease: lent.lent });
      return refusedBy(error);
    }
  }

  #leaseOf(records: LentBytes): Lease {
    const { lent } = records;
    const lease = borrowedLease(records, this.#windows, () => {
      this.#borrowed.delete(lent);
      this.#way.post({ kind: "release", lease: lent });
    });
    this.#borrowed.set(lent, lease);
    return lease;
  }

  take(message: LeaseMessage): void {
    if (message.kind === "revoke") {
      revokeLease(this.#borrowed.get(message.lease), new Fault("disk", message.why));
      return;
    }
    this.#lent?.get(message.lease)?.release();
    this.#lent?.delete(message.lease);
  }

  /** Releases everything that was lent: the other reactor has stopped. */
  end(): void {
    for (const lease of this.#lent?.values() ?? []) lease.release();
    this.#lent = undefined;
  }
}
