// The replicas of a reactor that may lack records that they had. Applies `withholding.ts` to them
// on each change of the metadata, and tells the controller.

import {
  type Clock,
  Fault,
  type Files,
  idKeyOf,
  type NodeId,
  type PartitionRef,
  type Timer,
  type Uuid,
} from "@odradek/base";
import {
  type ClusterImage,
  CONFIG_RESOURCE,
  configKey,
  EMPTY_IMAGE,
  hasDirectories,
  LOST_DIRECTORY,
} from "@odradek/metadata";
import { type ResolvedConfig, topicSetting } from "@odradek/metadata/configs/mod";
import type { Logger } from "@odradek/network";
import { isOffline, type LogDirectory } from "../directories/log_directories.ts";
import type { NamedReplica } from "../partitions/opening/replica_log.ts";
import type { Replica } from "../replica/replica.ts";
import {
  latestChanges,
  type MarkChange,
  markName,
  removeMarks,
  writeMarks,
} from "./incomplete_marks.ts";
import { areOthersLost, verdictOf, type Withholding } from "./withholding.ts";

export interface IncompleteReplicasOptions {
  readonly nodeId: NodeId;
  readonly directories: readonly LogDirectory[];
  readonly config: () => ResolvedConfig;
  readonly files: Files;
  readonly clock: Clock;
  readonly logger: Pick<Logger, "info" | "warn" | "error">;
  /** Returns a replica if it is open. */
  readonly partition: (replica: PartitionRef) => Replica | undefined;
  /** Tells the controller the log directory of a replica. */
  readonly assign: (replica: PartitionRef, directoryId: Uuid) => void;
}

interface ShortReplica extends NamedReplica {
  /** Its checkpointed high watermark at the start. */
  readonly committedOffset: number;
  /** The offset at which its log ended then; Infinity if the log is unread. */
  readonly keepOffset: number;
}

export interface WithheldReplica extends ShortReplica {
  readonly cause: string;
  /**
   * The log directory with its records, if an operator may bring that back, as by mounting a
   * volume. `LOST_DIRECTORY` if its id is unknown.
   */
  readonly missingDirectory: Uuid | undefined;
  /** Whether its mark is on disk; undefined if that is outdated. */
  isMarked: boolean | undefined;
}

interface Incomplete extends WithheldReplica {
  /** Undefined before the first decision. */
  verdict: Withholding | undefined;
  /** Monotonic ms since when `areOthersLost` is true. */
  othersLostSinceMs?: number | undefined;
  /** It was found while the broker was unfenced, and the controller may still trust it. */
  isLate?: boolean | undefined;
}

/** Catching up changes no metadata, so it is checked at this interval. */
const CHECK_MS = 250;

export class IncompleteReplicas {
  readonly #options: IncompleteReplicasOptions;
  readonly #all = new Map<string, Incomplete>();
  /** The lowest end offset that a leader has reported. */
  readonly #leaderEnds = new WeakMap<Replica, number>();
  /** The changes that wait for `persist` or `follow`, so that one sync covers many. */
  readonly #early: MarkChange[] = [];
  /** Withheld replicas that are reported to the controller after their marks. */
  readonly #unassigned: PartitionRef[] = [];
  /** The changes of the marks that have failed, in order. */
  #unwritten: readonly MarkChange[] = [];
  #image = EMPTY_IMAGE;
  #marking: Promise<void> = Promise.resolve();
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(options: IncompleteReplicasOptions) {
    this.#options = options;
  }

