// Ends hanging transactions in the partitions that a reactor leads. After a power loss a partition
// can lack a marker, or a coordinator a transaction; read_committed consumers then wait forever.
//
// Transactions that were open when the leadership began are checked at once, others after a minute.
// `lookup.ts` queries the coordinators and `verdict.ts` decides. A marker is written only if the
// producer has appended nothing since before the query, so it cannot end a newer transaction.

import { type Clock, Fault, idKeyOf, type Timer } from "@odradek/base";
import { exponentialBackoff } from "@odradek/base/async/backoff";
import { shellName } from "@odradek/base/texts/shell_word";
import { lastDataOffset } from "@odradek/log";
import type { Logger } from "@odradek/network";
import type { CoordinatorService } from "../../coordinators/service.ts";
import { OFFSETS_TOPIC } from "../../cluster/internal_topics/definitions.ts";
import type { TransactionCounts } from "../../coordinators/transaction_counts.ts";
import { isRefused, type Refused } from "../../calls/refused.ts";
import type { PartitionService } from "../../partitions/service.ts";
import type { Replica } from "../../replica/replica.ts";
import { allows } from "../../replica/states.ts";
import {
  hasCopiedTransaction,
  mayHaveCopiedTransaction,
} from "../../replica/writing/copied_producers.ts";
import { Slices } from "../../calls/slices.ts";
import type { TransactionMarker } from "../../replica/writing/transaction_marker.ts";
import { type LookupOptions, type LookupResult, lookUpProducers } from "./lookup.ts";
import {
  type CoordinatorView,
  decideHanging,
  type PartitionTransaction,
  type HangingEnd,
} from "./verdict.ts";

export interface ResolverOptions extends LookupOptions {
  readonly partitions: () => Iterable<Replica>;
  readonly service: Pick<PartitionService, "endTransactions">;
  readonly coordinators: Pick<CoordinatorService, "query" | "endTransaction">;
  readonly counts: TransactionCounts;
  readonly clock: Clock;
  readonly logger: Logger;
}

const SCAN_INTERVAL_MS = 10_000;
/** The first retry at a start, where coordinators are still loading. It doubles. */
const RETRY_MS_MIN = 50;
/** The default `transaction.timeout.ms`; also the interval between checks of a live transaction. */
const CHECK_INTERVAL_MS = 60_000;
/** A transaction that cannot be checked or ended for so long is logged, once. */
const WARN_AFTER_MS = 5 * 60_000;

/** What is remembered of an open transaction between scans. Times are monotonic ms. */
interface Tracking {
  checkAtMs: number;
  /** Since when checks have found it hanging. */
  hangingSinceMs?: number | undefined;
  /** Since when checks or markers have failed. */
  failingSinceMs?: number | undefined;
  hasWarned?: boolean;
}

interface Suspect extends PartitionTransaction {
  readonly replica: Replica;
  /** As it was before the coordinator was queried. */
  readonly leaderEpoch: number;
  readonly tracking: Tracking;
}

const NO_COORDINATOR = "no coordinator knows the producer";

const COUNTERS = {
  committed: "hangingCommitted",
  aborted: "hangingAborted",
  unknown: "hangingUnknown",
} as const;

export class HangingTransactionResolver {
  readonly #options: ResolverOptions;
  readonly #stopping = new AbortController();
  #tracked = new Map<string, Tracking>();
  #timer: Timer | undefined;
  #retries = 0;
  #isFirstScan = true;

  constructor(options: ResolverOptions) {
    this.#options = options;
  }

  /** Called when the broker's logs are open and it accepts connections. */
  start(): void {
    this.#schedule(0);
  }

  stop(): void {
    this.#stopping.abort(new Fault("in use", "The broker is stopping"));
    this.#timer?.cancel();
  }

