// Compares the replicas that a reactor opens at a start with what the broker had before, and logs
// each one that has lost records. `expected_replicas.ts` has the evidence.

import { Fault, idKeyOf, type PartitionRef, type Uuid } from "@odradek/base";
import {
  doomedDirectoryName,
  markPath,
  offsetsKey,
  partitionDirectoryName,
  readTopicId,
} from "@odradek/log/directories/mod";
import type { ClusterImage } from "@odradek/metadata";
import { isOffline } from "../directories/log_directories.ts";
import type { SurveyedReplica } from "../partitions/opening/replica_log.ts";
import { type ExpectedReplica, expectedReplica, type NamedReplica } from "./expected_replicas.ts";
import type { FoundDirectory } from "./found_directory.ts";
import { parseMarkName, readMark } from "./incomplete_marks.ts";
import type { IncompleteReplicas, IncompleteReplicasOptions } from "./incomplete_replicas.ts";

export interface StartAuditOptions extends IncompleteReplicasOptions {
  readonly directories: readonly FoundDirectory[];
  readonly owns: (topicId: Uuid, partition: number) => boolean;
}

interface Entry {
  /** The path of the log directory. */
  readonly path: string;
  readonly name: string;
}

type Audited = NamedReplica & Pick<ExpectedReplica, "highWatermark" | "durableOffset">;

/** A replica with the end offset that its log had when it was opened. */
export type AuditedLog = Audited & { readonly endOffset: number };

/** An "attempt" fails if a file cannot be read. The other modes use what they can read. */
type AuditMode = "start" | "attempt" | "last attempt";

export class StartAudit {
  readonly #options: StartAuditOptions;
  readonly #incomplete: IncompleteReplicas;
  /** The replicas whose directories were found, by `idKeyOf`, until they are opened. */
  readonly #present = new Map<string, ExpectedReplica>();
  /**
   * The end offset at which each of those logs was opened. A follower does not wait for the other
   * logs: before the audit it may fetch, or empty its log to rebuild it from tiered storage.
   */
  readonly #openedEnds = new Map<string, number>();
  /** The names of the stray directories that an earlier start has audited. */
  #strays: ReadonlySet<string> = new Set();
  /** The replicas whose first opening failed, by `idKeyOf`. Each is audited after its retry. */
  readonly #unopened = new Map<string, Audited>();
  /** The number of replicas that started empty or shortened. */
  losses = 0;

  constructor(options: StartAuditOptions, incomplete: IncompleteReplicas) {
    this.#options = options;
    this.#incomplete = incomplete;
  }

