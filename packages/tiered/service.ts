// The storage service of a node. It owns all writers, transfers and caches, dispatches the calls of
// the reactors, and logs and counts their failures. Nothing in it needs to survive a restart.

import { assert, type Clock, reason } from "@odradek/base";
import { atMost } from "@odradek/base/async/at_most";
import type { BackupStorage } from "./backup/service.ts";
import type { CallName, Notice, RequestOf, StorageConnection, CallValue } from "./calls.ts";
import type {
  FailureKind,
  LeadRequest,
  RemoteLogState,
  RemoteLeadership,
  StorageOutcome,
  RebuildState,
  RemotePartition,
  RemoteSearch,
  VerifyResult,
} from "./contract.ts";
import { StorageCounters, type StorageMetrics } from "./counters.ts";
import { failureOf, hasKind, StorageError } from "./failure.ts";
import { clusterPrefix, partitionPrefix, topicPrefix } from "./format/keys.ts";
import { stateOf } from "./format/manifest.ts";
import { epochsWithin } from "./format/manifest_tree.ts";
import {
  checkManifestIsCurrent,
  readNewestManifest,
  readSnapshot,
  type StoredLog,
} from "./format/stored_log.ts";
import { intercepted } from "./objects/intercepted.ts";
import type { Objects } from "./objects/objects.ts";
import { probeStore } from "./objects/probe.ts";
import { Quota } from "./quota.ts";
import { Catalog, type RemoteLog } from "./reading/catalog.ts";
import { ChunkCache } from "./reading/chunk_cache.ts";
import { CatalogCache } from "./reading/catalog_cache.ts";
import { RecordReader } from "./reading/record_reader.ts";
import { findByTimestamp, findLargestTimestamp, type Search } from "./reading/timestamp_search.ts";
import { UnreadableOffsets } from "./reading/unreadable_offsets.ts";
import { DEFAULT_TUNING, type Tuning } from "./tuning.ts";
import { type VerifyOptions, verifySlice } from "./verify.ts";
import type { PartitionWriter } from "./writing/partition_writer.ts";
import { sweepPrefix } from "./writing/sweeps.ts";
import { Uploader, type UploaderOptions } from "./writing/uploader.ts";
import { Writers, type WritersOptions } from "./writing/writers.ts";

export interface StorageServiceOptions {
  readonly objects: Objects;
  /** Absent: backups share `objects`. */
  readonly backupObjects?: Objects | undefined;
  readonly keyPrefix?: string;
  readonly clusterId: string;
  readonly clock: Clock;
  readonly openSource: UploaderOptions["openSource"];
  readonly termCounter: WritersOptions["termCounter"];
  readonly tuning?: Partial<Tuning> | undefined;
  /** Absent: backups are off, and their modules are not loaded. */
  readonly Backup?: typeof BackupStorage | undefined;
  /** Called for every failure, so it should limit the rate of log lines. */
  readonly warn: (kind: FailureKind, message: string) => void;
}

type Handlers = {
  readonly [Name in CallName]: (request: RequestOf<Name>) => Promise<CallValue<Name>>;
};

type OfPartition = { readonly partition: RemotePartition };

/** The requests in flight for each operation, so that downloads cannot delay uploads. */
const REQUESTS_MAX = { put: 16, get: 64, list: 16, delete: 16 };
const METADATA_SHARE = 1 / 4;
/** These occur in normal operation, and the caller handles them. */
const EXPECTED: readonly FailureKind[] = [
  "timeout",
  "throttled",
  "deleted",
  "not leading",
  "fenced",
  "conflict",
  "read only",
];
const ERROR_COUNTERS: Partial<Record<CallName, `${"copy" | "fetch" | "rebuild"}Errors`>> = {
  lead: "copyErrors",
  upload: "copyErrors",
  publish: "copyErrors",
  read: "fetchErrors",
  rebuildState: "rebuildErrors",
};

