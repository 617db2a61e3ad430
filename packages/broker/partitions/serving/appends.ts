// Responds to the appends of Produce requests: with acks=all when the in-sync replicas confirm the
// batch, and with acks=1 when the leader's log does. `replica/writing/append.ts` appends it.

import type { Clock, MemoryBudget } from "@odradek/base";
import type { Eventual } from "@odradek/base/async/pending";
import { isPinned } from "@odradek/network/incoming/spare_buffers";
import type { ErrorName } from "@odradek/protocol/errors";
import { Batch } from "@odradek/protocol/records/batch";
import { RejectedFirstBatches } from "../../replica/batches/first_batches.ts";
import { claimSpace, fullVolumeFault } from "../../directories/free_space.ts";
import { type CallOutcome, isRefused, type Refused, refusedBy } from "../../calls/refused.ts";
import type { WaitingRequests } from "../../calls/waiting_requests.ts";
import type { Replica } from "../../replica/replica.ts";
import { appendFromClient } from "../../replica/writing/append.ts";
import type { Appended } from "../../replica/writing/appended.ts";
import type {
  AppendAnswer,
  AppendCall,
  AppendTerms,
  Outcomes,
  TransactionTerms,
} from "../service.ts";
import { SharedAppend } from "../../replica/writing/shared_write.ts";
import { type GatheringTerms, WriteTurn } from "../../replica/writing/write_turn.ts";
import type { PartitionAccess } from "./partition_access.ts";
import {
  ACKS_ALL,
  type AppendResult,
  type AppendsOwner,
  Gathered,
  PendingAppends,
  Uncommitted,
  type WantedAppend,
  type WrittenResult,
} from "./pending_appends.ts";
import type { ProducerLimit } from "./producer_limit.ts";
import { TransactionEntry, type TransactionEntryOptions } from "./transaction_entry.ts";

/** With these errors Kafka's produce answers leave out the log start offset. */
const WITHOUT_LOG_START = new Set<ErrorName>([
  "UNKNOWN_TOPIC_OR_PARTITION",
  "NOT_LEADER_OR_FOLLOWER",
  "NOT_ENOUGH_REPLICAS",
  "REQUEST_TIMED_OUT",
  "MESSAGE_TOO_LARGE",
  "RECORD_LIST_TOO_LARGE",
  "CORRUPT_MESSAGE",
  "KAFKA_STORAGE_ERROR",
]);

export interface AppendsOptions {
  readonly clock: Clock;
  readonly requests: WaitingRequests;
  /** As `OwnPartitionsOptions.gathering`. */
  readonly gathering?: GatheringTerms | undefined;
  /** As `OwnPartitionsOptions.transactions`. */
  readonly transactions?: TransactionEntryOptions | undefined;
  /** As `OwnPartitionsOptions.producerLimit`. */
  readonly producerLimit?: ProducerLimit | undefined;
  /** As `OwnPartitionsOptions.unwritten`. */
  readonly unwritten?: MemoryBudget | undefined;
}

export class Appends implements AppendsOwner {
  readonly requests: WaitingRequests;
  readonly #access: PartitionAccess;
  readonly #clock: Clock;
  readonly #turn: WriteTurn;
  readonly #entry: TransactionEntry | undefined;
  readonly #producerLimit: ProducerLimit | undefined;
  readonly #unwritten: MemoryBudget | undefined;
  readonly #rejected = new RejectedFirstBatches();
  waiting = 0;

  constructor(access: PartitionAccess, options: AppendsOptions) {
    const { clock, gathering, transactions } = options;
    this.requests = options.requests;
    this.#producerLimit = options.producerLimit;
    this.#unwritten = options.unwritten;
    this.#access = access;
    this.#clock = clock;
    this.#turn = new WriteTurn(clock, gathering);
    this.#entry = transactions && new TransactionEntry(transactions, clock);
  }

  /** As `PartitionService.written`. */
  get written(): Promise<void> | undefined {
    return this.#turn.over;
  }

  /** Returns the outcomes at once unless an append has to wait. */
  answer(calls: readonly AppendCall[], terms: AppendTerms): Eventual<Outcomes<AppendAnswer>> {
    const results: AppendResult[] = [];
    for (const call of calls) results.push(this.#answer(call, terms));
    return this.#complete(results, terms);
  }

  #complete(results: AppendResult[], { timeoutMs }: AppendTerms): Eventual<Outcomes<AppendAnswer>> {
    const request = new PendingAppends(this, results, timeoutMs);
    if (!results.some(isGathered)) return request.commit();
    this.#turn.listen(request);
    return request;
  }

