// Finds the partition of each message: by the partitioner of the program, or as DefaultPartitioner
// does without making an object for each message.

import { systemRandom } from "@odradek/base";
import { murmur2, type PartitionView, type TopicView } from "@odradek/client/internal";
import type { RecordForm } from "@odradek/protocol/records/writing/record_form";
import { Partitioners } from "../partitioners/partitioners.ts";
import type { PartitionMetadata } from "../types/cluster.ts";
import type { ICustomPartitioner, Message } from "../types/producer.ts";

export interface MessagePlacing {
  /** Those of all messages, as far as they are known before any is written. */
  before(topic: TopicView, messages: readonly Message[]): readonly (number | undefined)[];
  /** That of a message for which `before` has none. `form`: the message's, already filled. */
  of(topic: TopicView, form: RecordForm): number;
}

export function messagePlacing(createPartitioner?: ICustomPartitioner | null): MessagePlacing {
  const isDefault = !createPartitioner || createPartitioner === Partitioners.DefaultPartitioner;
  return isDefault ? new DefaultChoice() : new OwnChoice(createPartitioner);
}

class OwnChoice implements MessagePlacing {
  readonly #partitioner: ReturnType<ICustomPartitioner>;
  readonly #known = new WeakMap<TopicView, PartitionMetadata[]>();

  constructor(createPartitioner: ICustomPartitioner) {
    this.#partitioner = createPartitioner();
  }

  before(topic: TopicView, messages: readonly Message[]): number[] {
    let partitionMetadata = this.#known.get(topic);
    if (partitionMetadata === undefined) {
      partitionMetadata = topic.partitions.map(partitionMetadataOf);
      this.#known.set(topic, partitionMetadata);
    }
    const about = { topic: topic.name, partitionMetadata };
    return messages.map((message) => Number(this.#partitioner({ ...about, message })));
  }

  of(): number {
    return Number.NaN;
  }
}

/** A partition as partitioners and assigners get it. */
export function partitionMetadataOf(view: PartitionView): PartitionMetadata {
  return {
    partitionErrorCode: 0,
    partitionId: view.partition,
    leader: view.leader ?? -1,
    replicas: [...view.replicas],
    isr: [...view.inSyncReplicas],
    offlineReplicas: [...view.offlineReplicas],
  };
}

interface Turns {
  readonly view: TopicView;
  /** Where messages without a key go in turn. */
  readonly partitions: readonly number[];
  next: number;
}

const NONE: readonly (number | undefined)[] = [];

class DefaultChoice implements MessagePlacing {
  readonly #turns = new Map<string, Turns>();

  before(_topic: TopicView, messages: readonly Message[]): readonly (number | undefined)[] {
    const isOneNamed = messages.some(({ partition }) => isGiven(partition));
    if (!isOneNamed) return NONE;
    return messages.map(({ partition }) => (isGiven(partition) ? Number(partition) : undefined));
  }

  of(topic: TopicView, { key, keyLength }: RecordForm): number {
    if (keyLength >= 0) return (murmur2(key, keyLength) & 0x7fff_ffff) % topic.partitions.length;
    let turns = this.#turns.get(topic.name);
    if (turns?.view !== topic) {
      const next = turns?.next ?? systemRandom.below(0x7fff_ffff);
      turns = { view: topic, partitions: writable(topic), next };
      this.#turns.set(topic.name, turns);
    }
    turns.next = (turns.next + 1) % turns.partitions.length;
    return turns.partitions[turns.next] as number;
  }
}

function isGiven(partition: number | null | undefined): partition is number {
  return partition !== undefined && partition !== null;
}

/** Those with a leader; if none has one, all. */
function writable({ partitions }: TopicView): number[] {
  const led = partitions.filter(({ leader }) => leader !== undefined);
  return (led.length > 0 ? led : partitions).map(({ partition }) => partition);
}
