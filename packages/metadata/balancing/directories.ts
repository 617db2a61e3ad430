// Plans moves between the log directories of one broker. The directories are modelled as the
// brokers of a small cluster in which every partition has one replica.

import type { TopicPartition } from "@odradek/base";
import { forEachInSteps, sortSteps, type Steps } from "@odradek/base/steps";
import { type PlanHost, isLagging, ReplicaLayout, type PlanSlot } from "./layout.ts";
import { placeReplicas } from "./replicas.ts";
import type {
  BalanceBroker,
  BalanceDirectory,
  BalanceOptions,
  BalancePartition,
  DirectoryMove,
  StrandedReplica,
} from "./types.ts";
import { directorySpaces } from "./volumes.ts";

/** The directory of a replica that is yet to be added to the broker. */
const INCOMING = -1;

/**
 * `host` has the replicas that the broker will have after the moves between brokers. Without the
 * goal `disks`, this only chooses the directories of the replicas that it receives.
 */
export function* planDirectories(
  { directories }: BalanceBroker,
  host: PlanHost,
  options: BalanceOptions,
): Steps<DirectoryMove[]> {
  if (directories.length < 2 || !host.isOpen) return [];
  const hasGoal = options.goals?.includes("disks") ?? true;
  const isIncoming = ({ source }: PlanSlot): boolean => !source.replicas.includes(host.id);
  if (!hasGoal && !host.slots.values().some(isIncoming)) return [];
  const located = yield* locate(directories);
  const slots = yield* sortSteps([...host.slots], (a, b) => a.index - b.index);
  const partitions: BalancePartition[] = [];
  const kept = new Set<string>();
  yield* forEachInSteps(slots, (slot) => {
    for (const partition of asPartition(slot, host, located)) {
      partitions.push(partition);
      kept.add(keyOf(partition));
    }
  });
  const cordoned = directories.flatMap(({ isCordoned }, i) => (isCordoned ? [i] : []));
  const local: BalanceOptions = {
    ...options,
    goals: hasGoal ? ["space", "bytes"] : [],
    drain: [INCOMING, ...(hasGoal ? cordoned : [])],
    replicationFactor: undefined,
  };
  const layout = yield* ReplicaLayout.of(
    { brokers: asBrokers(directories, kept), partitions },
    local,
  );
  yield* placeReplicas(layout, local);
  return layout.slots.flatMap(({ source: { topic, partition, replicas, sizeBytes }, hosts }) => {
    const from = directories[replicas[0] as number]?.path ?? null;
    const to = directories[(hosts[0] as PlanHost).id]?.path;
    if (to === undefined || to === from) return [];
    return [{ topic, partition, broker: host.id, from, to, bytes: from === null ? 0 : sizeBytes }];
  });
}

/** The replicas of a broker that are still in its cordoned directories after these moves. */
export function* strandedReplicas(
  { directories }: BalanceBroker,
  host: PlanHost,
  moves: readonly DirectoryMove[],
): Steps<StrandedReplica[]> {
  // A broker whose directories are all cordoned is emptied by a drain.
  if (host.isCordoned || !directories.some(({ isCordoned }) => isCordoned)) return [];
  const located = yield* locate(directories);
  const moved = new Set(moves.map(keyOf));
  return [...host.slots].flatMap(({ source: { topic, partition }, isSelected }) => {
    const key = keyOf({ topic, partition });
    const directory = directories[located.get(key)?.directory ?? INCOMING];
    if (!isSelected || directory?.isCordoned !== true || moved.has(key)) return [];
    return [{ topic, partition, broker: host.id, path: directory.path }];
  });
}

interface Location {
  readonly directory: number;
  readonly isFuture: boolean;
}

/** A replica that is being moved counts in its destination. */
function* locate(directories: readonly BalanceDirectory[]): Steps<Map<string, Location>> {
  const located = new Map<string, Location>();
  for (const [directory, { replicas }] of directories.entries()) {
    yield* forEachInSteps(replicas, (replica) => {
      const { isFuture } = replica;
      const key = keyOf(replica);
      if (isFuture || !located.has(key)) located.set(key, { directory, isFuture });
    });
  }
  return located;
}

function asPartition(
  slot: PlanSlot,
  host: PlanHost,
  located: ReadonlyMap<string, Location>,
): BalancePartition[] {
  const { source } = slot;
  const location = located.get(keyOf(source));
  // An assigned replica that the broker does not report is offline, or has not been created yet.
  if (location === undefined && source.replicas.includes(host.id)) return [];
  const replicas = [location?.directory ?? INCOMING];
  const isReassigning = location?.isFuture === true || isLagging(slot, host);
  return [{ ...source, replicas, isr: replicas, isReassigning }];
}

/** `kept` names the replicas that stay on the broker; the others free their space. */
function asBrokers(
  directories: readonly BalanceDirectory[],
  kept: ReadonlySet<string>,
): BalanceBroker[] {
  const spaces = directorySpaces(directories);
  const sizes = spaces.map((space) => space?.totalBytes ?? 0);
  const [smallest, largest] = [Math.min(...sizes), Math.max(...sizes)];
  return directories.map(({ path, replicas, isCordoned }, id) => {
    const space = spaces[id];
    const leaving = replicas.filter((replica) => !kept.has(keyOf(replica)));
    const freedBytes = leaving.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    const totalBytes = space?.totalBytes ?? null;
    const usableBytes =
      space === undefined ? null : space.totalBytes - space.usedBytes + freedBytes;
    return {
      id,
      rack: null,
      state: isCordoned ? "cordoned" : "open",
      capacity: smallest === 0 ? 1 : (sizes[id] as number) / largest,
      directories: [{ path, isCordoned: false, totalBytes, usableBytes, replicas: [] }],
    };
  });
}

function keyOf({ topic, partition }: TopicPartition): string {
  return `${topic}-${partition}`;
}
