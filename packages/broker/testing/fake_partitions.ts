// Partitions that answer what a test says, call by call, and remember what they were asked.

import type { PartitionRef } from "@odradek/base";
import type { EpochEnd } from "@odradek/log";
import type { OffsetAtTime } from "../replica/reading/offsets.ts";
import type { CallOutcome } from "../calls/refused.ts";
import {
  addLookup,
  foundAt,
  lookupAt,
  lookupCount,
  newFound,
  newLookups,
  type OffsetCall,
  setFound,
} from "../partitions/offset_lookups.ts";
import type {
  AppendAnswer,
  AppendCall,
  AppendTerms,
  DeleteAnswer,
  DeleteCall,
  DirectoryCall,
  EndAnswer,
  EndCall,
  EpochCall,
  FetchAnswer,
  FetchCall,
  FetchLimits,
  LocatedAnswer,
  PartitionService,
  ProducersAnswer,
  WaitTerms,
} from "../partitions/service.ts";

/** What each of them does; those that are absent refuse with UNKNOWN_SERVER_ERROR. */
export interface FakeAnswers {
  append?(call: AppendCall, terms: AppendTerms): CallOutcome<AppendAnswer>;
  fetch?(call: FetchCall, limits: FetchLimits): CallOutcome<FetchAnswer>;
  waitForData?(calls: readonly FetchCall[], terms: WaitTerms): Promise<void>;
  offsets?(call: OffsetCall): CallOutcome<OffsetAtTime>;
  epochEnds?(call: EpochCall): CallOutcome<EpochEnd>;
  deleteRecords?(call: DeleteCall): CallOutcome<DeleteAnswer>;
  endTransactions?(call: EndCall): CallOutcome<EndAnswer>;
  producers?(call: PartitionRef): CallOutcome<ProducersAnswer>;
  located?(call: PartitionRef): CallOutcome<LocatedAnswer>;
  moveToDirectory?(call: DirectoryCall): CallOutcome<object>;
}

export interface FakePartitions extends PartitionService {
  /** The calls of each time that something was asked, in order. */
  readonly asked: { readonly method: keyof PartitionService; readonly calls: unknown }[];
}

export function fakePartitions(answers: FakeAnswers = {}): FakePartitions {
  const asked: FakePartitions["asked"] = [];
  const each = <C, T>(
    method: keyof PartitionService,
    calls: readonly C[],
    answer: ((call: C) => CallOutcome<T>) | undefined,
  ): readonly CallOutcome<T>[] => {
    asked.push({ method, calls });
    return calls.map((call) => answer?.(call) ?? { refused: "UNKNOWN_SERVER_ERROR" });
  };
  const { append, fetch, waitForData, offsets, epochEnds, deleteRecords } = answers;
  const { endTransactions, producers, located } = answers;
  return {
    asked,
    append: (calls, terms) => each("append", calls, append && ((call) => append(call, terms))),
    fetch: (calls, limits) => each("fetch", calls, fetch && ((call) => fetch(call, limits))),
    waitForData: async (calls, terms) => {
      asked.push({ method: "waitForData", calls });
      await waitForData?.(calls, terms);
    },
    offsets: async (lookups) => {
      const calls = Array.from({ length: lookupCount(lookups) }, (_, i) => lookupAt(lookups, i));
      const found = newFound(lookups);
      each("offsets", calls, offsets).forEach((outcome, row) => setFound(found, row, outcome));
      return found;
    },
    epochEnds: (calls) => each("epochEnds", calls, epochEnds),
    deleteRecords: (calls) => Promise.resolve(each("deleteRecords", calls, deleteRecords)),
    endTransactions: (calls) =>
      Promise.resolve(each("endTransactions", calls, endTransactions)),
    appendCopy: async (calls) => each<unknown, never>("appendCopy", calls, undefined),
    appendAt: async (calls) => each<unknown, never>("appendAt", calls, undefined),
    readCommitted: async (calls) => each<unknown, never>("readCommitted", calls, undefined),
    producers: (calls) => each("producers", calls, producers),
    located: (calls) => each("located", calls, located),
    moveToDirectory: (calls) => each("moveToDirectory", calls, answers.moveToDirectory),
    preferDirectories: async () => [],
  };
}

/** Looks up offsets, by default the latest ones for a consumer. */
export async function offsetsAt(
  service: Pick<PartitionService, "offsets">,
  calls: readonly (PartitionRef & Partial<Pick<OffsetCall, "timestamp" | "leaderEpoch">>)[],
): Promise<CallOutcome<OffsetAtTime>[]> {
  const lookups = newLookups({ replicaId: -1, isReadCommitted: false, version: 11 });
  for (const call of calls) addLookup(lookups, { timestamp: -1, leaderEpoch: -1, ...call });
  const found = await service.offsets(lookups);
  return calls.map((_, row) => foundAt(found, row));
}

/** What a fetch has found: these bytes, of which the lease is counted. */
export function fetchedBytes(bytes: Uint8Array, released: () => void = () => undefined) {
  return {
    highWatermark: 9,
    lastStableOffset: 8,
    logStartOffset: 2,
    lease: bytes.length === 0 ? undefined : { bytes, release: released },
    sizeBytes: bytes.length,
    aborted: undefined,
    diverging: undefined,
  } satisfies FetchAnswer;
}
