// The work that the backup coordinator has requested for this reactor's partitions. The first poll
// starts a job, and a later one takes its result. If that response is lost, the job runs again.

import { idKeyOf, type Timer } from "@odradek/base";
import { CUT_STEPS } from "@odradek/protocol/messages/odradek/backup";
import { Refusal } from "@odradek/protocol/refusal";
import { Slices } from "../../calls/slices.ts";
import { GROUPS } from "../../groups/coordinator_kind.ts";
import type { Replica } from "../../replica/replica.ts";
import { TRANSACTIONS } from "../../transactions/coordinator_kind.ts";
import { CompactionHolds } from "./compaction_holds.ts";
import { type BackupContext, hasFailure, problemOf, STOPPED } from "./context.ts";
import { readGroups, readTransactions } from "./coordinator_state.ts";
import { LogUpload } from "./log_upload.ts";
import type { PartitionPoll, PollResult, RunRef } from "./service.ts";
import { readTransactionalOffsets } from "./transactional_offsets.ts";

interface Job {
  readonly key: string;
  readonly stopping: AbortController;
  /** The bytes uploaded since the last poll. */
  uploadedBytes: number;
  /** As `PollResult.delay`. */
  delay: string | null;
  result?: Partial<PollResult>;
  /** Ends the wait of the latest poll. */
  wake?: () => void;
  expiry?: Timer;
}

/** How long a poll waits for its first result. */
const WAIT_MS = 200;
/** A job that is not polled for this long belongs to a former coordinator or a cancelled point. */
const EXPIRY_MS = 10_000;
const IN_PROGRESS: Omit<PollResult, "uploadedBytes" | "delay"> = {
  problem: null,
  isStoreProblem: false,
  committing: null,
  coordinator: null,
  groups: null,
  position: null,
  transactionalOffsets: [],
  log: null,
  isCompactedPastCut: false,
};
const STORE_FAILURES = ["unavailable", "timeout", "read only", "not leading"] as const;

export class PartitionJobs {
  readonly #context: BackupContext;
  readonly #holds: CompactionHolds;
  readonly #jobs = new Map<string, Job>();
  /** The log start offset of each replica when this reactor learned of the point. */
  #announced = { pointId: 0, startOffsets: new Map<string, number>() };
  #isStopped = false;

  constructor(context: BackupContext) {
    this.#context = context;
    this.#holds = new CompactionHolds(context.clock);
  }

  announce(pointId: number): void {
    if (pointId === this.#announced.pointId) return;
    // A replica keeps its hold if it lost the leadership, or the last point ended without it.
    this.#holds.releaseAll();
    const startOffsets = new Map<string, number>();
    for (const one of this.#context.partitions())
      startOffsets.set(idKeyOf(one), one.log.logStartOffset);
    this.#announced = { pointId, startOffsets };
  }

  async poll(polls: readonly PartitionPoll[], run: RunRef): Promise<PollResult[]> {
    const { clock } = this.#context;
    const jobs = polls.map((poll) => this.#jobOf(poll, run));
    const { promise, resolve: wake } = Promise.withResolvers<void>();
    for (const job of jobs) {
      job.wake = wake;
      job.expiry?.cancel();
      job.expiry = clock.schedule(EXPIRY_MS, () => this.#remove(job));
    }
    if (jobs.length > 0 && jobs.every(({ result }) => result === undefined)) {
      const timer = clock.schedule(WAIT_MS, wake);
      await promise;
      timer.cancel();
    }
    return jobs.map((job) => {
      const { result, uploadedBytes, delay } = job;
      job.uploadedBytes = 0;
      if (result !== undefined) this.#remove(job);
      return { ...IN_PROGRESS, ...result, uploadedBytes, delay };
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#holds.releaseAll();
    for (const job of this.#jobs.values()) this.#remove(job);
  }

  #jobOf(poll: PartitionPoll, { runId, pointId }: RunRef): Job {
    const key = `${runId} ${poll.topicId} ${poll.partition} ${poll.leaderEpoch}`;
    const known = this.#jobs.get(key);
    if (known !== undefined) return known;
    const job: Job = { key, stopping: new AbortController(), uploadedBytes: 0, delay: null };
    this.#jobs.set(key, job);
    void this.#run(job, poll, pointId)
      .catch((error: unknown) => ({
        problem: problemOf(error),
        isStoreProblem: hasFailure(error, ...STORE_FAILURES),
      }))
      .then((result) => {
        job.result = result;
        job.wake?.();
      });
    return job;
  }

  async #run(job: Job, poll: PartitionPoll, pointId: number): Promise<Partial<PollResult>> {
    const context = this.#context;
    const { signal } = job.stopping;
    const partition = context.partition(poll);
    if (this.#isStopped || partition === undefined) throw new Refusal("NOT_LEADER_OR_FOLLOWER");
    partition.check("lead", poll.leaderEpoch);
    this.announce(pointId);
    if (partition.topic === TRANSACTIONS.topic.name) {
      return await readTransactions(context, poll, signal);
    }
    if (poll.step !== CUT_STEPS.none) return await this.#position(partition, poll, signal);
    if (partition.topic === GROUPS.topic.name) {
      return { groups: await readGroups(context, poll, signal) };
    }
    const progress = (bytes: number): void => {
      job.uploadedBytes += bytes;
      this.#holds.renew();
    };
    const delayed = (problem: string | null): void => void (job.delay = problem);
    const startOffset =
      this.#announced.startOffsets.get(idKeyOf(poll)) ?? partition.log.logStartOffset;
    const options = { ...poll, pointId, startOffset, signal, progress, delayed };
    const log = await new LogUpload(context, partition, options).run();
    const stableOffset = poll.beforeCut?.stableOffset ?? log.endOffset;
    const isCompactedPastCut =
      stableOffset < log.endOffset && this.#holds.mayHavePassed(partition, stableOffset);
    this.#holds.release(partition);
    return { log, isCompactedPastCut };
  }

  async #position(
    partition: Replica,
    { step, beforeCut }: PartitionPoll,
    signal: AbortSignal,
  ): Promise<Partial<PollResult>> {
    // A new leader's high watermark can be lower than what its predecessor has acknowledged.
    if (!partition.isHighWatermarkKnown) throw new Refusal("OFFSET_NOT_AVAILABLE");
    const { highWatermark, lastStableOffset: stableOffset } = partition;
    const position = { stableOffset, highWatermark };
    if (partition.topic !== GROUPS.topic.name) {
      if (step === CUT_STEPS.before) this.#holds.hold(partition);
      return { position };
    }
    if (beforeCut === null) return { position };
    const slices = new Slices(this.#context.clock, signal);
    const range = { ...beforeCut, endOffset: highWatermark };
    const transactionalOffsets = await readTransactionalOffsets(partition.log, range, slices);
    return { position, transactionalOffsets };
  }

  #remove(job: Job): void {
    job.expiry?.cancel();
    job.stopping.abort(STOPPED);
    if (this.#jobs.get(job.key) === job) this.#jobs.delete(job.key);
  }
}
