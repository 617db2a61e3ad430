// The storage thread's part of backups: it implements `contract.ts`. After a restart of the thread,
// calls for earlier uploads fail, and their leaders begin again from the last saved manifest.

import { isDeepStrictEqual } from "node:util";
import { type Clock, reason } from "@odradek/base";
import { needsFullPoint, type ObjectRef } from "@odradek/protocol/schemas/backup";
import { hasKind, StorageError } from "../failure.ts";
import { clusterPrefix, leaderEpochOf, partitionPrefix, termOf } from "../format/keys.ts";
import { listManifests } from "../format/stored_log.ts";
import type { Objects } from "../objects/objects.ts";
import { Quota } from "../quota.ts";
import type { Tuning } from "../tuning.ts";
import { FencedManifest } from "../writing/fenced_manifest.ts";
import { deleteObjects } from "../writing/sweeps.ts";
import { Uploader, type UploaderOptions } from "../writing/uploader.ts";
import type { BackupCall, BackupCalls, BackupMetrics } from "./contract.ts";
import {
  type BackupLocation,
  CATALOG,
  catalogEntryOf,
  catalogLog,
  encodePoint,
  partitionLog,
  pointIdOf,
  pointsPrefix,
} from "./format.ts";
import { InventoryCache } from "./inventory_cache.ts";
import { findListed } from "./listed_partitions.ts";
import { PartitionUpload } from "./partition_upload.ts";
import {
  listPoints,
  partitionsOf,
  type PointPartition,
  readCatalog,
  readCurrentCatalog,
  readIntactPoint,
  readPoint,
} from "./reader.ts";
import { BackupSweeper } from "./sweeper.ts";
import { damageExtent, verifyPoint } from "./verify.ts";

/** What the storage service shares with backups. */
export interface BackupHost extends BackupLocation, Pick<UploaderOptions, "openSource"> {
  /** The store of tiered storage, which may be another one than `objects`. */
  readonly tieredObjects: Objects;
  readonly tuning: Tuning;
  /** As `WritersOptions.termCounter`. */
  readonly termCounter: BigInt64Array;
  readonly clock: Clock;
  /** Throws StorageError "read only". */
  readonly checkWritable: () => void;
  /** Logs a failure that no call returns. */
  readonly report: (error: unknown) => void;
}

type RequestOf<Name extends keyof BackupCalls> = BackupCall<Name>["request"];

export class BackupStorage {
  readonly #host: BackupHost;
  readonly #quota: Quota;
  /** Separate from that of tiered storage, whose uploads must not wait for the backup's quota. */
  readonly #uploader: Uploader;
  readonly #sweeper: BackupSweeper;
  readonly #inventories = new InventoryCache();
  /** The point that is being verified, which would otherwise be read again for each slice. */
  #verified: { readonly name: string; readonly partitions: PointPartition[] } | undefined;
  readonly #uploads = new Map<string, PartitionUpload>();
  readonly #counts = { uploadedBytes: 0, errors: 0 };
  #catalog = CATALOG.empty;
  #isForeign = false;
  #intervalMs: number | undefined;

