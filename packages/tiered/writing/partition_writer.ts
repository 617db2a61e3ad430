// The writer of one partition in one term: it uploads segments, changes the manifest and schedules
// sweeps. It has no timer and sends no request while nothing changes.

import { type Clock, sleep } from "@odradek/base";
import { atMost, type Gate } from "@odradek/base/async/at_most";
import type { LeadRequest, LocalLogEnd, RetentionRequest } from "../contract.ts";
import type { TopicCounters } from "../counters.ts";
import { hasKind, StorageError } from "../failure.ts";
import { dataKey, dataName, type Term } from "../format/keys.ts";
import { endOffsetOf, type LogManifest, type SegmentEntry, totalsOf } from "../format/manifest.ts";
import * as tree from "../format/manifest_tree.ts";
import { LOG_MANIFEST, readPage, type StoredLog } from "../format/stored_log.ts";
import { cancellable } from "../objects/intercepted.ts";
import { copyUnlistedSegment } from "../repair/unlisted_segment.ts";
import type { Tuning } from "../tuning.ts";
import { FencedManifest } from "./fenced_manifest.ts";
import { deleteObjects, type SweepBasis, sweepPartition, type VerifyOffset } from "./sweeps.ts";
import { UploadProgress } from "./upload_progress.ts";
import type { LocalSegment, Uploader } from "./uploader.ts";

export interface PartitionWriterOptions extends StoredLog {
  readonly term: Term;
  readonly clock: Clock;
  readonly tuning: Tuning;
  readonly uploader: Uploader;
  /** Limits the sweeps of all partitions. */
  readonly sweeps: Gate;
  /** Limits the copies of unlisted segments, each of which buffers three parts. */
  readonly recoveries: Gate;
  readonly counters: TopicCounters;
  readonly verifyOffset: VerifyOffset;
  /** Receives the errors of background work. */
  readonly report: (error: unknown) => void;
}

interface Upload {
  readonly name: string;
  /** The request of the first attempt, since a key must always get the same bytes. */
  readonly source: LocalSegment;
  readonly cancel: AbortController;
  readonly progress: UploadProgress;
  /** Whether it has failed, and waits for a retry. */
  isSuspended: boolean;
  /** Set when its objects are stored. */
  segment?: SegmentEntry;
}

const SOURCE_FIELDS = ["path", "sizeBytes", "startOffset", "endOffset"] as const;
const NO_SWEEP = -1;
const SWEEP_BACKOFF_MS = 1000;

export class PartitionWriter {
  /** The segments that have left the manifest and are not deleted yet. */
  readonly #deleteLag = { bytes: 0, segments: 0 };
  readonly #options: PartitionWriterOptions;
  readonly #ended = new AbortController();
  /** Sends no request after the term has ended. */
  readonly #log: StoredLog;
  readonly #manifests: FencedManifest<LogManifest>;
  /** Serializes the changes of the manifest. */
  readonly #turn = atMost(1);
  readonly #loadPage: tree.LoadPage = (page) => readPage(this.#log, page);
  #opening: Promise<void> | undefined;
  #nextSerial = 0;
  /** No manifest that was ever sent names this upload. */
  #upload: Upload | undefined;
  #sweepOffsetMax = NO_SWEEP;
  #isSweeping = false;
  #hasListed = false;
  /** As `LeadRequest.localStartOffset`. */
  #localStartOffset = 0;

  constructor(options: PartitionWriterOptions) {
    const { objects, prefix, term } = options;
    this.#options = options;
    this.#log = { objects: cancellable(objects, this.#ended.signal), prefix };
    this.#manifests = new FencedManifest(this.#log, term, LOG_MANIFEST);
  }

  /** Undefined before the first confirmation, and after the term has ended. */
  get confirmed(): LogManifest | undefined {
    return this.#ended.signal.aborted ? undefined : this.#manifests.confirmed;
  }

