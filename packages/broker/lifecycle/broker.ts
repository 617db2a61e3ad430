// The part of a broker that owns no partition: it starts and stops the reactors, belongs to the
// cluster for all of them, and writes the checkpoint files that they share. It runs on the main
// thread; the reactors may run on threads of their own.

import {
  type Clock,
  Fault,
  type Files,
  type Random,
  reason,
  sleep,
  type Uuid,
} from "@odradek/base";
import {
  type CheckpointLines,
  writeCleanShutdown,
  writeClosedLogs,
} from "@odradek/log/directories/mod";
import {
  type BrokerImage,
  type ClusterImage,
  hasCordonedDirectories,
  type MetadataSnapshot,
  type MetadataState,
} from "@odradek/metadata";
import type { Logger } from "@odradek/network";
import type { ReactorHandle } from "../reactors/reactor_handle.ts";
import { Attention } from "./attention.ts";
import { type CheckpointEntry, CheckpointFiles } from "../directories/checkpoint_files.ts";
import { FailedDirectories } from "../directories/failed_directories.ts";
import { renewCopyMarks } from "../identity/copy_marks.ts";
import { rejectDuplicates } from "../identity/duplicates.ts";
import { ignoredConfigWarnings } from "../identity/ignored_configs.ts";
import { StraySweep } from "../identity/strays.ts";
import { rejectTieredReplicas, tieredReplicas } from "../identity/tiered_topics.ts";
import { Lifecycle, type LifecycleOptions } from "./lifecycle.ts";
import { MetadataFeed } from "../cluster/metadata_feed.ts";
import { newsIn } from "./news.ts";
import { leftoversIn, removeLeftovers } from "../partitions/closing/leftovers.ts";
import { isInOrder, isOffline, type LogDirectory } from "../directories/log_directories.ts";
import type { ListenerPlace } from "../reactors/listeners.ts";

type Own = "signal" | "cordonedDirectoryIds" | "offlineDirectoryIds";

export interface BrokerOptions extends Omit<LifecycleOptions, Own> {
  /** The log directories that accept no new replicas, according to metadata and configuration. */
  readonly cordoned: (image: ClusterImage) => readonly Uuid[];
  /** Grows when spare reactors start. */
  readonly reactors: readonly ReactorHandle[];
  readonly places: readonly ListenerPlace[];
  readonly directories: readonly LogDirectory[];
  readonly files: Files;
  readonly random: Random;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly checkpointMs: number;
  /** The delay before the files of a deleted replica are removed. */
  readonly deleteDelayMs: number;
  readonly controlledShutdown: boolean;
  /** Whether an authorizer is configured, so that ACLs are enforced. */
  readonly checksAccess: boolean;
}

/** How long a stop waits for the controller. */
const LEAVE_MS_MAX = 10_000;
const CATCH_UP_CHECK_MS = 2;
/** The feed reads this much metadata without a pause, so `image` is current. */
const UNREAD_BYTES_MAX = 16 * 1024;

export class Broker {
  readonly #options: BrokerOptions;
  readonly #lifecycle: Lifecycle;
  readonly #feed: MetadataFeed;
  readonly #stopping = new AbortController();
  readonly #checkpoints: CheckpointFiles;
  readonly #strays: StraySweep;
  readonly #attention: Attention;
  #background: Promise<unknown> = Promise.resolve();
  /**
   * Committed batches that nobody has asked about: reactors answer clients by what they know, and
   * this thread leaves the processor to them.
   */
  #unread: { readonly bytes: Uint8Array; readonly endOffset: number }[] = [];
  #unreadBytes = 0;
  #receivedEndOffset = 0;
  #quorumEpoch = -1;
  #isServing = false;
  #hasCheckedReplicas = false;
  /** The registration for which the start has last asked to be unfenced. */
  #fencedAs: BrokerImage | undefined;
  /** Checkpoints were written since the copy marks were renewed. */
  #hasChangedFiles = false;

