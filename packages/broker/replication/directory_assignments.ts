// Tells the controller which log directory a replica is in, if the metadata says something else. A
// broker with several directories chooses one by itself (KIP-858).

import {
  type Clock,
  Fault,
  idKeyOf,
  type NodeId,
  type PartitionRef,
  sleep,
  type Uuid,
} from "@odradek/base";
import { type ErrorName, errorName } from "@odradek/protocol/errors";
import { AssignReplicasToDirs } from "@odradek/protocol/messages/assign_replicas_to_dirs";
import { Refusal } from "@odradek/protocol/refusal";
import type { ControllerLink } from "../cluster/controller_link.ts";

export interface DirectoryAssignmentsOptions {
  readonly nodeId: NodeId;
  readonly brokerEpoch: () => number;
  readonly controller: Pick<ControllerLink, "ask">;
  readonly clock: Clock;
}

interface Placed extends PartitionRef {
  readonly directoryId: Uuid;
}

const VERSION = 0;
const RETRY_MS = 500;
/** Bounds the replicas of one request. */
const REPLICAS_MAX = 2000;

/** After these answers nothing needs to be told any more. */
const OVER = new Set<ErrorName>([
  "NONE",
  "UNKNOWN_TOPIC_ID",
  "UNKNOWN_TOPIC_OR_PARTITION",
  "NOT_LEADER_OR_FOLLOWER",
]);

export class DirectoryAssignments {
  readonly #options: DirectoryAssignmentsOptions;
  readonly #waiting = new Map<string, Placed>();
  readonly #stopping = new AbortController();
  #isAsking = false;
  #asking: Promise<void> = Promise.resolve();

  constructor(options: DirectoryAssignmentsOptions) {
    this.#options = options;
  }

  add({ topicId, partition }: PartitionRef, directoryId: Uuid): void {
    this.#waiting.set(idKeyOf({ topicId, partition }), { topicId, partition, directoryId });
    if (!this.#isAsking) this.#asking = this.#tellAll();
  }

  /** Resolves when the controller has accepted everything that was added, or at a stop. */
  settled(): Promise<void> {
    return this.#asking;
  }

  stop(): void {
    this.#stopping.abort(new Fault("in use", "The broker is stopping"));
  }

  async #tellAll(): Promise<void> {
    const { clock } = this.#options;
    const { signal } = this.#stopping;
    this.#isAsking = true;
    // Replicas of one turn of the event loop go into one request.
    await Promise.resolve();
    while (this.#waiting.size > 0 && !signal.aborted) {
      const some = [...this.#waiting.values()].slice(0, REPLICAS_MAX);
      const isTold = await this.#tell(some);
      // The sleep rejects only at a stop.
      if (!isTold) await sleep(clock, RETRY_MS, signal).catch(() => undefined);
    }
    this.#isAsking = false;
  }

  /** Returns false if the replicas have to be told again. */
  async #tell(some: readonly Placed[]): Promise<boolean> {
    const { nodeId: brokerId, brokerEpoch, controller } = this.#options;
    try {
      const answer = await controller.ask(AssignReplicasToDirs, VERSION, {
        brokerId,
        brokerEpoch: BigInt(brokerEpoch()),
        directories: requestOf(some),
      });
      const told = answer.directories.flatMap(({ id: directoryId, topics }) =>
        topics.flatMap(({ topicId, partitions }) =>
          partitions.filter(({ errorCode }) => OVER.has(errorName(errorCode)))
            .map(({ partitionIndex: partition }) => ({ topicId, partition, directoryId }))
        )
      );
      for (const one of told) {
        const key = idKeyOf(one);
        if (this.#waiting.get(key)?.directoryId === one.directoryId) this.#waiting.delete(key);
      }
      return told.length === some.length;
    } catch (error) {
      if (error instanceof Fault || error instanceof Refusal) return false;
      throw error;
    }
  }
}

function requestOf(some: readonly Placed[]) {
  return [...Map.groupBy(some, ({ directoryId }) => directoryId)].map(([id, there]) => ({
    id,
    topics: [...Map.groupBy(there, ({ topicId }) => topicId)].map(([topicId, ofTopic]) => ({
      topicId,
      partitions: ofTopic.map(({ partition }) => ({ partitionIndex: partition })),
    })),
  }));
}
