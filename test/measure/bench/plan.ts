// What is measured. Sizes are those of a whole request for produce, of the records in an answer for
// fetch.

export type Plan = LoadPlan | RatePlan | TransactionPlan | IdlePlan;

/** As fast as the broker answers. */
export interface LoadPlan {
  readonly kind: "produce" | "fetch";
  readonly name: string;
  readonly bytes: number;
  readonly recordBytes: number;
  /** To each node. */
  readonly connections: number;
  readonly partitions: number;
  /** Requests on each connection. */
  readonly inFlight: number;
  /** All together. */
  readonly requests: number;
}

/** So many produce requests a second, whatever the broker does. */
export interface RatePlan {
  readonly kind: "rate";
  readonly name: string;
  readonly perSecond: number;
  readonly seconds: number;
}

/** Transactions as fast as they can follow each other, or so many a second. */
export interface TransactionPlan {
  readonly kind: "transactions";
  readonly name: string;
  readonly producers: number;
  /** Records in each. */
  readonly records: number;
  /** Among which a producer's batches take turns. */
  readonly partitions: number;
  /** All together. */
  readonly transactions: number;
  /** All together. Absent: each producer begins the next one when the last has ended. */
  readonly perSecond?: number;
}

export interface IdlePlan {
  readonly kind: "idle";
  readonly name: string;
  readonly seconds: number;
}

const KB = 1024;
const SIZES: readonly (readonly [name: string, bytes: number])[] = [
  ["160 B", 160],
  ["1 KB", KB],
  ["16 KB", 16 * KB],
  ["64 KB", 64 * KB],
  ["1 MB", KB * KB],
];
/** Those of the rows with many connections and partitions, as servers have them. */
const MANY_SIZES = {
  produce: SIZES.filter(([, bytes]) => bytes <= 16 * KB),
  fetch: SIZES.filter(([, bytes]) => bytes === KB || bytes === 64 * KB),
};
/** A row's requests end at one of these. */
const REQUESTS_MAX = 40_000;
const BYTES_MAX = { produce: 384 * KB * KB, fetch: 4096 * KB * KB };
/** What is not varied. Producers have five requests in flight on a connection, if nobody asks. */
const BASE = { recordBytes: KB, connections: 4, partitions: 4, inFlight: 5 };

/** `part`: of the amounts, from 0 to 1. */
export function plans(part: number): Plan[] {
  return [
    { kind: "idle", name: "idle, before all load", seconds: 3 },
    ...loads("produce", part),
    ...loads("fetch", part),
    ...[1000, 5000].map((perSecond): RatePlan => ({
      kind: "rate",
      name: `${perSecond} produce a second, 160 B`,
      perSecond,
      seconds: Math.max(3, Math.round(10 * part)),
    })),
    ...transactions(part),
    { kind: "idle", name: "idle, after all load", seconds: 3 },
  ];
}

function loads(kind: "produce" | "fetch", part: number): LoadPlan[] {
  const load = (bytes: number, changes: Partial<LoadPlan> & { name: string }): LoadPlan => {
    const requests = Math.min(REQUESTS_MAX, Math.floor(BYTES_MAX[kind] / bytes));
    return { kind, bytes, ...BASE, requests: Math.ceil(requests * part), ...changes };
  };
  return [
    ...SIZES.map(([size, bytes]) => load(bytes, { name: `${kind} ${size}` })),
    load(16 * KB, { name: `${kind} 16 KB, records of 100 B`, recordBytes: 100 }),
    load(KB, { name: `${kind} 1 KB, one in flight`, inFlight: 1 }),
    ...[1, 16, 64].map((connections) =>
      load(KB, { name: `${kind} 1 KB, ${counted(connections, "connection")}`, connections })
    ),
    ...[1, 100, 1000].map((partitions) =>
      load(KB, { name: `${kind} 1 KB, ${counted(partitions, "partition")}`, partitions })
    ),
    ...MANY_SIZES[kind].map(([size, bytes]) =>
      load(bytes, {
        name: `${kind} ${size}, 64 connections, 100 partitions`,
        connections: 64,
        partitions: 100,
      })
    ),
  ];
}

function transactions(part: number): TransactionPlan[] {
  /** By records: how many, and how many a second where the rate is fixed. */
  const sizes = [[1, 3000, 1000], [100, 2000, 1000], [10_000, 100, 50]] as const;
  const plan = (producers: number, [records, count]: (typeof sizes)[number]): TransactionPlan => ({
    kind: "transactions",
    name: `transactions of ${counted(records, "record")}, ${counted(producers, "producer")}`,
    producers,
    records,
    partitions: BASE.partitions,
    transactions: Math.ceil(count * part),
  });
  return [
    ...[1, 50].flatMap((producers) => sizes.map((size) => plan(producers, size))),
    ...sizes.map((size): TransactionPlan => {
      const [, , perSecond] = size;
      const { name, ...rest } = plan(50, size);
      const transactions = Math.ceil(perSecond * 5 * part);
      return { ...rest, name: `${name}, ${perSecond} a second`, transactions, perSecond };
    }),
  ];
}

function counted(count: number, what: string): string {
  return `${count} ${what}${count === 1 ? "" : "s"}`;
}