  constructor(options: BrokerOptions) {
    this.#options = options;
    const { directories, files, reactors } = options;
    this.#checkpoints = new CheckpointFiles({
      directories,
      files,
      gather: () => this.#gatherCheckpoints(),
      marks: () => Promise.all(reactors.map((reactor) => reactor.checkpointMark())),
    });
    this.#strays = new StraySweep(options);
    const failed = new FailedDirectories(options);
    this.#lifecycle = new Lifecycle({
      ...options,
      appliedEndOffset: () => this.#checkedEndOffset(),
      offlineDirectoryIds: () => failed.ids(),
      cordonedDirectoryIds: () => {
        const image = this.#feed.newest;
        // An image without features is empty, and says nothing about the cluster's level.
        const isSupported = image.features.size > 0 && hasCordonedDirectories(image);
        return isSupported ? options.cordoned(image) : undefined;
      },
      signal: this.#stopping.signal,
    });
    this.#attention = new Attention({
      ...options,
      image: () => this.image,
      lifecycle: this.#lifecycle,
      signal: this.#stopping.signal,
    });
    this.#feed = new MetadataFeed({
      clock: options.clock,
      apply: () => Promise.resolve(),
      applied: () => undefined,
      warn: (message, error) => options.logger.error({ err: error }, message),
    });
  }

  get brokerEpoch(): number {
    return this.#lifecycle.brokerEpoch;
  }

  get isServing(): boolean {
    return this.#isServing;
  }

  /** The end of the committed metadata that this node has received. */
  get metadataEndOffset(): number {
    return this.#receivedEndOffset;
  }

  /** After a large change, it lags behind `metadataEndOffset` for a while. */
  get image(): ClusterImage {
    this.#readOn();
    return this.#feed.newest;
  }

  get metadataState(): MetadataState {
    this.#readOn();
    return this.#feed.state;
  }

  /** Applies committed batches of the metadata log. Pass each once, in order. */
  follow(bytes: Uint8Array, endOffset: number): void {
    this.#receivedEndOffset = endOffset;
    this.#unread.push({ bytes, endOffset });
    this.#unreadBytes += bytes.length;
    if (!this.#isServing || this.#unreadBytes > UNREAD_BYTES_MAX) this.#readOn();
    const { quorumEpoch, areUrgent } = newsIn(bytes);
    // Another controller leads: it takes for dead whom it does not hear soon.
    if (quorumEpoch > this.#quorumEpoch) this.#lifecycle.beatSoon();
    this.#quorumEpoch = quorumEpoch;
    if (areUrgent && this.#isServing) this.#lookWhenRead();
  }

  /** Loads a snapshot of all metadata that was committed before the next batches. */
  restore(snapshot: MetadataSnapshot): void {
    this.#unread = [];
    this.#unreadBytes = 0;
    this.#receivedEndOffset = snapshot.endOffset;
    this.#feed.restore(snapshot);
    if (this.#isServing) this.#lookWhenRead();
  }

  #lookWhenRead(): void {
    const endOffset = this.#receivedEndOffset;
    if (this.image.endOffset >= endOffset) this.#attention.look();
    else void this.#feed.until(endOffset)?.then(() => this.#attention.look());
  }

  #readOn(): void {
    for (const { bytes, endOffset } of this.#unread) this.#feed.follow(bytes, endOffset);
    this.#unread = [];
    this.#unreadBytes = 0;
  }

  /** A partition that moved meanwhile could be reported by two reactors, or by none. */
  async #gatherCheckpoints(): Promise<readonly (readonly CheckpointLines[])[]> {
    const { reactors } = this.#options;
    this.#hasChangedFiles = true;
    const [mover] = reactors;
    await mover?.suspendMoves();
    try {
      return await Promise.all(reactors.map((reactor) => reactor.checkpoints()));
    } finally {
      await mover?.resumeMoves();
    }
  }

  /**
   * Called before a reactor creates a replica. Claims its directory, and removes the checkpoints of
   * an earlier replica with the same name.
   */
  async forget(entry: CheckpointEntry): Promise<void> {
    const renaming = this.#strays.claim(entry);
    if (renaming !== undefined) await renaming;
    if (!entry.isClaimOnly) await this.#checkpoints.forget(entry);
  }

  /** Reports that a log directory has failed. */
  diskFailed(): void {
    this.#lifecycle.beatSoon();
    void this.#lifecycle.directoryFailed();
  }

  /** Resolves when the broker serves clients: registered, unfenced, logs open and ports bound. */
  async start(): Promise<void> {
    await this.#lifecycle.join();
    const applied = await this.#caughtUp();
    const { reactors, places, directories, files, checksAccess, logger } = this.#options;
    if (!checksAccess) warnOfIdleAcls(this.image, logger);
    for (const line of ignoredConfigWarnings(this.image)) logger.warn(line);
    await this.#strays.run(applied);
    const usable = directories.filter((directory) => !isOffline(directory));
    for (const { path, copy } of usable) {
      if (copy?.brokerEpoch !== -1) continue;
      logger.warn(
        `Log directory "${path}" is a copy of a node that had not shut down cleanly: records ` +
          "written after the copy are fetched from other replicas, and are lost if there are none",
      );
    }
    await this.#renewCopyMarks();
    const leftovers = await leftoversIn(files, usable);
    await Promise.all(reactors.map((reactor) => reactor.listen(places)));
    this.#isServing = true;
    this.#background = Promise.all([
      this.#lifecycle.keepAlive(),
      this.#checkpointAtIntervals(),
      this.#removeLeftovers(leftovers),
    ]);
    // The cluster may have changed since the broker registered.
    this.#lookWhenRead();
  }

  /**
   * Hands over leadership, completes requests in flight, closes the logs, and finally records a
   * clean shutdown.
   */
  async stop(): Promise<void> {
    const { reactors, directories, files, controlledShutdown, logger } = this.#options;
    this.#stopping.abort(new Fault("in use", "The broker is stopping"));
    await this.#background;
    if (controlledShutdown && this.brokerEpoch >= 0) await this.#lifecycle.leave(LEAVE_MS_MAX);
    if (reactors.length > 1) await reactors[0]?.suspendMoves();
    await Promise.all(reactors.map((reactor) => reactor.stopListening()));
    await Promise.all(reactors.map((reactor) => reactor.stop()));
    await this.#checkpoints.write();
    const closed = await Promise.all(reactors.map((reactor) => reactor.closedLogs()));
    const { brokerEpoch } = this;
    for (const [i, directory] of directories.entries()) {
      if (!isInOrder(directory)) continue;
      await renewCopyMarks([directory], { files, logger, stoppedEpoch: brokerEpoch });
      await writeCleanShutdown(files, directory.path, { brokerEpoch });
      const lines = closed.map((one) => one[i]).join("");
      await writeClosedLogs(files, directory.path, { brokerEpoch, lines });
    }
    logger.debug("All logs are closed");
  }

  /**
   * The applied metadata offset for heartbeats. It lets the controller unfence this broker only
   * after its replicas were checked against the metadata. Throws Fault if it must not start.
   */
  #checkedEndOffset(): number {
    const { appliedEndOffset, directories, nodeId, incarnationId } = this.#options;
    if (!this.#hasCheckedReplicas) {
      const { image } = this;
      const self = image.brokers.get(nodeId);
      const isRegistered = self?.incarnationId === incarnationId;
      if (!isRegistered) return Math.min(appliedEndOffset(), image.endOffset);
      this.#fencedAs = self;
      rejectTieredReplicas(tieredReplicas(image, nodeId), nodeId);
      rejectDuplicates(directories, image, nodeId);
      this.#hasCheckedReplicas = true;
    }
    return appliedEndOffset();
  }

  /**
   * Resolves with an image that every reactor has applied, once this broker was unfenced. It sends
   * no heartbeats meanwhile, so that a broker that cannot serve yet loses its leaderships.
   */
  async #caughtUp(): Promise<ClusterImage> {
    const { appliedEndOffset, clock, nodeId, incarnationId, heartbeatMs, logger } = this.#options;
    const dueMs = clock.monotonic() + heartbeatMs;
    let wasUnfenced = false;
    for (;;) {
      const { image } = this;
      const self = image.brokers.get(nodeId);
      wasUnfenced ||= self?.incarnationId === incarnationId && !self.isFenced;
      const isApplied = appliedEndOffset() >= image.endOffset;
      // It may be fenced again by now, but a second unfencing could take just as long to apply.
      if (wasUnfenced && isApplied) return image;
      // An image keeps the object of a registration until a record changes it.
      if (isApplied && self !== this.#fencedAs && clock.monotonic() >= dueMs) {
        logger.warn(`Broker ${nodeId} was fenced during its start, and asks to be unfenced again`);
        this.#fencedAs = self;
        await this.#lifecycle.unfence();
      }
      await sleep(clock, CATCH_UP_CHECK_MS, this.#stopping.signal);
    }
  }

  #renewCopyMarks(): Promise<void> {
    const { directories, files, logger } = this.#options;
    this.#hasChangedFiles = false;
    const usable = directories.filter((directory) => !isOffline(directory));
    return renewCopyMarks(usable, { files, logger });
  }

  #removeLeftovers(paths: readonly string[]): Promise<void> {
    const { files, clock, deleteDelayMs: delayMs, logger } = this.#options;
    const { signal } = this.#stopping;
    const warn = (message: string, error: unknown): void => logger.error({ err: error }, message);
    return removeLeftovers(paths, { files, clock, delayMs, signal, warn });
  }

  async #checkpointAtIntervals(): Promise<void> {
    const { clock, checkpointMs, logger } = this.#options;
    const { signal } = this.#stopping;
    while (!signal.aborted) {
      try {
        await sleep(clock, checkpointMs, signal);
        await this.#checkpoints.writeChanges();
        if (this.#hasChangedFiles) await this.#renewCopyMarks();
      } catch (error) {
        if (signal.aborted) return;
        logger.error({ err: error }, `Cannot write checkpoints: ${reason(error)}`);
      }
    }
  }
}

/** Whoever has written rules believes that they protect something. */
function warnOfIdleAcls({ acls }: ClusterImage, logger: Logger): void {
  if (acls.size === 0) return;
  const why = "authorizer.class.name is not set, so every request is authorized";
  logger.warn(`The cluster's ${acls.size} ACLs have no effect on this node: ${why}`);
}
