// One decision of the balancer: ends the reassignments that are over or stuck, and starts others.

import type { NodeId, TopicPartition } from "@odradek/base";
import { runSteps } from "@odradek/base/steps";
import { type ClusterImage, type PartitionImage, topicNamed } from "@odradek/metadata";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import { decideAlterPartitionReassignments } from "../decide/alter_partition_reassignments.ts";
import type { Circumstances } from "../decide/decision.ts";
import { activeBrokers, isReassigning } from "./health.ts";
import { Ledger } from "./ledger.ts";
import { nextStep } from "./planning.ts";
import type { MoveInFlight } from "./stalls.ts";

/** A planned move that has steps left. */
export interface QueuedMove extends TopicPartition {
  /** The replicas that the partition must have for the next step to be valid. */
  expected: readonly number[];
  readonly target: readonly number[];
}

/** The replicas that one broker receives at a time. */
const INCOMING_MAX = 4;
/** Limits the size of the batch and of the ledger. */
const STARTS_MAX = 200;

export class Round {
  /** The partitions of which this round has started to copy a replica. */
  readonly copied: TopicPartition[] = [];
  /** The balancer's reassignments that can make progress: those whose partition has a leader. */
  readonly inFlight: MoveInFlight[] = [];
  readonly #image: ClusterImage;
  readonly #given: Circumstances;
  readonly #ledger: Ledger;
  readonly #active: ReadonlySet<NodeId>;
  readonly #records: MetadataRecordDraft[] = [];
  readonly #incoming = new Map<NodeId, number>();

  constructor(image: ClusterImage, given: Circumstances) {
    this.#image = image;
    this.#given = given;
    this.#ledger = new Ledger(image);
    this.#active = activeBrokers(image);
  }

  /** Returns the names of the balancer's reassignments that the image has in progress. */
  finish(): Set<string> {
    const own = new Set<string>();
    for (const one of this.#ledger.partitions) {
      const partition = this.#find(one);
      if (partition === undefined || !isReassigning(partition)) {
        this.#ledger.remove(one);
        continue;
      }
      own.add(`${one.topic}-${one.partition}`);
      const { adding, isr, leader } = partition;
      if (leader < 0) continue;
      const isStuck = adding.some((id) => !this.#active.has(id));
      if (isStuck && !adding.some((id) => isr.includes(id))) this.cancel(one);
      else this.inFlight.push({ ...one, leader, adding });
      for (const id of adding) this.#incoming.set(id, (this.#incoming.get(id) ?? 0) + 1);
    }
    return own;
  }

  /** The next round removes the reassignment from the ledger. */
  cancel(one: TopicPartition): boolean {
    return this.#assign(one, null);
  }

  /** Starts the next steps of some moves. Returns the moves that remain. */
  start(queue: readonly QueuedMove[]): QueuedMove[] {
    let free = STARTS_MAX - this.inFlight.length;
    return queue.filter((move) => {
      const partition = this.#find(move);
      if (partition === undefined) return false;
      if (free <= 0 || isReassigning(partition)) return true;
      // A repair queues thousands of moves, most of which wait for the same few brokers.
      const missing = move.target.filter((id) => !partition.replicas.includes(id as NodeId));
      if (missing.length > 0 && missing.every((id) => this.#isSaturated(id as NodeId))) return true;
      if (partition.leader < 0 || partition.replicas.join() !== move.expected.join()) return false;
      const step = nextStep(this.#image, partition, move.target as NodeId[]);
      if (step === undefined) return false;
      const adding = step.filter((id) => !partition.replicas.includes(id));
      if (adding.some((id) => !this.#active.has(id))) return false;
      if (adding.some((id) => this.#isSaturated(id))) return true;
      if (!this.#assign(move, step)) return false;
      free--;
      move.expected = step;
      for (const id of adding) {
        this.#incoming.set(id, (this.#incoming.get(id) ?? 0) + 1);
        this.#ledger.add(move, { replicas: partition.replicas, adding });
        this.copied.push(move);
      }
      return step !== move.target;
    });
  }

  /** The throttles come first, so that no broker begins to copy without them. */
  records(bytesPerSecond: number): MetadataRecordDraft[] {
    return [...this.#ledger.records(bytesPerSecond), ...this.#records];
  }

  /** Null cancels. Returns false if the controller's usual checks reject the assignment. */
  #assign({ topic, partition }: TopicPartition, replicas: readonly NodeId[] | null): boolean {
    const topics = [
      {
        name: topic,
        partitions: [{ partitionIndex: partition, replicas: replicas && [...replicas] }],
      },
    ];
    const command = { topics, mayChangeCount: false };
    const decision = decideAlterPartitionReassignments(this.#image, command, this.#given);
    const { records } = runSteps(decision);
    this.#records.push(...records);
    return records.length > 0;
  }

  #isSaturated(id: NodeId): boolean {
    return (this.#incoming.get(id) ?? 0) >= INCOMING_MAX;
  }

  #find({ topic, partition }: TopicPartition): PartitionImage | undefined {
    return topicNamed(this.#image, topic)?.partitions[partition];
  }
}
