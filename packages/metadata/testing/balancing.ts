// Builds inputs for the balancing planner, and applies plans to them.

import type { Random } from "@odradek/base";
import type {
  BalanceBroker,
  BalanceDirectory,
  BalanceInput,
  BalancePartition,
  BalancePlan,
} from "../balancing/types.ts";

export const MB = 1024 * 1024;

export function broker(id: number, fields: Partial<BalanceBroker> = {}): BalanceBroker {
  return { id, rack: null, state: "open", directories: [], ...fields };
}

export interface TopicSpec {
  readonly count: number;
  readonly replicas: (partition: number) => readonly number[];
  readonly sizeBytes?: (partition: number) => number;
  readonly bytesPerSecond?: (partition: number) => number;
}

export function topic(name: string, spec: TopicSpec): BalancePartition[] {
  return Array.from({ length: spec.count }, (_, partition) => {
    const replicas = spec.replicas(partition);
    return {
      topic: name,
      partition,
      replicas,
      isr: replicas,
      isReassigning: false,
      sizeBytes: Math.round(spec.sizeBytes?.(partition) ?? 0),
      bytesPerSecond: spec.bytesPerSecond?.(partition) ?? 0,
    };
  });
}

/** Round-robin assignments over the brokers 1 to `brokers`. */
export function striped(brokers: number, factor: number): (partition: number) => number[] {
  return (partition) => Array.from({ length: factor }, (_, i) => 1 + ((partition + i) % brokers));
}

/** `count` different items in random order. */
export function pick<T>(random: Random, items: readonly T[], count: number): T[] {
  const left = [...items];
  return Array.from({ length: count }, () => left.splice(random.below(left.length), 1)[0] as T);
}

export interface DiskSpec {
  readonly totalBytes: number;
  /** Bytes of other files. */
  readonly otherBytes?: number;
  readonly isCordoned?: boolean;
}

/** Gives brokers directories named /d0, /d1 and so on, with all replicas in the first. */
export function withDisks(
  { brokers, partitions }: BalanceInput,
  disksOf: (id: number) => readonly DiskSpec[],
): BalanceInput {
  const withDirectories = (one: BalanceBroker): BalanceBroker => {
    const directories = disksOf(one.id).map((disk, i) => {
      const { totalBytes, otherBytes = 0, isCordoned = false } = disk;
      const usableBytes = totalBytes - otherBytes;
      const empty = { path: `/d${i}`, isCordoned, totalBytes, usableBytes, replicas: [] };
      return holding(empty, i > 0 ? [] : partitions.filter((p) => p.replicas.includes(one.id)));
    });
    return { ...one, directories };
  };
  return { brokers: brokers.map(withDirectories), partitions };
}

/** The cluster after a plan has been executed. */
export function applied(input: BalanceInput, plan: BalancePlan): BalanceInput {
  const moves = new Map(plan.moves.map((move) => [keyOf(move), move]));
  const partitions = input.partitions.map((one) => {
    const replicas = moves.get(keyOf(one))?.to ?? one.replicas;
    const isr = replicas.filter((id) => one.isr.includes(id) || !one.replicas.includes(id));
    return { ...one, replicas, isr };
  });
  const brokers = input.brokers.map((one) => {
    if (one.directories.length === 0) return one;
    const paths = new Map<string, string>();
    for (const { path, replicas } of one.directories) {
      for (const replica of replicas) paths.set(keyOf(replica), path);
    }
    for (const move of plan.directoryMoves) {
      if (move.broker === one.id) paths.set(keyOf(move), move.to);
    }
    const own = partitions.filter(({ replicas }) => replicas.includes(one.id));
    const byPath = Map.groupBy(own, (p) => paths.get(keyOf(p)) ?? one.directories[0]?.path);
    const directories = one.directories.map((dir) => holding(dir, byPath.get(dir.path) ?? []));
    return { ...one, directories };
  });
  return { brokers, partitions };
}

function holding(
  directory: BalanceDirectory,
  partitions: readonly BalancePartition[],
): BalanceDirectory {
  const replicas = partitions.map(({ topic, partition, sizeBytes }) => ({
    topic,
    partition,
    sizeBytes,
    isFuture: false,
  }));
  const grownBytes = bytesOf(replicas) - bytesOf(directory.replicas);
  return { ...directory, replicas, usableBytes: (directory.usableBytes ?? 0) - grownBytes };
}

export function bytesOf(replicas: readonly { readonly sizeBytes: number }[]): number {
  return replicas.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}

function keyOf(one: { readonly topic: string; readonly partition: number }): string {
  return `${one.topic}-${one.partition}`;
}