  get withheldCount(): number {
    return [...this.#all.values()].filter(({ verdict }) => verdict === "withheld").length;
  }

  has(replica: PartitionRef): boolean {
    return this.#all.size > 0 && this.#all.has(idKeyOf(replica));
  }

  /** Whether its records are in a missing log directory. */
  mayReturn(replica: PartitionRef): boolean {
    return this.#all.get(idKeyOf(replica))?.missingDirectory !== undefined;
  }

  isWithheld(replica: PartitionRef): boolean {
    return this.#all.size > 0 && this.#all.get(idKeyOf(replica))?.verdict === "withheld";
  }

  /**
   * Takes effect with the next `follow`. A late replica is decided at once, and is also withheld if
   * it is the leader or in the ISR.
   */
  add(replica: WithheldReplica, isLate: boolean): void {
    const known = this.#all.getOrInsert(idKeyOf(replica), { ...replica, verdict: undefined });
    if (!isLate) return;
    known.isLate = hasDirectories(this.#image);
    void this.follow(this.#image);
  }

  isLate(replica: PartitionRef): boolean {
    return this.#all.get(idKeyOf(replica))?.isLate === true;
  }

  /** For a replica that is not withheld. `isMarked`: an earlier run has left a mark to remove. */
  addLoss(replica: ShortReplica, isMarked: boolean): void {
    this.#early.push(...this.#lossMarks(replica, replica.keepOffset));
    if (isMarked) this.#early.push({ ...replica, isMarked: false });
  }

  /**
   * Writes the marks of an added replica, even before a decision that may remove them again. Fault
   * "disk" if no log directory accepts them.
   */
  async persist(replica: PartitionRef): Promise<void> {
    const known = this.#all.get(idKeyOf(replica));
    if (known !== undefined && !known.isMarked) {
      known.isMarked = true;
      this.#early.push({ ...known, isMarked: true });
    }
    await this.#writeEarly();
    if (this.#unmarked().has(idKeyOf(replica))) {
      throw new Fault("disk", "it has lost records, which no log directory can record");
    }
  }

  /** For a replica that stays offline until the next start, which gives the verdict. */
  markForNextStart({ topicId, partition }: PartitionRef): Promise<void> {
    this.#early.push({ topicId, partition, isMarked: true });
    return this.#writeEarly();
  }

  /** The keys of the replicas whose marks could not be written. */
  #unmarked(): Set<string> {
    return new Set(this.#unwritten.filter(({ isMarked }) => isMarked).map(idKeyOf));
  }

  #writeEarly(): Promise<void> {
    this.#marking = this.#marking.then(async () => {
      if (this.#early.length > 0) await this.#mark(this.#early.splice(0));
    });
    return this.#marking;
  }

  /** As `FollowerWatch.needsLeaderEnd`. */
  needsLeaderEnd(replica: Replica): boolean {
    return this.has(replica) && !this.#isAtLeaderEnd(replica);
  }

  /** The lowest offset counts, so that new writes cannot keep the replica behind. */
  leaderEndsAt(replica: Replica, endOffset: number): void {
    this.#leaderEnds.set(replica, Math.min(endOffset, this.#leaderEnds.get(replica) ?? Infinity));
  }

  #isAtLeaderEnd(replica: Replica): boolean {
    return replica.log.endOffset >= (this.#leaderEnds.get(replica) ?? Infinity);
  }

  /** Resolves when the marks are on disk. */
  follow(image: ClusterImage): Promise<void> {
    this.#image = image;
    const all = [...this.#all.values()];
    const behind = all.filter((one) => !this.#hasCaughtUp(one));
    const changes = all.flatMap((one) => this.#decide(one));
    for (const replica of behind.filter(({ verdict }) => verdict !== "withheld")) {
      const open = this.#options.partition(replica);
      const endOffset = open?.leadership?.startOffset ?? open?.log.endOffset ?? replica.keepOffset;
      changes.push(...this.#lossMarks(replica, endOffset));
    }
    if (this.#early.length > 0) void this.#writeEarly();
    if (changes.length + this.#unwritten.length + this.#unassigned.length > 0) {
      const unassigned = this.#unassigned.splice(0);
      this.#marking = this.#marking.then(async () => {
        await this.#mark(changes);
        const unmarked = this.#unmarked();
        for (const replica of unassigned.filter((one) => this.isWithheld(one))) {
          const waits = unmarked.has(idKeyOf(replica)) && this.#isAway(replica);
          if (waits) this.#unassigned.push(replica);
          else this.#options.assign(replica, LOST_DIRECTORY);
        }
      });
    }
    if (this.withheldCount > 0) this.#followSoon();
    return this.#marking;
  }

  /** Whether its directory in the metadata is not registered, so that it cannot be elected. */
  #isAway({ topicId, partition }: PartitionRef): boolean {
    const { nodeId, directories } = this.#options;
    const image = this.#image.topics.get(topicId)?.partitions[partition];
    const assigned = image?.directories[image.replicas.indexOf(nodeId)];
    return !directories.some(({ id }) => id === assigned);
  }

  #followSoon(): void {
    if (this.#timer !== undefined || this.#isStopped) return;
    this.#timer = this.#options.clock.schedule(CHECK_MS, () => {
      this.#timer = undefined;
      void this.follow(this.#image);
    });
  }

  stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#marking = this.#marking.then(() => this.#mark([]));
    return this.#marking;
  }

  #hasCaughtUp(replica: Incomplete): boolean {
    const open = this.#options.partition(replica);
    return open !== undefined && this.#isAtLeaderEnd(open);
  }