  /** Finds missing replicas and copies. Opening the logs destroys the evidence. */
  async beforeOpening(cluster: ClusterImage): Promise<void> {
    const { nodeId, owns } = this.#options;
    const entries = await this.#list();
    const settled = await this.#resume(entries, cluster);
    const strays = entries.map(({ name }) => name).filter((name) => name.endsWith("-stray"));
    // A start that was killed before its audit has written no checkpoint for the new log either.
    const unaudited = new Set<string>();
    const paths = new Set(entries.map(({ path, name }) => `${path}/${withoutHex(name)}`));
    const found = { ...this.#options, paths };
    for (const topic of cluster.topics.values()) {
      for (const image of topic.partitions) {
        if (!image.replicas.includes(nodeId) || !owns(topic.id, image.partition)) continue;
        const replica = { topic: topic.name, topicId: topic.id, partition: image.partition };
        if (strays.length > 0 && !this.#hasCheckpoint(replica)) {
          unaudited.add(doomedName(replica, "stray"));
        }
        const expected = expectedReplica(topic, image, found);
        if (expected?.doubt === undefined) {
          settled.push(...this.#unconfirmedMarks(partitionDirectoryName(replica), paths));
        }
        if (expected === undefined) continue;
        const { absence, doubt } = expected;
        if (doubt !== undefined) this.#incomplete.add(expected, doubt);
        // An abandoned move leaves such a name too, but in its destination.
        const isDeletedFrom = (path: string): boolean =>
          paths.has(`${path}/${doomedName(expected, "delete")}`);
        if (absence === undefined) this.#present.set(idKeyOf(expected), expected);
        else if (!expected.mayBeDeletedFrom.some(isDeletedFrom))
          this.#startsEmpty(expected, absence);
      }
    }
    this.#strays = new Set(strays.filter((name) => !unaudited.has(withoutHex(name))));
    // A mark that cannot be removed is evaluated again at the next start.
    await Promise.allSettled(settled.map((path) => this.#options.files.remove(path)));
  }

  #hasCheckpoint({ topic, partition }: NamedReplica): boolean {
    const key = offsetsKey(topic, partition);
    return this.#options.directories.some(({ checkpoints }) => checkpoints.highWatermarks.has(key));
  }

  #unconfirmedMarks(name: string, paths: ReadonlySet<string>): string[] {
    return this.#options.directories
      .map(({ path }) => markPath({ logDirectory: path, name }, "unconfirmed"))
      .filter((path) => paths.has(path));
  }

  /** Finds logs that end below their checkpointed high watermark, or were set aside. */
  async afterOpening(cluster: ClusterImage): Promise<void> {
    const { partition } = this.#options;
    const shortened: AuditedLog[] = [];
    const opened: NamedReplica[] = [];
    for (const replica of this.#ownReplicas(cluster)) {
      if (partition(replica) !== undefined) opened.push(replica);
      else if (this.#mayBeRetried(replica)) {
        this.#unopened.set(idKeyOf(replica), { ...replica, highWatermark: 0, durableOffset: 0 });
      }
    }
    for (const [key, expected] of this.#present) {
      const openedEnd = partition(expected) === undefined ? undefined : this.#openedEnds.get(key);
      const endOffset = openedEnd ?? expected.highWatermark;
      if (endOffset < expected.highWatermark) shortened.push({ ...expected, endOffset });
      if (this.isUnopened(expected)) this.#unopened.set(key, expected);
    }
    this.#present.clear();
    this.#openedEnds.clear();
    await this.#audit(opened, shortened, "start");
  }

  /** Marks a shortened replica, in case the process dies between its opening and its audit. */
  async beforeLowering(replica: SurveyedReplica, endOffset: number): Promise<void> {
    const atStart = this.#present.get(idKeyOf(replica));
    const expected = atStart ?? this.#unopened.get(idKeyOf(replica));
    if (expected === undefined || endOffset >= expected.highWatermark) return;
    if (endOffset < expected.durableOffset) {
      const mode = atStart === undefined ? "attempt" : "start";
      this.#withhold(expected, shortenedText({ ...expected, endOffset }), mode);
    }
    await this.#incomplete.markEarly(replica);
  }

  isUnopened(replica: PartitionRef): boolean {
    return this.#unopened.size > 0 && this.#unopened.has(idKeyOf(replica));
  }

  /** Returns the argument for `afterRetry`; undefined if the replica needs no later audit. */
  opened(replica: PartitionRef, endOffset: number): AuditedLog | undefined {
    const key = idKeyOf(replica);
    if (this.#present.has(key) && !this.#openedEnds.has(key)) this.#openedEnds.set(key, endOffset);
    if (!this.isUnopened(replica)) return undefined;
    const audited = this.#unopened.get(idKeyOf(replica)) as Audited;
    this.#unopened.delete(idKeyOf(replica));
    return { ...audited, endOffset };
  }

  /** As `afterOpening`, for retried replicas. After a Fault nothing is recorded: call it again. */
  afterRetry(replicas: readonly AuditedLog[], isLastAttempt: boolean): Promise<void> {
    const shortened = replicas.filter(({ endOffset, highWatermark }) => endOffset < highWatermark);
    return this.#audit(replicas, shortened, isLastAttempt ? "last attempt" : "attempt");
  }

  /** Forgets the unopened replicas that were deleted or reassigned. */
  follow({ topics }: ClusterImage): void {
    for (const [key, { topicId, partition }] of this.#unopened) {
      const replicas = topics.get(topicId)?.partitions[partition]?.replicas;
      if (!replicas?.includes(this.#options.nodeId)) this.#unopened.delete(key);
    }
  }

  /** A replica that may be in an offline log directory stays closed until the next start. */
  #mayBeRetried(replica: NamedReplica): boolean {
    const { directories } = this.#options;
    const name = partitionDirectoryName(replica);
    const isFound = directories.some((one) => !isOffline(one) && one.replicas.has(name));
    return isFound || !directories.some(isOffline);
  }

  async #audit(
    opened: readonly NamedReplica[],
    shortened: readonly AuditedLog[],
    mode: AuditMode,
  ): Promise<void> {
    const { logger, directories } = this.#options;
    if (shortened.length === 0 && directories.every((one) => one.wasClean)) return;
    const moved = await this.#auditNewStrays(opened, mode);
    for (const replica of shortened) {
      if (moved.has(doomedName(replica, "stray"))) continue;
      const { endOffset, durableOffset } = replica;
      const cause = shortenedText(replica);
      this.losses++;
      logger.warn(`Replica ${partitionDirectoryName(replica)} starts shortened: ${cause}`);
      // After a power loss the registration is unclean, and the other replicas may have lost more.
      if (endOffset < durableOffset) this.#withhold(replica, cause, mode);
      else this.#incomplete.addShortened(replica);
    }
  }

  /** Checks the directories that the opening has set aside. Returns their names without hex. */
  async #auditNewStrays(opened: readonly NamedReplica[], mode: AuditMode): Promise<Set<string>> {
    const ids = new Map<string, Uuid | "none" | undefined>();
    const mustSucceed = mode === "attempt";
    for (const { path, name } of await this.#list({ mustSucceed })) {
      if (!name.endsWith("-stray") || this.#strays.has(name)) continue;
      const reading = readTopicId(this.#options.files, `${path}/${name}`);
      ids.set(withoutHex(name), await (mustSucceed ? reading : reading.catch(() => undefined)));
    }
    for (const replica of ids.size === 0 ? [] : opened) {
      const name = doomedName(replica, "stray");
      const id = ids.get(name);
      // With a valid id, the directory and its checkpoints belonged to a deleted topic.
      if (!ids.has(name) || (id !== undefined && id !== "none")) continue;
      const cause = "its records were set aside, because their directory has lost its topic id";
      this.losses++;
      this.#options.logger.warn(
        `Replica ${partitionDirectoryName(replica)} starts empty: ${cause}`,
      );
      // A torn file is an ordinary lost write, which all replicas may have.
      if (id === "none") this.#incomplete.addShortened(replica);
      else this.#withhold(replica, cause, mode);
    }
    return new Set(ids.keys());
  }

  #withhold(replica: NamedReplica, cause: string, mode: AuditMode): void {
    if (mode !== "start") this.#incomplete.addLate(replica, cause);
    else this.#incomplete.add(replica, cause);
  }

  *#ownReplicas({ topics }: ClusterImage): Generator<NamedReplica> {
    const { nodeId, owns } = this.#options;
    for (const { id: topicId, name: topic, partitions } of topics.values()) {
      for (const { partition, replicas } of partitions) {
        if (replicas.includes(nodeId) && owns(topicId, partition)) {
          yield { topic, topicId, partition };
        }
      }
    }
  }

  #startsEmpty(replica: ExpectedReplica, cause: string): void {
    const { highWatermark } = replica;
    const had = highWatermark > 0 ? `; its high watermark was ${highWatermark}` : "";
    this.losses++;
    const name = partitionDirectoryName(replica);
    this.#options.logger.warn(`Replica ${name} starts empty: ${cause}${had}`);
    this.#incomplete.add(replica, cause);
  }

