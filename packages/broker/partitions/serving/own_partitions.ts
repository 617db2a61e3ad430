// Answers calls on the partitions that this reactor owns. Request handlers make them through
// `PartitionService`, also from other reactors. Appends, fetches, waits and deletions have files of
// their own beside this one.

import type { Clock, MemoryBudget, PartitionRef } from "@odradek/base";
import type { Eventual, Later } from "@odradek/base/async/pending";
import type { EpochEnd } from "@odradek/log";
import type { Replica } from "../../replica/replica.ts";
import type { Throttle } from "../../replica/throttle.ts";
import { endOfEpoch, type OffsetAtTime, offsetFor } from "../../replica/reading/offsets.ts";
import {
  type FoundOffsets,
  lookupAt,
  lookupCount,
  newFound,
  type OffsetCall,
  type OffsetLookups,
  setFound,
} from "../offset_lookups.ts";
import type { Partitions } from "../partitions.ts";
import { attempt, type CallOutcome, refusedBy } from "../../calls/refused.ts";
import { WaitingRequests } from "../../calls/waiting_requests.ts";
import { Rest, type RestWish } from "../../replica/reading/rest.ts";
import type {
  AppendAnswer,
  AppendAtCall,
  AppendAtResult,
  AppendCall,
  AppendTerms,
  CommittedBatches,
  CommittedReadCall,
  CopyCall,
  CopyResult,
  DeleteAnswer,
  DeleteCall,
  DeleteTerms,
  DirectoryCall,
  EndAnswer,
  EndCall,
  EndTerms,
  EpochCall,
  FetchAnswer,
  FetchCall,
  FetchLimits,
  LocateCall,
  LocatedAnswer,
  MaybePromise,
  Outcomes,
  PartitionService,
  ProducersAnswer,
  ReadElsewhere,
  WaitTerms,
} from "../service.ts";
import type { DirectoryPreference } from "../../directories/log_directories.ts";
import type { GatheringTerms } from "../../replica/writing/write_turn.ts";
import { Appends } from "./appends.ts";
import { ConditionalAppends } from "./conditional_appends.ts";
import type { CopyAppender } from "./copy_appender.ts";
import { DataWaits } from "./data_waits.ts";
import { Fetches } from "./fetches.ts";
import { PartitionAccess } from "./partition_access.ts";
import type { ProducerLimit } from "./producer_limit.ts";
import { RecordDeletions } from "./record_deletions.ts";
import type { RecordMemory } from "./record_memory.ts";
import { TransactionEnds } from "./transaction_ends.ts";
import type { TransactionEntryOptions } from "./transaction_entry.ts";

export interface OwnPartitionsOptions {
  readonly clock: Clock;
  readonly appendCopy: CopyAppender;
  /** Holds back what followers get. */
  readonly throttle?: Throttle | undefined;
  /** Says when clients' batches are written together. Default: where that pays. */
  readonly gathering?: GatheringTerms | undefined;
  /** Confirms transactions before they begin in a partition. Absent: none has to be. */
  readonly transactions?: TransactionEntryOptions | undefined;
  /** Absent: every new producer id is accepted. */
  readonly producerLimit?: ProducerLimit | undefined;
  /** Absent: fetches copy records without a limit. */
  readonly recordMemory?: RecordMemory | undefined;
  /** Is charged for the copies of batches that wait for their write. */
  readonly unwritten?: MemoryBudget | undefined;
}

export class OwnPartitions implements PartitionService {
  readonly #partitions: Partitions;
  readonly #requests: WaitingRequests;
  readonly #access: PartitionAccess;
  readonly #appends: Appends;
  readonly #fetches: Fetches;
  readonly #dataWaits: DataWaits;
  readonly #deletions: RecordDeletions;
  readonly #ends: TransactionEnds;
  readonly #conditional: ConditionalAppends;
  readonly #appendCopy: CopyAppender;

  constructor(partitions: Partitions, options: OwnPartitionsOptions) {
    const { clock, throttle } = options;
    const requests = new WaitingRequests(clock);
    this.#partitions = partitions;
    this.#requests = requests;
    this.#access = new PartitionAccess(partitions);
    this.#appends = new Appends(this.#access, { ...options, requests });
    this.#fetches = new Fetches(this.#access, options);
    this.#dataWaits = new DataWaits({ partitions, requests, throttle });
    this.#deletions = new RecordDeletions(this.#access, clock);
    this.#ends = new TransactionEnds(this.#access, requests);
    this.#conditional = new ConditionalAppends(this.#access, requests);
    this.#appendCopy = options.appendCopy;
  }

  /** How many requests wait for partitions. */
  get waiting() {
    return {
      fetches: this.#dataWaits.waiting,
      produces: this.#appends.waiting,
      deletes: this.#deletions.waiting,
    };
  }

  append(calls: readonly AppendCall[], terms: AppendTerms): Eventual<Outcomes<AppendAnswer>> {
    return this.#appends.answer(calls, terms);
  }

  written(): Promise<void> | undefined {
    return this.#appends.written;
  }

  fetch(calls: readonly FetchCall[], limits: FetchLimits): MaybePromise<Outcomes<FetchAnswer>> {
    return this.#fetches.answer(calls, limits);
  }