export class StorageService implements StorageConnection {
  readonly #options: StorageServiceOptions;
  readonly #tuning: Tuning;
  readonly #cluster: string;
  readonly #objects: Objects;
  readonly #backupObjects: Objects | undefined;
  /** Resolves once it is known whether the store is read-only. */
  readonly #configured = Promise.withResolvers<void>();
  readonly #counters = new StorageCounters();
  readonly #copyQuota: Quota;
  readonly #fetchQuota: Quota;
  readonly #writers: Writers;
  readonly #metadata: CatalogCache;
  readonly #chunks: ChunkCache;
  readonly #catalog: Catalog;
  readonly #reader: RecordReader;
  readonly #backup: BackupStorage | undefined;
  readonly #unreadable = new UnreadableOffsets((prefix, offset) => this.#problemAt(prefix, offset));
  #readOnlyReason: string | undefined;
  #isClosed = false;

  constructor(options: StorageServiceOptions) {
    const { clock, openSource, termCounter, keyPrefix = "", clusterId } = options;
    this.#options = options;
    this.#tuning = { ...DEFAULT_TUNING, ...options.tuning };
    this.#cluster = clusterPrefix(keyPrefix, clusterId);
    this.#objects = this.#metered(options.objects);
    this.#copyQuota = new Quota(clock);
    this.#fetchQuota = new Quota(clock);
    const report = (error: unknown): void => void this.#report(error);
    const shared = { objects: this.#objects, tuning: this.#tuning, clock, report };
    const uploader = new Uploader({ ...shared, openSource, quota: this.#copyQuota });
    this.#writers = new Writers({
      ...shared,
      uploader,
      termCounter,
      counters: this.#counters,
      verifyOffset: (prefix, fromOffset) => {
        const found = this.#noteUnreadable.bind(this, prefix);
        return this.#verify(prefix, { fromOffset, isDeep: false, sliceMs: 0, found });
      },
    });
    const metadataBytes = METADATA_SHARE * this.#tuning.cacheBytes;
    const recordBytes = this.#tuning.cacheBytes - metadataBytes;
    this.#metadata = new CatalogCache(metadataBytes);
    // Only a read can tell a lost object from an outdated manifest, and it names the partition.
    const reads = {
      ...shared,
      report: (error: unknown) => hasKind(error, "missing") || report(error),
    };
    this.#chunks = new ChunkCache({ ...reads, capacityBytes: recordBytes });
    const confirmed = (prefix: string) => this.#writers.confirmed(prefix);
    this.#catalog = new Catalog({ ...shared, cache: this.#metadata, confirmed });
    const caches = { catalog: this.#catalog, chunks: this.#chunks, recordBytes, metadataBytes };
    this.#reader = new RecordReader({ ...reads, ...caches, quota: this.#fetchQuota });
    const checkWritable = (): void => this.#checkWritable();
    this.#backupObjects = options.backupObjects && this.#metered(options.backupObjects);
    const stores = { objects: this.#backupObjects ?? this.#objects, tieredObjects: this.#objects };
    const location = { ...shared, ...stores, keyPrefix, clusterId };
    const host = { ...location, openSource, termCounter, checkWritable };
    const reportBackup = (error: unknown): void => void this.#report(error, undefined, true);
    this.#backup = options.Backup && new options.Backup({ ...host, report: reportBackup });
  }

  async call<Name extends CallName>(
    name: Name,
    request: RequestOf<Name>,
  ): Promise<StorageOutcome<CallValue<Name>>> {
    const { partition } = request as Partial<OfPartition>;
    const errors = ERROR_COUNTERS[name];
    // A later lookup would revive the counters of a topic that is deleted meanwhile.
    const counters = errors && partition && this.#counters.of(partition);
    try {
      return { ok: true, value: await this.#handlers[name](request) };
    } catch (error) {
      const isUnexpected = this.#report(error, partition, name === "backup");
      if (isUnexpected && errors && counters) counters[errors]++;
      if (isUnexpected && name === "read") {
        const read = request as RequestOf<"read">;
        this.#noteUnreadable(this.#prefix(read), read.offset, reason(error));
      }
      return failureOf(error);
    }
  }

  notify(notice: Notice): void {
    if ("limits" in notice) {
      this.#copyQuota.bytesPerSecond = notice.limits.copyBytesPerSecond;
      this.#fetchQuota.bytesPerSecond = notice.limits.fetchBytesPerSecond;
      this.#readOnlyReason = notice.limits.readOnlyReason;
      this.#configured.resolve();
      if (this.#readOnlyReason !== undefined) this.#writers.endUnder(this.#cluster);
    } else this.#reader.release(notice.releasedLeaseId);
  }

  /** Tests each store, so that wrong settings are logged before anything depends on them. */
  async probe(nodeId: number): Promise<void> {
    await this.#configured.promise;
    const isReadOnly = this.#readOnlyReason !== undefined;
    const options = { prefix: this.#cluster, nodeId, isReadOnly };
    await probeStore(this.#objects, options).catch((error) => this.#report(error));
    if (this.#backupObjects === undefined) return;
    await probeStore(this.#backupObjects, options).catch((error: unknown) =>
      this.#report(error, undefined, true),
    );
  }

  metrics(): StorageMetrics {
    const cacheBytes = this.#chunks.sizeBytes + this.#metadata.sizeBytes;
    const isReadOnly = this.#readOnlyReason !== undefined;
    return {
      ...this.#counters.snapshot(),
      cacheBytes,
      isReadOnly,
      backup: this.#backup?.metrics(),
    };
  }

  /** Sends no further request. Those in flight may still take effect, as after a crash. */
  close(): void {
    this.#isClosed = true;
    this.#backup?.close();
    this.#dropUnder(this.#cluster);
  }

  readonly #handlers: Handlers = {
    lead: async (request) => {
      this.#checkWritable();
      const outdated = await this.#outdatedState(request);
      if (outdated !== undefined) return { ...outdated, isUnconfirmed: true };
      if (request.recovering) await checkManifestIsCurrent(this.#stored(request));
      const state = stateOf(await this.#writers.lead(this.#prefix(request), request));
      const readError = this.#unreadable.poll(this.#prefix(request));
      return readError === undefined ? state : { ...state, readError };
    },
    resign: async (request) => this.#writers.resign(this.#prefix(request), request),
    upload: async (request) => {
      this.#counters.of(request.partition).copyRequests++;
      return { uploadId: await this.#writer(request).upload(request) };
    },
    publish: async (request) => stateOf(await this.#writer(request).publish(request.uploadId)),
    retentionStart: (request) => this.#writer(request).retentionStart(request),
    advanceStart: async (request) =>
      stateOf(await this.#writer(request).advanceStart(request.startOffset)),
    storeHalt: async (request) =>
      stateOf(await this.#writer(request).storeHalt(request.haltReason)),
    describe: async (query) => stateOf((await readNewestManifest(this.#stored(query))).manifest),
    read: async (request) => {
      const counters = this.#counters.of(request.partition);
      counters.fetchRequests++;
      const slice = await this.#reader.read(this.#prefix(request), request);
      counters.fetchBytes += slice.bytes?.length ?? 0;
      return slice;
    },
    findByTimestamp: (search) =>
      this.#query(search, (log) => findByTimestamp(log, this.#search(search), search.timestamp)),
    findLargestTimestamp: (search) =>
      this.#query(search, (log) =>
        findLargestTimestamp(log, this.#search(search), search.timestampMin),
      ),
    segmentAt: async (query) => this.#catalog.cachedEntry(this.#prefix(query), query.offset),
    rebuildState: (query) => {
      this.#counters.of(query.partition).rebuildRequests++;
      return this.#query(query, (log) => rebuildState(log, query));
    },
    verify: (request) => {
      const prefix = this.#prefix(request);
      return this.#verify(prefix, { ...request, found: this.#noteUnreadable.bind(this, prefix) });
    },
    forget: async (request) => {
      this.#dropUnder(this.#prefix(request));
      this.#counters.forget(request.partition);
    },
    sweepPrefix: (topic) => {
      this.#checkWritable();
      const prefix = topicPrefix(this.#cluster, topic);
      this.#dropUnder(prefix);
      return sweepPrefix(this.#objects, prefix);
    },
    backup: (call) => {
      assert(this.#backup !== undefined, "Only a broker with backups calls them");
      return this.#backup.call(call);
    },
  };

  /** The state of a manifest that ends below `requiredEndOffset`, and so must not be continued. */
  async #outdatedState(request: LeadRequest): Promise<RemoteLogState | undefined> {
    const { requiredEndOffset = 0 } = request;
    if (requiredEndOffset === 0 || this.#writers.confirmed(this.#prefix(request))) return undefined;
    const state = stateOf((await readNewestManifest(this.#stored(request))).manifest);
    return state.endOffset < requiredEndOffset ? state : undefined;
  }

  #prefix({ partition }: OfPartition): string {
    return partitionPrefix(this.#cluster, partition);
  }

  #stored(request: OfPartition): StoredLog {
    return { objects: this.#objects, prefix: this.#prefix(request) };
  }

  #writer(leadership: RemoteLeadership): PartitionWriter {
    this.#checkWritable();
    return this.#writers.get(this.#prefix(leadership), leadership);
  }

  #query<Result>(request: OfPartition, run: (log: RemoteLog) => Promise<Result>): Promise<Result> {
    return this.#catalog.query(this.#prefix(request), run);
  }

  #search(search: RemoteSearch): Search {
    const deadlineMs = this.#options.clock.monotonic() + search.waitMs;
    return { ...search, chunks: this.#chunks, deadlineMs };
  }

  #verify(
    prefix: string,
    options: Omit<VerifyOptions, "clock" | "chunkBytes">,
  ): Promise<VerifyResult> {
    const shared = { clock: this.#options.clock, chunkBytes: this.#tuning.chunkBytes };
    return verifySlice({ objects: this.#objects, prefix }, { ...options, ...shared });
  }

  /** Only a leader checks again, so a follower's entry would become outdated. */
  #noteUnreadable(prefix: string, offset: number, problem: string): void {
    if (this.#writers.confirmed(prefix)) this.#unreadable.add(prefix, offset, problem);
  }

  async #problemAt(prefix: string, offset: number): Promise<string | undefined> {
    const fromOffset = Math.max(offset, this.#writers.confirmed(prefix)?.startOffset ?? 0);
    return (await this.#verify(prefix, { fromOffset, isDeep: true, sliceMs: 0 })).problems[0];
  }

  #checkWritable(): void {
    if (this.#readOnlyReason === undefined) return;
    throw new StorageError("read only", this.#readOnlyReason);
  }

  #dropUnder(prefix: string): void {
    this.#writers.endUnder(prefix);
    this.#metadata.dropUnder(prefix);
    this.#chunks.dropUnder(prefix);
    this.#unreadable.dropUnder(prefix);
  }

  #metered(objects: Objects): Objects {
    const { put, get, list, delete: deletes } = REQUESTS_MAX;
    const gates = {
      put: atMost(put),
      get: atMost(get),
      list: atMost(list),
      delete: atMost(deletes),
    };
    return intercepted(objects, (operation, send) =>
      gates[operation](async () => {
        if (this.#isClosed) throw new StorageError("unavailable", "Tiered storage has stopped");
        this.#counters.requests[operation]++;
        try {
          return await send();
        } catch (error) {
          if (!hasKind(error, "missing")) this.#counters.errors[operation]++;
          throw error;
        }
      }),
    );
  }

  /** Logs an unexpected error, and returns whether it is one. */
  #report(error: unknown, partition?: RemotePartition, isBackup = false): boolean {
    const { kind } = failureOf(error);
    if (this.#isClosed || EXPECTED.includes(kind)) return false;
    if (kind === "corrupt") this.#counters.corruptObjects++;
    const subject = partition ? ` for ${partition.topic}-${partition.partition}` : "";
    const command = isBackup ? "backup" : "tiered";
    const remedy = kind === "missing" ? `; run odradek ${command} verify` : "";
    const activity = isBackup ? "A backup operation" : "Tiered storage";
    this.#options.warn(kind, `${activity} failed${subject}: ${reason(error)}${remedy}`);
    return true;
  }
}

async function rebuildState(
  log: RemoteLog,
  { offset, listsAborted }: RequestOf<"rebuildState">,
): Promise<RebuildState> {
  const segment = await log.segmentAt(offset);
  const { startOffset, epochs } = log.manifest;
  const opened = listsAborted ? await log.open(segment) : undefined;
  return {
    logStartOffset: startOffset,
    endOffset: segment.endOffset,
    epochs: epochsWithin(epochs, startOffset, segment.endOffset),
    producerSnapshot: await readSnapshot(log.stored, segment),
    aborted: opened?.index.abortedWithin(segment.endOffset, segment.endOffset),
  };
}
