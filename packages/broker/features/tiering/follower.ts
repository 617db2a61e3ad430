// A tiered partition's follower, for one leader epoch. It learns which local segments it may
// delete, and restarts its log from the store if the leader no longer has the next records locally.

import { Fault, sleep } from "@odradek/base";
import { partitionDirectoryName, TaskCancelled } from "@odradek/log";
import type { TieredLog } from "@odradek/log/tier/tiered_log";
import { Refusal } from "@odradek/protocol/refusal";
import type { RebuildState, RemotePartition } from "@odradek/tiered/contract";
import type { Replica } from "../../replica/replica.ts";
import { uploadedEndOf } from "../../replica/tiering.ts";
import { replaceLog } from "../../replica/writing/copy.ts";
import { backoffMs, QUERY_WAIT_MS, resultOf, type TieringContext } from "./context.ts";
import {
  EARLIEST_LOCAL,
  LATEST_TIERED,
  type LeaderOffset,
  listLeaderOffsets,
} from "./leader_offsets.ts";
import { divergence } from "./lineage.ts";

export interface FollowerOptions {
  readonly partition: Replica;
  readonly tier: TieredLog;
  readonly remote: RemotePartition;
}

export class TierFollower {
  readonly leaderEpoch: number;
  readonly #context: TieringContext;
  readonly #options: FollowerOptions;
  readonly #stopping = new AbortController();
  #rebuilding: Promise<void> | undefined;
  /** The rebuilds in this epoch. They repeat if the leader diverges from the store. */
  #rebuilds = 0;
  #hasWarned = false;

  constructor(context: TieringContext, options: FollowerOptions) {
    this.#context = context;
    this.#options = options;
    this.leaderEpoch = options.partition.leaderEpoch;
  }

  get isRebuilding(): boolean {
    return this.#rebuilding !== undefined;
  }

  /** Whether the leader's uploaded offset could change anything here. */
  get needsPoll(): boolean {
    const { partition } = this.#options;
    const closedEnd = partition.log.segments.at(-1)?.baseOffset ?? 0;
    return !this.isRebuilding && closedEnd > (uploadedEndOf(partition) ?? 0);
  }

  stop(): void {
    this.#stopping.abort(new TaskCancelled("the replica no longer follows that leader"));
  }

  /**
   * Adopts the leader's last uploaded offset if the manifest and this log agree with it. The
   * response names no tiering id, and the leader may not know yet that the id has changed.
   */
  async learn({ offset, epoch }: LeaderOffset): Promise<void> {
    const { storage, logger } = this.#context;
    const { partition, tier, remote } = this.#options;
    const { log } = partition;
    const { logStartOffset } = log;
    const endOffset = Math.min(offset + 1, log.endOffset);
    // This log may know no epoch below its local start, but has nothing to delete there either.
    const isSameLog = (): boolean =>
      offset < log.localStartOffset ||
      (endOffset <= log.endOffset && log.epochs.epochAt(endOffset - 1) === epoch);
    if (endOffset <= (uploadedEndOf(partition) ?? 0) || !isSameLog()) return;
    const query = { partition: remote, waitMs: QUERY_WAIT_MS };
    const state = resultOf(await storage.describe(query), this.#stopping.signal);
    if (!isSameLog() || this.isRebuilding) return;
    if (state.endOffset < endOffset || divergence(log, { ...state, endOffset }) !== undefined) {
      if (this.#hasWarned) return;
      this.#hasWarned = true;
      logger.warn(
        `Follower ${partitionDirectoryName(partition)} keeps its segments: it does not find the ` +
          `leader's upload of offset ${offset}. Check that all brokers use the same store`,
      );
      return;
    }
    tier.confirm(this.leaderEpoch, endOffset);
    // A start offset from a fetch in the meantime may be newer than the manifest.
    const isCurrent = log.logStartOffset === logStartOffset;
    if (isCurrent && endOffset >= log.localStartOffset) tier.restoreStart(state);
  }

  /** As `ReplicaTiering.rebuild`. */
  rebuild(): Promise<void> {
    this.#rebuilding ??= this.#rebuild()
      .catch((error: unknown) => {
        if (!(error instanceof Fault && this.#stopping.signal.aborted)) throw error;
      })
      .finally(() => (this.#rebuilding = undefined));
    return this.#rebuilding;
  }

  async #rebuild(): Promise<void> {
    const { clock, logger } = this.#context;
    const { partition, tier } = this.#options;
    const { signal } = this.#stopping;
    if (this.#rebuilds++ > 0) await sleep(clock, backoffMs(this.#rebuilds - 2), signal);
    const point = await this.#loadPoint();
    signal.throwIfAborted();
    if (point.endOffset <= partition.log.endOffset) return;
    logger.info(
      `Rebuilding follower ${partitionDirectoryName(partition)} from tiered storage at offset ` +
        `${point.endOffset}; its log ended at ${partition.log.endOffset}`,
    );
    await replaceLog(partition, () => tier.rebuild(point), this.leaderEpoch);
  }

  /** It outlasts an outage of the store, since each return to the fetcher interrupts its fetch. */
  async #loadPoint(): Promise<RebuildState> {
    const { storage, clock } = this.#context;
    const { signal } = this.#stopping;
    const query = { partition: this.#options.remote, waitMs: QUERY_WAIT_MS };
    for (let failures = 0; ; failures++) {
      const outcome = await storage.rebuildState({ ...query, offset: await this.#lastSkipped() });
      const isOutage = !outcome.ok && ["unavailable", "timeout"].includes(outcome.kind);
      if (!isOutage) return resultOf(outcome, signal);
      await sleep(clock, backoffMs(failures), signal);
    }
  }

  /** An empty follower skips all uploads (KIP-1023), others what the leader has deleted. */
  async #lastSkipped(): Promise<number> {
    const isEmpty = this.#options.partition.log.sizeBytes === 0;
    if (isEmpty && this.#context.config().value("follower.fetch.last.tiered.offset.enable")) {
      const uploaded = await this.#leaderOffset(LATEST_TIERED);
      if (uploaded >= 0) return uploaded;
    }
    return (await this.#leaderOffset(EARLIEST_LOCAL)) - 1;
  }

  async #leaderOffset(timestamp: bigint): Promise<number> {
    this.#stopping.signal.throwIfAborted();
    const [result] = await listLeaderOffsets(this.#context, [this.#options.partition], timestamp);
    if (result instanceof Refusal) throw result;
    return result?.offset ?? -1;
  }
}