  /** Whether the term has ended, but its leader may begin another. */
  get needsNewTerm(): boolean {
    return hasKind(this.#ended.signal.reason, "not leading");
  }

  async open({ localStartOffset = 0, recovering }: LeadRequest): Promise<LogManifest> {
    this.#localStartOffset = localStartOffset;
    if (this.confirmed === undefined) {
      this.#opening ??= this.#open(recovering).finally(() => (this.#opening = undefined));
    }
    if (this.#opening !== undefined) await this.#opening;
    return this.#current();
  }

  /** Returns the name to publish. It resumes a failed upload of the same segment. */
  async upload(segment: LocalSegment): Promise<string> {
    tree.checkContinues(this.#current(), segment);
    const upload = this.#uploadOf(segment);
    const { objects, prefix, uploader } = this.#options;
    const { name, source, progress } = upload;
    const { signal } = upload.cancel;
    upload.isSuspended = false;
    try {
      const target = { objects: cancellable(objects, signal), prefix, name, signal, progress };
      const stored = await uploader.upload(source, target);
      signal.throwIfAborted();
      upload.segment = stored;
      return name;
    } catch (error) {
      upload.isSuspended = this.#upload === upload && hasKind(error, "unavailable");
      if (upload.isSuspended) throw error;
      if (this.#upload === upload) this.#upload = undefined;
      this.#deleteUpload(upload);
      throw error;
    }
  }

  #uploadOf(source: LocalSegment): Upload {
    const earlier = this.#upload;
    const isSame = SOURCE_FIELDS.every((field) => earlier?.source[field] === source[field]);
    if (earlier?.isSuspended && isSame) return earlier;
    this.#discardUpload(new StorageError("conflict", "A later upload has replaced this one"));
    const name = this.#newName(source.startOffset);
    const [cancel, progress] = [new AbortController(), new UploadProgress()];
    return (this.#upload = { name, source, cancel, progress, isSuspended: false });
  }

  publish(name: string): Promise<LogManifest> {
    return this.#turn(async () => {
      const [current, upload] = [this.#current(), this.#upload];
      if (upload?.name !== name || upload.segment === undefined) {
        throw new StorageError("conflict", `Upload "${name}" was discarded or already published`);
      }
      const extended = tree.withSegment(current, upload.segment, upload.source.epochs);
      this.#upload = undefined;
      await this.#write(async () => this.#manifests.publish(await this.#spill(extended)));
      this.#options.counters.copyBytes += upload.segment.sizeBytes;
      this.#scheduleSweep(upload.progress.hasFailed ? upload.source.startOffset : NO_SWEEP);
      return this.#current();
    });
  }

  retentionStart(request: RetentionRequest): Promise<number> {
    return tree.retentionStart(this.#current(), request, this.#loadPage);
  }

  advanceStart(startOffset: number): Promise<LogManifest> {
    return this.#turn(async () => {
      const current = this.#current();
      if (startOffset <= current.startOffset) return current;
      const next = await tree.withStartOffset(current, startOffset, this.#loadPage);
      await this.#write(() => this.#manifests.publish(next));
      const [before, after] = [totalsOf(current.entries), totalsOf(next.entries)];
      const expired = before.segmentCount - after.segmentCount;
      this.#addDeleteLag(before.sizeBytes - after.sizeBytes, expired);
      if (this.#upload?.isSuspended && this.#upload.source.startOffset < startOffset) {
        this.#discardUpload(new StorageError("conflict", "The segment has expired"));
      }
      this.#scheduleSweep(expired > 0 ? startOffset : NO_SWEEP);
      return this.#current();
    });
  }

  storeHalt(haltReason: string | undefined): Promise<LogManifest> {
    return this.#turn(async () => {
      const { haltReason: stored, ...manifest } = this.#current();
      const next = haltReason === undefined ? manifest : { ...manifest, haltReason };
      if (stored !== haltReason) await this.#write(() => this.#manifests.publish(next));
      return this.#current();
    });
  }

  end(cause = notLeading(this.#log.prefix)): void {
    this.#addDeleteLag(-this.#deleteLag.bytes, -this.#deleteLag.segments);
    this.#ended.abort(cause);
    this.#discardUpload(cause);
  }

  #current(): LogManifest {
    const { confirmed } = this;
    if (confirmed === undefined) throw this.#ended.signal.reason ?? notLeading(this.#log.prefix);
    return confirmed;
  }

  async #open(recovering: LocalLogEnd | undefined): Promise<void> {
    const hasPredecessor = await this.#write(() => this.#manifests.open());
    if (hasPredecessor && recovering) await this.#write(() => this.#recover(recovering));
    if (hasPredecessor) this.#sweepOffsetMax = Number.POSITIVE_INFINITY;
    // An empty manifest may be that of a wiped bucket, which an operator is about to restore.
    if (endOffsetOf(this.#current()) > 0) this.#startSweeps();
  }

  async #recover(local: LocalLogEnd): Promise<void> {
    const { clock, recoveries, report } = this.#options;
    const manifest = this.#current();
    const newName = (): string => this.#newName(endOffsetOf(manifest));
    const options = { manifest, local, nowMs: Math.floor(clock.now()), newName, report };
    const copy = await recoveries(() => copyUnlistedSegment(this.#log, options));
    if (copy === undefined) return;
    const recovered = tree.withSegment(this.#current(), copy.segment, copy.epochs);
    await this.#manifests.publish(await this.#spill(recovered));
  }

  /** After a failure it is unknown which manifest is the newest. Only a new term can decide it. */
  async #write<Result>(write: () => Promise<Result>): Promise<Result> {
    try {
      const result = await write();
      this.#deleteInBackground(this.#manifests.takeSuperseded());
      return result;
    } catch (error) {
      if (hasKind(error, "fenced", "not leading")) this.end(error);
      else if (this.#manifests.hasPublished) this.end();
      throw error;
    }
  }

  #spill(manifest: LogManifest): Promise<LogManifest> {
    return tree.spillPages(manifest, this.#options.tuning.pageEntries, async (offset, bytes) => {
      const name = this.#newName(offset);
      await this.#log.objects.put(dataKey(this.#log.prefix, name, "page"), bytes);
      return name;
    });
  }

  #newName(startOffset: number): string {
    return dataName({ startOffset, term: this.#options.term, serial: this.#nextSerial++ });
  }

  #discardUpload(cause: StorageError): void {
    const upload = this.#upload;
    this.#upload = undefined;
    upload?.cancel.abort(cause);
    if (upload?.segment !== undefined || upload?.isSuspended) this.#deleteUpload(upload);
  }

  /** This is safe even for a fenced writer, whose successor may have finished its sweep. */
  #deleteUpload({ name, source, progress }: Upload): void {
    // A failed request may still take effect, so a sweep follows, which needs the marker.
    const isSwept = progress.hasFailed && this.confirmed !== undefined;
    const suffixes = [...(isSwept ? [] : ["pending" as const]), "log", "index"] as const;
    this.#deleteInBackground(suffixes.map((suffix) => dataKey(this.#log.prefix, name, suffix)));
    if (isSwept) this.#scheduleSweep(source.startOffset);
  }

  #deleteInBackground(keys: readonly string[]): void {
    deleteObjects(this.#options.objects, keys).catch(this.#options.report);
  }

  #addDeleteLag(bytes: number, segments: number): void {
    if (this.#ended.signal.aborted) return;
    this.#deleteLag.bytes += bytes;
    this.#deleteLag.segments += segments;
    this.#options.counters.deleteLagBytes += bytes;
    this.#options.counters.deleteLagSegments += segments;
  }

  #scheduleSweep(offsetMax: number): void {
    this.#sweepOffsetMax = Math.max(this.#sweepOffsetMax, offsetMax);
    this.#startSweeps();
  }

