// Builds the manifest of one partition for one point. Its objects have a term of their own and are
// never overwritten, so uploads of the same partition need no fencing. The partition's leader
// decides what is added: see packages/broker/features/backup/log_upload.ts.

import { type Clock, Fault } from "@odradek/base";
import type { PinnedFile } from "@odradek/log/disk/pinned_file";
import { atMost } from "@odradek/base/async/at_most";
import type { SegmentRange } from "@odradek/log/tier/backup_source";
import type { ObjectRef } from "@odradek/protocol/schemas/backup";
import { StorageError } from "../failure.ts";
import {
  dataKey,
  dataName,
  manifestKey,
  parseDataKey,
  parseDataName,
  type Term,
} from "../format/keys.ts";
import {
  decodeManifest,
  EMPTY_MANIFEST,
  encodeManifest,
  endOffsetOf,
  isPage,
  type LogManifest,
  type ManifestEntry,
  type PageEntry,
  stateOf,
} from "../format/manifest.ts";
import {
  spillPages,
  walkSegments,
  withEndOffset,
  withSegment,
  withStartOffset,
} from "../format/manifest_tree.ts";
import {
  listManifests,
  readNewestManifest,
  readPage,
  type StoredLog,
} from "../format/stored_log.ts";
import { cancellable } from "../objects/intercepted.ts";
import { UploadProgress } from "../writing/upload_progress.ts";
import type { Uploader, UploaderOptions } from "../writing/uploader.ts";
import type { AppendedSegment, AppendRequest, SavedUpload, UploadBase } from "./contract.ts";
import { objectRefOf, pointIdOf } from "./format.ts";
import { checkInventory, type Inventory, readInventory } from "./inventory.ts";
import { readManifest } from "./reader.ts";

export interface PartitionUploadOptions extends Pick<UploaderOptions, "openSource"> {
  readonly log: StoredLog;
  readonly term: Term;
  /** The partition in tiered storage. */
  readonly tieredLog: (tieringId: string) => StoredLog;
  readonly uploader: Uploader;
  readonly pageEntries: number;
  readonly clock: Clock;
}

type Source = Omit<SegmentRange, "position"> & Pick<PinnedFile, "read">;

/** An `append` that has failed. Its retry writes the same bytes to the same keys. */
interface Attempt {
  readonly sourceId: string;
  readonly firstSerial: number;
  readonly modifiedMs: number;
  readonly progress: UploadProgress;
}

/** A restore derives both from the batches. */
const NO_PRODUCER_STATE = { aborted: [], producerSnapshot: new Uint8Array(0) };

/** One for the segment, and one for a page of each level. */
const SERIALS_PER_APPEND = 100;

export class PartitionUpload {
  readonly #options: PartitionUploadOptions;
  readonly #ending = new AbortController();
  readonly #log: StoredLog;
  readonly #pinned = new Map<string, PinnedFile>();
  /** Keeps `end` from closing files that are being opened or read. */
  readonly #usingFiles = atMost(1);
  readonly #loadPage = (page: PageEntry) => readPage(this.#log, page);
  #manifest = EMPTY_MANIFEST;
  #saved: { readonly manifest: LogManifest; readonly object: ObjectRef } | undefined;
  #serial = 0;
  #attempt: Attempt | undefined;
  /** A manifest whose PUT has failed, and its key for the retry. */
  #unsaved: { readonly manifest: LogManifest; readonly key: string } | undefined;

  constructor(options: PartitionUploadOptions) {
    this.#options = options;
    this.#log = { ...options.log, objects: cancellable(options.log.objects, this.#ending.signal) };
  }

