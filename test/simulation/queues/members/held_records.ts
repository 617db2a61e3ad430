// The records that a model member holds at one broker, and the acknowledgements that are due.

import { idKeyOf, type PartitionRef, type Random } from "@odradek/base";
import { type OffsetRange, offsetsOf, recordsOf } from "../records.ts";
import { RESULTS } from "../messages.ts";
import { type MemberOptions, processingOf } from "./member.ts";

export interface AcknowledgementBatch extends OffsetRange {
  readonly acknowledgeTypes: number[];
}

export interface PartitionAcknowledgements extends PartitionRef {
  readonly batches: readonly AcknowledgementBatch[];
}

export interface Acquired {
  readonly records: Uint8Array;
  readonly acquiredRecords: readonly OffsetRange[];
}

interface HeldRecord {
  readonly type: number;
  readonly dueMs: number;
  /** Infinity if the member lets the lock expire. */
  renewalMs: number;
}

export const RENEW = RESULTS.indexOf("renew");
/** The member never acknowledges one delivery in so many. */
const FORGOTTEN_ONE_IN = 50;

export class HeldRecords {
  readonly #options: MemberOptions;
  readonly #random: Random;
  readonly #held = new Map<string, { ref: PartitionRef; records: Map<number, HeldRecord> }>();

  constructor(options: MemberOptions, random: Random) {
    this.#options = options;
    this.#random = random;
  }

  /** When the next acknowledgement or renewal is due; Infinity if none will be. */
  get nextMs(): number {
    const all = [...this.#held.values()].flatMap(({ records }) => [...records.values()]);
    return Math.min(...all.map(({ dueMs, renewalMs }) => Math.min(dueMs, renewalMs)));
  }

  add(ref: PartitionRef, { records, acquiredRecords }: Acquired): void {
    const { model, group } = this.#options;
    const held = this.#held.get(idKeyOf(ref)) ?? { ref, records: new Map<number, HeldRecord>() };
    this.#held.set(idKeyOf(ref), held);
    const stored = recordsOf(records);
    const mayForget = model.hasFaults;
    for (const range of acquiredRecords) {
      // Many applications treat all records of a poll alike.
      const isUniform = this.#random.below(3) === 0;
      let shared: HeldRecord | undefined;
      for (const offset of offsetsOf(range)) {
        if (mayForget && this.#random.below(FORGOTTEN_ONE_IN) === 0) continue;
        const value = stored.get(offset)?.value;
        const { result, durationMs } = processingOf(this.#options, this.#random, value ?? "");
        const renewalMs = this.#random.below(3) > 0 ? model.now + group.lockMs / 3 : Infinity;
        const own = { type: RESULTS.indexOf(result), dueMs: model.now + durationMs, renewalMs };
        const record = isUniform ? (shared ??= own) : own;
        const type = value === undefined ? RESULTS.indexOf("gap") : record.type;
        held.records.set(offset, { ...record, type });
      }
    }
  }

  clear(): void {
    this.#held.clear();
  }

  /** Removes and returns what is due. Renewed records stay. */
  takeDue(): PartitionAcknowledgements[] {
    const { model, group } = this.#options;
    return [...this.#held.values()].flatMap(({ ref, records }) => {
      const types: [offset: number, type: number][] = [];
      for (const [offset, record] of records) {
        if (record.dueMs <= model.now) {
          records.delete(offset);
          types.push([offset, record.type]);
        } else if (record.renewalMs <= model.now) {
          record.renewalMs = model.now + group.lockMs / 3;
          types.push([offset, RENEW]);
        }
      }
      types.sort(([a], [b]) => a - b);
      return types.length === 0 ? [] : [{ ...ref, batches: batchesOf(types) }];
    });
  }
}

/** Joins consecutive offsets. A batch whose offsets have the same type lists it once. */
function batchesOf(types: readonly (readonly [number, number])[]): AcknowledgementBatch[] {
  const runs: { first: number; types: number[] }[] = [];
  for (const [offset, type] of types) {
    const run = runs.at(-1);
    if (run !== undefined && run.first + run.types.length === offset) run.types.push(type);
    else runs.push({ first: offset, types: [type] });
  }
  return runs.map((run) => ({
    firstOffset: BigInt(run.first),
    lastOffset: BigInt(run.first + run.types.length - 1),
    acknowledgeTypes: new Set(run.types).size === 1 ? run.types.slice(0, 1) : run.types,
  }));
}
