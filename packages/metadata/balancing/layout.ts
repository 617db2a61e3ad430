// The planner's mutable model of a cluster: which broker has which replica.

import { forEachInSteps, type Steps } from "@odradek/base/steps";
import type { BalanceBroker, BalanceInput, BalanceOptions, BalancePartition } from "./types.ts";
import { brokerSpace, volumeCount } from "./volumes.ts";

export interface PlanHost {
  /** Its position in `ReplicaLayout.hosts`. */
  readonly index: number;
  readonly id: number;
  readonly rack: string | null;
  readonly capacity: number;
  /** Whether it takes part in balancing. */
  readonly isOpen: boolean;
  readonly isCordoned: boolean;
  readonly isDraining: boolean;
  /** Infinity if unknown. */
  readonly totalBytes: number;
  /** A replica must fit on one volume. The emptiest has at least its share of the free space. */
  readonly volumes: number;
  /** Bytes on its volumes that belong to no assigned replica. */
  otherBytes: number;
  /** Bytes of its assigned replicas. */
  bytes: number;
  readonly slots: Set<PlanSlot>;
  readonly countByTopic: Map<string, number>;
}

/** A partition and its planned replicas. */
export interface PlanSlot {
  /** Its position in `ReplicaLayout.slots`. */
  readonly index: number;
  readonly source: BalancePartition;
  readonly isSelected: boolean;
  /** The preferred leader first. */
  readonly hosts: PlanHost[];
}

const DEFAULT_TOLERANCE = 0.1;
export const DEFAULT_MAX_DISK_USAGE = 0.85;
/** Balancing fills a volume only to this far below the limit, so no move triggers its reverse. */
const DISK_USAGE_MARGIN = 0.05;

/** The used fraction of a volume up to which balancing fills it. */
export function fillLimitOf({ maxDiskUsage = DEFAULT_MAX_DISK_USAGE }: BalanceOptions): number {
  return maxDiskUsage - DISK_USAGE_MARGIN;
}

export class ReplicaLayout {
  readonly hosts: PlanHost[] = [];
  readonly open: PlanHost[] = [];
  readonly slots: PlanSlot[] = [];
  readonly tolerance: number;
  readonly maxDiskUsage: number;
  /** The used fraction of a volume up to which it receives replicas. */
  readonly fillLimit: number;
  readonly isFillLimitStrict: boolean;
  /** Counts additions and removals of replicas. */
  changes = 0;
  #movesLeft: number;
  readonly #byId = new Map<number, PlanHost>();
  readonly #draining: ReadonlySet<number>;

  private constructor(options: BalanceOptions) {
    this.tolerance = options.tolerance ?? DEFAULT_TOLERANCE;
    this.maxDiskUsage = options.maxDiskUsage ?? DEFAULT_MAX_DISK_USAGE;
    this.fillLimit = fillLimitOf(options);
    this.isFillLimitStrict = options.isFillLimitStrict ?? false;
    this.#movesLeft = options.maxMoves ?? Infinity;
    this.#draining = new Set(options.drain);
  }

  static *of({ brokers, partitions }: BalanceInput, options: BalanceOptions): Steps<ReplicaLayout> {
    const layout = new ReplicaLayout(options);
    for (const broker of brokers.toSorted((a, b) => a.id - b.id)) {
      layout.#addHost(broker);
      yield;
    }
    const topics = options.topics === undefined ? undefined : new Set(options.topics);
    yield* forEachInSteps(partitions, (source) => {
      const isSelected = topics?.has(source.topic) ?? true;
      const slot: PlanSlot = { index: layout.slots.length, source, isSelected, hosts: [] };
      layout.slots.push(slot);
      for (const id of source.replicas) {
        layout.add(slot, layout.#byId.get(id) ?? layout.#addUnknown(id));
      }
    });
    for (const host of layout.hosts) host.otherBytes -= host.bytes;
    return layout;
  }

  /** Whether `maxMoves` is reached. */
  get isExhausted(): boolean {
    return this.#movesLeft <= 0;
  }

  add(slot: PlanSlot, host: PlanHost): void {
    slot.hosts.push(host);
    this.#account(slot, host, 1);
  }

  remove(slot: PlanSlot, host: PlanHost): void {
    slot.hosts.splice(slot.hosts.indexOf(host), 1);
    this.#account(slot, host, -1);
  }

  /** Replaces a replica, and keeps its position in the assignment. */
  move(slot: PlanSlot, from: PlanHost, to: PlanHost): void {
    this.#movesLeft--;
    slot.hosts[slot.hosts.indexOf(from)] = to;
    this.#account(slot, from, -1);
    this.#account(slot, to, 1);
  }

  /** Whether a replica fits on a broker without filling a volume beyond `fillLimit`. */
  hasSpace({ source: { sizeBytes } }: PlanSlot, host: PlanHost): boolean {
    const headroom = this.fillLimit * host.totalBytes - usedBytes(host);
    return sizeBytes === 0 || sizeBytes * host.volumes <= headroom;
  }

  /** Whether a replica may move for the sake of balance: rack spread and disk space permit it. */
  permits(slot: PlanSlot, from: PlanHost, to: PlanHost): boolean {
    if (slot.hosts.includes(to) || !this.hasSpace(slot, to)) return false;
    return keepsRackSpread(slot, from, to);
  }

  #account(slot: PlanSlot, host: PlanHost, sign: 1 | -1): void {
    const { topic, sizeBytes } = slot.source;
    if (sign > 0) host.slots.add(slot);
    else host.slots.delete(slot);
    host.bytes += sign * sizeBytes;
    host.countByTopic.set(topic, countOfTopic(slot, host) + sign);
    this.changes++;
  }