  constructor(host: BackupHost) {
    this.#host = host;
    this.#quota = new Quota(host.clock);
    this.#uploader = new Uploader({ ...host, quota: this.#quota });
    this.#sweeper = new BackupSweeper(host, this.#inventories, (error) =>
      this.#reportDamage(error),
    );
  }

  async call({ name, request }: BackupCall): Promise<unknown> {
    try {
      return await this.#calls[name](request as never);
    } catch (error) {
      if (!hasKind(error, "not leading", "conflict", "fenced", "deleted")) this.#counts.errors++;
      throw error;
    }
  }

  metrics(): BackupMetrics | undefined {
    if (this.#intervalMs === undefined) return undefined;
    const catalog = this.#isForeign ? CATALOG.empty : this.#catalog;
    const { points, pending } = catalog;
    return {
      ...this.#counts,
      intervalMs: this.#intervalMs,
      lastPointMs: points.findLast(({ exceptionCount }) => exceptionCount === 0)?.startedMs ?? 0,
      exceptions: points.at(-1)?.exceptionCount ?? 0,
      points: points.length,
      isInProgress: pending !== null,
      needsFullPoint: needsFullPoint(catalog),
    };
  }

  close(): void {
    for (const uploadId of this.#uploads.keys()) {
      this.#calls.end({ uploadId }).catch(this.#host.report);
    }
  }

  readonly #calls: BackupCalls = {
    configure: async ({ intervalMs, bytesPerSecond }) => {
      this.#intervalMs = intervalMs;
      this.#quota.bytesPerSecond = bytesPerSecond;
    },
    readCatalog: async () => (this.#catalog = await readCatalog(this.#host)),
    markForeign: async (isForeign) => void (this.#isForeign = isForeign),
    replaceCatalog: (request) => this.#replaceCatalog(request),
    writePoint: async ({ point, brokerEpoch }) => {
      const name = this.#newTerm(point.summary.id, brokerEpoch);
      const bytes = encodePoint(point);
      await this.#host.objects.put(pointsPrefix(this.#host) + name, bytes);
      return { name, sizeBytes: bytes.length };
    },
    findPoint: (pointId) => this.#findPoint(pointId),
    partitionsOf: (object) => this.#partitionsOf(object),
    exceptionsOf: async (object) =>
      (await readPoint(this.#host, object).catch((error) => this.#reportDamage(error)))?.exceptions,
    secretsOf: async (object) => {
      const point = await readPoint(this.#host, object).catch((error) => this.#reportDamage(error));
      return point && { metadata: point.metadata, sealedSecrets: point.sealedSecrets };
    },
    verify: (request) => this.#verify(request),
    sweep: (catalog) => {
      this.#host.checkWritable();
      return this.#sweeper.sweep(catalog);
    },
    begin: (request) => this.#begin(request),
    startAt: (request) => this.#upload(request).startAt(request.offset, request.keepsSegments),
    pin: (request) => this.#upload(request).pin(request.paths),
    append: async (request) => {
      const appended = await this.#upload(request).append(request);
      this.#counts.uploadedBytes += appended.sizeBytes;
      return appended;
    },
    save: (request) => this.#upload(request).save(),
    end: async ({ uploadId }) => {
      const upload = this.#uploads.get(uploadId);
      this.#uploads.delete(uploadId);
      await upload?.end();
    },
  };

  /** Each change takes a term above all others, so coordinators need no epoch of their own. */
  async #replaceCatalog({ expected, next, brokerEpoch }: RequestOf<"replaceCatalog">) {
    // An outdated catalog would assign ids again, and sweeps would delete the points that had them.
    await readCurrentCatalog(this.#host);
    const log = catalogLog(this.#host);
    const highest = (await listManifests(log)).at(-1)?.term ?? "0";
    const term = this.#newTerm(leaderEpochOf(highest) + 1, brokerEpoch);
    const writer = new FencedManifest(log, term, CATALOG);
    await writer.open();
    if (!isDeepStrictEqual(writer.confirmed, expected)) {
      throw new StorageError("conflict", "Another broker has changed the backup catalog");
    }
    if (next !== expected) await writer.publish(next);
    this.#catalog = next;
    await deleteObjects(log.objects, writer.takeSuperseded()).catch(this.#host.report);
  }

  async #findPoint(pointId: number) {
    const host = this.#host;
    for (const object of await listPoints(host)) {
      if (pointIdOf(object.name) !== pointId) continue;
      const point = await readIntactPoint(host, object).catch((error) => this.#reportDamage(error));
      if (point !== undefined) return catalogEntryOf(point, object);
    }
    return undefined;
  }

  /** Empty if the point is damaged. */
  async #readPartitions(object: ObjectRef): Promise<PointPartition[]> {
    const point = await readPoint(this.#host, object).catch((error) => this.#reportDamage(error));
    return point === undefined ? [] : partitionsOf(this.#host, point);
  }

  async #partitionsOf(object: ObjectRef) {
    const partitions = await this.#readPartitions(object);
    this.#inventories.dropUnused();
    const listed = await findListed(this.#host, partitions, this.#inventories);
    const previousOf = (one: PointPartition) => {
      const { log: _, topic: _name, topicId: _id, partition: _index, ...log } = one;
      return { log, isListed: listed.has(one) };
    };
    const byTopic = Map.groupBy(partitions, ({ topicId }) => topicId);
    return new Map(Array.from(byTopic, ([id, some]) => [id, some.map(previousOf)]));
  }

  async #verify({ point, newest, ...options }: RequestOf<"verify">) {
    const host = this.#host;
    try {
      const { from } = options;
      const isKnown = this.#verified?.name === point.name && from.partition + from.offset > 0;
      const known = isKnown ? this.#verified?.partitions : undefined;
      const partitions = known ?? partitionsOf(host, await readPoint(host, point));
      const { damaged, ...result } = await verifyPoint(partitions, {
        ...options,
        clock: host.clock,
      });
      this.#verified = result.next === null ? undefined : { name: point.name, partitions };
      if (damaged.length === 0) return result;
      const ids = { damagedId: pointIdOf(point.name), newestId: pointIdOf(newest.name) };
      return { ...result, damage: damageExtent(damaged, await this.#readPartitions(newest), ids) };
    } catch (error) {
      if (!hasKind(error, "missing", "corrupt")) throw error;
      // No other point shares the point's own object.
      const shared = point.name === newest.name ? undefined : [];
      const damage = { shared, renewedId: 0 };
      return { segments: 0, bytes: 0, problems: [error.message], next: null, damage };
    }
  }

  async #begin({ pointId, brokerEpoch, previous, ...partition }: RequestOf<"begin">) {
    const { keyPrefix, clusterId, tuning, openSource, clock } = this.#host;
    const cluster = clusterPrefix(keyPrefix, clusterId);
    const term = this.#newTerm(pointId, brokerEpoch);
    const upload = new PartitionUpload({
      log: partitionLog(this.#host, partition),
      term,
      tieredLog: (tieringId) => ({
        objects: this.#host.tieredObjects,
        prefix: partitionPrefix(cluster, { ...partition, topic: "", tieringId }),
      }),
      uploader: this.#uploader,
      pageEntries: tuning.pageEntries,
      openSource,
      clock,
    });
    let damage: string | undefined;
    await upload.load(previous).catch((error: unknown) => {
      this.#reportDamage(error);
      damage = reason(error);
    });
    this.#uploads.set(term, upload);
    return { uploadId: term, base: upload.base, damage };
  }

  #upload({ uploadId }: { readonly uploadId: string }): PartitionUpload {
    const upload = this.#uploads.get(uploadId);
    if (upload !== undefined) return upload;
    throw new StorageError("not leading", "The upload was cancelled, or its thread has restarted");
  }

  #newTerm(epoch: number, brokerEpoch: number): string {
    this.#host.checkWritable();
    return termOf(epoch, brokerEpoch, Number(Atomics.add(this.#host.termCounter, 0, 1n)));
  }

  /** Damage to an earlier point must not prevent the next. Rethrows other errors. */
  #reportDamage(error: unknown): undefined {
    if (!hasKind(error, "missing", "corrupt")) throw error;
    this.#counts.errors++;
    this.#host.report(error);
  }
}