  get base(): UploadBase {
    const { startOffset, endOffset, sizeBytes, epochs, lastBatch } = stateOf(this.#manifest);
    const { entries } = this.#manifest;
    const tail = entries.slice(entries.findLastIndex(isPage) + 1);
    const lastEpoch = epochs.at(-1)?.epoch ?? -1;
    return { startOffset, endOffset, sizeBytes, lastEpoch, lastBatch, tail };
  }

  /** If it rejects because an object is missing or damaged, the manifest stays empty. */
  async load(previous: ObjectRef | null): Promise<void> {
    const listed = await listManifests(this.#log);
    const interrupted = listed.findLast(({ term }) => this.#isOfThisPoint(term));
    for (const object of [interrupted && objectRefOf(interrupted), previous]) {
      if (!object) continue;
      const manifest = await readManifest(this.#log, object);
      const inventory = await readInventory(this.#log, manifest);
      if (object !== previous && !(await this.#inheritsOnly(inventory, previous))) continue;
      await checkInventory(this.#log, inventory);
      this.#manifest = manifest;
      this.#saved = { manifest, object };
      return;
    }
  }

  async startAt(offset: number, keepsSegments: boolean): Promise<void> {
    if (!keepsSegments) this.#manifest = { ...EMPTY_MANIFEST, startOffset: offset };
    else if (offset > this.#manifest.startOffset) {
      this.#manifest = await withStartOffset(this.#manifest, offset, this.#loadPage);
    }
  }

  pin(paths: readonly string[]): Promise<void> {
    return this.#usingFiles(async () => {
      const previous = [...this.#pinned.values()];
      this.#pinned.clear();
      await Promise.all(previous.map((file) => file.close()));
      for (const path of paths) this.#pinned.set(path, await this.#open(path));
    });
  }

  async append({ source, epochs }: AppendRequest): Promise<AppendedSegment> {
    const { uploader, pageEntries } = this.#options;
    const { read, ...range } =
      "tieringId" in source ? await this.#tiered(source.tieringId) : this.#local(source);
    const file = { read, size: async () => range.sizeBytes, close: async () => undefined };
    const { modifiedMs, progress, firstSerial } = this.#attemptFor(range);
    const segment = { ...range, ...NO_PRODUCER_STATE, epochs, modifiedMs };
    let serial = firstSerial;
    const newName = (startOffset: number): string =>
      dataName({ startOffset, term: this.#options.term, serial: serial++ });
    const name = newName(range.startOffset);
    const target = { ...this.#log, name, progress, signal: this.#ending.signal };
    const { entry, recordCount } = await this.#usingFiles(() =>
      uploader.uploadFrom(async () => file, segment, target),
    );
    const extended = withSegment(withEndOffset(this.#manifest, entry.startOffset), entry, epochs);
    this.#manifest = await spillPages(extended, pageEntries, async (offset, bytes) => {
      const page = newName(offset);
      await this.#log.objects.put(dataKey(this.#log.prefix, page, "page"), bytes);
      return page;
    });
    this.#attempt = undefined;
    const { startOffset, endOffset, sizeBytes } = entry;
    return { endOffset, sizeBytes, isGapless: recordCount === endOffset - startOffset };
  }

  #attemptFor(range: Omit<Source, "read">): Attempt {
    const sourceId = JSON.stringify([range, this.#manifest.startOffset]);
    if (this.#attempt?.sourceId === sourceId) return this.#attempt;
    const [firstSerial, modifiedMs] = [this.#serial + 1, this.#options.clock.now()];
    this.#serial += SERIALS_PER_APPEND;
    return (this.#attempt = { sourceId, firstSerial, modifiedMs, progress: new UploadProgress() });
  }

  async save(): Promise<SavedUpload> {
    const manifest = this.#manifest;
    const { startOffset, endOffset, sizeBytes, maxTimestamp, lastBatch } = stateOf(manifest);
    const isNew = ({ name }: ManifestEntry) => this.#isOfThisPoint(parseDataName(name)?.term ?? "");
    let uploadedBytes = 0;
    for await (const segment of walkSegments(manifest, this.#loadPage, isNew)) {
      uploadedBytes += segment.sizeBytes;
    }
    const object = startOffset === endOffset ? null : await this.#write(manifest);
    const times = { firstTimestamp: manifest.entries[0]?.firstTimestamp ?? -1, maxTimestamp };
    const proof = lastBatch ? { ...lastBatch, identity: lastBatch.identity ?? null } : null;
    const sizes = { startOffset, endOffset, sizeBytes, uploadedBytes };
    return { ...sizes, ...times, manifest: object, lastBatch: proof };
  }

  end(): Promise<void> {
    this.#ending.abort(new StorageError("not leading", "The upload was cancelled"));
    return this.pin([]);
  }

  /** Sweeps rely on this. It can be false for an id that a lost catalog had already assigned. */
  async #inheritsOnly(inventory: Inventory, previous: ObjectRef | null): Promise<boolean> {
    const log = this.#log;
    const isOwn = (key: string) => this.#isOfThisPoint(parseDataKey(log.prefix, key)?.term ?? "");
    if (inventory.keys().every(isOwn)) return true;
    const inherited = previous && (await readInventory(log, await readManifest(log, previous)));
    return inventory.keys().every((key) => isOwn(key) || inherited?.has(key));
  }

  async #write(manifest: LogManifest): Promise<ObjectRef> {
    if (this.#saved?.manifest === manifest) return this.#saved.object;
    const { objects, prefix } = this.#log;
    if (this.#unsaved?.manifest !== manifest) {
      const name = { term: this.#options.term, sequence: ++this.#serial };
      this.#unsaved = { manifest, key: manifestKey(prefix, name) };
    }
    const { key } = this.#unsaved;
    const bytes = encodeManifest(manifest);
    // A manifest that cannot be read back must fail the backup, not its restore.
    decodeManifest(key, bytes);
    await objects.put(key, bytes);
    this.#saved = { manifest, object: objectRefOf({ key, sizeBytes: bytes.length }) };
    return this.#saved.object;
  }

  /** Compaction or retention may just have removed the file. The coordinator reports retries. */
  #open(path: string): Promise<PinnedFile> {
    return this.#options.openSource(path).catch((error: unknown) => {
      throw error instanceof Fault ? new StorageError("conflict", error.message) : error;
    });
  }

  #local({ position, ...range }: SegmentRange): Source {
    const file = this.#pinned.get(range.path);
    if (file === undefined) throw new StorageError("conflict", `"${range.path}" is not pinned`);
    return { ...range, read: (target, at) => file.read(target, position + at) };
  }

  async #tiered(tieringId: string): Promise<Source> {
    const { objects, prefix } = this.#options.tieredLog(tieringId);
    const log = { objects: cancellable(objects, this.#ending.signal), prefix };
    const startOffset = endOffsetOf(this.#manifest);
    const { manifest } = await readNewestManifest(log);
    const contains = (entry: ManifestEntry): boolean =>
      entry.startOffset <= startOffset && startOffset < entry.endOffset;
    for await (const entry of walkSegments(manifest, (page) => readPage(log, page), contains)) {
      const path = dataKey(log.prefix, entry.name, "log");
      const read: Source["read"] = (target, at) =>
        log.objects.get(path, at, target).then(() => target.length);
      return { path, startOffset, endOffset: entry.endOffset, sizeBytes: entry.sizeBytes, read };
    }
    throw new StorageError("deleted", `Tiered storage no longer has offset ${startOffset}`);
  }

  #isOfThisPoint(term: Term): boolean {
    return pointIdOf(term) === pointIdOf(this.#options.term);
  }
}
