// Verifies points for clients and in the background, and collects the results for the catalog.

import { sleep } from "@odradek/base";
import { Refusal } from "@odradek/protocol/refusal";
import type { BackupCatalog, CatalogEntry } from "@odradek/protocol/schemas/backup";
import type { PointVerification, VerifyCursor } from "@odradek/tiered/backup/contract";
import { unsealSecrets } from "@odradek/tiered/backup/secrets";
import { withDamaged, withPoint } from "./catalog_changes.ts";
import { type BackupContext, callStore, problemOf } from "./context.ts";

export type CatalogChange = (catalog: BackupCatalog) => BackupCatalog;

export interface VerifierHost {
  /** Throws Refusal if it is unknown. */
  readonly catalog: () => BackupCatalog;
  /** Applies a change. If the catalog cannot be written, it resolves, and retries later. */
  readonly record: (change: CatalogChange) => Promise<void>;
  readonly signal: AbortSignal;
}

export interface VerificationRequest {
  readonly pointId: number;
  readonly from: VerifyCursor;
  readonly isDeep: boolean;
}

const START: VerifyCursor = { partition: 0, offset: 0 };
/** Small segments count with this size against the rate, which also limits the requests. */
const SEGMENT_BYTES_MIN = 256 * 1024;
const RETRY_MS = 60_000;
const CURSORS_MAX = 100;

const cursorName = (point: CatalogEntry, { partition, offset }: VerifyCursor): string =>
  `${point.object.name} ${partition} ${offset}`;

export class PointVerifier {
  /** The position of the background verification in progress. */
  position: BackupCatalog["verification"] = null;
  /** Why the background verification is being retried. */
  problem: string | undefined;
  readonly #context: BackupContext;
  readonly #host: VerifierHost;
  readonly #startedMs: number;
  /** By `cursorName`, the positions up to which all records of a point were found intact. */
  readonly #intact = new Set<string>();
  /** The last point that this coordinator has verified in the background, and when it finished. */
  #last = { id: 0, finishedMs: 0 };

  constructor(context: BackupContext, host: VerifierHost) {
    this.#context = context;
    this.#host = host;
    this.#startedMs = context.clock.now();
  }

  /** Checks one slice for a client. */
  async verify(request: VerificationRequest): Promise<PointVerification> {
    const { pointId, from } = request;
    if (from.partition === 0 && from.offset === 0) await this.#checkSecret(this.#find(pointId));
    return await this.#verifySlice(request);
  }

  /** Starts the background verification if it is due, or continues that of a predecessor. */
  startIfDue(catalog: BackupCatalog): void {
    const { clock, config } = this.#context;
    const intervalMs = config().value("odradek.backup.verify.interval.ms");
    const { points, verification } = catalog;
    const newest = points.at(-1);
    if (intervalMs === 0 || this.position !== null || newest === undefined) return;
    const unfinished = points.find(
      ({ id, isDamaged, verifiedMs }) =>
        id === verification?.pointId && id !== this.#last.id && !isDamaged && verifiedMs === 0,
    );
    if (unfinished !== undefined && verification !== null) {
      this.#intact.add(cursorName(unfinished, verification));
      void this.#run(verification).catch(problemOf);
      return;
    }
    const verifiedMs = points.reduce((max, one) => Math.max(max, one.verifiedMs), 0);
    const firstMs = Math.min(this.#startedMs, points[0]?.completedMs ?? 0);
    const lastMs = Math.max(verifiedMs, this.#last.finishedMs) || firstMs;
    if (Math.abs(clock.now() - lastMs) < intervalMs) return;
    void this.#run({ pointId: newest.id, ...START }).catch(problemOf);
  }

  async #run({ pointId, ...start }: NonNullable<BackupCatalog["verification"]>): Promise<void> {
    const { clock, config, logger } = this.#context;
    const isEnabled = (): boolean => config().value("odradek.backup.verify.interval.ms") > 0;
    let from: VerifyCursor | null = start;
    logger.info(`Verifying backup ${pointId}`);
    while (from !== null && isEnabled()) {
      this.position = { pointId, ...from };
      let pauseMs = RETRY_MS;
      try {
        const { bytes, segments, next }: PointVerification = await this.#verifySlice({
          pointId,
          from,
          isDeep: true,
        });
        const rate = config().value("odradek.backup.verify.max.bytes.per.second");
        pauseMs = (1000 * Math.max(bytes, segments * SEGMENT_BYTES_MIN)) / rate;
        [from, this.problem] = [next, undefined];
      } catch (error) {
        if (error instanceof Refusal && error.error === "RESOURCE_NOT_FOUND") break;
        this.problem = `Cannot verify backup ${pointId}: ${problemOf(error)}`;
      }
      await sleep(clock, Math.min(pauseMs, 2 ** 31 - 1), this.#host.signal);
    }
    [this.position, this.problem] = [null, undefined];
    this.#last = { id: pointId, finishedMs: clock.now() };
  }

  async #verifySlice({ pointId, from, isDeep }: VerificationRequest): Promise<PointVerification> {
    const { clock, logger } = this.#context;
    const point = this.#find(pointId);
    const { object } = point;
    const newest = this.#host.catalog().points.at(-1)?.object ?? object;
    const request = { point: object, newest, from, isDeep };
    const { damage, ...result } = await callStore(this.#context, "verify", request);
    // Objects that were swept with their point are not damage.
    const { isDamaged } = this.#find(pointId);
    if (damage !== undefined) {
      if (!isDamaged) logger.warn(`Backup ${pointId} is damaged: ${result.problems[0]}`);
      await this.#host.record((catalog) => withDamaged(catalog, object.name, damage));
      return result;
    }
    const isFirst = from.partition === 0 && from.offset === 0;
    if (!isDeep || !(this.#intact.delete(cursorName(point, from)) || isFirst)) return result;
    if (result.next === null) {
      const verified = { isDamaged: false, verifiedMs: Math.floor(clock.now()) };
      logger.info(`Verified backup ${pointId}: all its records are intact`);
      await this.#host.record((catalog) => withPoint(catalog, object.name, verified));
    } else {
      // Clients can abandon their verifications.
      const [oldest = ""] = this.#intact;
      if (this.#intact.size >= CURSORS_MAX) this.#intact.delete(oldest);
      this.#intact.add(cursorName(point, result.next));
    }
    return result;
  }

  #find(pointId: number): CatalogEntry {
    const point = this.#host.catalog().points.find(({ id }) => id === pointId);
    if (point !== undefined) return point;
    throw new Refusal("RESOURCE_NOT_FOUND", `Backup ${pointId} does not exist or is in progress`);
  }

  /** A changed secret must show before a restore needs the old one. */
  async #checkSecret({ object }: CatalogEntry): Promise<void> {
    const sealed = await callStore(this.#context, "secretsOf", object);
    const secret = this.#context.config().value("odradek.backup.secret");
    if (sealed === undefined || secret === null) return;
    try {
      unsealSecrets(sealed, secret);
    } catch (error) {
      throw new Refusal("INVALID_CONFIG", problemOf(error));
    }
  }
}
