// Moves the jobs of one partition of the delay topic when their stay on that rung ends.
//
// Every job stays equally long and none is due earlier, so the first job of a partition is always
// the next to leave. Only one fetch is in memory, and the committed offset is the only state.

import { sleep } from "@odradek/base";
import { rungDelayMs, rungOf } from "@odradek/protocol/queues/names";
import type { Connections } from "../../cluster/connections.ts";
import type { ConsumerRecord } from "../../consumer/record.ts";
import { deliveryTimeOf } from "./job.ts";
import { BATCH_BYTES } from "./job_writer.ts";

export interface RungOptions {
  readonly cluster: Connections;
  readonly partition: number;
  /** Writes the jobs to their next rung, and commits the offset after them. */
  readonly move: (jobs: readonly RungJob[], signal: AbortSignal) => Promise<void>;
}

export interface RungJob {
  readonly record: ConsumerRecord;
  /** Epoch ms. */
  readonly dueMs: number;
  readonly leavesMs: number;
  /** Why the job's time is invalid. Such a job leaves at once, as a dead letter. */
  readonly problem?: string;
}

/** Timers follow the monotonic clock, so a long wait must look at the wall clock again. */
const SLEEP_MS_MAX = 5000;
/** A rung that is behind fetches this many times the keys and values of its last fetch. */
const FETCH_GROWTH = 8;
const FETCH_BYTES_MAX = 1024 * 1024;

export class Rung {
  readonly #options: RungOptions;
  readonly #stopping = new AbortController();
  #draining: Promise<void> = Promise.resolve();
  #fetchBytes = BATCH_BYTES;

  constructor(options: RungOptions) {
    this.#options = options;
  }

  /** The size of the next fetch. It exceeds one batch only while jobs arrive too late to wait. */
  get fetchBytes(): number {
    return this.#fetchBytes;
  }

  /** Resolves when all records have left, or the rung has stopped. Throws what `move` throws. */
  drain(records: Iterable<ConsumerRecord>): Promise<void> {
    const nowMs = this.#options.cluster.clock.now();
    const jobs = Array.from(records, (record) => this.#jobOf(record, nowMs));
    const isBehind = jobs.every(({ leavesMs }) => leavesMs <= nowMs);
    const wantedBytes = isBehind ? FETCH_GROWTH * payloadBytes(jobs) : 0;
    this.#fetchBytes = Math.min(Math.max(wantedBytes, BATCH_BYTES), FETCH_BYTES_MAX);
    this.#draining = this.#draining.then(() => this.#drain(jobs));
    return this.#draining;
  }

  /** Resolves when a move in progress has ended. Never rejects. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#draining.catch(() => undefined);
  }

  #jobOf(record: ConsumerRecord, nowMs: number): RungJob {
    const { partition } = this.#options;
    const dueMs = deliveryTimeOf(record, nowMs);
    if (typeof dueMs === "string") return { record, dueMs: 0, leavesMs: 0, problem: dueMs };
    // Partition 0 also gets jobs with any delay, from workers that do not know the ladder.
    if (partition === 0 && rungOf(dueMs - nowMs) === 0) return { record, dueMs, leavesMs: dueMs };
    const enteredMs = Math.min(record.timestamp, nowMs);
    return { record, dueMs, leavesMs: Math.min(dueMs, enteredMs + rungDelayMs(partition)) };
  }

  async #drain(jobs: RungJob[]): Promise<void> {
    const { cluster, move } = this.#options;
    const { signal } = this.#stopping;
    try {
      for (let first = jobs[0]; first !== undefined && !signal.aborted; first = jobs[0]) {
        const nowMs = cluster.clock.now();
        const staying = jobs.findIndex(({ leavesMs }) => leavesMs > nowMs);
        if (staying !== 0) await move(jobs.splice(0, staying < 0 ? jobs.length : staying), signal);
        else await sleep(cluster.clock, Math.min(first.leavesMs - nowMs, SLEEP_MS_MAX), signal);
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }
}

function payloadBytes(jobs: readonly RungJob[]): number {
  let bytes = 0;
  for (const { record } of jobs) bytes += (record.key?.length ?? 0) + (record.value?.length ?? 0);
  return bytes;
}