  resultOfCommit(wait: Uncommitted): CallOutcome<AppendAnswer> {
    try {
      wait.check(this.#access);
      return wait.appended;
    } catch (error) {
      return refusedBy(error);
    }
  }

  #answer(call: AppendCall, terms: AppendTerms): AppendResult {
    try {
      const partition = this.#access.find(call);
      const confirming = call.transaction && this.#confirm(partition, call, call.transaction);
      if (confirming === undefined) return this.#append(partition, call, terms);
      const kept = { ...call, batch: call.batch.slice() };
      const appending = this.#access.attempt(partition, async () => {
        await confirming;
        return await this.#appendLater(partition, kept, terms);
      });
      this.#chargeUntil(appending, kept.batch.length);
      return appending;
    } catch (error) {
      return this.#remembered(call, refusedBy(error));
    }
  }

  /** Counts a batch that is kept in memory, since its request may have released its own. */
  #chargeUntil(done: Promise<unknown>, sizeBytes: number): void {
    const unwritten = this.#unwritten;
    if (unwritten === undefined) return;
    unwritten.charge(sizeBytes);
    const release = (): void => unwritten.release(sizeBytes);
    done.then(release, release);
  }

  #remembered({ topicId: topic, partition, batch }: AppendCall, outcome: Refused): Refused {
    const arrived = { topic, partition, batch: new Batch(batch), nowMs: this.#clock.monotonic() };
    this.#rejected.add(arrived, outcome.refused);
    return outcome;
  }

  /** As `TransactionEntry.confirm`. */
  #confirm(
    partition: Replica,
    { batch }: AppendCall,
    transaction: TransactionTerms,
  ): Promise<void> | undefined {
    if (this.#entry?.isGuarded(transaction) !== true) return undefined;
    return this.#entry.confirm(partition, new Batch(batch), transaction);
  }

  /** Appends after the turn of the event loop in which the call came. */
  async #appendLater(
    partition: Replica,
    call: AppendCall,
    terms: AppendTerms,
  ): Promise<CallOutcome<AppendAnswer>> {
    const [outcome] = await this.#complete([this.#append(partition, call, terms)], terms);
    return outcome as CallOutcome<AppendAnswer>;
  }

  #append(partition: Replica, call: AppendCall, { timeoutMs }: AppendTerms): AppendResult {
    const { leaderEpoch, traffic } = partition;
    traffic.produceRequests++;
    const { length: sizeBytes } = call.batch;
    const wanted: WantedAppend = { partition, sizeBytes, acks: call.acks, timeoutMs, leaderEpoch };
    try {
      if (!claimSpace(partition.directory, sizeBytes)) {
        partition.check("write");
        throw fullVolumeFault(partition.directory);
      }
      const batch = new Batch(call.batch);
      this.#producerLimit?.admit(partition, batch, call.isFlooding === true);
      const appended = appendFromClient(partition, batch, {
        acks: call.acks,
        turn: this.#turn,
        isGuarded:
          call.transaction !== undefined && this.#entry?.isGuarded(call.transaction) === true,
        rejected: this.#rejected,
      });
      const { recordCount } = batch;
      if (appended instanceof Promise) {
        // The reservation of a request covers a pinned batch.
        if (!isPinned(call.batch)) this.#chargeUntil(appended, sizeBytes);
        return this.#finish(wanted, counted(wanted, appended, recordCount));
      }
      countAccepted(wanted, recordCount);
      if (!(appended instanceof SharedAppend)) return this.#finish(wanted, appended);
      return new Gathered(wanted, appended);
    } catch (error) {
      return this.#remembered(call, this.#refused(wanted, error));
    }
  }

  resultOfWrite({ wanted, shared }: Gathered): WrittenResult {
    try {
      return this.#finish(wanted, shared.result);
    } catch (error) {
      return this.#refused(wanted, error);
    }
  }

  #refused(wanted: WantedAppend, error: unknown): Refused {
    const { partition } = wanted;
    const refused = this.#access.refused(partition, error);
    countFailed(wanted, error);
    return withLogStart(refused, partition);
  }

  #finish(wanted: WantedAppend, appended: Appended | Promise<Appended>): WrittenResult {
    const { partition } = wanted;
    if (!(appended instanceof Promise)) {
      return isConfirmed(wanted, appended) ? appended : new Uncommitted(wanted, appended);
    }
    return this.#access
      .attempt(partition, async () => {
        const done = await appended;
        if (wanted.acks !== ACKS_ALL && isConfirmed(wanted, done)) return done;
        const [outcome] = await this.#complete([new Uncommitted(wanted, done)], wanted);
        return outcome as CallOutcome<AppendAnswer>;
      })
      .then((outcome) => (isRefused(outcome) ? withLogStart(outcome, partition) : outcome));
  }
}

/** Counts an append that has to wait once its outcome is known. */
async function counted(
  wanted: WantedAppend,
  appending: Promise<Appended>,
  recordCount: number,
): Promise<Appended> {
  try {
    const appended = await appending;
    countAccepted(wanted, recordCount);
    return appended;
  } catch (error) {
    countFailed(wanted, error);
    throw error;
  }
}

function countAccepted({ partition, sizeBytes }: WantedAppend, records: number): void {
  const { traffic } = partition;
  traffic.messagesIn += records;
  traffic.bytesIn += sizeBytes;
  partition.bytesIn += sizeBytes;
}

function countFailed({ partition: { traffic }, sizeBytes }: WantedAppend, error: unknown): void {
  traffic.countProduceError(refusedBy(error).refused, sizeBytes);
}

function isConfirmed(wanted: WantedAppend, { nextOffset }: Appended): boolean {
  const { partition, acks, leaderEpoch } = wanted;
  if (acks !== ACKS_ALL) return acks === 0 || partition.log.confirmedOffset >= nextOffset;
  // In a later epoch of the same leader, another one may have replaced the batch.
  return partition.isLeaderIn(leaderEpoch) && partition.highWatermark >= nextOffset;
}

function withLogStart(refused: Refused, { log }: Replica): Refused {
  return WITHOUT_LOG_START.has(refused.refused)
    ? refused
    : { ...refused, logStartOffset: log.logStartOffset };
}

function isGathered(result: AppendResult): boolean {
  return result instanceof Gathered;
}
