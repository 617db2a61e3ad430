// One broker's time as the backup coordinator: it applies the schedule and the retention, takes the
// pending point, and sweeps. All its durable state is the catalog, and it acts only on a confirmed
// one. Two coordinators may therefore overlap: both take the same point, and the first one counts.

import { isDeepStrictEqual } from "node:util";
import { sleep, wallTime } from "@odradek/base";
import { atMost } from "@odradek/base/async/at_most";
import { withTimeout } from "@odradek/base/async/deadline";
import type {
  AlterBackups,
  DescribeBackups,
  VerifyBackup,
} from "@odradek/protocol/messages/odradek/backup";
import { Refusal } from "@odradek/protocol/refusal";
import type { Request, ResponseDraft } from "@odradek/protocol/schema/mod";
import {
  type BackupCatalog,
  exceptionText,
  needsFullPoint,
} from "@odradek/protocol/schemas/backup";
import {
  isForeign,
  msUntilDue,
  withCompleted,
  withDamaged,
  withoutPoint,
  withPending,
} from "./catalog_changes.ts";
import { type BackupContext, callStore, problemOf, refreshCatalog, STOPPED } from "./context.ts";
import { withHold, withoutHold } from "./holds.ts";
import { type PlannedPoint, PointRun } from "./point_run.ts";
import { withoutExpired, withRetention } from "./retention.ts";
import { type CatalogChange, PointVerifier } from "./verifier.ts";

const RETRY_MS = 1000;
const WARNING_INTERVAL_MS = 60_000;
const EXCEPTIONS_SHOWN = 10;
const NO_PROGRESS = { partitionCount: 0, completedPartitions: 0, uploadedBytes: 0 };
const FOREIGN =
  "The backups in the store are those of another cluster with the same cluster id. " +
  "Format this cluster with a new id, or set another rsm.config.key.prefix";

