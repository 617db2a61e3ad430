// A `ReplicaGuard` with its partitions on a simulated disk.

import { Fault, nodeId, type PartitionRef, seededRandom, type Uuid } from "@odradek/base";
import { inlineJobs } from "@odradek/base/inline_jobs";
import { configOf } from "@odradek/metadata/configs/mod";
import { LOSS_MARK_PREFIX } from "@odradek/metadata/directories";
import { ReplicaFeatures } from "../replica/feature.ts";
import { logDirectory } from "./directories.ts";
import { clusterImage, type PartitionSketch, testTopic, testUuid } from "./images.ts";
import { ownedPartitions, writeTo } from "./owned.ts";
import { simulatedWorld, type World } from "./world.ts";
import type { FoundDirectory } from "../identity/found_directory.ts";
import { ReplicaGuard, type ReplicaGuardOptions } from "../identity/replica_guard.ts";

export const [TOPIC, HERE, THERE] = [testUuid(1), testUuid(900), testUuid(901)];
export const PAIR = { replicas: [1, 2], directories: [HERE, THERE] };
export const LAST_LEADER = { ...PAIR, leader: -1, isr: [], lastKnownElr: [1] };

export type MoreOptions = Partial<ReplicaGuardOptions>;

export function started(world: World, found: Partial<FoundDirectory> = {}, more: MoreOptions = {}) {
  const { directories = [{ ...logDirectory("/data"), ...found }] } = more;
  const [lines, assigned]: [string[], Uuid[]] = [[], []];
  const log = (...parts: unknown[]): void => void lines.push(String(parts.at(-1)));
  const features = new ReplicaFeatures();
  const owns = (id: Uuid, partition: number): boolean => guard.serves(id, partition);
  const judge = (...args: Parameters<ReplicaGuard["judge"]>) => guard.judge(...args);
  const lostRecords = (replica: PartitionRef) => guard.lostRecords(replica);
  const { forget = () => Promise.resolve() } = more;
  const hooks = { owns, judge, lostRecords, forget };
  const owned = ownedPartitions({ world, directories, features, ...hooks });
  const guard: ReplicaGuard = new ReplicaGuard({
    ...world.context,
    nodeId: nodeId(1),
    directories,
    config: () => configOf({}),
    logger: { info: log, warn: log, error: log },
    owns: () => true,
    random: seededRandom(1),
    forget: () => Promise.resolve(),
    partition: ({ topicId, partition }) => owned.partitions.get(topicId, partition),
    assign: (_, id) => void assigned.push(id),
    assigned: () => Promise.resolve(),
    isSpare: false,
    ...more,
  });
  features.attach("identity", guard);
  const apply = (partition: PartitionSketch, configs: Record<string, string> = {}) => {
    const topics = [{ ...testTopic(partition), configs }];
    const image = clusterImage({ topics, brokers: [{ id: 1 }, { id: 2 }], level: 25 });
    return world.settle(guard.apply(image, () => owned.partitions.apply(image)));
  };
  return { guard, owned, lines, assigned, apply };
}

export async function emptyWorld(): Promise<World> {
  const world = simulatedWorld();
  await world.settle(world.context.files.makeDirectory("/data"));
  return world;
}

/** The replica has one record. */
export async function writtenWorld(): Promise<World> {
  const world = await emptyWorld();
  const { apply, owned } = started(world);
  await apply({});
  await writeTo(owned, TOPIC, "a");
  await world.settle(owned.partitions.close());
  return world;
}

export function checkpointed(highWatermark: number, replicas = ["t-0"]): Partial<FoundDirectory> {
  const checkpoints = { highWatermarks: new Map([["t 0", highWatermark]]) };
  return logDirectory("/data", { checkpoints, replicas });
}

/** A world in which `list` and `writeWhole` fail for the paths that `fails` accepts. */
export function failingWorld(world: World, fails: (path: string) => boolean): World {
  const files = new Proxy(world.context.files, {
    get: (target, key) => {
      const method = Reflect.get(target, key)?.bind(target);
      if (key !== "list" && key !== "writeWhole") return method;
      return (path: string, ...rest: unknown[]) =>
        fails(path)
          ? Promise.reject(new Fault("disk", "too many open files"))
          : method(path, ...rest);
    },
  });
  return { ...world, context: { ...world.context, files, jobs: inlineJobs(files, world.clock) } };
}

/** The offsets in the names of the replica's loss marks, such as `1-9`. */
export function lostOffsets({ disk }: World): string[] {
  const prefix = `${LOSS_MARK_PREFIX}${TOPIC}.0`;
  const names = (disk.tree.list("/data") ?? []).map(({ name }) => name);
  return names.flatMap((name) => (name.startsWith(prefix) ? name.slice(prefix.length + 1) : []));
}