  waitForData(calls: readonly FetchCall[], terms: WaitTerms): Later<void> {
    return this.#dataWaits.untilReady(calls, terms);
  }

  rest(call: FetchCall, wish: RestWish): Rest | undefined {
    const partition = this.#partitions.get(call.topicId, call.partition);
    return partition === undefined ? undefined : Rest.of(partition, call, wish);
  }

  leader({ topicId, partition }: PartitionRef): Replica | undefined {
    const replica = this.#partitions.get(topicId, partition);
    return replica?.isLeader === true ? replica : undefined;
  }

  count(read: ReadElsewhere): void {
    const found = this.#partitions.get(read.topicId, read.partition);
    if (found === undefined) return;
    found.traffic.fetchRequests += read.requests;
    this.#fetches.countSent(found, read.bytes, read.isFollower);
  }

  countSent({ topicId, partition }: PartitionRef, bytes: number, isFollower: boolean): void {
    const found = this.#partitions.get(topicId, partition);
    if (found !== undefined) this.#fetches.countSent(found, bytes, isFollower);
  }

  async offsets(lookups: OffsetLookups): Promise<FoundOffsets> {
    const found = newFound(lookups);
    const searches: Promise<void>[] = [];
    for (let row = 0; row < lookupCount(lookups); row++) {
      const outcome = this.#offset(lookupAt(lookups, row));
      if (outcome instanceof Promise) searches.push(outcome.then(setFound.bind(null, found, row)));
      else setFound(found, row, outcome);
    }
    if (searches.length > 0) await Promise.all(searches);
    return found;
  }

  /** `PartitionAccess.answer` would keep the partition here while a search waits for the store. */
  #offset(call: OffsetCall): MaybePromise<CallOutcome<OffsetAtTime>> {
    let partition: Replica | undefined;
    try {
      partition = this.#access.find(call);
      const found = offsetFor(partition, call, this.#partitions.reader.search);
      if (!(found instanceof Promise)) return found;
      return found.catch((error: unknown) => this.#access.refused(partition as Replica, error));
    } catch (error) {
      return partition === undefined ? refusedBy(error) : this.#access.refused(partition, error);
    }
  }

  epochEnds(calls: readonly EpochCall[]): Outcomes<EpochEnd> {
    return calls.map((call) => attempt(() => endOfEpoch(this.#access.find(call), call)));
  }

  deleteRecords(calls: readonly DeleteCall[], terms: DeleteTerms): Promise<Outcomes<DeleteAnswer>> {
    return this.#deletions.answer(calls, terms);
  }

  endTransactions(calls: readonly EndCall[], terms: EndTerms): Promise<Outcomes<EndAnswer>> {
    return this.#ends.answer(calls, terms);
  }

  appendAt(calls: readonly AppendAtCall[], terms: AppendTerms): Promise<Outcomes<AppendAtResult>> {
    return this.#conditional.append(calls, terms);
  }

  appendCopy(calls: readonly CopyCall[]): Promise<Outcomes<CopyResult>> {
    const [access, deletions] = [this.#access, this.#deletions];
    const { reader } = this.#partitions;
    const context = { access, deletions, reader, requests: this.#requests };
    return Promise.all(
      calls.map((call) => access.answer(call, (one) => this.#appendCopy(one, call, context))),
    );
  }

  readCommitted(calls: readonly CommittedReadCall[]): Promise<Outcomes<CommittedBatches>> {
    return this.#conditional.read(calls);
  }

  producers(calls: readonly PartitionRef[]): Outcomes<ProducersAnswer> {
    return calls.map((call) =>
      attempt(() => ({ producers: this.#access.find(call).log.producers.all() })),
    );
  }

  located(calls: readonly LocateCall[]): Outcomes<LocatedAnswer> {
    return calls.map((call) =>
      attempt(() => {
        const { directory, log, highWatermark, tiering, leaderEpoch } = this.#access.find(call);
        const lag = Math.max(0, highWatermark - log.endOffset);
        const future = this.#partitions.moves.futureOf(call);
        const located = { directoryId: directory.id, sizeBytes: log.sizeBytes, lag };
        const tiered = tiering && { tiering: tiering.status() };
        const retention = call.retention && log.previewRetention(call.retention, highWatermark);
        const extras = { ...tiered, ...(future && { future }), ...(retention && { retention }) };
        const answer = { ...located, ...extras };
        if (call.withLogEnd !== true) return answer;
        // The latest epoch would not do: a leader records its epoch before it has any record of it.
        const { endOffset } = log;
        const lastEpoch = log.epochs.epochAt(endOffset - 1);
        return { ...answer, logEnd: { currentLeaderEpoch: leaderEpoch, lastEpoch, endOffset } };
      }),
    );
  }

  async preferDirectories(preferences: readonly DirectoryPreference[]): Promise<never[]> {
    for (const preference of preferences) this.#partitions.preferDirectory(preference);
    return [];
  }

  moveToDirectory(calls: readonly DirectoryCall[]): Outcomes<object> {
    return calls.map((call) =>
      attempt(() => {
        if (!this.#partitions.moveToDirectory(call)) throw this.#access.notLed(call.topicId);
        return {};
      }),
    );
  }
}
