// What clients are measured at.

import type { Style } from "./drivers/driver.ts";

export type Row = SendRow | PacedRow | ReadRow;

interface Amounts {
  readonly name: string;
  readonly partitions: number;
  readonly records: number;
  /** The size of a record's value. */
  readonly bytes: number;
}

/** Calls one after the other, each awaited. */
export interface SendRow extends Amounts {
  readonly kind: "send";
  /** Records of a call. */
  readonly perCall: number;
}

/** Calls with one record each, at fixed times, however long those before take. */
export interface PacedRow extends Amounts {
  readonly kind: "paced";
  readonly perSecond: number;
}

/** One member of a new group, from its first request to the last record. */
export interface ReadRow extends Amounts {
  readonly kind: "read";
  readonly style: Style;
}

const SMALL_BYTES = 100;
const LARGE_BYTES = 1000;
const MANY = 500;
const PACED_SECONDS = 10;
const READ_NAMES: Readonly<Record<Style, string>> = {
  handler: "read, a handler for each record",
  loop: "read, a loop or event for each record",
  batches: "read, batches",
};

interface Special {
  readonly partitions?: number;
  readonly bytes?: number;
}

/** `part`: of the amounts, from 0 to 1. */
export function rowsOf(part: number): Row[] {
  const amounts = (name: string, records: number, special: Special): Amounts => {
    const { partitions = 1, bytes = SMALL_BYTES } = special;
    const size = bytes === SMALL_BYTES ? "" : " of 1 KB";
    const spread = partitions === 1 ? "" : `, ${partitions} partitions`;
    return {
      name: `${name}${size}${spread}`,
      partitions,
      bytes,
      records: Math.ceil(records * part),
    };
  };
  const send = (perCall: number, records: number, special: Special = {}): SendRow => {
    const all = amounts(`send ${perCall.toLocaleString("en")}`, records, special);
    const calls = Math.ceil(all.records / perCall);
    return { kind: "send", ...all, perCall, records: calls * perCall };
  };
  const paced = (perSecond: number): PacedRow => {
    const name = `${perSecond.toLocaleString("en")} sends a second`;
    return { kind: "paced", ...amounts(name, perSecond * PACED_SECONDS, {}), perSecond };
  };
  const read = (style: Style, records: number, special: Special = {}): ReadRow => {
    return { kind: "read", ...amounts(READ_NAMES[style], records, special), style };
  };
  return [
    send(1, 5000),
    paced(1000),
    send(100, 200_000),
    send(100, 200_000, { bytes: LARGE_BYTES }),
    send(10_000, 400_000),
    send(10_000, 200_000, { partitions: MANY }),
    read("batches", 400_000),
    read("batches", 100_000, { bytes: LARGE_BYTES }),
    read("batches", 400_000, { partitions: MANY }),
    read("handler", 400_000),
    read("handler", 400_000, { partitions: MANY }),
    read("loop", 400_000),
    read("loop", 400_000, { partitions: MANY }),
  ];
}