  /** Withholds the marked replicas again. Returns the marks of those whose directory is back. */
  async #resume(entries: readonly Entry[], { topics }: ClusterImage): Promise<string[]> {
    const { owns, files, directories } = this.#options;
    const obsolete: string[] = [];
    const marks = entries.filter(({ name }) => parseMarkName(name) !== undefined);
    for (const [name, copies] of Map.groupBy(marks, (entry) => entry.name)) {
      const marked = parseMarkName(name);
      if (marked === undefined || !owns(marked.topicId, marked.partition)) continue;
      const topic = topics.get(marked.topicId)?.name ?? marked.topicId;
      const paths = copies.map(({ path }) => `${path}/${name}`);
      // Several log directories can have the mark, and one copy may be unreadable.
      let missingDirectory: Uuid | undefined;
      for (const path of paths) missingDirectory ??= await readMark(files, path);
      const replica = { ...marked, topic, missingDirectory };
      const original = directories.find(({ id }) => id === missingDirectory);
      // A duplicate that has superseded the original lacks none of its committed records.
      const own = partitionDirectoryName(replica);
      const isBack = original?.replicas.has(own) || original?.duplicates?.has(own);
      if (isBack) obsolete.push(...paths);
      else this.#incomplete.add(replica, "it was incomplete at an earlier startup", true);
    }
    return obsolete;
  }

  async #list({ mustSucceed = false } = {}): Promise<Entry[]> {
    const { directories, files, logger } = this.#options;
    const lists: Entry[][] = [];
    for (const { path } of directories.filter((directory) => !isOffline(directory))) {
      try {
        lists.push(((await files.list(path)) ?? []).map(({ name }) => ({ path, name })));
      } catch (error) {
        if (mustSucceed || !(error instanceof Fault)) throw error;
        logger.error({ err: error }, `Cannot check the replicas in "${path}": ${error.message}`);
      }
    }
    return lists.flat();
  }
}

function shortenedText({ endOffset, highWatermark }: AuditedLog): string {
  return `its log ends at offset ${endOffset}, below high watermark ${highWatermark}`;
}

const NO_HEX = "0".repeat(32);

function doomedName(replica: NamedReplica, fate: "delete" | "stray"): string {
  return doomedDirectoryName(partitionDirectoryName(replica), { hex: NO_HEX, fate });
}

function withoutHex(name: string): string {
  return name.replace(/[0-9a-f]{32}(?=-(delete|stray)$)/, NO_HEX);
}
