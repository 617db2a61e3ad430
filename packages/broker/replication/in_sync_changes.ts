// Asks the controller to change the in-sync replicas of partitions that this reactor leads. Sends
// one request at a time, for all partitions that need a change, until it is answered.
// Which replicas count meanwhile is up to `replica/isr/leadership.ts`.

import {
  type Clock,
  Fault,
  idKeyOf,
  type NodeId,
  type PartitionRef,
  reason,
  sleep,
} from "@odradek/base";
import type { PartitionImage } from "@odradek/metadata";
import { type ErrorName, errorName } from "@odradek/protocol/errors";
import { AlterPartition } from "@odradek/protocol/messages/alter_partition";
import { Refusal } from "@odradek/protocol/refusal";
import type { RequestDraft, Response } from "@odradek/protocol/schema/mod";
import type { ControllerLink } from "../cluster/controller_link.ts";
import type { ChangeEnd, InSyncChange } from "../replica/isr/leadership.ts";
import type { Replica } from "../replica/replica.ts";

export interface InSyncChangesOptions {
  readonly nodeId: NodeId;
  readonly brokerEpoch: () => number;
  readonly controller: Pick<ControllerLink, "ask">;
  /** Finds a partition that this reactor owns. Undefined if it is gone. */
  readonly partition: (ref: PartitionRef) => Replica | undefined;
  readonly clock: Clock;
  readonly warn: (message: string, error: unknown) => void;
}

interface Wish {
  readonly partition: Replica;
  readonly change: InSyncChange;
  /** The ISR size at the request. The new metadata can arrive before the response. */
  readonly sizeBefore: number;
}

type Answer = Response<typeof AlterPartition>;
type PartitionAnswer = Answer["topics"][number]["partitions"][number];
type Topics = RequestDraft<typeof AlterPartition>["topics"];

const VERSION = 3;
const RETRY_MS = 50;
/** Keeps a request far below the limit on its elements. */
const PARTITIONS_MAX = 2000;

/** How a change has ended, by error. After any other error it is asked for again. */
const ENDS = new Map<ErrorName, ChangeEnd>([
  ["NONE", "taken"],
  ["INELIGIBLE_REPLICA", "not applied"],
  ["OPERATION_NOT_ATTEMPTED", "not applied"],
  ["FENCED_LEADER_EPOCH", "refused"],
  ["INVALID_UPDATE_VERSION", "refused"],
  ["INVALID_REQUEST", "refused"],
  ["UNKNOWN_TOPIC_ID", "refused"],
  ["UNKNOWN_TOPIC_OR_PARTITION", "refused"],
  ["NEW_LEADER_ELECTED", "refused"],
]);

export class InSyncChanges {
  readonly #options: InSyncChangesOptions;
  /** The partitions to look at, by `idKeyOf`. */
  readonly #waiting = new Map<string, PartitionRef>();
  readonly #stopping = new AbortController();
  #isAsking = false;
  /** How many changes have removed replicas, added some, or failed. */
  readonly counts = { shrinks: 0, expands: 0, failures: 0 };

  constructor(options: InSyncChangesOptions) {
    this.#options = options;
  }

  /** Looks soon whether a partition needs a change. */
  add(partition: PartitionRef): void {
    this.#waiting.set(idKeyOf(partition), partition);
    if (!this.#isAsking) void this.#askAll();
  }

  stop(): void {
    this.#stopping.abort(new Fault("in use", "The broker is stopping"));
  }

  async #askAll(): Promise<void> {
    const { clock } = this.#options;
    const { signal } = this.#stopping;
    this.#isAsking = true;
    // Changes of one turn of the event loop go into one request.
    await Promise.resolve();
    while (this.#waiting.size > 0 && !signal.aborted) {
      const wishes = this.#wishes();
      const again = wishes.length === 0 ? [] : await this.#ask(wishes);
      for (const { partition } of again) this.#waiting.set(idKeyOf(partition), partition);
      // The sleep rejects only at a stop.
      if (again.length > 0) await sleep(clock, RETRY_MS, signal).catch(() => undefined);
    }
    this.#isAsking = false;
  }

  #wishes(): Wish[] {
    const named = [...this.#waiting.values().take(PARTITIONS_MAX)];
    for (const ref of named) this.#waiting.delete(idKeyOf(ref));
    return named.flatMap((ref) => {
      const partition = this.#options.partition(ref);
      const change = partition?.wantedInSync();
      if (partition === undefined || change === undefined) return [];
      return [{ partition, change, sizeBefore: partition.inSyncCount }];
    });
  }

  /** Returns the changes that have to be asked for again. */
  async #ask(wishes: readonly Wish[]): Promise<readonly Wish[]> {
    const { nodeId: brokerId, brokerEpoch, controller, warn } = this.#options;
    let answer: Answer;
    try {
      answer = await controller.ask(AlterPartition, VERSION, {
        brokerId,
        brokerEpoch: BigInt(brokerEpoch()),
        topics: topicsOf(wishes),
      });
    } catch (error) {
      if (!(error instanceof Fault || error instanceof Refusal)) throw error;
      if (this.#stopping.signal.aborted) return [];
      warn(`Cannot report in-sync replicas to the controller: ${reason(error)}`, error);
      return wishes;
    }
    if (answer.errorCode !== 0) return wishes;
    const answers = new Map(answer.topics.flatMap(({ topicId, partitions }) =>
      partitions.map((one) => [idKeyOf({ topicId, partition: one.partitionIndex }), one] as const)
    ));
    return wishes.filter((wish) => !this.#settle(wish, answers.get(idKeyOf(wish.partition))));
  }

  /** Returns whether the change has ended. */
  #settle(wish: Wish, answer: PartitionAnswer | undefined): boolean {
    const before = wish.sizeBefore;
    const end = settle(wish, answer);
    const after = wish.change.isr.length;
    if (end !== undefined && end !== "taken") this.counts.failures++;
    else if (end === "taken" && after < before) this.counts.shrinks++;
    else if (end === "taken" && after > before) this.counts.expands++;
    return end !== undefined;
  }
}

/** Returns how the change has ended. Undefined if it must be asked for again. */
function settle(
  { partition, change }: Wish,
  answer: PartitionAnswer | undefined,
): ChangeEnd | undefined {
  const end = ENDS.get(errorName(answer?.errorCode ?? -1));
  if (answer === undefined || end === undefined) return undefined;
  const { isr, leaderEpoch, partitionEpoch } = answer;
  // Another leader has been elected since, of which the metadata will tell.
  if (end === "taken" && leaderEpoch !== change.leaderEpoch) {
    partition.inSyncEnded(change, { end: "refused" });
    return "refused";
  }
  const image: Partial<PartitionImage> = { isr: isr as NodeId[], partitionEpoch };
  partition.inSyncEnded(change, { end, image });
  return end;
}

function topicsOf(wishes: readonly Wish[]): Topics {
  const topics = new Map<string, Topics[number]>();
  for (const { partition: { topicId, partition }, change } of wishes) {
    const { leaderEpoch, partitionEpoch, isr } = change;
    const partitions = topics.get(topicId)?.partitions ?? [];
    const newIsrWithEpochs = isr.map(({ id, brokerEpoch }) => ({
      brokerId: id,
      brokerEpoch: BigInt(brokerEpoch),
    }));
    const one = { partitionIndex: partition, leaderEpoch, partitionEpoch, newIsrWithEpochs };
    topics.set(topicId, { topicId, partitions: [...partitions, one] });
  }
  return [...topics.values()];
}
