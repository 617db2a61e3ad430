// One broker's time as the backup coordinator: it applies the schedule and the retention, takes the
// pending point, and sweeps. All its durable state is the catalog, and it acts only on a confirmed
// one. Two coordinators may therefore overlap: both take the same point, and the first one counts.

import { isDeepStrictEqual } from "node:util";
import { sleep } from "@odradek/base";
import { atMost } from "@odradek/base/async/at_most";
import type {
  AlterBackups,
  DescribeBackups,
  VerifyBackup,
} from "@odradek/protocol/messages/odradek/backup";
import { Refusal } from "@odradek/protocol/refusal";
import type { Request, ResponseDraft } from "@odradek/protocol/schema/mod";
import {
  type BackupCatalog,
  needsFullPoint,
  type ObjectRef,
  type PendingPoint,
} from "@odradek/protocol/schemas/backup";
import { unsealSecrets } from "@odradek/tiered/backup/secrets";
import {
  isForeign,
  msUntilDue,
  withCompleted,
  withDamaged,
  withoutExpired,
  withoutPoint,
  withPending,
} from "./catalog_changes.ts";
import { type BackupContext, callStore, problemOf, refreshCatalog, STOPPED } from "./context.ts";
import { PointRun } from "./point_run.ts";

const RETRY_MS = 1000;
const WARNING_INTERVAL_MS = 60_000;
const NO_PROGRESS = { partitionCount: 0, completedPartitions: 0, uploadedBytes: 0 };
const FOREIGN =
  "The backups in the store are those of another cluster with the same cluster id. " +
  "Format this cluster with a new id, or set another rsm.config.key.prefix";

export class BackupCoordinator {
  readonly #context: BackupContext;
  readonly #stopping = new AbortController();
  readonly #updating = atMost(1);
  /** The object names of the points that have failed a verification. */
  readonly #damaged = new Set<string>();
  #confirmed: BackupCatalog | undefined;
  /** What a coordinator that cannot write can still list and verify. */
  #unconfirmed: BackupCatalog | undefined;
  #running: { id: number; run: PointRun; stopping: AbortController } | undefined;
  #isSweeping = false;
  #catalogProblem: string | undefined;
  #sweepProblem: string | undefined;
  #warnedMs = -Infinity;

  constructor(context: BackupContext) {
    this.#context = context;
  }