  #startSweeps(): void {
    const { confirmed } = this;
    // If a newer manifest was lost, the apparent orphans are the only copy of their records.
    if (confirmed === undefined || endOffsetOf(confirmed) < this.#localStartOffset) return;
    if (!this.#isSweeping) this.#sweepUntilClean().catch(this.#options.report);
  }

  /** Rejects only when the term ends. */
  async #sweepUntilClean(): Promise<void> {
    const { clock, tuning, sweeps, counters, report, verifyOffset } = this.#options;
    const { signal } = this.#ended;
    this.#isSweeping = true;
    while (this.#sweepOffsetMax !== NO_SWEEP) {
      // The basis precedes the delay, so every object outlives its last manifest by that time.
      const basis = await this.#turn(async () => this.#takeSweepBasis());
      const lag = { ...this.#deleteLag };
      const isFirst = basis.offsetMax === Number.POSITIVE_INFINITY && !this.#hasListed;
      const delay = sleep(clock, tuning.deleteDelayMs, signal);
      await Promise.all([delay, isFirst && this.#findMissing(basis)]);
      try {
        const deleted = await sweeps(() => sweepPartition(this.#log, basis, verifyOffset));
        counters.deleteRequests += deleted;
        this.#addDeleteLag(-lag.bytes, -lag.segments);
      } catch (error) {
        signal.throwIfAborted();
        counters.deleteErrors++;
        report(error);
        this.#scheduleSweep(basis.offsetMax);
        await sleep(clock, SWEEP_BACKOFF_MS, signal);
      }
    }
    this.#isSweeping = false;
  }

  /** A new leader reports lost objects at once. If this fails, its first sweep finds them. */
  async #findMissing(basis: SweepBasis): Promise<void> {
    const { sweeps, verifyOffset, report } = this.#options;
    this.#hasListed = true;
    const dryRun = { ...basis, isDryRun: true };
    await sweeps(() => sweepPartition(this.#log, dryRun, verifyOffset)).catch(report);
  }

  #takeSweepBasis(): SweepBasis {
    const offsetMax = this.#sweepOffsetMax;
    this.#sweepOffsetMax = NO_SWEEP;
    return {
      manifest: this.#current(),
      term: this.#options.term,
      nextSerial: this.#nextSerial,
      uploadName: this.#upload?.name,
      offsetMax,
    };
  }
}

export function notLeading(prefix: string): StorageError {
  return new StorageError("not leading", `This leader has no confirmed manifest in "${prefix}"`);
}
