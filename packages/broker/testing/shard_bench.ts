// A coordinator's shard over a simulated clock and disk, with the smallest of all folds.

import type { Fault } from "@odradek/base";
import type { Refusal } from "@odradek/protocol/refusal";
import type { CoordinatorTerm } from "../coordinators/driver.ts";
import { Metadata } from "../coordinators/runtime/metadata.ts";
import type { CoordinatorSettings } from "../coordinators/runtime/settings.ts";
import { Shard } from "../coordinators/runtime/shard.ts";
import type { Replica } from "../replica/replica.ts";
import { clusterImage, partitionImage, type PartitionSketch, testUuid } from "./images.ts";
import {
  TALLY_SETTINGS,
  type TallyCommand,
  tallyFold,
  type TallyReply,
  type TallySettings,
  type TallyTypes,
} from "./tally_fold.ts";
import { openPartition, type PartitionWish, simulatedWorld, type World } from "./world.ts";

/** An effect that was begun, and how a test ends it. */
export interface Announcement {
  readonly name: string;
  readonly term: CoordinatorTerm;
  hear(): void;
  fail(): void;
}

export interface ShardBench {
  readonly world: World;
  /** Tells the shard which topics the cluster has. */
  learn(...topics: readonly string[]): void;
  /** Changes the settings from now on. */
  configure(settings: Partial<CoordinatorSettings<TallySettings>>): void;
  readonly partition: Replica;
  readonly shard: Shard<TallyTypes>;
  readonly warnings: string[];
  /** The faults of the log that the shard has reported. */
  readonly faults: Fault[];
  /** Lists the effects that were begun. */
  readonly announced: Announcement[];
  /** Resolves with the sum, or the name of the error. */
  ask(command: TallyCommand): Promise<number | string>;
  see(name: string): number | string;
  follow(draft: PartitionSketch): void;
  pass(ms: number): Promise<void>;
}

/** Opens an empty partition, and the shard that keeps its state there. */
export async function shardBench(
  wish: PartitionWish = {},
  world = simulatedWorld(),
): Promise<ShardBench> {
  const partition = await openPartition(world, wish);
  return shardBenchOf(world, partition);
}

/** Opens the shard of a partition that has records already, as after a restart. */
export async function shardBenchOf(world: World, partition: Replica): Promise<ShardBench> {
  const warnings: string[] = [];
  const faults: Fault[] = [];
  const announced: Announcement[] = [];
  const metadata = new Metadata();
  let settings = TALLY_SETTINGS;
  const shard = new Shard({
    fold: tallyFold,
    driver: {
      carryOut: ({ name }, term) =>
        new Promise((resolve, reject) =>
          announced.push({
            name,
            term,
            hear: () => resolve({ type: "add", name: `heard ${name}`, amount: 1 }),
            fail: () => reject(new Error("no way there")),
          }),
        ),
    },
    partition,
    settings: () => settings,
    metadata,
    clock: world.clock,
    warn: (message) => void warnings.push(message),
    logFailed: (_, fault) => void faults.push(fault),
  });
  await world.clock.runUntil(world.clock.monotonic() + 10);
  return {
    world,
    learn(...names) {
      const topics = names.map((name) => ({ name, id: testUuid(name.charCodeAt(0)) }));
      metadata.follow(clusterImage({ topics }));
      shard.followMetadata();
    },
    configure: (changed) => void (settings = { ...settings, ...changed }),
    partition,
    shard,
    warnings,
    faults,
    announced,
    ask: (command) => told(shard.ask(command)),
    see(name) {
      try {
        return shard.query(name).sum;
      } catch (error) {
        return (error as Refusal).error;
      }
    },
    follow: (draft) => partition.follow(partitionImage(draft)),
    pass: (ms) => world.clock.runUntil(world.clock.monotonic() + ms),
  };
}

/** Resolves with the sum, or the name of the error. */
export function told(reply: Promise<TallyReply>): Promise<number | string> {
  return reply.then(
    ({ sum }) => sum,
    (error: Refusal) => error.error,
  );
}

/** Returns what a promise has come to by now; "waits" if it has not. */
export async function now(promise: Promise<number | string>): Promise<number | string> {
  await new Promise((resolve) => setImmediate(resolve));
  return await Promise.race([promise, Promise.resolve("waits")]);
}

export const add = (name: string, amount = 1): TallyCommand => ({ type: "add", name, amount });
