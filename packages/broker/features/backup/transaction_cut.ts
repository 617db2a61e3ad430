// Divides transactions into those that a point has whole, and those that its restore aborts. No
// commit waits for it. All markers of a transaction have the time of the coordinator's decision:
//
// 1. Wait for the markers of earlier commits, and read each partition's high watermark.
// 2. Read each transaction coordinator's clock, and wait for the markers of the commits until then.
// 3. Read the high watermarks again, and check that no coordinator has moved or set its clock back.
//
// Times matter only between the two high watermarks, and only by one coordinator's clock. Skew
// between brokers, a step during the uploads, and the markers of other clusters thus do no harm.

import { idKeyOf, type PartitionRef } from "@odradek/base";
import { type ClusterImage, type TopicImage, topicNamed } from "@odradek/metadata";
import { CUT_STEPS } from "@odradek/protocol/messages/odradek/backup";
import { Refusal } from "@odradek/protocol/refusal";
import type {
  BackedUpGroup,
  BackedUpPartition,
  BackupPoint,
} from "@odradek/protocol/schemas/backup";
import { GROUPS } from "../../groups/coordinator_kind.ts";
import { TRANSACTIONS } from "../../transactions/coordinator_kind.ts";
import { CLOCK_TOLERANCE_MS } from "./coordinator_state.ts";
import type { LeaderPolls, LeaderTask } from "./leader_polls.ts";
import type {
  CoordinatorReading,
  CutPosition,
  PollResult,
  TransactionalOffset,
} from "./service.ts";
import { withTransactionalOffsets } from "./transactional_offsets.ts";

export interface CutOptions {
  readonly polls: LeaderPolls;
  /** A task that is given up makes the point incomplete. */
  readonly tasksOf: (
    topic: TopicImage | undefined,
    acceptorOf: (partition: number) => LeaderTask["accept"],
  ) => LeaderTask[];
  /** The topics that the point includes. */
  readonly topicsOf: (image: ClusterImage) => readonly TopicImage[];
}

/** By partition of `__transaction_state`. */
type Readings = Map<number, CoordinatorReading>;
/** By `idKeyOf`; null for a partition that was given up. */
type Positions = Map<string, CutPosition | null>;

/** The position of a partition before it was created. */
const EMPTY: CutPosition = { stableOffset: 0, highWatermark: 0 };

export class TransactionCut {
  /** Why the point must be taken again. */
  problem: string | undefined;
  readonly #options: CutOptions;
  /** Unused: the cluster has never had a transaction. Unsupported: a broker runs 0.5.0 or older. */
  #state: "unused" | "active" | "unsupported" = "unused";
  #first: Readings = new Map();
  #before: Positions = new Map();
  #after: Positions = new Map();
  readonly #coordinators: { timeMs: number; producerIds: number[] }[] = [];
  readonly #offsets: (readonly TransactionalOffset[])[] = [];

  constructor(options: CutOptions) {
    this.#options = options;
  }

  /** Step 1. Returns an image with the leaders that have committed those markers. */
  async begin(): Promise<ClusterImage> {
    const { polls } = this.#options;
    const topic = topicNamed(await polls.syncMetadata(), TRANSACTIONS.topic.name);
    if (topic !== undefined) this.#state = "active";
    this.#first = await this.#readCoordinators(topic, CUT_STEPS.before);
    const image = await polls.syncMetadata();
    this.#before = await this.#readPositions(image, CUT_STEPS.before);
    return image;
  }

