// What clients have used of their quotas, in memory that all threads of a node share. So a quota
// counts for the node, whichever reactors have the client's connections.
//
// The table has a place for each kind of quota of a user or client id. A name is found by a hash in
// one of a few neighbouring places. If those are taken, the one that was unused for longest makes
// room: the memory is bounded, however many names clients invent. The hash has a secret, so that
// no client can invent names that displace a certain other one.

import { createHash } from "node:crypto";
import type { RateTerms } from "./sampled_rate.ts";
import { SharedLock } from "./shared_lock.ts";
import {
  DISPLACED,
  HASH_WORDS,
  Usage,
  type UsageKind,
  type UsageName,
  type UsageReport,
} from "./usage.ts";

/** How the use of quotas is measured. */
export interface UsageTerms {
  /** `quota.window.*` */
  readonly clients: RateTerms;
  /** `controller.quota.window.*` */
  readonly mutations: RateTerms;
  /** `replication.quota.window.*` */
  readonly replication: RateTerms;
  /** The capacity of the table in names, as far as it fits into 64 MiB. */
  readonly places: number;
  readonly secret: Uint8Array;
}

const SAMPLES: RateTerms = { samples: 11, windowMs: 1000 };

/** Kafka's defaults, and capacity for few names. */
export const DEFAULT_USAGE_TERMS: UsageTerms = {
  clients: SAMPLES,
  mutations: SAMPLES,
  replication: { ...SAMPLES, isSimple: true },
  places: 64,
  secret: new Uint8Array(),
};

/** The memory that the threads of a node share. */
export interface UsageMemory {
  readonly terms: UsageTerms;
  readonly cells: SharedArrayBuffer;
}

/** With very many samples there are fewer places. */
const BYTES_MAX = 64 * 1024 * 1024;
/** As many places are searched for a name. */
const NEIGHBOURS = 16;
/** Metrics leave out clients that have used nothing for this time, as Kafka's do. */
const FORGOTTEN_MS = 3_600_000;
const INT_BYTES = Int32Array.BYTES_PER_ELEMENT;

// Before the places: a lock, how many places were ever taken, and which.
const [LOCK, TAKEN, LIST] = [0, 1, 2];

export class UsageTable {
  /** Handed to the other threads. */
  readonly memory: UsageMemory;
  readonly #header: Int32Array<SharedArrayBuffer>;
  readonly #lock: SharedLock;

  constructor(memory: UsageMemory) {
    const { terms, cells } = memory;
    this.memory = memory;
    this.#header = new Int32Array(cells, 0, LIST + terms.places);
    this.#lock = new SharedLock(this.#header, LOCK);
  }

  static of(wanted: UsageTerms = DEFAULT_USAGE_TERMS): UsageTable {
    const fitting = Math.floor(BYTES_MAX / placeBytes(wanted));
    const terms = { ...wanted, places: Math.min(wanted.places, fitting) };
    const bytes = headerBytes(terms) + terms.places * placeBytes(terms);
    return new UsageTable({ terms, cells: new SharedArrayBuffer(bytes) });
  }

  /** The usages of the last hour. */
  reports(nowMs: number): UsageReport[] {
    const taken = this.#header.slice(LIST, LIST + Atomics.load(this.#header, TAKEN));
    return [...taken].flatMap((number) => {
      const ints = this.#intsOf(number);
      const kind = Usage.kindAt(ints);
      if (kind === undefined) return [];
      const usage = new Usage(ints, termsOf(this.memory.terms, kind));
      return nowMs - usage.lastUsedMs >= FORGOTTEN_MS ? [] : [usage.report(kind, nowMs)];
    });
  }

  hashOf({ kind, user, clientId }: UsageName): Int32Array {
    const digest = createHash("sha256")
      .update(this.memory.terms.secret)
      .update(JSON.stringify([kind, user, clientId]))
      .digest();
    return Int32Array.from({ length: HASH_WORDS }, (_, i) => digest.readInt32LE(i * INT_BYTES));
  }

  /** The slot of a name, which it keeps until another one needs it. */
  find(name: UsageName, hash: Int32Array, nowMs: number): Usage {
    const { terms } = this.memory;
    const first = (hash[0] as number) >>> 0;
    return this.#lock.hold(() => {
      let [chosen, chosenMs] = [0, Number.POSITIVE_INFINITY];
      for (let i = 0; i < Math.min(NEIGHBOURS, terms.places); i++) {
        const number = (first + i) % terms.places;
        const usage = new Usage(this.#intsOf(number), termsOf(terms, name.kind));
        if (usage.has(hash)) return usage;
        if (usage.lastUsedMs < chosenMs) [chosen, chosenMs] = [number, usage.lastUsedMs];
      }
      if (chosenMs === 0) this.#list(chosen);
      const usage = new Usage(this.#intsOf(chosen), termsOf(terms, name.kind));
      usage.begin(name, hash, nowMs);
      return usage;
    });
  }

  #list(place: number): void {
    const taken = this.#header[TAKEN] as number;
    this.#header[LIST + taken] = place;
    Atomics.store(this.#header, TAKEN, taken + 1);
  }

  #intsOf(place: number): Int32Array<SharedArrayBuffer> {
    const { terms, cells } = this.memory;
    const bytes = placeBytes(terms);
    return new Int32Array(cells, headerBytes(terms) + place * bytes, bytes / INT_BYTES);
  }
}

/** A name's use of one kind of quota, as one thread knows it. */
export class UsageAccount {
  readonly #table: UsageTable;
  readonly #name: UsageName;
  readonly #hash: Int32Array;
  #usage: Usage | undefined;

  constructor(table: UsageTable, name: UsageName) {
    this.#table = table;
    this.#name = name;
    this.#hash = table.hashOf(name);
  }

  /** Calls `action` while no other thread uses the account. `nowMs` is monotonic time. */
  use<Result>(nowMs: number, action: (usage: Usage) => Result): Result {
    for (;;) {
      this.#usage ??= this.#table.find(this.#name, this.#hash, nowMs);
      const result = this.#usage.use(this.#hash, nowMs, action);
      if (result !== DISPLACED) return result;
      this.#usage = undefined;
    }
  }
}

function termsOf(terms: UsageTerms, kind: UsageKind): RateTerms {
  switch (kind) {
    case "ControllerMutation":
      return terms.mutations;
    case "LeaderReplication":
    case "FollowerReplication":
    case "AlterLogDirsReplication":
      return terms.replication;
    default:
      return terms.clients;
  }
}

/** A multiple of 8, as all of them are. */
function headerBytes({ places }: UsageTerms): number {
  return Math.ceil((LIST + places) / 2) * 2 * INT_BYTES;
}

function placeBytes({ clients, mutations, replication }: UsageTerms): number {
  return Math.max(...[clients, mutations, replication].map((one) => Usage.bytesOf(one)));
}