  /** A leader, or the only replica, cannot fetch the records that it lacks. */
  #lossMarks(replica: ShortReplica, endOffset: number): MarkChange[] {
    const { topicId, partition, committedOffset } = replica;
    const { nodeId } = this.#options;
    const image = this.#image.topics.get(topicId)?.partitions[partition];
    if (image?.leader !== nodeId && !image?.replicas.every((id) => id === nodeId)) return [];
    const fromOffset = Number.isFinite(endOffset) ? endOffset : undefined;
    const toOffset = committedOffset > endOffset ? committedOffset : undefined;
    return [{ topicId, partition, isMarked: true, loss: { fromOffset, toOffset } }];
  }

  #decide(replica: Incomplete): MarkChange[] {
    const { assign, logger, partition } = this.#options;
    const verdict = this.#verdictOf(replica);
    const wasWithheld = replica.verdict === "withheld";
    replica.verdict = verdict;
    replica.isLate &&= verdict === "withheld";
    if (verdict === "complete") this.#all.delete(idKeyOf(replica));
    if (verdict === "withheld" && !wasWithheld) {
      const image = this.#image.topics.get(replica.topicId)?.partitions[replica.partition];
      logger.warn(image?.replicas.length === 1 ? offlineText(replica) : withheldText(replica));
      // LOST overwrites the id of a missing directory in the metadata, so its mark comes first.
      const needsMark = replica.missingDirectory !== undefined && !replica.isMarked;
      if (needsMark) this.#unassigned.push(replica);
      else assign(replica, LOST_DIRECTORY);
    } else if (verdict !== "withheld" && wasWithheld) {
      logger.info(`Replica ${replica.topic}-${replica.partition} is no longer withheld`);
      const open = partition(replica);
      if (open !== undefined) assign(replica, open.directory.id);
    }
    const isMarked = verdict === "withheld";
    if (isMarked === replica.isMarked) return [];
    replica.isMarked = isMarked;
    return [{ ...replica, isMarked }];
  }

  #verdictOf(replica: Incomplete): Withholding {
    const { nodeId, config, clock } = this.#options;
    const { topics, brokers, configs } = this.#image;
    const image = topics.get(replica.topicId)?.partitions[replica.partition];
    if (!image?.replicas.includes(nodeId) || !hasDirectories(this.#image)) return "complete";
    replica.isLate &&= image.directories[image.replicas.indexOf(nodeId)] !== LOST_DIRECTORY;
    if (replica.isLate && image.replicas.length > 1 && image.isr.includes(nodeId))
      return "withheld";
    const overrides = configs.get(configKey(CONFIG_RESOURCE.topic, replica.topic)) ?? new Map();
    const nowMs = clock.monotonic();
    const isAlone = areOthersLost(image, { nodeId, brokers });
    replica.othersLostSinceMs = isAlone ? (replica.othersLostSinceMs ?? nowMs) : undefined;
    return verdictOf({
      othersLostMs: nowMs - (replica.othersLostSinceMs ?? nowMs),
      nodeId,
      image,
      brokers,
      hasCaughtUp: this.#hasCaughtUp(replica),
      mayReturn: replica.missingDirectory !== undefined,
      allowsUnclean: topicSetting("unclean.leader.election.enable", overrides, config()),
    });
  }

  async #mark(changes: readonly MarkChange[]): Promise<void> {
    const { files, logger, directories } = this.#options;
    const online = directories.filter((one) => !isOffline(one)).map(({ path }) => path);
    const isRetry = this.#unwritten.length > 0;
    let left = latestChanges([...this.#unwritten, ...changes]);
    try {
      // A loss mark must be durable before the mark that it replaces is removed.
      const marks = left.filter(({ isMarked }) => isMarked);
      for (const err of await writeMarks(files, online, marks)) {
        logger.warn({ err }, `Recorded incomplete replicas in other directories: ${err.message}`);
      }
      left = left.filter(({ isMarked }) => !isMarked);
      await removeMarks(files, online, left);
      this.#unwritten = [];
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      this.#unwritten = left;
      this.#followSoon();
      if (isRetry) return;
      logger.error({ err: error }, `Cannot record the incomplete replicas yet: ${error.message}`);
    }
  }
}

function withheldText(replica: Incomplete): string {
  const { topic, partition, cause } = replica;
  return (
    `Replica ${topic}-${partition} is withheld from leader elections: ${cause}. If the partition ` +
    "has no leader, first start its other replicas. If it still has none, and you have an intact " +
    `directory of this replica, stop this broker, bring it back and delete ${markName(replica)} ` +
    "from the log directories. Or accept a loss of records: run `odradek leader-election " +
    `--election-type most-complete --topic ${topic} --partition ${partition}\`, check its plan, ` +
    "and repeat it with --execute. If all replicas have lost their log directories, set " +
    "unclean.leader.election.enable=true on the topic"
  );
}

function offlineText(replica: Incomplete): string {
  const { topic, partition, cause, missingDirectory } = replica;
  const mark = missingDirectory === LOST_DIRECTORY ? `, delete ${markName(replica)}` : "";
  return (
    `Replica ${topic}-${partition} is withheld from leader elections: ${cause}. It is the only ` +
    "one, so the partition is offline. Stop this broker, bring back its volume or " +
    `directory${mark}, and start it. Or continue without its records: run ` +
    `\`odradek leader-election --election-type unclean --topic ${topic} --partition ${partition}\``
  );
}