  /**
   * Steps 2 and 3, after the group offsets are read: an application must not skip input whose
   * output is aborted. Returns an image with all partitions of the transactions before the cut.
   */
  async take(): Promise<ClusterImage> {
    const { polls } = this.#options;
    const topic = topicNamed(await polls.syncMetadata(), TRANSACTIONS.topic.name);
    const cuts = await this.#readCoordinators(topic, CUT_STEPS.cut);
    const image = await polls.syncMetadata();
    this.#after = await this.#readPositions(image, CUT_STEPS.after);
    if (this.#state !== "active") return image;
    const lasts = await this.#readCoordinators(topic, CUT_STEPS.after);
    for (const [partition, cut] of cuts) {
      const [first = cut, last = cut] = [this.#first.get(partition), lasts.get(partition)];
      if (!isSteady(first, cut) || !isSteady(cut, last)) {
        this.problem = `transaction coordinator ${partition} has moved, or its clock has stepped`;
      }
      // A producer may have begun after the cut, or exhausted its epochs and changed its id.
      const producerIds = [...new Set([...cut.producerIds, ...last.producerIds])];
      if (producerIds.length > 0) this.#coordinators.push({ timeMs: cut.timeMs, producerIds });
    }
    return image;
  }

  positionBefore(ref: PartitionRef): CutPosition | null {
    if (this.#state !== "active") return null;
    const position = this.#before.get(idKeyOf(ref));
    return position === undefined ? EMPTY : position;
  }

  /** Takes the result of a partition's upload. */
  rangeOf(topic: TopicImage, partition: number, result: PollResult): BackedUpPartition["cutRange"] {
    if (this.#state !== "active") return null;
    const ref = { topicId: topic.id, partition };
    const [before, after] = [this.positionBefore(ref), this.#after.get(idKeyOf(ref))];
    const name = `partition ${topic.name}-${partition}`;
    if (result.isCompactedPastCut) this.problem = `${name} may have been compacted meanwhile`;
    if (before && after)
      return { startOffset: before.highWatermark, endOffset: after.highWatermark };
    this.problem = `${name} has become available`;
    return null;
  }

  /** `image` is from after the uploads. Returns null if the point has no cut. */
  finish(image: ClusterImage): BackupPoint["transactionCut"] {
    if (this.#state === "unused" && image.topicIds.has(TRANSACTIONS.topic.name)) {
      this.problem = "the first transaction has begun";
    }
    return this.#state === "unsupported" ? null : { coordinators: this.#coordinators };
  }

  /** Adds the offsets that transactions have committed between their reading and the cut. */
  withOffsets(groups: readonly BackedUpGroup[]): readonly BackedUpGroup[] {
    if (this.#state !== "active") return groups;
    const times = new Map(
      this.#coordinators.flatMap(({ timeMs, producerIds }) =>
        producerIds.map((id) => [id, timeMs]),
      ),
    );
    const isBeforeCut = ({ producerId, timestamp }: TransactionalOffset): boolean =>
      timestamp <= (times.get(producerId) ?? Number.POSITIVE_INFINITY);
    return withTransactionalOffsets(groups, this.#offsets.flat().filter(isBeforeCut));
  }

  /** A commit is acknowledged before its markers are written, so all but the last step wait. */
  async #readCoordinators(topic: TopicImage | undefined, step: number): Promise<Readings> {
    const { polls, tasksOf } = this.#options;
    const readings: Readings = new Map();
    const tasks = tasksOf(topic, (partition) => {
      let awaited: Set<string> | undefined;
      return ({ committing, coordinator }) => {
        if (committing === null) return false;
        const known = readings.get(partition);
        if (coordinator === null) this.#state = "unsupported";
        else if (known === undefined || !isSteady(known, coordinator)) {
          readings.set(partition, coordinator);
          awaited = undefined;
        }
        awaited = new Set(committing.filter((one) => awaited?.has(one) ?? true));
        const [first] = awaited;
        if (first === undefined || step === CUT_STEPS.after) return true;
        throw new Refusal("CONCURRENT_TRANSACTIONS", `Waiting for the commit markers of ${first}`);
      };
    });
    await polls.complete(tasks.map((task) => ({ ...task, step })));
    return readings;
  }

  async #readPositions(image: ClusterImage, step: number): Promise<Positions> {
    const { polls, tasksOf, topicsOf } = this.#options;
    const positions: Positions = new Map();
    if (this.#state !== "active") return positions;
    const taskOf = (task: LeaderTask): LeaderTask => ({
      ...task,
      step,
      beforeCut: step === CUT_STEPS.after ? this.positionBefore(task) : null,
      accept: ({ position, transactionalOffsets, log, groups }) => {
        // An older broker ignores the step.
        if (log !== null || groups !== null) this.#state = "unsupported";
        else if (position === null) return false;
        positions.set(idKeyOf(task), position);
        if (transactionalOffsets.length > 0) this.#offsets.push(transactionalOffsets);
        return true;
      },
      // The partition's upload reports the problem, or makes the point start again.
      giveUp: () => void positions.set(idKeyOf(task), null),
    });
    const topics = [topicNamed(image, GROUPS.topic.name), ...topicsOf(image)];
    await polls.complete(topics.flatMap((topic) => tasksOf(topic, () => () => false)).map(taskOf));
    return positions;
  }
}

/** Whether one clock, which has not gone back, has dated all decisions between two readings. */
function isSteady(earlier: CoordinatorReading, later: CoordinatorReading): boolean {
  return (
    later.leaderEpoch === earlier.leaderEpoch &&
    later.clockStepMs === earlier.clockStepMs &&
    later.clockOriginMs >= earlier.clockOriginMs - CLOCK_TOLERANCE_MS
  );
}