  /** Applies the schedule and the retention. Returns the ms until it has more to do. */
  async tick(): Promise<number> {
    const { clock, config } = this.#context;
    const intervalMs = config().value("odradek.backup.interval.ms");
    const retentionMs = config().value("odradek.backup.retention.ms");
    try {
      const updated = await this.#update((catalog) => {
        const kept = withoutExpired(catalog, { retentionMs, intervalMs });
        return msUntilDue(kept, intervalMs, clock.now()) > 0 ? kept : this.#begin(kept, false);
      });
      return Math.min(intervalMs || Infinity, msUntilDue(updated, intervalMs, clock.now()));
    } catch (error) {
      this.#catalogProblem = problemOf(error);
      return RETRY_MS;
    } finally {
      this.#warn();
    }
  }

  describe(): ResponseDraft<typeof DescribeBackups> {
    const config = this.#context.config();
    const catalog = this.#visibleCatalog();
    const { nextId = 0, points = [], pending = null } = catalog ?? {};
    const isDelayed = (this.#catalogProblem ?? this.#running?.run.polls.problem) !== undefined;
    return {
      intervalMs: config.value("odradek.backup.interval.ms"),
      retentionMs: config.value("odradek.backup.retention.ms"),
      nextId,
      points,
      running: pending && {
        ...pending,
        ...(this.#running?.run.progress ?? NO_PROGRESS),
        isDelayed,
      },
      problem: this.#problem ?? null,
      needsFullPoint: catalog !== undefined && needsFullPoint(catalog),
    };
  }

  async alter({ pointId, isDeletion, isFull }: Request<typeof AlterBackups>): Promise<object> {
    await this.#update((catalog) => {
      if (isDeletion) return withoutPoint(catalog, pointId);
      return pointId === catalog.nextId ? this.#begin(catalog, isFull) : catalog;
    });
    return {};
  }

  async verify({ pointId, from, isDeep }: Request<typeof VerifyBackup>) {
    const find = () => {
      const catalog = this.#visibleCatalog();
      if (catalog === undefined) throw new Refusal("KAFKA_STORAGE_ERROR", this.#catalogProblem);
      const point = catalog.points.find(({ id }) => id === pointId);
      if (point !== undefined) return point.object;
      throw new Refusal("RESOURCE_NOT_FOUND", `Backup ${pointId} does not exist or is incomplete`);
    };
    if (from.partition === 0 && from.offset === 0) await this.#checkSecret(find());
    const result = await callStore(this.#context, "verify", { point: find(), from, isDeep });
    // Objects that were swept with their point are not damage.
    const { name } = find();
    if (result.problems.length > 0 && !this.#damaged.has(name)) {
      this.#damaged.add(name);
      this.#context.logger.warn(`Backup ${pointId} is damaged: ${result.problems[0]}`);
      // The caller gets its result even if the catalog cannot be written. Each update retries that.
      await this.tick();
    }
    return result;
  }

  stop(): void {
    this.#stopping.abort(STOPPED);
    this.#running?.stopping.abort(STOPPED);
  }

  get #problem(): string | undefined {
    return this.#catalogProblem ?? this.#running?.run.polls.problem ?? this.#sweepProblem;
  }

  /** A changed secret must show before a restore needs the old one. */
  async #checkSecret(point: ObjectRef): Promise<void> {
    const sealed = await callStore(this.#context, "secretsOf", point);
    const secret = this.#context.config().value("odradek.backup.secret");
    if (sealed === undefined || secret === null) return;
    try {
      unsealSecrets(sealed, secret);
    } catch (error) {
      throw new Refusal("INVALID_CONFIG", problemOf(error));
    }
  }

  #visibleCatalog(): BackupCatalog | undefined {
    if (this.#confirmed !== undefined) return this.#confirmed;
    if (this.#catalogProblem === undefined) throw new Refusal("COORDINATOR_LOAD_IN_PROGRESS");
    return this.#unconfirmed;
  }

  #begin(catalog: BackupCatalog, isFull: boolean): BackupCatalog {
    const { clock, metadata } = this.#context;
    return withPending(catalog, { nowMs: clock.now(), isFull, image: metadata.newest });
  }

  #update(change: (catalog: BackupCatalog) => BackupCatalog): Promise<BackupCatalog> {
    const context = this.#context;
    const { signal } = this.#stopping;
    return this.#updating(async () => {
      const expected = (this.#unconfirmed = await refreshCatalog(context));
      signal.throwIfAborted();
      if (isForeign(expected, context.metadata.newest))
        throw new Refusal("INVALID_CONFIG", FOREIGN);
      const next = change([...this.#damaged].reduce(withDamaged, expected));
      if (next !== expected || !isDeepStrictEqual(next, this.#confirmed)) {
        const brokerEpoch = context.brokerEpoch();
        await callStore(context, "replaceCatalog", { expected, next, brokerEpoch });
        signal.throwIfAborted();
        this.#follow(next);
      }
      this.#catalogProblem = undefined;
      return next;
    });
  }

  #follow(catalog: BackupCatalog): void {
    if (catalog.nextId < (this.#confirmed?.nextId ?? 0)) {
      const loss = `The catalog has lost the backups from ${catalog.nextId} on`;
      this.#context.logger.warn(`${loss}: check what else deletes objects in the bucket`);
    }
    const kept = new Set([...catalog.points, catalog.pending].map((point) => point?.id));
    for (const point of [...(this.#confirmed?.points ?? []), this.#confirmed?.pending]) {
      if (point && !kept.has(point.id)) this.#context.logger.info(`Deleted backup ${point.id}`);
    }
    this.#confirmed = catalog;
    if (!this.#isSweeping) void this.#sweep().catch(problemOf);
    if (catalog.pending?.id === this.#running?.id) return;
    this.#running?.stopping.abort(STOPPED);
    this.#running = undefined;
    if (catalog.pending !== null) void this.#take(catalog.pending).catch(problemOf);
  }

  async #take(pending: PendingPoint): Promise<void> {
    const { logger } = this.#context;
    const { id } = pending;
    const stopping = new AbortController();
    const run = new PointRun(this.#context, pending, stopping.signal);
    this.#running = { id, run, stopping };
    logger.info(`Taking backup ${id}`);
    const point = await run.take();
    const publish = () => this.#update((catalog) => withCompleted(catalog, point));
    if ((await run.polls.retry(publish)).points.at(-1)?.id !== id) return;
    const { partitionCount, sizeBytes, uploadedBytes } = point;
    const sizes = `${sizeBytes} bytes, of which ${uploadedBytes} were uploaded`;
    logger.info(`Completed backup ${id}: ${partitionCount} partitions with ${sizes}`);
    if (point.shortenedPartitions === 0) return;
    const shortened = `${point.shortenedPartitions} of its partitions`;
    logger.warn(`Backup ${id} lacks the oldest records of ${shortened}, deleted while it ran`);
  }

  /** Runs beside a backup, until the latest confirmed catalog is swept. */
  async #sweep(): Promise<void> {
    const { clock, config, logger } = this.#context;
    this.#isSweeping = true;
    for (let swept: BackupCatalog | undefined; this.#confirmed && this.#confirmed !== swept; ) {
      const catalog = this.#confirmed;
      const delayMs = Math.max(RETRY_MS, config().value("odradek.tiered.delete.delay.ms"));
      await sleep(clock, delayMs, this.#stopping.signal);
      try {
        const count = await callStore(this.#context, "sweep", catalog);
        if (count > 0) logger.info(`Deleted ${count} objects that no backup uses`);
        this.#sweepProblem = undefined;
        swept = catalog;
      } catch (error) {
        this.#sweepProblem = `Cannot delete unused objects: ${problemOf(error)}`;
      }
    }
    this.#isSweeping = false;
  }

  #warn(): void {
    const { clock, logger } = this.#context;
    if (this.#problem === undefined || this.#stopping.signal.aborted) return;
    if (clock.monotonic() - this.#warnedMs < WARNING_INTERVAL_MS) return;
    this.#warnedMs = clock.monotonic();
    logger.warn(`Backups are delayed: ${this.#problem}`);
  }
}