  #schedule(delayMs: number): void {
    const { signal } = this.#stopping;
    if (signal.aborted) return;
    this.#timer = this.#options.clock.schedule(delayMs, () => {
      this.#round().catch((error: unknown) => {
        if (!signal.aborted) throw error;
      });
    });
  }

  async #round(): Promise<void> {
    const suspects = await this.#scan();
    if (suspects.length > 0) {
      const producerIds = [...new Set(suspects.map(({ producer }) => producer.producerId))];
      const result = await lookUpProducers(producerIds, this.#options);
      this.#stopping.signal.throwIfAborted();
      await Promise.all(suspects.map((suspect) => this.#check(suspect, result)));
    }
    // The outcome is lost once the producer begins its next transaction, so retries are quick.
    const isFailing = suspects.some(({ tracking }) => tracking.failingSinceMs !== undefined);
    const backoffMs = exponentialBackoff(this.#retries, RETRY_MS_MIN, SCAN_INTERVAL_MS);
    this.#schedule(isFailing ? backoffMs : SCAN_INTERVAL_MS);
    this.#retries = isFailing ? this.#retries + 1 : 0;
  }

  /** Returns the open transactions that are due for a check, and forgets those that have ended. */
  async #scan(): Promise<Suspect[]> {
    const { clock, partitions, config } = this.#options;
    const checksAll = config().value("odradek.resolve.hanging.transactions");
    const slices = new Slices(clock, this.#stopping.signal);
    const tracked = new Map<string, Tracking>();
    const suspects: Suspect[] = [];
    for (const replica of partitions()) {
      const { log, topic, partition, leaderEpoch } = replica;
      if (log.producerCount === 0) continue;
      // The markers of a copy's open transactions are still to come.
      if (!allows(replica, "endTransaction")) continue;
      for (const producer of log.producers.withOpenTransaction()) {
        if (!checksAll && !mayHaveCopiedTransaction(replica, producer)) continue;
        const { producerId, epoch, transactionFirstOffset: firstOffset } = producer;
        const key = `${idKeyOf(replica)} ${leaderEpoch} ${producerId} ${epoch} ${firstOffset}`;
        const isInherited = this.#isFirstScan || log.epochs.epochAt(firstOffset) < leaderEpoch;
        const checkAtMs = isInherited ? 0 : clock.monotonic() + CHECK_INTERVAL_MS;
        const tracking = this.#tracked.get(key) ?? { checkAtMs };
        tracked.set(key, tracking);
        if (tracking.checkAtMs > clock.monotonic()) continue;
        suspects.push({ topic, partition, producer, replica, leaderEpoch, tracking });
      }
      if (slices.isOverAfterStep) await slices.pause();
    }
    this.#tracked = tracked;
    this.#isFirstScan = false;
    return suspects;
  }

  async #check(suspect: Suspect, { views, doubt }: LookupResult): Promise<void> {
    const { tracking, replica, producer } = suspect;
    const nowMs = this.#options.clock.monotonic();
    // No local coordinator knows a copied transaction, even if it has the same producer id.
    const isCopied = hasCopiedTransaction(replica, producer);
    const view = isCopied ? undefined : views.get(producer.producerId);
    if (view === undefined && doubt !== undefined && !mayHaveCopiedTransaction(replica, producer)) {
      tracking.hangingSinceMs = undefined;
      return this.#failed(suspect, doubt);
    }
    const verdict = decideHanging(suspect, view);
    if (verdict.kind === "live") {
      tracking.hangingSinceMs = undefined;
      tracking.checkAtMs = nowMs + CHECK_INTERVAL_MS;
    } else if (verdict.kind === "hanging") {
      tracking.hangingSinceMs ??= nowMs;
      if (nowMs - tracking.hangingSinceMs >= verdict.delayMs) {
        if (isCopied) return await this.#endCopied(suspect, verdict);
        return await this.#end(suspect, verdict, coordinatorText(view));
      }
    }
    tracking.failingSinceMs = undefined;
  }

  /** A mirror cannot rewrite a lost marker, so the outcome may exist only in tiered storage. */
  async #endCopied(suspect: Suspect, verdict: HangingEnd): Promise<void> {
    const { replica, producer } = suspect;
    let { outcome } = verdict;
    try {
      outcome = (await replica.tiering?.storedOutcome(producer, this.#stopping.signal)) ?? outcome;
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      return this.#failed(suspect, `cannot read tiered storage: ${error.message}`);
    }
    const evidence = outcome === "unknown" ? NO_COORDINATOR : "tiered storage has its outcome";
    await this.#end(suspect, { ...verdict, outcome }, evidence);
  }

  async #end(
    suspect: Suspect,
    { outcome, markerEpoch }: HangingEnd,
    evidence: string,
  ): Promise<void> {
    const { counts, logger } = this.#options;
    const { producer, replica, leaderEpoch } = suspect;
    if (!replica.isLeaderIn(leaderEpoch)) return;
    const marker: TransactionMarker = {
      producerId: producer.producerId,
      epoch: markerEpoch,
      coordinatorEpoch: Math.max(0, producer.coordinatorEpoch),
      isCommit: outcome === "committed",
      raisesEpoch: markerEpoch > producer.epoch,
      expectedLastOffset: lastDataOffset(producer),
    };
    const rejected = await this.#write(replica, marker);
    // After a timeout or a leader change the marker is in the log, and may still be replicated.
    const after = replica.log.producers.get(producer.producerId);
    const isAppended = after?.transactionFirstOffset !== producer.transactionFirstOffset;
    if (rejected !== undefined && !(isAppended && MAY_BE_APPENDED.has(rejected.refused))) {
      return this.#failed(suspect, `the marker was rejected with ${rejected.refused}`);
    }
    suspect.tracking.failingSinceMs = undefined;
    // The log of a deposed leader may lack the real marker, and is then truncated.
    if (rejected !== undefined && !replica.isLeaderIn(leaderEpoch)) {
      const kind = marker.isCommit ? "a commit" : "an abort";
      const marked = `${kind} marker for the ${nameOf(suspect)}`;
      return logger.warn(
        `The leader changed before ${marked} was confirmed. The new leader decides the outcome`,
      );
    }
    counts[COUNTERS[outcome]]++;
    const report = `Ended the hanging ${nameOf(suspect)}: ${evidence}`;
    if (outcome !== "unknown") return logger.warn(`${report}, so it is ${outcome}`);
    logger.error(
      `${report}, so its outcome is unknown and it is aborted. If the producer committed it, ` +
        `recover its records with isolation.level=read_uncommitted`,
    );
  }

  async #write(replica: Replica, marker: TransactionMarker): Promise<Refused | undefined> {
    const { coordinators, service, config } = this.#options;
    const ref = { topicId: replica.topicId, partition: replica.partition };
    if (replica.topic === OFFSETS_TOPIC.name) {
      const outcome = await coordinators.endTransaction(ref, marker);
      return isRefused(outcome) ? outcome : undefined;
    }
    const timeoutMs = config().value("request.timeout.ms");
    const [outcome] = await service.endTransactions([{ ...ref, markers: [marker] }], { timeoutMs });
    return outcome === undefined || isRefused(outcome) ? outcome : outcome.refusals[0];
  }

  #failed(suspect: Suspect, cause: string): void {
    const { clock, logger } = this.#options;
    const { tracking, topic, partition } = suspect;
    tracking.failingSinceMs ??= clock.monotonic();
    if (tracking.hasWarned || clock.monotonic() - tracking.failingSinceMs < WARN_AFTER_MS) return;
    tracking.hasWarned = true;
    logger.warn(
      `Cannot check or end the open ${nameOf(suspect)}: ${cause}. If consumers are blocked, run ` +
        `"odradek transactions find-hanging ${shellName("--topic", topic)} ` +
        `--partition ${partition}"`,
    );
  }
}

const MAY_BE_APPENDED = new Set<Refused["refused"]>([
  "REQUEST_TIMED_OUT",
  "NOT_ENOUGH_REPLICAS_AFTER_APPEND",
  "NOT_LEADER_OR_FOLLOWER",
  "COORDINATOR_NOT_AVAILABLE",
  "NOT_COORDINATOR",
]);

function nameOf({ topic, partition, producer }: PartitionTransaction): string {
  const { producerId, epoch, transactionFirstOffset } = producer;
  const offsets = `offsets ${transactionFirstOffset} to ${lastDataOffset(producer)}`;
  const owner = `producer ${producerId} (epoch ${epoch})`;
  return `transaction of ${owner} in ${topic}-${partition}, ${offsets}`;
}

function coordinatorText(view: CoordinatorView | undefined): string {
  if (view === undefined) return NO_COORDINATOR;
  return `transactional id ${view.transactionalId} is in state ${view.state}, epoch ${view.epoch}`;
}