export class BackupCoordinator {
  readonly #context: BackupContext;
  readonly #stopping = new AbortController();
  readonly #updating = atMost(1);
  readonly #verifier: PointVerifier;
  /** The results of verifications that the catalog does not have yet. */
  readonly #unrecorded: CatalogChange[] = [];
  /** As `SweepResult.predecessors`. The catalog gets them with its next change. */
  #swept: ReadonlyMap<string, number> = new Map();
  /** The first exceptions of the point with this object. */
  #exceptions = { objectName: "", texts: [] as string[] };
  #secretProblem: string | undefined;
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
    this.#verifier = new PointVerifier(context, {
      signal: this.#stopping.signal,
      catalog: () => {
        const catalog = this.#visibleCatalog();
        if (catalog === undefined) throw new Refusal("KAFKA_STORAGE_ERROR", this.#catalogProblem);
        return catalog;
      },
      record: async (change) => {
        this.#unrecorded.push(change);
        await this.tick();
      },
    });
  }

  /** Applies the schedule and the retention. Returns the ms until it has more to do. */
  async tick(): Promise<number> {
    const { clock, config } = this.#context;
    const intervalMs = config().value("odradek.backup.interval.ms");
    try {
      let before: BackupCatalog["points"] = [];
      const updated = await this.#update((catalog) => {
        const kept = this.#withoutExpired(catalog);
        before = catalog.points;
        return msUntilDue(kept, intervalMs, clock.now()) > 0 ? kept : this.#begin(kept, false);
      });
      this.#auditExpired(before, updated);
      this.#verifier.startIfDue(updated);
      return Math.min(intervalMs || Infinity, msUntilDue(updated, intervalMs, clock.now()));
    } catch (error) {
      this.#catalogProblem = problemOf(error);
      return RETRY_MS;
    } finally {
      this.#warn();
    }
  }

  #withoutExpired(catalog: BackupCatalog): BackupCatalog {
    const config = this.#context.config();
    const time = wallTime(this.#context.clock);
    const current = withRetention(catalog, {
      retentionMs: config.value("odradek.backup.retention.ms"),
      graceMs: config.value("odradek.backup.retention.grace.ms"),
      nowMs: time.now,
      clockHistory: time.clockHistory,
    });
    return withoutExpired(current, {
      time,
      intervalMs: config.value("odradek.backup.interval.ms"),
      verifies: config.value("odradek.backup.verify.interval.ms") > 0,
      verifyingId: (this.#verifier.position ?? catalog.verification)?.pointId,
    });
  }

  #auditExpired(before: BackupCatalog["points"], { points, retentionMs }: BackupCatalog): void {
    if (before.length === points.length) return;
    const kept = new Set(points.map(({ id }) => id));
    this.#context.logger.audit?.record({
      kind: "retention",
      api: "DeleteBackups",
      outcome: "success",
      details: { reason: `odradek.backup.retention.ms=${retentionMs}` },
      resources: before.flatMap(({ id }) =>
        kept.has(id) ? [] : { type: "Backup", name: `${id}` },
      ),
    });
  }

  async describe(): Promise<ResponseDraft<typeof DescribeBackups>> {
    const config = this.#context.config();
    const exceptions = await this.#newestExceptions();
    const catalog = this.#visibleCatalog();
    const { nextId = 0, points = [], pending = null, shorterRetention } = catalog ?? {};
    const graceMs = config.value("odradek.backup.retention.grace.ms");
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
      grace:
        catalog && shorterRetention
          ? { retentionMs: catalog.retentionMs, untilMs: shorterRetention.sinceMs + graceMs }
          : null,
      exceptions,
    };
  }

  /** The point is read once, and a slow store delays the response only briefly. */
  async #newestExceptions(): Promise<string[]> {
    const { object, exceptionCount = 0 } = this.#visibleCatalog()?.points.at(-1) ?? {};
    if (object === undefined || exceptionCount === 0) return [];
    if (this.#exceptions.objectName === object.name) return this.#exceptions.texts;
    const known = (this.#exceptions = { objectName: object.name, texts: [] as string[] });
    const reading = callStore(this.#context, "exceptionsOf", object).then(
      (all = []) => void (known.texts = all.slice(0, EXCEPTIONS_SHOWN).map(exceptionText)),
      () => void (known.objectName = ""),
    );
    await withTimeout(reading, { clock: this.#context.clock, timeoutMs: RETRY_MS });
    return known.texts;
  }

  async alter(request: Request<typeof AlterBackups>): Promise<object> {
    const { pointId, isDeletion, isFull, hold } = request;
    await this.#update((catalog) => {
      if (hold > 0) return withHold(catalog, request);
      if (hold < 0) return withoutHold(catalog, request, this.#context.metadata.newest);
      if (isDeletion) return withoutPoint(catalog, pointId);
      return pointId === catalog.nextId ? this.#begin(catalog, isFull) : catalog;
    });
    return {};
  }

  verify(request: Request<typeof VerifyBackup>): Promise<ResponseDraft<typeof VerifyBackup>> {
    return this.#verifier.verify(request);
  }

  stop(): void {
    this.#stopping.abort(STOPPED);
    this.#running?.stopping.abort(STOPPED);
  }

  get #problem(): string | undefined {
    const delay = this.#catalogProblem ?? this.#running?.run.polls.problem;
    return delay ?? this.#sweepProblem ?? this.#verifier.problem ?? this.#secretProblem;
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

  #update(change: CatalogChange): Promise<BackupCatalog> {
    const context = this.#context;
    const { signal } = this.#stopping;
    return this.#updating(async () => {
      const expected = (this.#unconfirmed = await refreshCatalog(context));
      signal.throwIfAborted();
      if (isForeign(expected, context.metadata.newest))
        throw new Refusal("INVALID_CONFIG", FOREIGN);
      const recorded = [...this.#unrecorded];
      const changed = change(recorded.reduce((catalog, record) => record(catalog), expected));
      const verification = this.#verifier.position;
      const isIdle = changed === expected;
      const next = isIdle ? expected : { ...this.#withSwept(changed), verification };
      if (next !== expected || !isDeepStrictEqual(next, this.#confirmed)) {
        const brokerEpoch = context.brokerEpoch();
        await callStore(context, "replaceCatalog", { expected, next, brokerEpoch });
        signal.throwIfAborted();
        this.#follow(next);
      }
      this.#unrecorded.splice(0, recorded.length);
      this.#catalogProblem = undefined;
      return next;
    });
  }

  #withSwept(catalog: BackupCatalog): BackupCatalog {
    const points = catalog.points.map((point) => {
      return { ...point, sweptAfterId: this.#swept.get(point.object.name) ?? point.sweptAfterId };
    });
    return { ...catalog, points };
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
    if (catalog.pending === null) return;
    const isRenewing = needsFullPoint(catalog) && catalog.pending.id >= catalog.suspectBelowId;
    const suspects = isRenewing ? catalog.suspects : [];
    void this.#take({ ...catalog.pending, suspects }).catch(problemOf);
  }

  async #take(pending: PlannedPoint): Promise<void> {
    const { logger } = this.#context;
    const { id } = pending;
    const stopping = new AbortController();
    const run = new PointRun(this.#context, pending, stopping.signal);
    this.#running = { id, run, stopping };
    logger.info(`Taking backup ${id}`);
    const point = await run.take();
    this.#noteSecrets(run.polls.otherSecrets);
    if (run.isPreviousDamaged) {
      const [name, extent] = [pending.previous?.name ?? "", { shared: [], renewedId: id }];
      this.#unrecorded.push((catalog) => withDamaged(catalog, name, extent));
    }
    const publish = () => this.#update((catalog) => withCompleted(catalog, point));
    if ((await run.polls.retry(publish)).points.at(-1)?.id !== id) return;
    const { partitionCount, sizeBytes, uploadedBytes } = point;
    const sizes = `${sizeBytes} bytes, of which ${uploadedBytes} were uploaded`;
    if (point.exceptionCount === 0) {
      logger.info(`Completed backup ${id}: ${partitionCount} partitions with ${sizes}`);
    } else {
      const [first = "see odradek backup list"] = await this.#newestExceptions();
      logger.error(`Backup ${id} is incomplete in ${point.exceptionCount} partitions: ${first}`);
    }
    if (point.shortenedPartitions === 0) return;
    const shortened = `${point.shortenedPartitions} of its partitions`;
    logger.warn(`Backup ${id} lacks the oldest records of ${shortened}, deleted while it ran`);
  }

  #noteSecrets(brokers: ReadonlySet<number>): void {
    this.#secretProblem =
      brokers.size === 0
        ? undefined
        : `odradek.backup.secret differs between broker ${this.#context.nodeId} and broker ` +
          `${[...brokers].join(", ")}, so a restore may need either. Set the same on all brokers`;
  }

  /** Runs beside a backup, until the latest confirmed catalog is swept. */
  async #sweep(): Promise<void> {
    const { clock, config, logger } = this.#context;
    this.#isSweeping = true;
    for (let swept: BackupCatalog | undefined; this.#confirmed && this.#confirmed !== swept;) {
      const catalog = this.#confirmed;
      const delayMs = Math.max(RETRY_MS, config().value("odradek.tiered.delete.delay.ms"));
      await sleep(clock, delayMs, this.#stopping.signal);
      try {
        const request = this.#withSwept(catalog);
        const { count, predecessors } = await callStore(this.#context, "sweep", request);
        if (predecessors.size > 0) this.#swept = predecessors;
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
