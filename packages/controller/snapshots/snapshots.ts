// When a snapshot is taken, and what goes then: follows what is committed, and writes one when
// enough has come since the last, or enough time has passed. It works beside the quorum's own work,
// and nothing waits for it.

import { type Clock, type Files, type NodeId, reason, type Timer } from "@odradek/base";
import type { PartitionLog } from "@odradek/log";
import type { MetadataState } from "@odradek/metadata";
import { readBatches } from "@odradek/protocol/records/batch";
import { readRecords } from "@odradek/protocol/records/record";
import {
  type ControlRecord,
  type ControlRecordDraft,
  decodeControlRecord,
} from "@odradek/protocol/schemas/control/mod";
import { clean, type CleaningLimits } from "./clean.ts";
import type { LoadedSnapshot } from "./load.ts";
import type { SnapshotId } from "./stored.ts";
import { type WriteContext, writeSnapshot } from "./write.ts";

export interface SnapshotLimits extends CleaningLimits {
  /** Bytes of committed batches after which a snapshot is taken. */
  readonly recordBytes: number;
  /** Whether the size of the last snapshot replaces `recordBytes` if it is larger. */
  readonly growsWithSnapshot: boolean;
  /** How long something may be committed without being in a snapshot; 0: no limit. */
  readonly intervalMs: number;
}

export interface SnapshotsOptions {
  readonly limits: SnapshotLimits;
  readonly log: PartitionLog;
  readonly files: Files;
  readonly clock: Clock;
  /** With everything that was followed. */
  readonly committed: () => MetadataState;
  /** Told of each that is on disk, and after the log was shortened. */
  readonly taken: (snapshot: SnapshotId) => void;
  readonly warn: (message: string) => void;
}

/** Nothing waits for a snapshot, and clients may need the processor. */
const REST_FACTOR = 3;
/** Less is read in no time. */
const TAIL_BYTES_MIN = 64 * 1024;

/** The part of the golden ratio that spreads any row of numbers evenly. */
const GOLDEN = 0.618034;
const SPREAD = 0.1;

/**
 * Up to a tenth earlier, each node at a time of its own: else all that were started together would
 * write their snapshots at once, and who waits for a majority of voters would wait for that.
 */
export function ownIntervalMs(intervalMs: number, nodeId: NodeId): number {
  return Math.round(intervalMs * (1 - SPREAD * ((nodeId * GOLDEN) % 1)));
}

/**
 * With a fixed limit, a change that touches all partitions would write the whole image a number of
 * times that grows with the cluster. With this one, snapshots cost no more than the log does.
 */
export function bytesBetweenSnapshots(
  { recordBytes, growsWithSnapshot }: Pick<SnapshotLimits, "recordBytes" | "growsWithSnapshot">,
  lastSnapshotBytes: number,
): number {
  return growsWithSnapshot ? Math.max(recordBytes, lastSnapshotBytes) : recordBytes;
}

type QuorumRecord = ControlRecordDraft & { readonly type: "KRAFT_VERSION" | "KRAFT_VOTERS" };

export class Snapshots {
  readonly #options: SnapshotsOptions;
  /** The newest of each kind. */
  readonly #control = new Map<string, QuorumRecord>();
  readonly #stopping = new AbortController();
  /** Since the last snapshot was begun. */
  #bytes = 0;
  /** Of the last snapshot. */
  #sizeBytes = 0;
  #isIntervalOver = false;
  #interval: Timer | undefined;
  #lastTimestamp = 0;
  #writing: Promise<void> | undefined;

  constructor(options: SnapshotsOptions) {
    this.#options = options;
  }

  /** Committed batches, in order, after the state has followed them. */
  follow(bytes: Uint8Array): void {
    this.#bytes += bytes.length;
    for (const batch of readBatches(bytes)) {
      this.#lastTimestamp = batch.maxTimestamp;
      if (!batch.isControl) continue;
      for (const { key, value } of readRecords(batch)) {
        this.#remember(decodeControlRecord({ key: key ?? new Uint8Array(0), value }));
      }
    }
    this.#waitForInterval();
    this.#takeIfDue();
  }

  /** A snapshot of the leader, or of the last run, has taken the place of all that was followed. */
  restored({ control, bytes }: LoadedSnapshot): void {
    this.#control.clear();
    for (const record of control) this.#remember(record);
    this.#bytes = 0;
    this.#sizeBytes = bytes.length;
  }

  /** A snapshot that is being written is given up. */
  async stop(): Promise<void> {
    this.#interval?.cancel();
    this.#stopping.abort();
    await this.#writing;
  }

  /**
   * After `stop`, when nobody waits for this node any more: takes one more if the next start would
   * have to read more behind the last than in it. Each restart of a broker adds two records for
   * each partition that it leads, and all threads read them.
   */
  async takeLast(): Promise<void> {
    const { committed, warn } = this.#options;
    const isShort = this.#bytes < Math.max(TAIL_BYTES_MIN, this.#sizeBytes);
    if (isShort || committed().unfinished !== undefined) return;
    await this.#write({ signal: new AbortController().signal }).catch((error: unknown) =>
      warn(`Cannot take a metadata snapshot: ${reason(error)}`)
    );
  }

  #remember(record: ControlRecord): void {
    const { type } = record;
    if (type !== "KRAFT_VERSION" && type !== "KRAFT_VOTERS") return;
    this.#control.set(type, record);
  }

  #waitForInterval(): void {
    const { clock, limits } = this.#options;
    if (limits.intervalMs === 0 || this.#interval !== undefined) return;
    this.#interval = clock.schedule(limits.intervalMs, () => {
      this.#isIntervalOver = true;
      this.#takeIfDue();
    });
  }

  /** A transaction is not in the image before it ends: it must not be cut in two. */
  #takeIfDue(): void {
    const { limits, committed } = this.#options;
    const isDue =
      this.#bytes >= bytesBetweenSnapshots(limits, this.#sizeBytes) || this.#isIntervalOver;
    const isBusy = this.#writing !== undefined || this.#stopping.signal.aborted;
    if (!isDue || isBusy || committed().unfinished !== undefined) return;
    this.#bytes = 0;
    this.#isIntervalOver = false;
    this.#interval?.cancel();
    this.#interval = undefined;
    this.#writing = this.#work(async () => {
      const { signal } = this.#stopping;
      const snapshot = await this.#write({ signal, restFactor: REST_FACTOR });
      await clean(this.#options).finally(() => this.#options.taken(snapshot));
    }).then(() => {
      this.#writing = undefined;
      this.#takeIfDue();
    });
  }

  async #work(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      if (this.#stopping.signal.aborted) return;
      this.#options.warn(`Cannot take a metadata snapshot: ${reason(error)}`);
    }
  }

  async #write(pace: Pick<WriteContext, "signal" | "restFactor">): Promise<SnapshotId> {
    const { files, clock, log: { directory }, committed } = this.#options;
    const control = ["KRAFT_VERSION", "KRAFT_VOTERS"].flatMap((type) => {
      const record = this.#control.get(type);
      return record === undefined ? [] : [record];
    });
    const { image } = committed();
    const draft = { image, control, lastContainedTimestamp: this.#lastTimestamp };
    this.#sizeBytes = await writeSnapshot(draft, { files, clock, directory, ...pace });
    return { endOffset: image.endOffset, epoch: image.epoch };
  }
}