  #addUnknown(id: number): PlanHost {
    // Its rack is unknown too, so it shares none with another broker.
    return this.#addHost({ id, rack: `\0${id}`, state: "cordoned", directories: [] });
  }

  #addHost({ id, rack, state, capacity = 1, directories }: BalanceBroker): PlanHost {
    const space = brokerSpace(directories);
    const isDraining = this.#draining.has(id);
    const host: PlanHost = {
      index: this.hosts.length,
      id,
      rack,
      capacity,
      isOpen: state === "open" && !isDraining,
      isCordoned: state === "cordoned",
      isDraining,
      totalBytes: space?.totalBytes ?? Infinity,
      volumes: volumeCount(directories),
      otherBytes: space?.usedBytes ?? 0,
      bytes: 0,
      slots: new Set(),
      countByTopic: new Map(),
    };
    this.hosts.push(host);
    if (host.isOpen) this.open.push(host);
    this.#byId.set(id, host);
    return host;
  }
}

/** The replicas of a broker that meet a condition. */
export function* slotsWhere(host: PlanHost, test: (slot: PlanSlot) => boolean): Steps<PlanSlot[]> {
  const slots: PlanSlot[] = [];
  yield* forEachInSteps(host.slots, (slot) => void (test(slot) && slots.push(slot)));
  return slots;
}

export function usedBytes({ otherBytes, bytes }: PlanHost): number {
  return otherBytes + bytes;
}

/** The replicas of the partition that are in the rack of a broker. */
export function countInRack({ hosts }: PlanSlot, { rack }: PlanHost): number {
  let count = 0;
  for (const host of hosts) if (host.rack === rack) count++;
  return count;
}

export function keepsRackSpread(slot: PlanSlot, from: PlanHost, to: PlanHost): boolean {
  return from.rack === to.rack || countInRack(slot, to) < countInRack(slot, from);
}

/** The replicas of the partition's topic that a broker has. */
export function countOfTopic({ source }: PlanSlot, host: PlanHost): number {
  return host.countByTopic.get(source.topic) ?? 0;
}

/** Whether a broker has an out-of-sync replica of the partition. A planned replica is not one. */
export function isLagging({ source }: PlanSlot, { id }: PlanHost): boolean {
  return source.replicas.includes(id) && !source.isr.includes(id);
}

/** Whether the goals may change a partition: it is selected, healthy, and on open brokers. */
export function isMovable(slot: PlanSlot): boolean {
  if (!slot.isSelected || slot.source.isReassigning) return false;
  return slot.hosts.every((host) => host.isOpen && !isLagging(slot, host));
}

export function isChanged({ source: { replicas }, hosts }: PlanSlot): boolean {
  return hosts.length !== replicas.length || hosts.some(({ id }, i) => id !== replicas[i]);
}

/** Orders partitions by size, the largest first. */
export function bySize(a: PlanSlot, b: PlanSlot): number {
  return b.source.sizeBytes - a.source.sizeBytes || a.index - b.index;
}

/** The item with the lowest score, the first among equals. Infinity excludes an item. */
export function lowest<T>(items: Iterable<T>, scoreOf: (item: T) => number): T | undefined {
  let best: T | undefined;
  let bestScore = Infinity;
  for (const item of items) {
    const score = scoreOf(item);
    if (score >= bestScore) continue;
    best = item;
    bestScore = score;
  }
  return best;
}
