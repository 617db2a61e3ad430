// All partitions of one reactor over a simulated disk: made by applying images, as a feed does.

import { nodeId, type Random, seededRandom, type Uuid } from "@odradek/base";
import { EMPTY_IMAGE } from "@odradek/metadata";
import type { NodeBounds } from "@odradek/network";
import { configOf, type FsyncPolicy } from "@odradek/metadata/configs/mod";
import type { CheckpointEntry } from "../directories/checkpoint_files.ts";
import { type Drops, LogDirectories, type LogDirectory } from "../directories/log_directories.ts";
import { appendCopyLazily } from "../features/restore/load.ts";
import { OwnPartitions } from "../partitions/serving/own_partitions.ts";
import type { TransactionEntryOptions } from "../partitions/serving/transaction_entry.ts";
import { ProducerLimit } from "../partitions/serving/producer_limit.ts";
import { Partitions } from "../partitions/partitions.ts";
import type { PartitionsOptions } from "../partitions/partitions_options.ts";
import { ReplicaFeatures } from "../replica/feature.ts";
import type { Replica } from "../replica/replica.ts";
import { logDirectory } from "./directories.ts";
import type { GatheringTerms } from "../replica/writing/write_turn.ts";
import { clusterImage, type ImageDraft } from "./images.ts";
import { appendTo, batchOf, simulatedWorld, type World } from "./world.ts";

export interface OwnedDraft {
  readonly features?: ReplicaFeatures;
  readonly world?: World;
  readonly random?: Random;
  readonly directories?: readonly LogDirectory[];
  /** All of them if absent. */
  readonly owns?: (topicId: Uuid, partition: number) => boolean;
  readonly fsync?: FsyncPolicy;
  /** The node's. */
  readonly config?: Readonly<Record<string, string>>;
  /** As `PartitionsOptions.forget`. */
  readonly forget?: (entry: CheckpointEntry) => Promise<void>;
  readonly judge?: PartitionsOptions["judge"];
  readonly lostRecords?: PartitionsOptions["lostRecords"];
  /** There are other reactors. */
  readonly drops?: Drops;
  /** As `PartitionsOptions.opening`. */
  readonly opening?: (left: number) => void;
  readonly gathering?: GatheringTerms;
  /** As `OwnPartitionsOptions.transactions`. */
  readonly transactions?: TransactionEntryOptions;
  /** Counts the producer states. */
  readonly bounds?: NodeBounds;
}

export interface ServiceBench {
  readonly world: World;
  readonly partitions: Partitions;
  readonly service: OwnPartitions;
  readonly directories: readonly LogDirectory[];
  readonly warnings: string[];
  /** By name, where the controller was told that replicas lie. */
  readonly placed: Map<string, Uuid>;
  apply(draft: ImageDraft): Promise<void>;
  /** Bug if it is not there. */
  find(topicId: Uuid, partition?: number): Replica;
}

/** Creates the partitions of node 1. */
export function ownedPartitions(draft: OwnedDraft = {}): ServiceBench {
  const world = draft.world ?? simulatedWorld();
  const directories = draft.directories ?? [logDirectory("/data")];
  const warnings: string[] = [];
  const placed = new Map<string, Uuid>();
  const config = configOf(draft.config ?? {});
  const partitions = new Partitions(
    {
      nodeId: nodeId(1),
      config: () => config,
      fsync: draft.fsync ?? { kind: "kafka" },
      owns: draft.owns ?? (() => true),
      directories: new LogDirectories(directories),
      context: world.context,
      random: draft.random ?? seededRandom(3),
      warn: (message) => void warnings.push(message),
      forget: draft.forget ?? (() => Promise.resolve()),
      ...(draft.opening && { opening: draft.opening }),
      judge: draft.judge,
      lostRecords: draft.lostRecords,
      drops: draft.drops,
      features: draft.features ?? new ReplicaFeatures(),
      placed: ({ topic, partition }, id) => void placed.set(`${topic}-${partition}`, id),
    },
    EMPTY_IMAGE,
  );
  const limits = { config: () => config, heapBytes: undefined, partitions, clock: world.clock };
  const producerLimit = draft.bounds && new ProducerLimit({ ...limits, bounds: draft.bounds });
  producerLimit?.metadataChanged();
  return {
    world,
    partitions,
    service: new OwnPartitions(partitions, {
      appendCopy: appendCopyLazily,
      clock: world.clock,
      gathering: draft.gathering,
      transactions: draft.transactions,
      producerLimit,
    }),
    directories,
    warnings,
    placed,
    apply: (image) => world.settle(partitions.apply(clusterImage(image))),
    find(topicId, partition = 0) {
      const found = partitions.get(topicId, partition);
      if (found === undefined) throw new Error(`There is no partition ${partition} of ${topicId}`);
      return found;
    },
  };
}

/** Appends one batch of these values to partition 0 of a topic. */
export async function writeTo(owned: ServiceBench, id: Uuid, ...values: string[]): Promise<void> {
  await owned.world.settle(appendTo(owned.find(id), batchOf(values), 1));
}
